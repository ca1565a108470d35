import { assertNever, errorReasons, type CancelTimer, type Logger } from "#api/base/index.ts";
import { SlotMoveProgress, SlotMoveState, type SlotMove } from "#api/gen/oaas-admin_pb.ts";
import type { OutboxCommand, StoredEvent } from "#workloads/core/grid/events/index.ts";
import { eventRanges, readEvents } from "#workloads/core/grid/events/index.ts";
import type { ListedInvocation } from "#workloads/core/grid/invocations/index.ts";
import {
  EARLY_CALL_KINDS,
  findInvocation,
  leftBehindFrom,
  queuedInvocationsAfter,
} from "#workloads/core/grid/invocations/index.ts";
import type {
  CopyStep,
  MoveCommand,
  MoveOutcome,
  PartChange,
} from "#workloads/core/grid/moves/index.ts";
import { SlotCopy, slotSet } from "#workloads/core/grid/moves/index.ts";
import { slotOf } from "#workloads/core/grid/slots/index.ts";
import { RECORD_KIND } from "#workloads/core/grid/store/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import { outcomeOf, refuse } from "../base/errors.ts";
import type { Timers } from "../base/timers.ts";
import { MstShard } from "../shards/mst/mst-shard.ts";
import type { ShardEvents } from "../shards/shard-events.ts";
import type { Shard } from "../shards/shard.ts";
import { MIRRORED_CALLS, type ShardSlots } from "../shards/slots.ts";
import { MoveTarget, type MoveCollection, type MoveTargetHost } from "./move-target.ts";

/** The interval at which moves are checked while any exist, in addition to checks on changes. */
const POLL_MS = 250;
/**
 * A copy counts as caught up, and may cut over, when fewer changes than this are unsent. They fit
 * into a few parts, and a busy partition makes hundreds during one round.
 */
const CUT_OVER_BACKLOG = 2_000;
/** A copy also counts as caught up after this many rounds, because its backlog does not shrink. */
const ROUNDS_MAX = 100;
/** The pause between catch-up rounds while cut-over is not allowed yet. */
const ROUND_PAUSE_MS = 50;
/**
 * The slots are reopened if the target accepts no part for this long. This is longer than an
 * election takes.
 */
const STALL_MS = 5_000;
/** The page size for deleting the source's pending events of the moved slots. */
const EVENTS_MAX = 1_000;
/** The page size for deleting the source's queued calls of the moved slots, one command each. */
const CALLS_MAX = 128;
/** The pause between two `clean` commands, which leaves room in the log for client writes. */
const CLEAN_PAUSE_MS = 2;

/**
 * The ids of the moves whose copy has caught up, by source shard. `#cutOver` sets an entry, and the
 * end of the attempt deletes it. Only the leader has this information; it is not replicated.
 */
const copiedMoves = new WeakMap<Shard, ReadonlySet<number>>();

/**
 * Returns the progress of the moves out of a shard, as this replica knows it. For an Mst shard, the
 * result also includes the moves into it.
 */
export function moveProgressOf(
  shard: Shard,
): readonly { readonly id: number; readonly progress: SlotMoveProgress }[] {
  if (shard instanceof MstShard) return shard.places.progress;
  return (shard.slots?.ledger.outgoing ?? []).map(({ id, state }) => {
    switch (state) {
      case "copying": {
        const isCopied = shard.lead.kind === "here" && copiedMoves.get(shard)?.has(id) === true;
        return { id, progress: isCopied ? SlotMoveProgress.COPIED : SlotMoveProgress.COPYING };
      }
      case "cut-over":
        return { id, progress: SlotMoveProgress.CUT_OVER };
      case "activated":
        return { id, progress: SlotMoveProgress.ACTIVATED };
      case "cleaned":
        return { id, progress: SlotMoveProgress.CLEANED };
      default:
        return assertNever(state);
    }
  });
}

/** The part of the member that {@link SlotMover} uses. */
export interface MoverHost extends MoveTargetHost {
  readonly collections: readonly MoveCollection[];
  /** Tells the member that the result of {@link moveProgressOf} may have changed. */
  noteChange(): void;
  /** Subscribes to changes of generations, leaders and moves. Returns a function to unsubscribe. */
  watch(callback: () => void): () => void;
}

