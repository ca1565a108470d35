// Group commit: all writes of one event loop turn, or all that arrive during a running commit, go
// to the store as one transaction. No result is reported before its transaction is durable. A batch
// may wait briefly for an announced write; see `expectWrite`.
import { errorReasons, type Logger } from "#api/base/index.ts";
import type { CommitOptions, Store, StoreWrite, Timers } from "#workloads/core/grid/store/index.ts";
import { byteText, writeBytes } from "#workloads/core/grid/store/index.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";

/** A participant in group commits, such as a shard. */
export interface CommitMember {
  /** True if the member has no work during a sync, unlike a replica, which exchanges messages. */
  readonly isIdleDuringSync?: boolean;
  /** The member's own records, asked for once just before its batch is committed. */
  sealBatch(batch: number): readonly StoreWrite[];
  /**
   * The batch is durable, or can be read if no sync was requested. Called before the waiters of the
   * batch.
   */
  batchDurable(batch: number): void;
}

interface Batch {
  readonly number: number;
  readonly writes: Map<string, StoreWrite>;
  readonly members: Set<CommitMember>;
  readonly waiters: (() => void)[];
  bytes: number;
  /** True if at least one write requested a sync. */
  sync: boolean;
  /** Set by `expectWrite`, and reset by the next `add`. */
  expectsWrite: boolean;
  /** Set by a waiter that is not patient, or after {@link DELAY_MS_MAX}; never reset. */
  isUrgent: boolean;
  /** Cancels the timer that sets `isUrgent`. Set when the batch is first delayed. */
  cancelDelay: (() => void) | undefined;
}

/** Receives measurements of commits for the program's metrics. */
export interface CommitObserver {
  committed(writes: number, milliseconds: number): void;
}

type CommitTimers = Pick<Timers, "monotonicMs" | "soon" | "schedule">;

const PROCESS: CommitTimers = {
  monotonicMs: systemClock.monotonicMs,
  soon: (run) => void setImmediate(run),
  schedule: (ms, run) => {
    const timer = setTimeout(run, ms);
    return () => clearTimeout(timer);
  },
};
/** The maximum total time that a batch waits for announced writes. */
const DELAY_MS_MAX = 2;
/** How long the writes of `writeBehind` gather. A restart applies their entries again. */
const BEHIND_MS = 200;

/** After this many batches in a row with a single caller, no other caller is expected. */
const LONE_BATCHES = 8;
/** A larger batch takes too long to sync on the event loop. */
const LONE_BYTES_MAX = 16 * 1024;
/**
 * {@link Committer.isOverloaded} is true while more than this many written bytes are not durable
 * yet.
 */
const PENDING_BYTES_MAX = 32 * 1024 * 1024;

/** Batches the commits of one store. */
export class Committer {
  readonly #store: Store;
  readonly #observer: CommitObserver;
  readonly #log: Logger;
  readonly #timers: CommitTimers;
  #open = newBatch(1);
  #inflight: Batch | undefined;
  #scheduled = false;
  /** Members that hold writes back, and their timer. Set by `writeBehind`, reset by `#gather`. */
  readonly #behind = new Set<{ flush(): void }>();
  #cancelBehind: (() => void) | undefined;
  /** Counted by `#flush`. Reset there, and by a write that is added during a commit. */
  #loneBatches = 0;
  /** After a failed commit or {@link close}, no batch is committed. */
  #isStopped = false;

  constructor(
    store: Store,
    options: {
      readonly observer: CommitObserver;
      readonly log: Logger;
      /** Defaults to the real timers of the process. */
      readonly timers?: CommitTimers;
    },
  ) {
    this.#store = store;
    this.#observer = options.observer;
    this.#log = options.log;
    this.#timers = options.timers ?? PROCESS;
  }

  /** The number of the batch that the next write joins. */
  get openBatch(): number {
    return this.#open.number;
  }

  /** Whether so many bytes wait for the disk that new writes should be refused. */
  get isOverloaded(): boolean {
    return this.#open.bytes + (this.#inflight?.bytes ?? 0) > PENDING_BYTES_MAX;
  }

