import type { Logger } from "#api/base/index.ts";
import { assertNever, errorReasons } from "#api/base/index.ts";
import type { SlotMove } from "#api/gen/oaas-admin_pb.ts";
import { SlotMoveProgress, SlotMoveState } from "#api/gen/oaas-admin_pb.ts";
import type { OutboxCommand, StoredEvent } from "#workloads/core/grid/events/index.ts";
import { eventRanges, readEvents } from "#workloads/core/grid/events/index.ts";
import type {
  MoveCommand,
  MoveOutcome,
  PartChange,
  RecordReader,
} from "#workloads/core/grid/moves/index.ts";
import { SlotCopy, slotSet } from "#workloads/core/grid/moves/index.ts";
import { slotOf } from "#workloads/core/grid/slots/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse } from "../base/errors.ts";
import type { StopTimer, Timers } from "../base/timers.ts";
import { MstShard } from "../shards/mst/mst-shard.ts";
import type { ShardEvents } from "../shards/shard-events.ts";
import type { Shard } from "../shards/shard.ts";
import type { ShardSlots } from "../shards/slots.ts";
import type { MoveCollection, MoveTargetHost } from "./move-target.ts";
import { MoveTarget } from "./move-target.ts";

/** Moves are looked at this often while there are any, and whenever something has changed. */
const LOOK_MS = 250;
/** Changes behind a copy at which it counts as complete, and at which the slots are given up. */
const CHANGES_FEW = 64;
/** After so many rounds the slots are given up with whatever is left: writers are too fast. */
const ROUNDS_MAX = 100;
/** Between two rounds of a copy that is complete. */
const ROUND_MS = 50;
/** Events that are read for one command. */
const EVENTS_MAX = 1_000;
/** Between two slices that are deleted: others want the log, too. */
const CLEAN_MS = 2;

/** Moves whose copy is complete, by the shard that they leave. */
const copied = new WeakMap<Shard, ReadonlySet<number>>();

