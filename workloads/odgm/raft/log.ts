import type { Rope } from "#api/base/index.ts";
import {
  ByteReader,
  ByteWriter,
  decodeRecord,
  EMPTY_HARD_STATE,
  encodeRecord,
  entryBytes,
  joiningBase,
  type Entry,
  type EntryKind,
  type GroupId,
  type HardState,
  type LogBase,
  type LogIndex,
  type LogView,
  type Persist,
  type Term,
} from "#workloads/core/grid/raft/index.ts";
import type { Store, StoreWrite } from "#workloads/core/grid/store/index.ts";
import { isDamage, StoreError } from "#workloads/core/grid/store/index.ts";

import { baseKey, copyOf, hardKey, indexOf, logKey, logRange } from "./keys.ts";

/** Size limit of the entry cache. Entries that are not applied yet stay cached even above it. */
const CACHE_BYTES = 256 << 10;
const KINDS: readonly EntryKind[] = ["command", "empty", "config", "level", "digest"];
const EMPTY_RECORD = {
  entries: [],
  snapshot: undefined,
  hard: undefined,
  base: undefined,
  sync: true,
};

/** Where a group's state is stored and whether it is valid. Persisted with the log's base. */
export interface StatePlace {
  /** Which of the group's two key prefixes holds the state. Snapshots arrive under the other. */
  readonly side: 0 | 1;
  /** True if the stored state is invalid and must be treated as empty until a snapshot arrives. */
  readonly isVoid: boolean;
  /** True if the replica was removed from its group and only its hard state is kept. */
  readonly isRemoved: boolean;
}

const FIRST_PLACE: StatePlace = { side: 0, isVoid: false, isRemoved: false };
const VOID_FLAG = 2;
const REMOVED_FLAG = 4;

/** The read-only part of the store that a log uses. */
export type LogStore = Pick<Store, "get" | "scan">;

/** A group's log and hard state (term, vote, commit index) as loaded from the store. */
export interface FoundLog {
  readonly log: GroupLog;
  readonly hard: HardState;
  /** The index of the first corrupt or missing entry, if any. Later entries are unusable. */
  readonly damagedAt: LogIndex | undefined;
}

/**
 * The durable Raft log of one replica, stored as one key per entry plus keys for the hard state and
 * the base (the point up to which the log is compacted).
 *
 * A write has two steps: `writesOf` produces store writes for the group commit, and `onPersisted`
 * makes them visible once they are durable. The newest entries are read from a cache, older ones
 * from the store.
 */
export class GroupLog implements LogView {
  private readonly store: LogStore;
  private readonly group: GroupId;
  /** The position just before the first entry. Moved by compaction, a snapshot or `discard`. */
  private logBase: LogBase;
  /** Index of the last durable entry, or the base's index if the log is empty. */
  private last: LogIndex;
  /**
   * The newest durable entries: consecutive and, unless empty, ending at `last`. `onPersisted`
   * appends to it and `trimCache` evicts from its front.
   */
  private cache: Entry[] = [];
  private cacheBytes = 0;
  /** The last applied index, set by `appliedTo`. `trimCache` evicts no entry after it. */
  private applied: LogIndex = 0;
  /**
   * The index range that the log will have once all queued writes are durable. `writesOf` updates
   * it at once, so that a later write also deletes entries that are not durable yet.
   */
  private queued: { first: LogIndex; last: LogIndex };
  /**
   * The location of the state. `ReplicaStorage` and `discard` change it, and each write of the base
   * persists it.
   */
  place: StatePlace;
  /** Estimated total size of the entries, used to decide when to compact. */
  bytes = 0;

  private constructor(
    store: LogStore,
    group: GroupId,
    at: { readonly base: LogBase; readonly last: LogIndex; readonly place: StatePlace },
  ) {
    this.store = store;
    this.group = group;
    this.logBase = at.base;
    this.last = at.last;
    this.place = at.place;
    this.queued = { first: at.base.index + 1, last: at.last };
  }

  /** Creates an empty log, and returns it with the writes that store its base and hard state. */
  static begin(
    store: LogStore,
    group: GroupId,
    base: LogBase,
  ): { readonly found: FoundLog; readonly writes: readonly StoreWrite[] } {
    const log = new GroupLog(store, group, { base, last: base.index, place: FIRST_PLACE });
    const hard = EMPTY_HARD_STATE;
    return {
      found: { log, hard, damagedAt: undefined },
      writes: [log.baseWrite(base), log.hardWrite(hard)],
    };
  }

  /** Loads a group's log; undefined if the store has never held the group. Throws STORE_DAMAGED. */
  static find(store: LogStore, group: GroupId): FoundLog | undefined {
    const base = store.get(baseKey(group));
    const hard = store.get(hardKey(group));
    if (base === undefined || hard === undefined) return undefined;
    const start = decodeStoredRecord(base.value.subarray(1)).base;
    const state = decodeStoredRecord(hard.value).hard;
    if (start === undefined || state === undefined) throw unreadableError(group);
    const place = decodePlace(base.value[0] ?? 0);
    const log = new GroupLog(store, group, { base: start, last: start.index, place });
    const damagedAt = log.readToEnd();
    return { log, hard: state, damagedAt };
  }