/**
 * Runs the slot moves in a collection's spec whose source partition this member leads, one move per
 * partition at a time. A move copies the slots to the target's leader, stops serving them at the
 * source (cut-over), activates them at the target, and deletes the source's copy.
 *
 * All durable progress is in the replicated state of the two partitions (see
 * workloads/core/grid/moves), so a new leader continues the move with a new attempt.
 */
export class SlotMover {
  readonly #member: MoverHost;
  readonly #log: Logger;
  readonly #timers: Timers;
  /** The running attempt of each source shard. Added by `#startIfDue`; removed when it ends. */
  readonly #running = new Map<Shard, MoveAttempt>();
  readonly #unwatch: () => void;
  #stopPolling: CancelTimer | undefined;
  #isClosed = false;

  constructor(member: MoverHost, log: Logger, timers: Timers) {
    this.#member = member;
    this.#log = log;
    this.#timers = timers;
    this.#unwatch = member.watch(() => this.#startDueMoves());
    this.#startDueMoves();
  }

  /** Stops all running attempts. The next leader of each partition continues its move. */
  close(): void {
    this.#isClosed = true;
    this.#unwatch();
    this.#stopPolling?.();
    for (const attempt of this.#running.values()) attempt.stop();
  }

  #startDueMoves(): void {
    if (this.#isClosed) return;
    const moves = this.#member.collections.flatMap((collection) =>
      collection.spec.moves.map((move) => ({ collection, move })),
    );
    for (const { collection, move } of moves) this.#startIfDue(collection, move);
    if (moves.length === 0) return;
    this.#stopPolling ??= this.#timers.schedule(POLL_MS, () => {
      this.#stopPolling = undefined;
      this.#startDueMoves();
    });
  }

  #startIfDue(collection: MoveCollection, move: SlotMove): void {
    const shard = collection.shards.find(({ partition }) => partition === move.from);
    if (shard?.lead.kind !== "here" || this.#running.has(shard)) return;
    const { slots, events } = shard;
    if (slots === undefined || events === undefined) return;
    // Wait until every replica runs a release that can read the commands of a move.
    if (!slots.mayMove) return;
    const known = slots.ledger.outgoing.find(({ id }) => id === Number(move.id));
    if (known?.state === "cleaned") return;
    // Waiting with open slots is better than the long pause of a copy that cannot mirror.
    if ((known?.state ?? "copying") === "copying" && slots.mirroring() === "awaited") return;
    const log = this.#log.child({ move: String(move.id), from: move.from, to: move.to });
    const host = { member: this.#member, timers: this.#timers, log };
    const context = { ...host, collection, shard, slots, events };
    const attempt = new MoveAttempt(context, move);
    this.#running.set(shard, attempt);
    void attempt.run().finally(() => this.#running.delete(shard));
  }
}

/** Aborts an attempt for an expected reason, such as a leader change. A new attempt follows. */
class Interrupted extends Error {}

/** The target has not accepted a part within `STALL_MS`. */
class Stalled extends Interrupted {}

interface AttemptContext {
  readonly member: MoverHost;
  readonly timers: Timers;
  readonly collection: MoveCollection;
  readonly shard: Shard;
  readonly slots: ShardSlots;
  readonly events: ShardEvents;
  readonly log: Logger;
}

/**
 * One attempt of the source's leader to complete a move, from the phase that the ledger records.
 */
class MoveAttempt {
  readonly #context: AttemptContext;
  readonly #move: SlotMove;
  readonly #id: number;
  readonly #target: MoveTarget;
  #isStopped = false;
  /**
   * This attempt's number, assigned by the `begin` command. It acts as a fencing token: source and
   * target reject the commands of an attempt once they have seen a higher number.
   */
  #chain = 0;
  /** The number of parts that the target has acknowledged in this attempt. Set by `#sendPart`. */
  #partsSent = 0;
  /**
   * Set by `#sendPart` when the target reports that an earlier attempt has already activated the
   * slots; never reset. Nothing more is sent to the target then.
   */
  #isTargetServing = false;
  /** Set by `#sendLastOrReopen`, and never reset. Each part must then be accepted in `STALL_MS`. */
  #isTimed = false;

  constructor(context: AttemptContext, move: SlotMove) {
    this.#context = context;
    this.#move = move;
    this.#id = Number(move.id);
    const { member, timers, collection } = context;
    const assertActive = (): void => this.#assertActive();
    this.#target = new MoveTarget({ member, timers, collection, partition: move.to, assertActive });
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Resolves when the move is complete or this attempt is aborted. Never rejects. */
  async run(): Promise<void> {
    const { slots, log, shard, member } = this.#context;
    try {
      await this.#runPhases();
    } catch (cause: unknown) {
      if (!(cause instanceof Interrupted) && !(cause instanceof GrpcFailure)) {
        log.error("a move of slots failed", { error: errorReasons(cause) });
      } else {
        log.info("a move of slots is restarted", { reason: cause.message });
      }
    } finally {
      // This ends the retries of a stalled part.
      this.stop();
      slots.watch(undefined);
      copiedMoves.delete(shard);
      member.noteChange();
    }
  }

  async #runPhases(): Promise<void> {
    const { slots, log } = this.#context;
    const { to } = this.#move;
    const begun = await this.#runOnSource({
      kind: "begin",
      id: this.#id,
      to,
      spans: this.#move.slots,
    });
    if (begun.kind !== "begun") throw new Interrupted("the move could not be begun");
    this.#chain = begun.chain;
    if (begun.state === "copying" || begun.state === "cut-over") {
      log.info("slots are copied", { chain: begun.chain, state: begun.state });
      await this.#handOver(begun.state === "cut-over");
      // A leader of an older release would deliver the moved events after the activation.
      if (slots.mirroring() !== "on") await this.#deleteMovedEvents();
      await this.#runOnSource({ kind: "activated", id: this.#id });
    }
    slots.watch(undefined);
    if (slots.mirroring() === "on") await this.#deleteMovedEvents();
    await this.#discardLeftBehind();
    await this.#deleteMovedCalls();
    await this.#clean();
    log.info("slots have moved", { chain: this.#chain, parts: this.#partsSent });
  }

  /** Copies the slots and resolves once the target serves them. */
  async #handOver(isCutOver: boolean): Promise<void> {
    const { slots } = this.#context;
    // After this part, the target refuses the parts and the activation of earlier attempts.
    await this.#sendPart([]);
    if (this.#isTargetServing && isCutOver) return;
    const isMirrored = slots.mirroring() === "on" && !this.#isTargetServing;
    // Only the earlier attempt knew which records the target lacks, so copy everything again.
    if (isCutOver && isMirrored) await this.#reopen();
    if (isMirrored) await this.#sweepTarget();
    const copy = new SlotCopy(xxh3, slotSet(this.#move.slots), {
      slotOfRecord: slots.slotOfRecord,
      earlyKinds: [...slots.earlyKinds, ...EARLY_CALL_KINDS, RECORD_KIND.due],
      mirrored: isMirrored ? MIRRORED_CALLS : undefined,
    });
    // Writes must be tracked before the first record is read, or the copy could miss one.
    slots.watch({
      objectWritten: (id, changes) => copy.changed(id, changes),
      recordWritten: (key, value, before) => copy.recordChanged(key, value, before),
    });
    await this.#catchUp(copy);
    if (!isCutOver || isMirrored) await this.#cutOver(copy);
    await (isMirrored ? this.#sendLastOrReopen(copy) : this.#sendLast(copy));
    await this.#activateTarget();
  }

  async #reopen(): Promise<void> {
    const outcome = await this.#runOnSource({ kind: "reopen", id: this.#id, chain: this.#chain });
    if (outcome.kind !== "done") throw new Interrupted("another attempt has begun");
    this.#context.member.noteChange();
  }

  /** Deletes the calls and events that earlier attempts have copied, which may have ended since. */
  async #sweepTarget(): Promise<void> {
    const head = { id: this.#id, chain: this.#chain };
    for (let start: Uint8Array = new Uint8Array(0); ;) {
      const outcome = await this.#target.run({ kind: "sweep", ...head, start });
      if (outcome.kind === "done") return;
      if (outcome.kind !== "swept") throw new Interrupted("the target has seen a newer attempt");
      start = outcome.next;
    }
  }

  /**
   * Keeps the copy up to date until the collection's spec allows the cut-over and the backlog is
   * small, then commits `cut-over`, after which the source refuses writes to the slots.
   */
  async #cutOver(copy: SlotCopy): Promise<void> {
    const { shard, member } = this.#context;
    for (let slowRounds = 0; ;) {
      await this.#catchUp(copy);
      const mayCutOver = this.#desiredState() !== SlotMoveState.COPYING;
      // A round without changes sends nothing, so the target may have failed unnoticed.
      if (mayCutOver) await this.#sendPart([]);
      slowRounds = copy.changes < CUT_OVER_BACKLOG ? 0 : slowRounds + 1;
      const isCaughtUp = slowRounds === 0 || slowRounds > ROUNDS_MAX;
      if (isCaughtUp && copiedMoves.get(shard) === undefined) {
        copiedMoves.set(shard, new Set([this.#id]));
        member.noteChange();
      }
      if (mayCutOver && isCaughtUp) break;
      await this.#pause(slowRounds === 0 ? ROUND_PAUSE_MS : 1);
      this.#assertActive();
    }
    const outcome = await this.#runOnSource({ kind: "cut-over", id: this.#id, chain: this.#chain });
    if (outcome.kind !== "done") throw new Interrupted("another attempt has begun");
  }

  /** Sends the remaining records, which cannot change any more. */
  async #sendLast(copy: SlotCopy): Promise<void> {
    const { slots } = this.#context;
    await this.#catchUp(copy);
    for (let more = true; more;) more = await this.#sendStep(() => copy.last(slots.reader));
  }

  /**
   * Like `#sendLast`, but gives the slots back to the source if the target is down or full. That is
   * safe because no attempt can activate the target before this one has sent `arrive`.
   */
  async #sendLastOrReopen(copy: SlotCopy): Promise<void> {
    this.#isTimed = true;
    try {
      await this.#sendLast(copy);
    } catch (cause: unknown) {
      if (cause instanceof Stalled) await this.#reopen();
      throw cause;
    }
  }

  async #activateTarget(): Promise<void> {
    const { slots } = this.#context;
    const head = { id: this.#id, chain: this.#chain, parts: this.#partsSent };
    const outcome = await this.#target.run({ kind: "arrive", ...head, term: slots.tokenTerm });
    if (outcome.kind !== "arrived") throw new Interrupted("the target has seen a newer attempt");
  }

  /** Deletes the pending events of the moved slots at the source; the target delivers them now. */
  async #deleteMovedEvents(): Promise<void> {
    const { events } = this.#context;
    const isMoving = slotSet(this.#move.slots);
    let page: readonly StoredEvent[] = [];
    do {
      if (page.length > 0) await this.#yieldTurn();
      this.#assertActive();
      page = readEvents(events.reader, page.at(-1)?.id, EVENTS_MAX);
      const moved = page.filter(({ event: { object } }) => {
        return object !== undefined && isMoving(slotOf(xxh3, object));
      });
      const acknowledged = eventRanges(moved.map(({ id }) => id));
      if (acknowledged.length > 0) {
        await this.#runOutboxCommand({ kind: "settle", acknowledged, dead: [], evicted: [] });
      } else if (page.length === EVENTS_MAX) await this.#yieldTurn();
    } while (page.length === EVENTS_MAX);
  }

  #runOutboxCommand(command: OutboxCommand): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#context.events.run(command, (failure) => {
        if (failure === undefined) resolve();
        else reject(failure);
      });
    });
  }

  /**
   * Deletes all records of the moved slots' calls at the source. Otherwise a call that has ended
   * could hold its object again when the slot comes back.
   */
  async #discardLeftBehind(): Promise<void> {
    const { slots, shard } = this.#context;
    const { invocations } = shard;
    if (invocations?.format.has("mirroring") !== true) return;
    for (let start: Uint8Array | undefined; ;) {
      this.#assertActive();
      const { records, next } = leftBehindFrom(slots.reader, slots.ledger, start);
      if (records.length > 0) {
        const proposal = { command: { kind: "discard" as const, records }, place: "" };
        const outcome = await new Promise((resolve) => invocations.run(proposal, resolve));
        if (outcome instanceof GrpcFailure) throw outcome;
      }
      if (next === undefined) return;
      start = next;
      await this.#yieldTurn();
    }
  }

  /**
   * In call format 1, deletes the queued calls of the moved slots at the source. Otherwise, if a
   * slot came back, an alarm would
   * fire that had been cancelled or postponed meanwhile.
   */
  async #deleteMovedCalls(): Promise<void> {
    const { slots } = this.#context;
    const isMoving = slotSet(this.#move.slots);
    for (let after: ListedInvocation | undefined; ;) {
      this.#assertActive();
      const page = queuedInvocationsAfter(slots.reader, after, CALLS_MAX);
      const moved = page.filter(({ slot }) => isMoving(slot));
      await Promise.all(moved.map((call) => this.#deleteMovedCall(call)));
      if (page.length < CALLS_MAX) return;
      after = page.at(-1);
      await this.#yieldTurn();
    }
  }

  #deleteMovedCall({ id, atMs }: ListedInvocation): Promise<void> {
    const { invocations } = this.#context.shard;
    // The time is irrelevant: a queued call does not expire.
    const call = invocations && findInvocation(invocations.reader, id, 0);
    if (invocations === undefined || call === undefined) return Promise.resolve();
    const place = call.object === "" ? id : call.object;
    return new Promise((resolve, reject) => {
      // See `deleteMovedInvocation`: the command deletes the call and is refused.
      invocations.run({ command: { kind: "start", id, atMs }, place }, (outcome) => {
        if (outcome instanceof GrpcFailure && outcome.code !== "WRONG_PARTITION") reject(outcome);
        else resolve();
      });
    });
  }

  async #clean(): Promise<void> {
    for (;;) {
      const { kind } = await this.#runOnSource({ kind: "clean", id: this.#id });
      if (kind !== "more") return;
      await this.#pause(CLEAN_PAUSE_MS);
    }
  }

  /** Sends the records that changed since the last round, and the rest of the initial scan. */
  async #catchUp(copy: SlotCopy): Promise<void> {
    const { slots } = this.#context;
    await this.#queueChanges(copy);
    for (let more = true; more;) {
      more = await this.#sendStep(() => copy.next(slots.reader));
      if (copy.hasFailed) throw new Interrupted("writes to the slots have outpaced the copy");
      if (!copy.hasScanned && copy.needsRound) await this.#queueChanges(copy);
    }
  }

  /** Queues the reported writes for resending, and waits until they are readable. */
  #queueChanges(copy: SlotCopy): Promise<void> {
    copy.queueChanges();
    return new Promise((resolve) => this.#context.slots.whenSettled(resolve));
  }

  /** Reads one step of a copy and sends its parts. Returns true if another step is needed. */
  async #sendStep(read: () => CopyStep): Promise<boolean> {
    this.#assertActive();
    const { parts, more } = read();
    for (const part of parts) await this.#sendPart(part);
    if (more && parts.length === 0) await this.#yieldTurn();
    return more;
  }

  async #sendPart(changes: readonly PartChange[]): Promise<void> {
    if (this.#isTargetServing) return;
    const { from, slots: spans } = this.#move;
    const part = this.#partsSent + 1;
    const head = { id: this.#id, from, spans, chain: this.#chain, part };
    const answer = this.#target.run({ kind: "take", ...head, changes });
    const { kind } = await (this.#isTimed ? this.#unlessStalled(answer) : answer);
    if (kind === "arrived") this.#isTargetServing = true;
    else if (kind !== "done") throw new Interrupted("the target has seen a newer attempt");
    this.#partsSent = part;
  }

  #unlessStalled(answer: Promise<MoveOutcome>): Promise<MoveOutcome> {
    return new Promise((resolve, reject) => {
      const stall = (): void => reject(new Stalled("the target accepts no more records"));
      void answer.finally(this.#context.timers.schedule(STALL_MS, stall)).then(resolve, reject);
    });
  }

  #runOnSource(command: MoveCommand): Promise<MoveOutcome> {
    this.#assertActive();
    return outcomeOf((done) => this.#context.slots.run(command, done));
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => void this.#context.timers.schedule(ms, resolve));
  }

  #yieldTurn(): Promise<void> {
    return new Promise((resolve) => this.#context.timers.endOfTurn(resolve));
  }

  #desiredState(): SlotMoveState {
    const { spec } = this.#context.collection;
    return spec.moves.find(({ id }) => id === this.#move.id)?.state ?? SlotMoveState.COPYING;
  }

  /** Throws if this attempt was stopped or this member no longer leads the source partition. */
  #assertActive(): void {
    const { shard, collection } = this.#context;
    if (this.#isStopped) throw refuse("SHUTTING_DOWN", "this member is shutting down");
    if (shard.lead.kind !== "here" || !collection.shards.includes(shard)) {
      throw new Interrupted("another member leads the partition");
    }
  }
}
