// A member's store in memory. A sync takes time, and a crash keeps a random prefix of the commits
// that are not synced. The real engine runs in the simulation `odgm`.
import { assert, ropeBytes } from "#api/base/index.ts";
import type {
  CommitOptions,
  ScanOptions,
  Store,
  StoreItem,
  StorePin,
  StoreRange,
  StoreSnapshot,
  StoreUsage,
  StoreWrite,
} from "#workloads/core/grid/store/index.ts";
import { byteText, SortedMap } from "#workloads/core/grid/store/sorted.ts";

import type { Kernel } from "./kernel.ts";

/** Keys with their new records; undefined deletes. */
type Changes = readonly (readonly [string, StoreItem | undefined])[];

/** The store of one member, which survives the member's restarts. */
export class Disk implements Store {
  /** The pins that are not released. A crash ends them. */
  readonly pins = new Set<StorePin>();
  /** Set by a fault: the time that is added to each sync. */
  slowMs = 0;
  readonly #kernel: Kernel;
  readonly #syncMs: number;
  readonly #items = new SortedMap<StoreItem>();
  /** Commits that readers do not see yet, the oldest first. */
  readonly #queued: Changes[] = [];
  /** The changes that undo each visible commit since the last sync, oldest first. */
  readonly #undo: Changes[] = [];
  #freeAtMs = 0;

  constructor(kernel: Kernel, syncMs: number) {
    this.#kernel = kernel;
    this.#syncMs = syncMs;
  }

  get(key: Uint8Array): StoreItem | undefined {
    const item = this.#items.get(byteText(key));
    return item !== undefined && isLive(item) ? item : undefined;
  }

  scan({ start, end }: StoreRange, options: ScanOptions = {}): readonly StoreItem[] {
    const range = { start: byteText(start), end: byteText(end) };
    const page = this.#items.page(range, { reverse: options.reverse ?? false, limit: Infinity });
    return page
      .map(([, item]) => item)
      .filter(isLive)
      .slice(0, options.limit);
  }

  commit(writes: readonly StoreWrite[], { sync = true }: CommitOptions = {}): Promise<void> {
    const kernel = this.#kernel;
    this.#queued.push(writes.map((write) => [byteText(write.key), itemOf(write)]));
    const takesMs = sync ? kernel.between(0.2, this.#syncMs) + this.slowMs : 0.01;
    this.#freeAtMs = Math.max(this.#freeAtMs, kernel.nowMs) + takesMs;
    return new Promise((resolve) => {
      kernel.at(this.#freeAtMs, kernel.current, () => {
        this.#undo.push(this.#apply(this.#queued.shift() ?? []));
        if (sync) this.#undo.length = 0;
        resolve();
      });
    });
  }

  /** Returns the snapshot that a backup reads. */
  async snapshot(
    range: StoreRange,
    atMoment: () => void,
  ): Promise<Pick<StoreSnapshot, "items" | "discard">> {
    if (this.#queued.length > 0) await this.commit([]);
    atMoment();
    const items = this.scan(range);
    return {
      async *items() {
        yield await Promise.resolve(items);
      },
      discard: () => Promise.resolve(),
    };
  }

  /** Pins the ranges as they are after the commits that have begun. */
  async pin(ranges: readonly StoreRange[], atMoment?: () => void): Promise<StorePin> {
    await this.commit([]);
    atMoment?.();
    const copies = new Map(ranges.map((range, position) => [position, this.scan(range)]));
    const pin: StorePin = {
      preservedBytes: 0,
      async *items(position) {
        const items = copies.get(position);
        assert(items !== undefined, "the range is still pinned");
        yield await Promise.resolve(items);
      },
      forget: (position) => void copies.delete(position),
      release: () => {
        copies.clear();
        this.pins.delete(pin);
      },
    };
    this.pins.add(pin);
    return pin;
  }

  /** Simulates the crash of the disk's member. Call this when the member is killed. */
  crash(): void {
    this.pins.clear();
    for (const changes of this.#queued.splice(0)) this.#undo.push(this.#apply(changes));
    const kept = Math.floor(this.#kernel.between(0, this.#undo.length + 1));
    for (const changes of this.#undo.splice(0).slice(kept).reverse()) this.#apply(changes);
  }

  usage(): StoreUsage {
    return { liveBytes: 0, fileBytes: 0 };
  }

  close(): Promise<void> {
    return Promise.resolve();
  }

  whenFailed(): void {
    // Does nothing, because this store never fails.
  }

  /** Reads hide expired records, so none is deleted. */
  sweep(): Promise<number> {
    return Promise.resolve(0);
  }

  scrub(): Promise<{ checked: number; damaged: number }> {
    return Promise.resolve({ checked: this.#items.size, damaged: 0 });
  }

  /** Applies the changes and returns the changes that undo them. */
  #apply(changes: Changes): Changes {
    const undo = changes.map(([key]) => [key, this.#items.get(key)] as const);
    for (const [key, item] of changes) {
      if (item === undefined) this.#items.delete(key);
      else this.#items.set(key, item);
    }
    return undo;
  }
}

function isLive({ expiresAtMs }: StoreItem): boolean {
  return expiresAtMs === undefined || expiresAtMs > Date.now();
}

function itemOf(write: StoreWrite): StoreItem | undefined {
  const { key, value } = write;
  if (value === undefined) return undefined;
  const bytes = Buffer.concat(value instanceof Uint8Array ? [value] : value, ropeBytes(value));
  return { ...write, key: plain(Buffer.from(key)), value: plain(bytes) };
}

/** `slice` copies a Uint8Array, but not a Buffer. */
function plain({ buffer, byteOffset, length }: Buffer): Uint8Array {
  return new Uint8Array(buffer, byteOffset, length);
}
