import { assert, type Hasher } from "#api/base/index.ts";
import { ByteReader, ByteWriter, type LogIndex } from "#workloads/core/grid/raft/index.ts";
import type { Store, StoreItem, StoreRange, StoreValue } from "#workloads/core/grid/store/index.ts";
import type { ScanOrder, StoreWrite } from "#workloads/core/grid/store/index.ts";
import { ChangeMap, scanWithChanges, shardKey } from "#workloads/core/grid/store/index.ts";

import type { GroupWriter } from "./group.ts";
import { copyOf, keyText } from "./keys.ts";
import type { GroupCommitMember, GroupCommitter } from "./ports.ts";
import { Removal, stepBudget } from "./removal.ts";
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

interface Pending {
  readonly value: StoreValue | undefined;
  readonly key: Uint8Array;
  readonly batch: number;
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
 * every commit of the state, so that the two never disagree. These commits are not synced, because
 * the state can be rebuilt from the log, which is only compacted behind it.
 */
export class GroupState implements GroupWriter, GroupCommitMember {
  readonly number: number;
  private readonly options: StateOptions;
  private readonly pending = new ChangeMap<Pending>();
  private readonly batches = new Map<number, string[]>();
  private readonly sealedAt = new Map<number, LogIndex>();
  private writes: StoreWrite[] = [];
  /** The values that this entry has read last, since a write nearly always follows a read. */
  private readonly reads = new Map<string, StoreValue | undefined>();
  /** Bytes that `reads` may still take beyond READS_MAX. Set by `begin`, and to 0 by `flush`. */
  private readRoom = 0;
  private readonly sum: StateDigest;
  /** Ranges that the next entry is expected to clear. Set by `expectRemovals`, taken by `begin`. */
  private expected: readonly Removal[] = NO_REMOVALS;
  /** Whether `prepareSome` has read all of `expected`. */
  private isPrepared = false;
  /** Ranges that the current entry may clear. `set` keeps them current, and `flush` drops them. */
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
    const text = keyText(key);
    const value = this.newest(text, key);
    this.readRoom = Math.max(0, this.readRoom - text.length - (value?.value.byteLength ?? 0));
    if (this.readRoom === 0 && this.reads.size >= READS_MAX) this.reads.clear();
    this.reads.set(text, value);
    return value;
  }

  private newest(text: string, key: Uint8Array): StoreValue | undefined {
    const pending = this.pending.get(text);
    return pending === undefined ? this.stored(key) : pending.value;
  }

  private stored(key: Uint8Array): StoreValue | undefined {
    return this.options.isVoid ? undefined : this.options.store.get(key);
  }

  scan(range: StoreRange, order?: ScanOrder): Iterable<StoreItem> {
    if (this.options.isVoid) return [];
    const itemOf = (text: string): StoreItem | undefined => {
      const found = this.pending.get(text);
      return found?.value === undefined ? undefined : { key: found.key, ...found.value };
    };
    return scanWithChanges(this.options.store, { changes: this.pending, itemOf }, range, order);
  }

  /** Keys that were changed and are not durable yet. */
  unsettledKeys(): Iterable<string> {
    return this.pending.keys();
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
    this.reads.clear();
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
    for (const [text, key] of removal.keys()) this.keep(text, key, undefined, this.index);
    removal.noteCleared();
    this.reads.clear();
  }

  private removalOf(range: StoreRange): Removal | undefined {
    if (this.removals.length === 0) return undefined;
    const [start, end] = [keyText(range.start), keyText(range.end)];
    return this.removals.find((removal) => removal.start === start && removal.end === end);
  }

  /** Like {@link GroupWriter.set}. Pass `index` if it is not that of the entry being applied. */
  set(key: Uint8Array, value: Uint8Array | undefined, index: LogIndex = this.index): void {
    const text = keyText(key);
    const old = this.reads.has(text) ? this.reads.get(text) : this.newest(text, key);
    if (old !== undefined) this.sum.remove(key, old.value);
    if (value !== undefined) this.sum.add(key, value);
    for (const removal of this.removals) removal.noteWrite(key, old?.value, value);
    this.reads.delete(text);
    this.keep(text, key, value, index);
  }

  private keep(
    text: string,
    key: Uint8Array,
    value: Uint8Array | undefined,
    index: LogIndex,
  ): void {
    const batch = this.options.committer.openBatch;
    this.pending.set(text, { key, value: value && { value, index }, batch });
    const keys = this.batches.get(batch);
    if (keys === undefined) this.batches.set(batch, [text]);
    else keys.push(text);
    this.writes.push({ key, value, index });
  }

  /** Adds the staged writes to the open commit. Must be called in the turn that made them. */
  flush(): void {
    this.readRoom = 0;
    if (this.reads.size > READS_MAX) this.reads.clear();
    this.removals = NO_REMOVALS;
    if (this.writes.length === 0 && this.unsealed < UNSEALED_MAX) return;
    const { writes } = this;
    this.writes = [];
    this.unsealed = 0;
    this.options.committer.add(this, writes, { sync: false });
  }

  /** Resolves when the record on disk is as new as the state is now. */
  settle(): Promise<void> {
    const { committer } = this.options;
    this.flush();
    if (this.durableIndex < this.index) committer.add(this, [], { sync: false });
    return new Promise((resolve) => committer.whenDurable(resolve));
  }

  sealBatch(batch: number): readonly StoreWrite[] {
    const { seal } = this.options;
    this.sealedAt.set(batch, this.index);
    if (seal === undefined) return [];
    return [
      {
        key: shardKey(this.number),
        value: encodeStateRecord({
          applied: this.index,
          bytes: this.bytes,
          digest: this.digest,
          sealed: seal(),
        }),
        index: this.index,
      },
    ];
  }

  batchDurable(batch: number): void {
    const keys = this.batches.get(batch) ?? [];
    for (const text of keys) {
      if (this.pending.get(text)?.batch === batch) this.pending.delete(text);
    }
    this.batches.delete(batch);
    this.durableIndex = this.sealedAt.get(batch) ?? this.durableIndex;
    this.sealedAt.delete(batch);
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
