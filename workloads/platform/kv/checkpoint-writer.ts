import { assert } from "#api/base/index.ts";
import type { Overlay, SealedWrite, StoreRange } from "#workloads/core/grid/store/index.ts";
import { placeOfPosition } from "#workloads/core/grid/store/index.ts";

import { SerialQueue } from "../serial/index.ts";
import { metaWrite, type CheckpointMeta } from "./checkpoint-meta.ts";
import type { EngineParts } from "./engine-parts.ts";
import type { PreservedRanges } from "./preserved-range.ts";

/** How long a checkpoint waits for an old reader before it checks again. */
const READER_RETRY_MS = 200;

/**
 * Moves a frozen overlay into the checkpoint, in sequential transactions of at most 500 puts. Only
 * the last transaction advances the checkpoint's position. After a crash, the log is therefore
 * replayed from the previous position, over the values that were already written.
 */
export class CheckpointWriter {
  /** The pinned ranges. `Pins` adds them between two checkpoints, and removes them at any time. */
  readonly preserved = new Set<PreservedRanges>();
  readonly #parts: EngineParts;
  readonly #transactions = new SerialQueue();
  #meta: CheckpointMeta;
  #target: { readonly position: number; readonly sequence: number };
  /** The keys that commits wait for. Set by `awaitKeys`, lowered by `write`, reset by `aim`. */
  #awaited: { keys: number; readonly done: () => void } | undefined;
  #count = 0;
  #stepMsMax = 0;

  constructor(parts: EngineParts) {
    this.#parts = parts;
    this.#meta = parts.meta;
    this.#target = parts.meta;
  }

  /** The log position up to which the checkpoint is complete. */
  get position(): number {
    return this.#meta.position;
  }

  get damage(): string | undefined {
    return this.#meta.damage;
  }

  /** Checkpoints made since the start. */
  get count(): number {
    return this.#count;
  }

  /** The longest CPU time for which one checkpoint step has blocked the event loop. */
  get stepMsMax(): number {
    return this.#stepMsMax;
  }

  /** Sets the durable log position that the next checkpoint will reach. */
  aim(end: { readonly position: number; readonly sequence: number }): void {
    this.#target = end;
    this.#awaited = undefined;
  }

  /** Resolves when the running checkpoint has written this many more keys, if it has as many. */
  awaitKeys(keys: number): Promise<void> {
    return new Promise((done) => {
      this.#awaited = { keys, done };
    });
  }

  /** Writes the overlay durably. Waits for old readers to finish unless `isUrgent` returns true. */
  async write(frozen: Overlay, isUrgent: () => boolean): Promise<void> {
    const isBehind = segmentOf(this.#target.position) > segmentOf(this.#meta.position);
    if (frozen.size === 0 && !isBehind) return;
    const { putsMax } = this.#parts.limits;
    for (let start: string | undefined = ""; start !== undefined;) {
      await this.#readersGone(isUrgent);
      const startedMs = this.#parts.timers.cpuMs();
      const slice: Slice = this.#slice(frozen, start, putsMax);
      const meta = slice.next === undefined ? this.#complete() : this.#meta;
      const writes = [...slice.writes, metaWrite(this.#parts.crc32, meta)];
      this.#step(startedMs);
      await this.#transactions.run(() => this.#commit(writes));
      this.#meta = meta;
      start = slice.next;
      this.#noteWritten(slice.writes.length);
    }
    this.#count += 1;
  }

  async clearDamage(): Promise<void> {
    const { damage, ...meta } = this.#meta;
    if (damage === undefined) return;
    await this.#parts.checkpoint.commit([metaWrite(this.#parts.crc32, meta)]);
    this.#meta = meta;
  }

  /** Removes some preserved records, in one transaction. Returns false if none was left. */
  dropPreserved(keys: StoreRange): Promise<boolean> {
    const { checkpoint, limits } = this.#parts;
    // The keys are read in the queue, because a transaction ahead in it may still add some.
    return this.#transactions.run(async () => {
      const options = { reverse: false, limit: limits.putsMax };
      const page = checkpoint.page(keys, options, () => true);
      if (page.length === 0) return false;
      await this.#commit(page.map(({ key }) => ({ key, sealed: undefined })));
      return true;
    });
  }

  #noteWritten(keys: number): void {
    if (this.#awaited === undefined) return;
    this.#awaited.keys -= keys;
    if (this.#awaited.keys > 0) return;
    this.#awaited.done();
    this.#awaited = undefined;
  }

  async #commit(writes: readonly SealedWrite[]): Promise<void> {
    const { log, checkpoint, timers } = this.#parts;
    await log.withSpace(() => checkpoint.room(writes));
    const startedMs = timers.cpuMs();
    const committed = checkpoint.commit(writes);
    this.#step(startedMs);
    await committed;
  }

  #complete(): CheckpointMeta {
    const { position, sequence } = this.#target;
    assert(position >= this.#meta.position, "a checkpoint goes forward");
    return { ...this.#meta, position, sequence, synced: position };
  }

  #slice(frozen: Overlay, start: string, putsMax: number): Slice {
    const { putBytesMax } = this.#parts.limits;
    const page = frozen.views({ start, end: undefined }, { reverse: false, limit: putsMax });
    const writes: SealedWrite[] = [];
    let bytes = 0;
    let count = 0;
    const add = (write: SealedWrite | undefined): void => {
      if (write === undefined) return;
      writes.push(write);
      bytes += write.key.byteLength + (write.sealed?.byteLength ?? 0);
    };
    const pins = [...this.preserved];
    for (const change of page) {
      if (bytes > putBytesMax || writes.length >= putsMax) break;
      for (const pin of pins) add(pin.preserve(change.text));
      add(change);
      count += 1;
    }
    const last = page[count - 1]?.text ?? "";
    const isLast = count === page.length && page.length < putsMax;
    return { writes, next: isLast ? undefined : `${last}\u0000` };
  }

  async #readersGone(isUrgent: () => boolean): Promise<void> {
    const { checkpoint, limits, timers } = this.#parts;
    while (checkpoint.readerAgeMs() > limits.readerAgeMaxMs) {
      if (isUrgent() || this.#awaited !== undefined) return;
      await new Promise<void>((resolve) => {
        timers.schedule(READER_RETRY_MS, resolve);
      });
    }
  }

  #step(startedMs: number): void {
    const ms = this.#parts.timers.cpuMs() - startedMs;
    this.#stepMsMax = Math.max(this.#stepMsMax, ms);
  }
}

interface Slice {
  readonly writes: readonly SealedWrite[];
  /** The start key of the next slice; undefined if this is the last. */
  readonly next: string | undefined;
}

function segmentOf(position: number): number {
  return placeOfPosition(position).number;
}
