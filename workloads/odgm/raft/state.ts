import { assert, type Hasher } from "#api/base/index.ts";
import { ByteReader, ByteWriter, type LogIndex } from "#workloads/core/grid/raft/index.ts";
import type { Store, StoreItem, StoreRange, StoreValue } from "#workloads/core/grid/store/index.ts";
import type { ScanOrder, StoreWrite } from "#workloads/core/grid/store/index.ts";
import {
  isDamage,
  recordKey,
  scanWithChanges,
  shardKey,
  textBytes,
} from "#workloads/core/grid/store/index.ts";

import type { GroupWriter, RecentChanges } from "./group.ts";
import { copyOf, keyText } from "./keys.ts";
import type { GroupCommitMember, GroupCommitter } from "./ports.ts";
import { Removal, stepBudget } from "./removal.ts";
import { kindOf, OBJECTS, StateChanges, type Removed, type SetValue } from "./state-changes.ts";
import { StateDigest } from "./state-digest.ts";

/** The content of the state's own record. */
export interface StateRecord {
  /** The index of the last entry that the state includes. */
  readonly applied: LogIndex;
  /** The total size of the keys and values, in bytes. */
  readonly bytes: number;
  readonly digest: bigint;
  /** The data that the state machine stores with the record. */
  readonly sealed: Uint8Array;
}

/** The record of a state to which no entry has been applied. */
export const EMPTY_STATE: StateRecord = {
  applied: 0,
  bytes: 0,
  digest: 0n,
  sealed: new Uint8Array(0),
};

const RECORD_VERSION = 1;
/**
 * Entries that change no key are applied again after a restart. This is the maximum number of such
 * entries.
 */
const UNSEALED_MAX = 512;
/** Cached reads per entry. A write reads its object's record and the entries that it sets. */
const READS_MAX = 8;
/**
 * A batch reads all its keys before it sets the first, so one entry may cache this many additional
 * bytes of reads.
 */
const ENTRY_READ_BYTES = 1 << 20;

const NO_REMOVALS: readonly Removal[] = [];

/** Changes of this total size are written without waiting for more. */
const UNWRITTEN_BYTES_MAX = 512 << 10;

/** A value, with its hash unless it comes from the store. */
type Found = StoreValue & { readonly hash?: bigint };

/** The changes up to an entry, which are in a commit that has not ended. */
interface Written {
  readonly changes: StateChanges;
  readonly batch: number;
  readonly index: LogIndex;
}

/** The dependencies and initial settings of a state. */
export interface StateOptions {
  readonly number: number;
  readonly store: Pick<Store, "get" | "scan">;
  readonly committer: GroupCommitter;
  readonly hasher: Hasher;
  /** See {@link GroupMachine.seal}. If undefined, the record is written elsewhere. */
  readonly seal: (() => Uint8Array) | undefined;
  /** Set if the data in the store must not be used. */
  readonly isVoid: boolean;
}

/**
 * The applied state of one group: the stored records, overlaid by applied changes that are not
 * readable in the store yet. Its own record names the last entry included, and is written with
 * every commit of the state, so that the two never disagree.
 *
 * The state can be rebuilt from the log, which is only compacted behind it. So it is written
 * behind: a commit takes the net changes of many entries, and is not synced.
 */
