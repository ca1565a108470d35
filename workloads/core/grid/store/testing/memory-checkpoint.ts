import type { Checkpoint, SealedItem, SealedWrite } from "../backend.ts";
import type { ScanOptions, StoreRange, StoreUsage } from "../port.ts";
import { byteText, SortedMap } from "../sorted.ts";
import { MemoryDiskError, Power } from "./memory-disk.ts";

const EMPTY = new Uint8Array(0);
const EVERYTHING = { reverse: false, limit: Number.MAX_SAFE_INTEGER };

/** The faults that the checkpoint injects. */
export interface CheckpointFaults {
  /** The capacity for keys and values, in bytes. */
  capacityBytes?: number;
  /** The next commit fails, once. */
  failNext?: boolean;
  /** A hook that every commit awaits. */
  beforeCommit?: () => Promise<void>;
  readerAgeMs?: number;
}

/**
 * An in-memory checkpoint. Only committed data survives a crash. On request it fails, fills up or
 * corrupts values.
 */
export class MemoryCheckpoint implements Checkpoint {
  readonly faults: CheckpointFaults = {};
  readonly power: Power;
  readonly #items = new SortedMap<SealedItem>();
  #liveBytes = 0;

  constructor(power: Power = new Power()) {
    this.power = power;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#items.get(byteText(key))?.sealed.slice();
  }

  page(
    range: StoreRange,
    options: Required<ScanOptions>,
    isHidden: (key: Uint8Array) => boolean = () => false,
  ): readonly SealedItem[] {
    return this.#items
      .page({ start: byteText(range.start), end: byteText(range.end) }, options)
      .map(([, { key, sealed }]) => {
        return { key: key.slice(), sealed: isHidden(key) ? EMPTY : sealed.slice() };
      });
  }

  async room(writes: readonly SealedWrite[]): Promise<void> {
    await Promise.resolve();
    const bytes = writes.reduce((sum, { key, sealed }) => {
      return sum + (sealed === undefined ? 0 : key.byteLength + sealed.byteLength);
    }, 0);
    if (this.#liveBytes + bytes > (this.faults.capacityBytes ?? Number.POSITIVE_INFINITY)) {
      throw new MemoryDiskError("FILES_NO_SPACE", "commit: ENOSPC");
    }
  }

  async commit(writes: readonly SealedWrite[]): Promise<void> {
    await this.faults.beforeCommit?.();
    await Promise.resolve();
    this.power.spend();
    if (this.faults.failNext === true) {
      delete this.faults.failNext;
      throw new MemoryDiskError("FILES_IO", "commit: EIO");
    }
    for (const write of writes) this.#apply(write);
    this.power.spend();
  }

  usage(): StoreUsage {
    return { liveBytes: this.#liveBytes, fileBytes: this.#liveBytes };
  }

  readerAgeMs(): number {
    return this.faults.readerAgeMs ?? 0;
  }

  close(): Promise<void> {
    return Promise.resolve();
  }

  /** Returns the state after a power failure, with atomic commits. This instance stops working. */
  crash(power: Power): MemoryCheckpoint {
    this.power.left = 0;
    const next = new MemoryCheckpoint(power);
    for (const [, item] of this.#items.page({ start: "", end: undefined }, EVERYTHING)) {
      next.#apply(item);
    }
    return next;
  }

  /** The number of stored keys, for assertions in tests. */
  get size(): number {
    return this.#items.size;
  }

  /** Flips one bit of a stored value. */
  flipBit(key: Uint8Array): void {
    const item = this.#items.get(byteText(key));
    if (item !== undefined) item.sealed[0] = (item.sealed[0] ?? 0) ^ 1;
  }

  #apply({ key, sealed }: SealedWrite): void {
    const text = byteText(key);
    const before = this.#items.get(text);
    if (before !== undefined) this.#liveBytes -= key.byteLength + before.sealed.byteLength;
    if (sealed === undefined) {
      this.#items.delete(text);
      return;
    }
    this.#liveBytes += key.byteLength + sealed.byteLength;
    this.#items.set(text, { key: key.slice(), sealed: sealed.slice() });
  }
}
