// The interfaces of the store: ordered keys, atomic commits, and reads of durable data only. Shards
// use `Store`, and the store's owner uses `KvEngine`. Engines live in workloads/platform/kv, and
// each must pass test/conformance/kv.
import { PlatformError, ropeBytes, type Rope } from "#api/base/index.ts";

/** One change of a commit; `value` undefined removes the key. */
export interface StoreWrite {
  /** 1 to {@link STORE_KEY_BYTES_MAX} bytes, below {@link RESERVED_KEYS_START}. */
  readonly key: Uint8Array;
  /** The `byteText` of the key, if the writer has it anyway. */
  readonly text?: string | undefined;
  readonly value: Uint8Array | Rope | undefined;
  /** Index of the operation in its shard, below 2^53; kept and checksummed with the value. */
  readonly index: number;
  /**
   * The expiry time by the engine's wall clock, in milliseconds since the epoch. From then on the
   * key reads as absent, and a sweep removes it. If absent, the key never expires.
   */
  readonly expiresAtMs?: number;
}

/** Returns the combined size of a write's key and value, in bytes. */
export function writeBytes({ key, value }: StoreWrite): number {
  return key.byteLength + (value === undefined ? 0 : ropeBytes(value));
}

/** A value with the index under which it was written. The bytes belong to the caller. */
export interface StoreValue {
  readonly value: Uint8Array;
  readonly index: number;
  /** See {@link StoreWrite.expiresAtMs}. Absent if the key does not expire. */
  readonly expiresAtMs?: number;
}

/** A key and its value, in a scan. */
export interface StoreItem extends StoreValue {
  readonly key: Uint8Array;
}

/** The keys from `start` (inclusive) to `end` (exclusive), in byte order. */
export interface StoreRange {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
}

/** The options of a range scan. */
export interface ScanOptions {
  /** Scans from the last key to the first. The default order is ascending. */
  readonly reverse?: boolean;
  /** The maximum number of items. By default, the scan returns all items. */
  readonly limit?: number;
}

/** The direction of a scan. */
export type ScanOrder = Pick<ScanOptions, "reverse">;

/** The store's sizes, which are reported in the status and used to refuse growth. */
export interface StoreUsage {
  /**
   * Bytes that live data takes, or will take, in the checkpoint, without free pages and the log.
   */
  readonly liveBytes: number;
  /** Size of the checkpoint's file, including free pages; at least {@link liveBytes}. */
  readonly fileBytes: number;
}

/** The options of a commit. */
export interface CommitOptions {
  /**
   * If false, the commit resolves and is readable once it is in the log, and becomes durable with
   * the next synced commit. Use it for data that can be rebuilt, such as the applied state of a
   * replicated log. A crash keeps a prefix of such commits, each of them whole. Default: true.
   */
  readonly sync?: boolean;
  /**
   * True if the caller expects no other work until this commit ends. The store then waits for no
   * other commits, and may block the event loop for the sync if the disk is fast.
   */
  readonly isAlone?: boolean;
}

/**
 * An ordered key/value store. Reads see exactly the durable commits and those made with `sync:
 * false`. After a failed commit, every call throws STORE_SUSPECT.
 */
export interface Store {
  /**
   * Reads the value of a key. Throws {@link StoreError} with STORE_DAMAGED if the checksum does not
   * match, or with STORE_SUSPECT. A caller that has the key's `byteText` saves its computation.
   */
  get(key: Uint8Array, text?: string): StoreValue | undefined;
  /**
   * Scans a range lazily. The scan sees one consistent state if it is consumed in the event-loop
   * turn in which it was created. Throws the same errors as {@link get}.
   */
  scan(range: StoreRange, options?: ScanOptions): Iterable<StoreItem>;
  /**
   * Commits atomically, and resolves when the writes are durable. Commits take effect in call
   * order, and the last write of a key within a commit wins. The caller may reuse the bytes once it
   * has resolved. Rejects with STORE_SUSPECT, after which the store is unusable.
   */
  commit(writes: readonly StoreWrite[], options?: CommitOptions): Promise<void>;
  usage(): StoreUsage;
  /** Waits for pending commits and closes the store. */
  close(): Promise<void>;
}

/** The state that a conditional commit requires of a key. */
export interface StoreCondition {
  readonly key: Uint8Array;
  /**
   * The index under which the current value must have been written; undefined if the key must be
   * absent.
   */
  readonly index: number | undefined;
}

/** How a conditional commit ended. */
export type CommitOutcome =
  | { readonly kind: "committed" }
  /** Nothing was written. `condition` is the first that failed, and `actual` is durable. */
  | {
      readonly kind: "refused";
      readonly condition: StoreCondition;
      readonly actual: number | undefined;
    };

/** A copy of a range as it was at one moment. Discard it when it has been sent. */
export interface StoreSnapshot {
  /** The total number of bytes that {@link chunks} yields. */
  readonly bytes: number;
  /** The number of items in the snapshot. */
  readonly count: number;
  /** Streams the snapshot. `fromByte` resumes an interrupted transfer. */
  chunks(fromByte?: number): AsyncIterable<Uint8Array>;
  /** Yields the items in batches, in key order. */
  items(): AsyncIterable<readonly StoreWrite[]>;
  discard(): Promise<void>;
}