  /** Scans the log to find its last intact entry. Returns the first damaged index, if any. */
  private readToEnd(): LogIndex | undefined {
    let next = this.logBase.index + 1;
    let damagedAt: LogIndex | undefined;
    try {
      for (const { key, value } of this.store.scan(logRange(this.group, next))) {
        const index = indexOf(key);
        const entry = index === next ? decodeEntry(index, value) : undefined;
        if (entry === undefined) {
          damagedAt = next;
          break;
        }
        this.bytes += entryBytes(entry);
        // Caching the last entry keeps its term known even if its record is damaged later.
        this.cache = [entry];
        this.cacheBytes = entryBytes(entry);
        next += 1;
      }
    } catch (cause: unknown) {
      if (!isDamage(cause)) throw cause;
      damagedAt = next;
    }
    this.last = next - 1;
    this.queued.last = this.last;
    return damagedAt;
  }

  base(): LogBase {
    return this.logBase;
  }

  lastIndex(): LogIndex {
    return this.last;
  }

  term(index: LogIndex): Term | undefined {
    if (index === this.logBase.index) return this.logBase.term;
    return this.entry(index)?.term;
  }

  entries(from: LogIndex, to: LogIndex, bytesMax: number): readonly Entry[] | undefined {
    const found: Entry[] = [];
    let bytes = 0;
    for (let index = from; index <= to; index += 1) {
      const entry = this.entry(index);
      if (entry === undefined) break;
      bytes += entryBytes(entry);
      if (index > from && bytes > bytesMax) break;
      found.push(entry);
    }
    return found.length === 0 ? undefined : found;
  }

  private entry(index: LogIndex): Entry | undefined {
    if (index <= this.logBase.index || index > this.last) return undefined;
    const first = this.cache[0]?.index ?? this.last + 1;
    if (index >= first) return this.cache[index - first];
    try {
      const stored = this.store.get(logKey(this.group, index));
      return stored === undefined ? undefined : decodeEntry(index, stored.value);
    } catch (cause: unknown) {
      if (isDamage(cause)) return undefined;
      throw cause;
    }
  }

  /**
   * Converts a {@link Persist} request into store writes, which must not be committed before those
   * of earlier calls. If the request installs a snapshot, `place` must be set first.
   */
  writesOf(persist: Persist): readonly StoreWrite[] {
    const writes: StoreWrite[] = [];
    const { queued } = this;
    if (persist.snapshot !== undefined) {
      this.removeEntries(writes, queued.first, queued.last);
      const { base } = persist.snapshot;
      this.queued = { first: base.index + 1, last: base.index };
      writes.push(this.baseWrite(base));
    }
    const [first] = persist.entries;
    if (first !== undefined) {
      for (const entry of persist.entries) {
        const key = logKey(this.group, entry.index);
        writes.push({ key, value: encodeEntry(entry), index: entry.index });
      }
      const last = first.index + persist.entries.length - 1;
      this.removeEntries(writes, last + 1, this.queued.last);
      this.queued.last = last;
    }
    if (persist.hard !== undefined) writes.push(this.hardWrite(persist.hard));
    if (persist.base !== undefined) {
      this.removeEntries(writes, this.queued.first, persist.base.index);
      this.queued.first = persist.base.index + 1;
      writes.push(this.baseWrite(persist.base));
    }
    return writes;
  }

  /** Makes the changes of `persist` visible to readers, once its writes are durable. */
  onPersisted(persist: Persist): void {
    if (persist.snapshot !== undefined) {
      this.logBase = persist.snapshot.base;
      this.clearCache();
      this.last = this.logBase.index;
      this.bytes = 0;
    }
    const [first] = persist.entries;
    if (first !== undefined) {
      this.truncateCache(first.index);
      this.last = first.index + persist.entries.length - 1;
      for (const entry of persist.entries) {
        this.cache.push(entry);
        this.cacheBytes += entryBytes(entry);
        this.bytes += entryBytes(entry);
      }
      this.trimCache();
    }
    if (persist.base !== undefined) this.compactTo(persist.base);
  }

  /** Records the applied index, which allows entries up to it to be evicted from the cache. */
  appliedTo(index: LogIndex): void {
    this.applied = index;
    this.trimCache();
  }

  /** True if the store holds a replica of the group that was not removed. Throws STORE_DAMAGED. */
  static exists(store: LogStore, group: GroupId): boolean {
    const base = store.get(baseKey(group));
    return base !== undefined && !decodePlace(base.value[0] ?? 0).isRemoved;
  }

  /**
   * Empties the log, marks the state invalid, and returns the writes that persist this with `hard`.
   * The replica then needs a snapshot: now or, if `isRemoved`, when it rejoins the group.
   */
  discard(hard: HardState, isRemoved: boolean): readonly StoreWrite[] {
    const writes: StoreWrite[] = [];
    this.removeEntries(writes, this.queued.first, this.queued.last);
    const base = joiningBase();
    this.queued = { first: 1, last: 0 };
    this.logBase = base;
    this.last = 0;
    this.bytes = 0;
    this.clearCache();
    this.place = { side: this.place.side, isVoid: true, isRemoved };
    writes.push(this.baseWrite(base), this.hardWrite(hard));
    return writes;
  }