export class GroupState implements GroupWriter, GroupCommitMember {
  readonly number: number;
  readonly recent: RecentChanges;
  private readonly options: StateOptions;
  /** The changes since the last `flush`, and their size. */
  private unwritten = new StateChanges();
  private unwrittenBytes = 0;
  /** Newest first. `flush` adds to it, and `batchDurable` removes from it. */
  private written: readonly Written[] = [];
  /** Set by `abandon`, and never reset. */
  private isAbandoned = false;
  /**
   * By kind, a key that no stored record of the kind exceeds. Most lookups are of kinds without any
   * record, or of new times in an index. Read on first use, and raised by `batchDurable`.
   */
  private readonly ceilings = new Map<number, string>();
  /**
   * The latest range in which `scan` found nothing, until `set` changes a key of it. The commands
   * of an entry share their time, so each looks for expired records in the same range.
   */
  private emptyRange: { readonly start: string; readonly end: string } | undefined;
  /**
   * The stored values that this entry has read last, since a write nearly always follows a read.
   * Set by `begin`, and reset by `endTurn`.
   */
  private reads: Map<string, Found | undefined> | undefined;
  /** Bytes that `reads` may still take beyond READS_MAX. Set by `begin`. */
  private readRoom = 0;
  private readonly sum: StateDigest;
  /** Ranges that the next entry is expected to clear. Set by `expectRemovals`, taken by `begin`. */
  private expected: readonly Removal[] = NO_REMOVALS;
  /** Whether `prepareSome` has read all of `expected`. */
  private isPrepared = false;
  /** Ranges that the current entry may clear. `set` keeps them current; `endTurn` drops them. */
  private removals: readonly Removal[] = NO_REMOVALS;
  private index: LogIndex;
  private unsealed = 0;
  /** The last index whose changes are in the store, and reach the disk before any new write. */
  durableIndex: LogIndex;
  /** Called with the keys of each batch as it becomes durable. */
  follower: ((keys: readonly string[]) => void) | undefined;

  constructor(options: StateOptions) {
    this.options = options;
    this.number = options.number;
    const record = this.record();
    this.index = this.durableIndex = record.applied;
    this.sum = new StateDigest(options.hasher, record);
    this.recent = {
      number: this.number,
      get: (key) => {
        const change = this.changeOf(keyText(key));
        return change?.value === undefined ? undefined : change;
      },
      reachBackTo: (index) => index > this.durableIndex,
      insert: (key, value) => this.replace(keyText(key), key, undefined, value, this.index),
    };
  }

  get bytes(): number {
    return this.sum.bytes;
  }

  get digest(): bigint {
    return this.sum.digest;
  }

  /** The record as it is in the store. */
  record(): StateRecord {
    const stored = this.stored(shardKey(this.number));
    return stored === undefined ? EMPTY_STATE : decodeStateRecord(stored.value);
  }

  /** Returns the state record in its encoded form. */
  storedRecord(): Uint8Array {
    return this.stored(shardKey(this.number))?.value ?? encodeStateRecord(EMPTY_STATE);
  }

  /** The last entry that was applied. */
  get applied(): LogIndex {
    return this.index;
  }

  get(key: Uint8Array): StoreValue | undefined {
    return this.newest(keyText(key), key);
  }

  private newest(text: string, key: Uint8Array): Found | undefined {
    const change = this.changeOf(text);
    if (change !== undefined) return change.value === undefined ? undefined : change;
    if (this.isAboveCeiling(text)) return undefined;
    const value = this.stored(key, text);
    if (this.reads === undefined) return value;
    this.readRoom = Math.max(0, this.readRoom - text.length - (value?.value.byteLength ?? 0));
    if (this.readRoom === 0 && this.reads.size >= READS_MAX) this.reads.clear();
    this.reads.set(text, value);
    return value;
  }

  private changeOf(text: string): SetValue | Removed | undefined {
    let change = this.unwritten.get(text);
    for (const { changes } of this.written) change ??= changes.get(text);
    return change;
  }

  private isAboveCeiling(text: string): boolean {
    const kind = kindOf(text);
    if (kind === OBJECTS || this.options.isVoid) return false;
    let ceiling = this.ceilings.get(kind);
    if (ceiling === undefined) this.ceilings.set(kind, (ceiling = this.readCeiling(kind)));
    return text > ceiling;
  }

  private readCeiling(kind: number): string {
    const start = recordKey(this.number, "", kind);
    const end = recordKey(this.number, "", kind + 1);
    try {
      const [last] = this.options.store.scan({ start, end }, { reverse: true, limit: 1 });
      return last === undefined ? "" : keyText(last.key);
    } catch (cause: unknown) {
      // A damaged record fails only the reads that need it.
      if (isDamage(cause)) return keyText(end);
      throw cause;
    }
  }

  private stored(key: Uint8Array, text?: string): StoreValue | undefined {
    return this.options.isVoid ? undefined : this.options.store.get(key, text);
  }

