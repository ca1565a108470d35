import type { Clock, Logger, Rope } from "#api/base/index.ts";
import { assert, assertNever, errorReasons, InFlight, ropeBytes } from "#api/base/index.ts";
import type {
  LogIndex,
  MemberId,
  ProposalOutcome,
  ReadOutcome,
  RequestId,
  Term,
} from "#workloads/core/grid/raft/index.ts";

import { encodeCommands } from "./commands.ts";
import type { CommandOutcome, ReadReady } from "./group.ts";
import type { GroupObserver } from "./ports.ts";

/** Maximum bytes of commands in one entry, below the size of one append. */
const BATCH_BYTES_MAX = 96 << 10;
/** Maximum commands in one entry, so that it is applied and answered in about a millisecond. */
const BATCH_COMMANDS_MAX = 32;
/** The longest wait of a command for the entry before it, which matters between distant members. */
const BATCH_WAIT_MS = 10;
/**
 * After a loss of leadership, a command gets its outcome within this many ticks, or else its
 * outcome is unknown.
 */
const LINGER_TICKS = 24;

interface Waiter {
  readonly done: (outcome: CommandOutcome) => void;
  readonly askedAtMs: number;
}

interface Queued extends Waiter {
  readonly data: Uint8Array | Rope;
  readonly bytes: number;
}

interface Waiting {
  readonly term: Term;
  /** An item becomes undefined once its waiter has been notified. */
  readonly waiters: (Waiter | undefined)[];
}

/** A proposal holds the queued commands, or as many of them as fit. */
export interface Proposal {
  readonly id: RequestId;
  readonly data: Uint8Array;
}

/** The dependencies of the request queue. */
export interface RequestsWorld {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly log: Logger;
  readonly observer: GroupObserver;
  nextRequest(): RequestId;
}

/**
 * The pending requests of one replica: reads, and commands that are queued, await their commit, or
 * were in flight when leadership was lost.
 */
export class Requests {
  private readonly world: RequestsWorld;
  private queue: Queued[] = [];
  private readonly proposals = new InFlight<RequestId, readonly Waiter[]>();
  private readonly waiting = new InFlight<LogIndex, Waiting>();
  private readonly reads = new InFlight<RequestId, (outcome: ReadReady) => void>();
  private lostAtTick: number | undefined;
  private ticks = 0;

  constructor(world: RequestsWorld) {
    this.world = world;
  }

  /** Queues a command for the next entry. */
  add(data: Uint8Array | Rope, done: (outcome: CommandOutcome) => void): void {
    const askedAtMs = this.world.clock.monotonicMs();
    this.queue.push({ data, bytes: ropeBytes(data), done, askedAtMs });
  }

  /**
   * How much longer the queued commands should wait for others; 0 or less if not at all. An entry
   * costs every member messages and a sync, however few commands it has. So the next entry fills
   * while the one before it is under way, as in Nagle's algorithm, and a lone caller never waits.
   */
  get batchWaitMs(): number {
    const { queue } = this;
    const [first] = queue;
    if (first === undefined || this.waiting.size === 0) return 0;
    if (queue.length >= BATCH_COMMANDS_MAX) return 0;
    if (queue.reduce((sum, { bytes }) => sum + bytes, 0) >= BATCH_BYTES_MAX) return 0;
    return Math.ceil(first.askedAtMs + BATCH_WAIT_MS - this.world.clock.monotonicMs());
  }

  /** Takes all queued commands, in order, as the fewest possible proposals with this time. */
  take(timeMs: number): readonly Proposal[] {
    const { queue } = this;
    this.queue = [];
    const proposals: Proposal[] = [];
    let batch: Queued[] = [];
    let bytes = 0;
    for (const command of queue) {
      const isFull = batch.length === BATCH_COMMANDS_MAX || bytes + command.bytes > BATCH_BYTES_MAX;
      if (batch.length > 0 && isFull) {
        proposals.push(this.propose(batch, bytes, timeMs));
        batch = [];
        bytes = 0;
      }
      batch.push(command);
      bytes += command.bytes;
    }
    if (batch.length > 0) proposals.push(this.propose(batch, bytes, timeMs));
    return proposals;
  }

  private propose(batch: readonly Queued[], bytes: number, timeMs: number): Proposal {
    const commands = batch.map((command) => command.data);
    const data = encodeCommands({ timeMs, commands });
    const id = this.world.nextRequest();
    this.proposals.set(id, batch);
    this.world.observer.proposed(batch.length, bytes);
    return { id, data };
  }

  /** A proposal without a waiter: its outcome is observed elsewhere. */
  addUntracked(): RequestId {
    const id = this.world.nextRequest();
    this.proposals.set(id, []);
    return id;
  }

  addRead(done: (outcome: ReadReady) => void): RequestId {
    const id = this.world.nextRequest();
    this.reads.set(id, done);
    return id;
  }