/** How far the moves away from this shard are, as its replica knows; of Mst also those to it. */
export function moveProgressOf(
  shard: Shard,
): readonly { readonly id: number; readonly progress: SlotMoveProgress }[] {
  if (shard instanceof MstShard) return shard.places.progress;
  return (shard.slots?.ledger.outgoing ?? []).map(({ id, state }) => {
    switch (state) {
      case "copying": {
        const isCopied = shard.lead.kind === "here" && copied.get(shard)?.has(id) === true;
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

/** The member, as far as moves need it. */
export interface MoverHost extends MoveTargetHost {
  readonly collections: readonly MoveCollection[];
  /** Says that {@link moveProgressOf} answers something new. */
  noteChange(): void;
  /** Calls back whenever generations, leaders or moves may be others; returns what ends it. */
  watch(callback: () => void): () => void;
}

/**
 * Carries out the moves that a generation names, for the partitions that this member leads: copies
 * slots to the leader of the target, gives them up, sees them served there, deletes what is left.
 * One move of a partition after the other. All that matters is in the states of the two partitions
 * (workloads/core/grid/moves); the next leader begins a new attempt from what is there.
 */
export class SlotMover {
  readonly #member: MoverHost;
  readonly #log: Logger;
  readonly #timers: Timers;
  readonly #running = new Map<Shard, Moving>();
  readonly #unwatch: () => void;
  #stop: StopTimer | undefined;
  #isClosed = false;

  constructor(member: MoverHost, log: Logger, timers: Timers) {
    this.#member = member;
    this.#log = log;
    this.#timers = timers;
    this.#unwatch = member.watch(() => this.#look());
    this.#look();
  }

  /** Ends what is under way; the moves go on with the next leader. */
  close(): void {
    this.#isClosed = true;
    this.#unwatch();
    this.#stop?.();
    for (const moving of this.#running.values()) moving.stop();
  }

  #look(): void {
    if (this.#isClosed) return;
    const moves = this.#member.collections.flatMap((collection) =>
      collection.spec.moves.map((move) => ({ collection, move })),
    );
    for (const { collection, move } of moves) this.#consider(collection, move);
    if (moves.length === 0) return;
    this.#stop ??= this.#timers.after(LOOK_MS, () => {
      this.#stop = undefined;
      this.#look();
    });
  }

  #consider(collection: MoveCollection, move: SlotMove): void {
    const shard = collection.shards.find(({ partition }) => partition === move.from);
    if (shard?.lead.kind !== "here" || this.#running.has(shard)) return;
    const { slots, events } = shard;
    if (slots === undefined || events === undefined) return;
    // A replica of the release before could not read what the move would log.
    if (!slots.mayMove) return;
    const known = slots.ledger.outgoing.find(({ id }) => id === Number(move.id));
    if (known?.state === "cleaned") return;
    const log = this.#log.child({ move: String(move.id), from: move.from, to: move.to });
    const host = { member: this.#member, timers: this.#timers, log };
    const parts = { ...host, collection, shard, slots, events };
    const moving = new Moving(parts, move);
    this.#running.set(shard, moving);
    void moving.run().finally(() => this.#running.delete(shard));
  }
}

/** A reason to begin anew, sooner or later. */
class Interrupted extends Error {}

interface MovingParts {
  readonly member: MoverHost;
  readonly timers: Timers;
  readonly collection: MoveCollection;
  readonly shard: Shard;
  readonly slots: ShardSlots;
  readonly events: ShardEvents;
  readonly log: Logger;
}

/** One attempt of one move. */
class Moving {
  readonly #parts: MovingParts;
  readonly #move: SlotMove;
  readonly #id: number;
  readonly #target: MoveTarget;
  readonly #copy: SlotCopy;
  #isStopped = false;
  #chain = 0;
  #sent = 0;
  #isArrived = false;

  constructor(parts: MovingParts, move: SlotMove) {
    this.#parts = parts;
    this.#move = move;
    this.#id = Number(move.id);
    const { member, timers, collection, slots } = parts;
    const check = (): void => this.#check();
    this.#target = new MoveTarget({ member, timers, collection, partition: move.to, check });
    this.#copy = new SlotCopy(xxh3, slotSet(move.slots), slots.slotOfRecord);
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Ends when the move is over, or cannot go on here. Never rejects. */
  async run(): Promise<void> {
    const { slots, log, shard, member } = this.#parts;
    try {
      await this.#run();
    } catch (cause: unknown) {
      if (!(cause instanceof Interrupted) && !(cause instanceof GrpcFailure)) {
        log.error("a move of slots failed", { error: errorReasons(cause) });
      } else {
        log.info("a move of slots is restarted", { reason: cause.message });
      }
    } finally {
      slots.watch(undefined);
      copied.delete(shard);
      member.noteChange();
    }
  }

  async #run(): Promise<void> {
    const { slots, log } = this.#parts;
    // From before the first part on; see SlotCopy.
    slots.watch({
      objectWritten: (id) => this.#copy.changed(id),
      recordWritten: (key) => this.#copy.recordChanged(key),
    });
    const { to } = this.#move;
    const begun = await this.#here({ kind: "begin", id: this.#id, to, spans: this.#move.slots });
    if (begun.kind !== "begun") throw new Interrupted("the move could not be begun");
    this.#chain = begun.chain;
    if (begun.state === "copying" || begun.state === "cut-over") {
      log.info("slots are copied", { chain: begun.chain, state: begun.state });
      await this.#drain();
      if (begun.state === "copying") await this.#giveUp();
      await this.#handOver();
    }
    slots.watch(undefined);
    await this.#clean();
    log.info("slots have moved", { chain: this.#chain, parts: this.#sent });
  }

  /** Keeps the copy up to date until the generation allows it, then gives the slots up. */
  async #giveUp(): Promise<void> {
    const { shard, member } = this.#parts;
    for (let round = 0; ; round += 1) {
      await this.#catchUp();
      const isFew = this.#copy.changes < CHANGES_FEW;
      if (isFew && copied.get(shard) === undefined) {
        copied.set(shard, new Set([this.#id]));
        member.noteChange();
      }
      const mayEnd = this.#stateWanted() !== SlotMoveState.COPYING;
      if (mayEnd && (isFew || round > ROUNDS_MAX)) break;
      if (!mayEnd) round = 0;
      await this.#pause(mayEnd ? 1 : ROUND_MS);
      this.#check();
    }
    const outcome = await this.#here({ kind: "cut-over", id: this.#id, chain: this.#chain });
    if (outcome.kind !== "done") throw new Interrupted("another attempt has begun");
  }

  /** What is left, and then the target serves. Nothing of the slots changes here any more. */
  async #handOver(): Promise<void> {
    const { slots } = this.#parts;
    await this.#catchUp();
    await this.#drain((reader) => this.#copy.last(reader));
    const command = {
      kind: "arrive",
      id: this.#id,
      chain: this.#chain,
      parts: this.#sent,
    } as const;
    if (!this.#isArrived) {
      const outcome = await this.#target.run({ ...command, term: slots.tokenTerm });
      if (outcome.kind !== "arrived") throw new Interrupted("the target has seen a newer attempt");
    }
    await this.#forgetEvents();
    await this.#here({ kind: "activated", id: this.#id });
  }

  /** Those of the slots are the target's now. */
  async #forgetEvents(): Promise<void> {
    const { events } = this.#parts;
    const isIn = slotSet(this.#move.slots);
    let page: readonly StoredEvent[] = [];
    do {
      this.#check();
      page = readEvents(events.reader, page.at(-1)?.id, EVENTS_MAX);
      const gone = page.filter(({ event: { object } }) => {
        return object !== undefined && isIn(slotOf(xxh3, object));
      });
      const taken = eventRanges(gone.map(({ id }) => id));
      if (taken.length > 0) await this.#settle({ kind: "settle", taken, dead: [], forgotten: [] });
    } while (page.length === EVENTS_MAX);
  }

  #settle(command: OutboxCommand): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#parts.events.run(command, (failure) => {
        if (failure === undefined) resolve();
        else reject(failure);
      });
    });
  }

  async #clean(): Promise<void> {
    for (;;) {
      const { kind } = await this.#here({ kind: "clean", id: this.#id });
      if (kind !== "more") return;
      await this.#pause(CLEAN_MS);
    }
  }

  async #catchUp(): Promise<void> {
    this.#copy.gather();
    await new Promise<void>((resolve) => this.#parts.slots.whenSettled(resolve));
    await this.#drain();
  }

  /** Sends what is known to be left, or all that these steps hold. */
  async #drain(next = (reader: RecordReader) => this.#copy.next(reader)): Promise<void> {
    for (;;) {
      this.#check();
      const { parts, more } = next(this.#parts.slots.reader);
      for (const part of parts) await this.#send(part);
      if (!more) return;
      if (parts.length === 0) await this.#turn();
    }
  }

  async #send(changes: readonly PartChange[]): Promise<void> {
    if (this.#isArrived) return;
    const { from, slots: spans } = this.#move;
    const part = this.#sent + 1;
    const head = { id: this.#id, from, spans, chain: this.#chain, part };
    const { kind } = await this.#target.run({ kind: "take", ...head, changes });
    if (kind === "arrived") this.#isArrived = true;
    else if (kind !== "done") throw new Interrupted("the target has seen a newer attempt");
    this.#sent = part;
  }

  #here(command: MoveCommand): Promise<MoveOutcome> {
    this.#check();
    return new Promise((resolve, reject) => {
      this.#parts.slots.run(command, (outcome) => {
        if (outcome instanceof GrpcFailure) reject(outcome);
        else resolve(outcome);
      });
    });
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => void this.#parts.timers.after(ms, resolve));
  }

  #turn(): Promise<void> {
    return new Promise((resolve) => this.#parts.timers.endOfTurn(resolve));
  }

  #stateWanted(): SlotMoveState {
    const { spec } = this.#parts.collection;
    return spec.moves.find(({ id }) => id === this.#move.id)?.state ?? SlotMoveState.COPYING;
  }

  #check(): void {
    const { shard, collection } = this.#parts;
    if (this.#isStopped) throw refuse("SHUTTING_DOWN", "this member is shutting down");
    if (shard.lead.kind !== "here" || !collection.shards.includes(shard)) {
      throw new Interrupted("another member leads the partition");
    }
  }
}
