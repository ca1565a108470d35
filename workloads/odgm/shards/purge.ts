// Removes the tombstones and tokens of a Basic or Raft partition. A pass scans the partition in
// bounded steps, so it needs no index and also finds what older releases have left. Floors make a
// purge safe at any moment; the monotonic clock only paces it. See docs/design/store.md.
import type { RecordReader, SlotLedger } from "#workloads/core/grid/moves/index.ts";

import { objectRecords, pageStart } from "./listing.ts";

/** The pause between two passes. */
export const PURGE_PAUSE_MS = 3_600_000;
/** The pause after a start, an election or a move. It is short, because these may be frequent. */
export const FIRST_PURGE_MS = 600_000;
/** The maximum number of records that one step reads, and therefore that one batch removes. */
export const PURGE_STEP_RECORDS = 500;

/** The records that one commit removes. Each is checked again when the batch is applied. */
export interface PurgeBatch {
  readonly tombstones: readonly string[];
  /** The objects whose token records are removed. */
  readonly tokens: readonly string[];
  /** Expired idempotency keys of a Raft partition. */
  readonly keys: readonly string[];
  /** The token floor rises to this term after those records are removed. */
  readonly tokenFloor: number;
}

/** A batch that changes nothing. */
export const EMPTY_BATCH: PurgeBatch = { tombstones: [], tokens: [], keys: [], tokenFloor: 0 };

/** The parts of a shard that its purge needs. */
export interface PurgeHost {
  /** Whether this replica decides the partition's writes, and may use the format of floors. */
  isAllowed(): boolean;
  ledger(): SlotLedger;
  appliedIndex(): number;
  /** The batches of one pass. Each is read in one turn, and no scan stays open between them. */
  pass(): Iterator<PurgeBatch>;
  /** Calls `done` once, also if the batch has failed: the next pass finds its records again. */
  run(batch: PurgeBatch, done: () => void): void;
}

/** Paces the passes over one partition. */
export class Purge {
  readonly #host: PurgeHost;
  /** When the next pass begins. Reset while purging is impossible, and at the end of a pass. */
  #dueAtMs: number | undefined;
  /** The purge pass that is in progress. */
  #pass: Iterator<PurgeBatch> | undefined;
  /**
   * The index at which the latest pass began, until that pass finds a record or is interrupted. A
   * partition that is still at this index needs no further pass.
   */
  #cleanIndex: number | undefined;
  /** Set while a batch waits for its outcome. */
  #isCommitting = false;

  constructor(host: PurgeHost) {
    this.#host = host;
  }

  /** Takes at most one step. Returns true while a pass is under way. */
  step(monotonicMs: number): boolean {
    const host = this.#host;
    if (!host.isAllowed() || isMoving(host.ledger())) {
      this.#dueAtMs = this.#pass = this.#cleanIndex = undefined;
      return false;
    }
    if (this.#isCommitting) return true;
    this.#dueAtMs ??= monotonicMs + FIRST_PURGE_MS;
    if (monotonicMs < this.#dueAtMs) return false;
    if (this.#pass === undefined && this.#cleanIndex !== host.appliedIndex()) {
      this.#cleanIndex = host.appliedIndex();
      this.#pass = host.pass();
    }
    const next = this.#pass?.next();
    if (next === undefined || next.done === true) {
      this.#pass = undefined;
      this.#dueAtMs = monotonicMs + PURGE_PAUSE_MS;
      return false;
    }
    this.#commit(next.value);
    return true;
  }

  #commit(batch: PurgeBatch): void {
    const { tombstones, tokens, keys, tokenFloor } = batch;
    if (tombstones.length + tokens.length + keys.length + tokenFloor === 0) return;
    this.#cleanIndex = undefined;
    this.#isCommitting = true;
    this.#host.run(batch, () => {
      this.#isCommitting = false;
    });
  }
}

/**
 * Whether a move or restore forbids purging. A target may hold an object from an earlier attempt of
 * the move, which only the source's tombstone would remove.
 */
export function isMoving({ incoming, outgoing }: SlotLedger): boolean {
  return incoming.length > 0 || outgoing.some(({ state }) => state !== "cleaned");
}

/** The tombstones of a partition, in batches. */
export function* tombstoneBatches(reader: RecordReader): Generator<PurgeBatch> {
  let after: string | undefined;
  for (let read = PURGE_STEP_RECORDS; read === PURGE_STEP_RECORDS;) {
    const start = pageStart(reader.number, { prefix: "", after });
    const tombstones: string[] = [];
    read = 0;
    for (const [id, { tombstone }] of objectRecords(reader, start)) {
      if (tombstone) tombstones.push(id);
      after = id;
      read += 1;
      if (read === PURGE_STEP_RECORDS) break;
    }
    yield { ...EMPTY_BATCH, tombstones };
  }
}