  /**
   * Returns the writes that delete all records after the last intact entry. They include `hard`, so
   * that its suspect flag becomes durable together with the truncation.
   */
  truncateWrites(hard: HardState): readonly StoreWrite[] {
    const writes: StoreWrite[] = [];
    for (const key of this.keysAfter(this.last)) writes.push({ key, value: undefined, index: 0 });
    writes.push(this.hardWrite(hard));
    return writes;
  }

  /**
   * Lists the entry keys after `last`. A corrupt record aborts a scan, so it resumes after each.
   */
  private keysAfter(last: LogIndex): readonly Uint8Array[] {
    const keys: Uint8Array[] = [];
    let from = last + 1;
    for (;;) {
      try {
        for (const { key } of this.store.scan(logRange(this.group, from))) {
          keys.push(copyOf(key));
          from = indexOf(key) + 1;
        }
        return keys;
      } catch (cause: unknown) {
        const damaged = damagedKeyOf(cause);
        if (damaged === undefined) throw cause;
        keys.push(copyOf(damaged));
        from = indexOf(damaged) + 1;
      }
    }
  }

  private compactTo(base: LogBase): void {
    const share = (base.index - this.logBase.index) / Math.max(1, this.last - this.logBase.index);
    this.bytes = Math.max(0, Math.round(this.bytes * (1 - share)));
    this.logBase = base;
    const first = this.cache[0]?.index ?? 0;
    if (first <= base.index) {
      for (const entry of this.cache.splice(0, base.index - first + 1)) {
        this.cacheBytes -= entryBytes(entry);
      }
    }
  }

  /** Drops the cached entries from index `from` on, which a new append is about to replace. */
  private truncateCache(from: LogIndex): void {
    const first = this.cache[0]?.index;
    if (first === undefined) return;
    const keepsPrefix = from <= this.last + 1 && from > first;
    for (const entry of this.cache.splice(keepsPrefix ? from - first : 0)) {
      this.cacheBytes -= entryBytes(entry);
    }
  }

  private trimCache(): void {
    if (this.cacheBytes <= CACHE_BYTES) return;
    let drop = 0;
    // Evict down to half the limit, so that most calls have nothing to evict.
    for (const entry of this.cache) {
      if (entry.index > this.applied || this.cacheBytes <= CACHE_BYTES / 2) break;
      if (drop === this.cache.length - 1) break;
      this.cacheBytes -= entryBytes(entry);
      drop += 1;
    }
    this.cache.splice(0, drop);
  }

  private clearCache(): void {
    this.cache = [];
    this.cacheBytes = 0;
  }

  private removeEntries(writes: StoreWrite[], from: LogIndex, to: LogIndex): void {
    for (let index = from; index <= to; index += 1) {
      writes.push({ key: logKey(this.group, index), value: undefined, index });
    }
  }

  private baseWrite(base: LogBase): StoreWrite {
    const record = encodeRecord(this.group, { ...EMPTY_RECORD, base });
    const value = new Uint8Array(record.byteLength + 1);
    const { side, isVoid, isRemoved } = this.place;
    value[0] = side | (isVoid ? VOID_FLAG : 0) | (isRemoved ? REMOVED_FLAG : 0);
    value.set(record, 1);
    return { key: baseKey(this.group), value, index: base.index };
  }

  private hardWrite(hard: HardState): StoreWrite {
    const value = encodeRecord(this.group, { ...EMPTY_RECORD, hard });
    return { key: hardKey(this.group), value, index: hard.commit };
  }
}

/** Encodes a log entry as `term varint | kind u8 | data`. The index is part of the key. */
function encodeEntry(entry: Entry): Rope {
  const head = new ByteWriter();
  head.varint(entry.term);
  head.byte(KINDS.indexOf(entry.kind));
  return [head.finish(), entry.data];
}

function decodeEntry(index: LogIndex, value: Uint8Array): Entry | undefined {
  const reader = new ByteReader(value);
  const term = reader.varint();
  const kind = KINDS[reader.byte()];
  if (reader.failed || kind === undefined) return undefined;
  return { index, term, kind, data: value.subarray(value.byteLength - reader.remaining) };
}

function decodePlace(byte: number): StatePlace {
  return {
    side: (byte & 1) === 1 ? 1 : 0,
    isVoid: (byte & VOID_FLAG) > 0,
    isRemoved: (byte & REMOVED_FLAG) > 0,
  };
}

function decodeStoredRecord(bytes: Uint8Array) {
  const record = decodeRecord(bytes);
  return record.kind === "decoded" ? record.value : { base: undefined, hard: undefined };
}

/** Returns the key whose value failed its checksum, if `cause` is such a store error. */
export function damagedKeyOf(cause: unknown): Uint8Array | undefined {
  return cause instanceof StoreError ? cause.damagedKey : undefined;
}

function unreadableError(group: GroupId): StoreError {
  return new StoreError("STORE_DAMAGED", `the records of group ${group} cannot be read`);
}