/** Ranges that stay readable as they were at one moment. Each is named by its position. */
export interface StorePin {
  /** The disk space that the previous values of changed keys take. */
  readonly preservedBytes: number;
  /**
   * Yields a range in batches, in key order, as often as it is asked. Throws STORE_DAMAGED, or
   * {@link SnapshotError} once the range is given up or the store closes.
   */
  items(position: number): AsyncIterable<readonly StoreWrite[]>;
  /** Gives up one range, whose later changes then take no space. */
  forget(position: number): void;
  /** Gives up all ranges, and frees their space in the background. */
  release(): void;
}

/** Describes a loss of acknowledged writes; see {@link KvEngine.damage}. */
export interface StoreDamage {
  /** Describes the damage and its location. */
  readonly message: string;
}

/** Statistics of the store, for metrics. */
export interface KvStats {
  /** Bytes of the log that the checkpoint does not hold yet. */
  readonly logBytes: number;
  /** The number of keys that are kept in memory in addition to the checkpoint. */
  readonly overlayKeys: number;
  readonly checkpoints: number;
  /** The longest CPU time for which one checkpoint step has blocked the event loop. */
  readonly checkpointStepMsMax: number;
  /** Time of the last sync of the log. */
  readonly lastSyncMs: number;
  /** Age of the oldest reader of the checkpoint; while one is too old, no checkpoint is made. */
  readonly readerAgeMs: number;
  /** The number of values with a checksum mismatch that reads or a scrub have found. */
  readonly damagedValues: number;
  /** True while writes wait because the disk has no room. */
  readonly waitsForSpace: boolean;
}

/** The result of a scrub. */
export interface ScrubReport {
  readonly checked: number;
  readonly damaged: number;
}

/** The interface that every storage engine implements. */
export interface KvEngine extends Store {
  /**
   * Set if the store has lost acknowledged writes. The surviving data is readable. The damage stays
   * recorded until {@link clearDamage}: until then no member may vote with this store, and a store
   * without replicas must not be served.
   */
  readonly damage: StoreDamage | undefined;
  /** Returns the values in the order of `keys`. Throws the same errors as {@link Store.get}. */
  getMany(keys: readonly Uint8Array[]): readonly (StoreValue | undefined)[];
  /** Counts the keys. A large range takes several turns, so concurrent commits may affect it. */
  count(range: StoreRange): Promise<number>;
  /** Commits only if every condition holds after all earlier accepted commits, durable or not. */
  commitIf(
    conditions: readonly StoreCondition[],
    writes: readonly StoreWrite[],
    options?: CommitOptions,
  ): Promise<CommitOutcome>;
  /**
   * Copies a range. One at a time, a second call waits. `atMoment` is called in the turn in which
   * the content is fixed: it reads the same state that the snapshot holds. Commits and checkpoints
   * go on during the copy. Rejects with {@link SnapshotError} if the store is closed meanwhile.
   */
  snapshot(range: StoreRange, atMoment?: () => void): Promise<StoreSnapshot>;
  /**
   * Pins disjoint ranges, until their release or a restart. It takes as long as one commit,
   * whatever their size. `atMoment` is called as for {@link snapshot}.
   */
  pin(ranges: readonly StoreRange[], atMoment?: () => void): Promise<StorePin>;
  /**
   * Replaces the range by a snapshot of it, including indexes and expiry times. An incomplete
   * stream changes nothing, and the restore is atomic across a crash. The range must not be read or
   * written until it resolves. Rejects with {@link SnapshotError}.
   */
  restore(range: StoreRange, chunks: AsyncIterable<Uint8Array>): Promise<void>;
  /** Moves all committed data from the log to the checkpoint. */
  checkpoint(): Promise<void>;
  /** Removes the expired keys and returns their number. */
  sweep(): Promise<number>;
  /** Verifies the checksums of all stored values, in small steps with pauses between them. */
  scrub(pauseMs?: number): Promise<ScrubReport>;
  /** Durably clears {@link damage}, once the lost data has been fetched from other replicas. */
  clearDamage(): Promise<void>;
  stats(): KvStats;
  /** Calls back once if the store fails, also when no commit is running. */
  whenFailed(callback: (cause: StoreError) => void): void;
}

/** Maximum length of a key. */
export const STORE_KEY_BYTES_MAX = 1_536;

/** The first key of the range that is reserved for the engine. */
export const RESERVED_KEYS_START: Uint8Array = new Uint8Array(8).fill(0xff);

/**
 * STORE_DAMAGED: a value's checksum is wrong. STORE_SUSPECT: a commit or sync failed, so the state
 * on disk is unknown. STORE_REFUSED: the store must not be opened; the message says why.
 */
export type StoreErrorCode = "STORE_DAMAGED" | "STORE_SUSPECT" | "STORE_REFUSED";

/** A failure of the store. Retrying never resolves it. */
export class StoreError extends PlatformError {
  override readonly name = "StoreError";
  override readonly code: StoreErrorCode;
  /** With STORE_DAMAGED, the key of the damaged value, so that it can be removed. */
  readonly damagedKey: Uint8Array | undefined;

  constructor(code: StoreErrorCode, message: string, cause?: unknown, damagedKey?: Uint8Array) {
    super(message, { cause });
    this.code = code;
    this.damagedKey = damagedKey;
  }
}

/** Whether the error reports a value that does not match its checksum. */
export function isDamage(cause: unknown): cause is StoreError {
  return cause instanceof StoreError && cause.code === "STORE_DAMAGED";
}

/** The stream is not a complete snapshot of the range. The store is unchanged. */
export class SnapshotError extends PlatformError {
  override readonly name = "SnapshotError";
  override readonly code = "STORE_BAD_SNAPSHOT";
}
