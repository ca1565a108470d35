// Pending linearizable reads. On the leader, a read waits for a majority to answer a later
// heartbeat round, and then for its index to be applied. A follower asks the leader for the index
// in batches, and then waits for it to be applied. A turn costs one round or one message for any
// number of reads. Source: Raft dissertation, section 6.4.
import type { ReadOutcome, RequestId } from "./effects.ts";
import type { LogIndex, MemberId } from "./types.ts";

/** A pending reader: a read of this replica, or a batch of a follower. */
export type Reader =
  | { readonly kind: "local"; readonly id: RequestId }
  | { readonly kind: "remote"; readonly member: MemberId; readonly batch: number };

interface Round {
  readonly round: number;
  readonly index: LogIndex;
  readonly readers: readonly Reader[];
}

interface Granted {
  readonly id: RequestId;
  readonly index: LogIndex;
  readonly leaseUntilMs: number | undefined;
}

interface Batch {
  readonly ids: readonly RequestId[];
  ticks: number;
}

/** The pending reads of one replica. Only its group mutates it. */
export class ReadQueue {
  /** The reads that were requested since the last round or batch. */
  private asked: Reader[] = [];
  private rounds: Round[] = [];
  private readonly batches = new Map<number, Batch>();
  private nextBatch: number;
  private granted: Granted[] = [];
  /** The number of this replica's reads that have no outcome yet. */
  count = 0;

  /**
   * Batch numbers start at `run`, so that a reply to an earlier run of this member matches none.
   */
  constructor(run: number) {
    this.nextBatch = run;
  }

  get hasAsked(): boolean {
    return this.asked.length > 0;
  }

  get isIdle(): boolean {
    return this.count === 0 && this.asked.length === 0 && this.rounds.length === 0;
  }

  ask(reader: Reader): void {
    if (reader.kind === "local") this.count += 1;
    this.asked.push(reader);
  }

  /** On the leader, makes the requested reads wait for `round`. They will read at `index`. */
  startRound(round: number, index: LogIndex): void {
    this.rounds.push({ round, index, readers: this.asked });
    this.asked = [];
  }

  /**
   * On the leader, records that a majority has answered `round`. Grants the local reads, and
   * returns the remote ones.
   */
  confirm(round: number): readonly { readonly reader: Reader; readonly index: LogIndex }[] {
    const remote: { readonly reader: Reader; readonly index: LogIndex }[] = [];
    while (this.rounds.length > 0 && (this.rounds[0]?.round ?? 0) <= round) {
      const done = this.rounds.shift();
      for (const reader of done?.readers ?? []) {
        const index = done?.index ?? 0;
        if (reader.kind === "remote") remote.push({ reader, index });
        else this.granted.push({ id: reader.id, index, leaseUntilMs: undefined });
      }
    }
    return remote;
  }

  /** Grants a local read on the leader under its lease. */
  grant(id: RequestId, index: LogIndex, leaseUntilMs: number): void {
    this.count += 1;
    this.granted.push({ id, index, leaseUntilMs });
  }

  /** On a follower, groups the requested reads into a batch and returns its number. */
  startBatch(): number {
    const batch = this.nextBatch;
    this.nextBatch += 1;
    const ids = this.asked.flatMap((reader) => (reader.kind === "local" ? [reader.id] : []));
    this.asked = [];
    this.batches.set(batch, { ids, ticks: 0 });
    return batch;
  }

  /**
   * On a follower, records the leader's reply to a batch. A reply without a pending read is
   * ignored.
   */
  answer(batch: number, index: LogIndex): void {
    for (const id of this.batches.get(batch)?.ids ?? []) {
      this.granted.push({ id, index, leaseUntilMs: undefined });
    }
    this.batches.delete(batch);
  }

  /** On a follower, counts a tick and returns the reads that have waited for `ticksMax`. */
  tick(ticksMax: number): readonly RequestId[] {
    const lost: RequestId[] = [];
    for (const [batch, waiting] of this.batches) {
      waiting.ticks += 1;
      if (waiting.ticks < ticksMax) continue;
      for (const id of waiting.ids) lost.push(id);
      this.batches.delete(batch);
    }
    this.count -= lost.length;
    return lost;
  }

  /** Removes and returns the reads whose index has been applied. */
  takeReady(applied: LogIndex): readonly ReadOutcome[] {
    if (this.granted.length === 0) return [];
    const ready = this.granted.filter((read) => read.index <= applied);
    if (ready.length === 0) return [];
    this.granted = this.granted.filter((read) => read.index > applied);
    this.count -= ready.length;
    return ready.map((read) => ({ kind: "ready", ...read }));
  }

  /** Aborts all reads that are not granted yet, and returns the ids of the local ones. */
  abort(): readonly RequestId[] {
    const readers = [...this.rounds.flatMap((round) => round.readers), ...this.asked];
    const ids = readers.flatMap((reader) => (reader.kind === "local" ? [reader.id] : []));
    for (const batch of this.batches.values()) for (const id of batch.ids) ids.push(id);
    this.asked = [];
    this.rounds = [];
    this.batches.clear();
    this.count -= ids.length;
    return ids;
  }
}