  *scan(range: StoreRange, order?: ScanOrder): Iterable<StoreItem> {
    const [start, end] = [keyText(range.start), keyText(range.end)];
    const { emptyRange } = this;
    if (this.options.isVoid || (emptyRange?.start === start && emptyRange.end === end)) return;
    let isEmpty = true;
    for (const item of this.scanLayers(range, order)) {
      isEmpty = false;
      yield item;
    }
    if (isEmpty) this.emptyRange = { start, end };
  }

  private scanLayers(range: StoreRange, order?: ScanOrder): Iterable<StoreItem> {
    const itemOf = (text: string): StoreItem | undefined => {
      const { value, index = 0 } = this.changeOf(text) ?? {};
      return value && { key: textBytes(text), value, index };
    };
    const keysIn = (start: string, end: string): string[] =>
      [...new Set(this.layers.flatMap((changes) => changes.keysIn(start, end)))].sort();
    return scanWithChanges(this.options.store, { changes: { keysIn }, itemOf }, range, order);
  }

  private get layers(): readonly StateChanges[] {
    return [this.unwritten, ...this.written.map(({ changes }) => changes)];
  }

  /** Keys that were changed and are not durable yet. A key may occur several times. */
  unsettledKeys(): Iterable<string> {
    return this.layers.flatMap((changes) => changes.keys());
  }

  /** True from {@link expectRemovals} until the next entry begins. */
  get isPreparing(): boolean {
    return this.expected.length > 0;
  }

  /** Announces the ranges that the next entry will clear. */
  expectRemovals(ranges: readonly StoreRange[]): void {
    const removals = ranges.map((range) => new Removal(this, range, this.options.hasher));
    // An entry may delete one object several times.
    this.expected = [...new Map(removals.map((removal) => [removal.start, removal])).values()];
    this.isPrepared = false;
  }

  /** Reads the next part of those ranges and changes nothing. True once all are read. */
  prepareSome(): boolean {
    const budget = stepBudget();
    this.isPrepared = this.expected.every((removal) => removal.read(budget));
    return this.isPrepared;
  }

  /** Begins to apply the entry at `index`. */
  begin(index: LogIndex): void {
    assert(index > this.index, `entry ${index} was applied before`);
    this.index = index;
    this.unsealed += 1;
    this.readRoom = ENTRY_READ_BYTES;
    this.reads = new Map();
    this.removals = this.isPrepared ? this.expected : NO_REMOVALS;
    this.expected = NO_REMOVALS;
  }

  keysIn(range: StoreRange): Iterable<Uint8Array> {
    const removal = this.removalOf(range);
    if (removal === undefined) return Array.from(this.scan(range), ({ key }) => key);
    return Array.from(removal.keys(), ([, key]) => key);
  }

  /** Reads no record if the range was prepared. The state is the same either way. */
  clear(range: StoreRange): void {
    const removal = this.removalOf(range);
    if (removal === undefined) {
      for (const key of this.keysIn(range)) this.set(key, undefined);
      return;
    }
    const { start, end } = removal;
    const isApart = (other: Removal): boolean => other.end <= start || other.start >= end;
    this.removals = [removal, ...this.removals.filter(isApart)];
    this.sum.subtract(removal.sum);
    const removed = { value: undefined, index: this.index };
    for (const [text] of removal.keys()) this.keep(text, removed);
    removal.noteCleared();
  }

  private removalOf(range: StoreRange): Removal | undefined {
    if (this.removals.length === 0) return undefined;
    const [start, end] = [keyText(range.start), keyText(range.end)];
    return this.removals.find((removal) => removal.start === start && removal.end === end);
  }

  /** Like {@link GroupWriter.set}. Pass `index` if it is not that of the entry being applied. */
  set(key: Uint8Array, value: Uint8Array | undefined, index: LogIndex = this.index): void {
    const text = keyText(key);
    const old = this.reads?.has(text) === true ? this.reads.get(text) : this.newest(text, key);
    this.replace(text, key, old, value, index);
  }