  /** Handles the outcome of a proposal. */
  proposed(outcome: ProposalOutcome): void {
    const waiters = this.proposals.get(outcome.id);
    assert(waiters !== undefined, "a proposal has one outcome");
    this.proposals.delete(outcome.id);
    switch (outcome.kind) {
      case "appended":
        // A leader that returns can reuse the index of an entry that was cut from its log. Another
        // replica may still have that entry and commit it.
        this.giveUp(outcome.index);
        if (waiters.length === 0) return;
        this.waiting.set(outcome.index, { term: outcome.term, waiters: [...waiters] });
        return;
      case "refused": {
        const { leader } = outcome;
        const reason = named(outcome.reason, leader);
        for (const waiter of waiters) this.complete(waiter, { kind: "refused", reason, leader });
        return;
      }
      case "unknown":
        for (const waiter of waiters) this.complete(waiter, { kind: "unknown" });
        return;
      default:
        assertNever(outcome);
    }
  }

  /** Handles the outcome of a read. */
  answered(outcome: ReadOutcome): void {
    const done = this.reads.get(outcome.id);
    if (done === undefined) return;
    this.reads.delete(outcome.id);
    if (outcome.kind === "refused") {
      const { leader } = outcome;
      done({ kind: "refused", reason: named(outcome.reason, leader), leader });
      return;
    }
    const { leaseUntilMs } = outcome;
    const isWithin = (): boolean => this.world.clock.monotonicMs() < (leaseUntilMs ?? 0);
    done({ kind: "ready", stillHolds: leaseUntilMs === undefined ? undefined : isWithin });
  }

  /** Reports the result of the command at this position in the log. */
  applied(
    at: { readonly index: LogIndex; readonly term: Term; readonly position: number },
    result: Uint8Array,
  ): void {
    const waiting = this.waiting.get(at.index);
    if (waiting?.term !== at.term) return;
    const waiter = waiting.waiters[at.position];
    waiting.waiters[at.position] = undefined;
    this.complete(waiter, { kind: "applied", index: at.index, result });
  }

  /**
   * Called when an entry is fully applied. A proposal that had this index under another leader will
   * never be applied, so it stops waiting.
   */
  entryApplied(index: LogIndex, leader: MemberId | undefined): void {
    const waiting = this.waiting.get(index);
    if (waiting === undefined) return;
    this.waiting.delete(index);
    for (const waiter of waiting.waiters) {
      this.complete(waiter, { kind: "refused", reason: "not-leader", leader });
    }
  }

  /** Ends the commands whose entries a snapshot up to `index` has replaced. */
  onSnapshotInstalled(index: LogIndex): void {
    for (const at of this.waiting.keys()) if (at <= index) this.giveUp(at);
  }

  /**
   * Called when the leader is lost. Pending proposals may still commit, so they wait for a while.
   */
  leaderLost(): void {
    if (this.waiting.size > 0) this.lostAtTick = this.ticks;
  }

  /** True while commands that were proposed under a lost leadership await their outcome. */
  get awaitsOutcomes(): boolean {
    return this.lostAtTick !== undefined;
  }

  /** Counts a tick while commands await their outcomes. */
  tick(stillLeads: (term: Term) => boolean): void {
    this.ticks += 1;
    if (this.lostAtTick === undefined || this.ticks - this.lostAtTick < LINGER_TICKS) return;
    this.lostAtTick = undefined;
    for (const [index, { term }] of this.waiting) if (!stillLeads(term)) this.giveUp(index);
  }

  /** Ends all pending requests, which get no further outcome. */
  end(reason: "closed" | "failed" | "not-leader"): void {
    const refused = { kind: "refused", reason, leader: undefined } as const;
    const commands = this.queue.splice(0);
    const proposed = [...this.proposals.values()].flat();
    const waiting = [...this.waiting.values()].flatMap(({ waiters }) => waiters);
    const reads = [...this.reads.values()];
    this.proposals.clear();
    this.waiting.clear();
    this.reads.clear();
    for (const waiter of commands) this.complete(waiter, refused);
    for (const waiter of [...proposed, ...waiting]) this.complete(waiter, { kind: "unknown" });
    for (const done of reads) done(refused);
  }

  /** Tells the commands that wait for this entry that their outcome is unknown. */
  private giveUp(index: LogIndex): void {
    const waiters = this.waiting.get(index)?.waiters ?? [];
    this.waiting.delete(index);
    for (const waiter of waiters) this.complete(waiter, { kind: "unknown" });
  }

  private complete(waiter: Waiter | undefined, outcome: CommandOutcome): void {
    if (waiter === undefined) return;
    const { clock, observer, log } = this.world;
    if (outcome.kind === "applied") {
      observer.commandApplied(clock.monotonicMs() - waiter.askedAtMs);
    }
    try {
      waiter.done(outcome);
    } catch (cause: unknown) {
      // The proposer's callback threw; the group continues.
      log.error("the callback of a command failed", { error: errorReasons(cause) });
    }
  }
}

function named<T extends string>(reason: T, leader: MemberId | undefined): T | "no-leader" {
  return reason === "not-leader" && leader === undefined ? "no-leader" : reason;
}