  /**
   * Adds writes of one operation; they stay together. Later writes of a key replace earlier. With
   * `sync: false` they do not wait for the disk, unless others of their batch do: see
   * {@link CommitOptions}.
   */
  add(member: CommitMember, writes: readonly StoreWrite[], options: CommitOptions = {}): void {
    const batch = this.#open;
    if (options.sync !== false) batch.sync = true;
    if (this.#inflight !== undefined) this.#loneBatches = 0;
    batch.expectsWrite = false;
    batch.members.add(member);
    for (const write of writes) {
      batch.writes.set(write.text ?? byteText(write.key), write);
      batch.bytes += writeBytes(write);
    }
    this.#schedule();
  }

  /**
   * Calls back once all writes added so far are durable, or at once if they already are. A patient
   * waiter lets the batch wait for an announced write.
   */
  whenDurable(callback: () => void, isPatient = false): void {
    if (this.#open.members.size > 0) {
      this.#open.waiters.push(callback);
      if (!isPatient) this.#hurry();
    } else if (this.#inflight !== undefined) this.#inflight.waiters.push(callback);
    else callback();
  }

  /**
   * Announces another write, so that it can share the sync of the open batch. The batch waits
   * for it while all of its waiters are patient, and no longer than {@link DELAY_MS_MAX}.
   */
  expectWrite(): void {
    this.#open.expectsWrite = true;
  }

  /** Calls `flush` within {@link BEHIND_MS}, and before a drain. Repeated requests count once. */
  writeBehind(member: { flush(): void }): void {
    this.#behind.add(member);
    this.#cancelBehind ??= this.#timers.schedule(BEHIND_MS, () => this.#gather());
  }

  #gather(): void {
    this.#cancelBehind?.();
    this.#cancelBehind = undefined;
    for (const member of this.#behind) member.flush();
    this.#behind.clear();
  }

  /** Resolves once all writes so far are durable, including those that were held back. */
  drain(): Promise<void> {
    this.#gather();
    return new Promise((resolve) => this.whenDurable(resolve));
  }

  /** Drains, and commits nothing afterwards. Later writes are dropped and never acknowledged. */
  async close(): Promise<void> {
    await this.drain();
    this.#isStopped = true;
  }

  #hurry(): void {
    this.#open.isUrgent = true;
    this.#schedule();
  }

  #schedule(): void {
    if (this.#scheduled || this.#inflight !== undefined || this.#isStopped) return;
    this.#scheduled = true;
    this.#timers.soon(() => {
      this.#scheduled = false;
      // The end of the previous commit may already have started the next one.
      if (this.#inflight === undefined) this.#flushOrDelay();
    });
  }

  #flushOrDelay(): void {
    const batch = this.#open;
    if (batch.members.size === 0 || this.#isStopped) return;
    if (batch.isUrgent || !batch.expectsWrite) void this.#flush();
    else batch.cancelDelay ??= this.#timers.schedule(DELAY_MS_MAX, () => this.#hurry());
  }

  async #flush(): Promise<void> {
    const batch = this.#open;
    batch.cancelDelay?.();
    this.#open = newBatch(batch.number + 1);
    this.#inflight = batch;
    for (const member of batch.members) {
      for (const write of member.sealBatch(batch.number)) {
        batch.writes.set(byteText(write.key), write);
      }
    }
    this.#loneBatches = isLone(batch) ? this.#loneBatches + 1 : 0;
    const isAlone = this.#loneBatches > LONE_BATCHES;
    const startedAtMs = this.#timers.monotonicMs();
    try {
      await this.#store.commit([...batch.writes.values()], { sync: batch.sync, isAlone });
    } catch (cause: unknown) {
      // The store has failed and its guard ends the process; no waiter is answered.
      this.#isStopped = true;
      this.#log.error("commit failed", { error: errorReasons(cause) });
      return;
    }
    this.#observer.committed(batch.writes.size, this.#timers.monotonicMs() - startedAtMs);
    this.#inflight = undefined;
    for (const member of batch.members) member.batchDurable(batch.number);
    this.#flushOrDelay();
    for (const waiter of batch.waiters) waiter();
  }
}

function isLone({ members, waiters, bytes }: Batch): boolean {
  if (members.size > 1 || waiters.length > 1 || bytes > LONE_BYTES_MAX) return false;
  const [member] = members;
  return member?.isIdleDuringSync === true;
}

function newBatch(number: number): Batch {
  return {
    number,
    writes: new Map(),
    members: new Set(),
    waiters: [],
    bytes: 0,
    sync: false,
    expectsWrite: false,
    isUrgent: false,
    cancelDelay: undefined,
  };
}