  private replace(
    text: string,
    key: Uint8Array,
    old: Found | undefined,
    value: Uint8Array | undefined,
    index: LogIndex,
  ): void {
    if (old !== undefined) this.sum.remove(key, old.value, old.hash);
    for (const removal of this.removals) removal.noteWrite(key, old?.value, value);
    const { emptyRange: range } = this;
    if (range && text >= range.start && text < range.end) this.emptyRange = undefined;
    this.keep(text, value ? { value, index, hash: this.sum.add(key, value) } : { value, index });
  }

  private keep(text: string, change: SetValue | Removed): void {
    this.reads?.delete(text);
    this.unwritten.set(text, change);
    this.unwrittenBytes += text.length + (change.value?.byteLength ?? 0);
  }

  /** Must be called at the end of each turn that has applied entries. */
  endTurn(): void {
    this.reads = undefined;
    this.removals = NO_REMOVALS;
    if (this.unwrittenBytes >= UNWRITTEN_BYTES_MAX) this.flush();
    else if (this.needsWriting) this.options.committer.writeBehind(this);
  }

  private get needsWriting(): boolean {
    return !this.unwritten.isEmpty || this.unsealed >= UNSEALED_MAX;
  }

  /** Adds the changes to the open commit. Must not be called in the middle of an entry. */
  flush(): void {
    if (this.needsWriting) this.write();
  }

  /** Writes nothing from now on, because the state is replaced or may hold half an entry. */
  abandon(): void {
    this.isAbandoned = true;
  }

  private write(): void {
    if (this.isAbandoned) return;
    const { committer, seal } = this.options;
    const { index, bytes, digest, unwritten: changes } = this;
    const writes: StoreWrite[] = [];
    changes.forEach((one, text) => {
      writes.push({ key: textBytes(text), text, value: one.value, index: one.index });
    });
    if (seal !== undefined) {
      const value = encodeStateRecord({ applied: index, bytes, digest, sealed: seal() });
      writes.push({ key: shardKey(this.number), value, index });
    }
    this.written = [{ changes, batch: committer.openBatch, index }, ...this.written];
    this.unwritten = new StateChanges();
    this.unwrittenBytes = this.unsealed = 0;
    committer.add(this, writes, { sync: false });
  }

  /** Resolves when the record on disk is as new as the state is now. */
  settle(): Promise<void> {
    if (this.needsWriting || this.durableIndex < this.index) this.write();
    return new Promise((resolve) => this.options.committer.whenDurable(resolve));
  }

  sealBatch(): readonly StoreWrite[] {
    return [];
  }

  batchDurable(batch: number): void {
    const done = this.written.filter((one) => one.batch <= batch);
    this.written = this.written.filter((one) => one.batch > batch);
    this.durableIndex = done[0]?.index ?? this.durableIndex;
    const keys = done.flatMap(({ changes }) => changes.keys());
    for (const text of keys) {
      const kind = kindOf(text);
      if (text > (this.ceilings.get(kind) ?? text)) this.ceilings.set(kind, text);
    }
    this.follower?.(keys);
  }
}

/**
 * Encodes the record as `version u8 | applied varint | bytes varint | digest u64 BE | sealed
 * bytes`.
 */
export function encodeStateRecord(record: StateRecord): Uint8Array {
  const writer = new ByteWriter();
  writer.byte(RECORD_VERSION);
  writer.varint(record.applied);
  writer.varint(record.bytes);
  const digest = new Uint8Array(8);
  new DataView(digest.buffer).setBigUint64(0, record.digest);
  writer.bytes(digest);
  writer.bytes(record.sealed);
  return writer.finish();
}

/**
 * Decodes a record that {@link encodeStateRecord} has encoded. The store's checksum vouches for the
 * bytes.
 */
export function decodeStateRecord(bytes: Uint8Array): StateRecord {
  const reader = new ByteReader(bytes);
  const version = reader.byte();
  assert(version === RECORD_VERSION, `state record of version ${version}`);
  const applied = reader.varint();
  const size = reader.varint();
  const digest = reader.bytes(8);
  const sealed = copyOf(reader.bytes(reader.remaining));
  assert(!reader.failed && digest.byteLength === 8, "a state record that can be read");
  const view = new DataView(digest.buffer, digest.byteOffset, 8);
  return { applied, bytes: size, digest: view.getBigUint64(0), sealed };
}
