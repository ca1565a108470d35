// The index of a store: an ordered map from text to bytes that changes in atomic, conditional
// batches. Every read and every commit is linearizable. See docs/design/s3.md.
import { PlatformError } from "#api/base/index.ts";

/** The limits that every implementation accepts. Larger input is refused with INVALID. */
export const INDEX_LIMITS = {
  /** A key is well-formed Unicode text of 1 to this many bytes of UTF-8. It may contain NUL. */
  keyBytes: 1280,
  /** The upper limit of {@link batchBytes}. It leaves room in a Raft command of 1 MiB. */
  batchBytes: 960 * 1024,
  /** The overhead of each condition, entry and removal, in addition to its key and value. */
  itemBytes: 32,
  /** The maximum number of entries in one page of a scan. */
  scanEntries: 1024,
} as const;

/** A key and its value. An empty value is distinct from an absent one. */
export interface IndexEntry {
  readonly key: string;
  readonly value: Uint8Array;
}

/**
 * Holds if the entry has exactly these bytes; with `equals` undefined, if it is absent. Conditions
 * compare values, so a value that must detect a rewrite carries a random token.
 */
export interface IndexCondition {
  readonly key: string;
  readonly equals: Uint8Array | undefined;
}

/**
 * One atomic change. The conditions are checked first, in order. If several entries have one key
 * the last wins, and removals follow the entries. Removing an absent key is no error. A batch with
 * nothing but conditions checks them at one instant.
 */
export interface IndexBatch {
  readonly conditions: readonly IndexCondition[];
  readonly set: readonly IndexEntry[];
  readonly remove: readonly string[];
}

/** How a commit ended. `failed` is the key of the first condition that did not hold. */
export type IndexOutcome =
  | { readonly committed: true }
  | { readonly committed: false; readonly failed: string };

/** Asks for the entries whose keys start with `prefix`, in the order of their UTF-8 bytes. */
export interface IndexScan {
  /** The prefix of the keys, which may be empty. */
  readonly prefix: string;
  /** Limits the scan to keys above this one, which need not exist or start with the prefix. */
  readonly after?: string | undefined;
  /** The maximum number of entries, at least 1. It is capped at `INDEX_LIMITS.scanEntries`. */
  readonly limit: number;
}

/**
 * Entries as they were at one instant; several pages are not a snapshot. A page of large values
 * can be shorter than the limit. With `more` false, no further entry existed. With `more` true, the
 * page has at least one entry, but the next page may be empty.
 */
export interface IndexPage {
  readonly entries: readonly IndexEntry[];
  readonly more: boolean;
}

/**
 * The interface of the index. All methods reject with {@link IndexError}, and each waits for a
 * bounded time.
 */
export interface Index {
  get(key: string): Promise<Uint8Array | undefined>;
  scan(scan: IndexScan): Promise<IndexPage>;
  /** Resolves when the batch is durable. A batch takes effect at most once. */
  commit(batch: IndexBatch): Promise<IndexOutcome>;
  close(): Promise<void>;
}

/**
 * - INVALID: the input exceeds {@link INDEX_LIMITS}. Nothing has changed.
 * - UNAVAILABLE: the index does not answer or is closed. Nothing has changed.
 * - FULL: the index has no room. Nothing has changed. A batch that sets nothing is still accepted.
 * - OUTCOME_UNKNOWN: the batch may have taken effect, and it may still do so later.
 */
export type IndexErrorCode = "INVALID" | "UNAVAILABLE" | "FULL" | "OUTCOME_UNKNOWN";

/** A failure of the index. */
export class IndexError extends PlatformError {
  override readonly name = "IndexError";
  readonly code: IndexErrorCode;

  constructor(code: IndexErrorCode, message: string, cause?: unknown) {
    super(message, { cause, retry: { kind: code === "UNAVAILABLE" ? "backoff" : "never" } });
    this.code = code;
  }
}

/** The bytes that one condition, entry or removal adds to {@link batchBytes}. */
export function itemBytes(key: string, value?: Uint8Array): number {
  return INDEX_LIMITS.itemBytes + Buffer.byteLength(key) + (value?.byteLength ?? 0);
}

/** The size of a batch, as `INDEX_LIMITS.batchBytes` counts it. */
export function batchBytes(batch: IndexBatch): number {
  let total = 0;
  for (const { key, equals } of batch.conditions) total += itemBytes(key, equals);
  for (const { key, value } of batch.set) total += itemBytes(key, value);
  for (const key of batch.remove) total += itemBytes(key);
  return total;
}

/** One batch with the conditions and effects of both. */
export function joinBatches(batch: IndexBatch, more: Partial<IndexBatch>): IndexBatch {
  const { conditions = [], set = [], remove = [] } = more;
  return {
    conditions: [...conditions, ...batch.conditions],
    set: [...set, ...batch.set],
    remove: [...remove, ...batch.remove],
  };
}

/** Throws INVALID unless the index can hold this key. */
export function checkKey(key: string): void {
  if (key === "") throw new IndexError("INVALID", "a key of the index must not be empty");
  checkText("key", key);
}

/** Throws INVALID unless the batch is within the limits. */
export function checkBatch(batch: IndexBatch): void {
  for (const { key } of batch.conditions) checkKey(key);
  for (const { key } of batch.set) checkKey(key);
  for (const key of batch.remove) checkKey(key);
  const bytes = batchBytes(batch);
  if (bytes <= INDEX_LIMITS.batchBytes) return;
  const text = `the batch has ${bytes} bytes; split it into at most ${INDEX_LIMITS.batchBytes}`;
  throw new IndexError("INVALID", text);
}

/**
 * Throws INVALID unless the scan is within the limits. Returns the maximum number of entries in its
 * page.
 */
export function checkScan({ prefix, after, limit }: IndexScan): number {
  checkText("prefix", prefix);
  checkText("after", after ?? "");
  if (limit >= 1) return Math.min(Math.floor(limit), INDEX_LIMITS.scanEntries);
  throw new IndexError("INVALID", `the limit of a scan is ${limit}; it must be at least 1`);
}

function checkText(field: string, text: string): void {
  if (!text.isWellFormed()) {
    throw new IndexError("INVALID", `${field} contains a lone surrogate; it must be Unicode text`);
  }
  const bytes = Buffer.byteLength(text);
  if (bytes <= INDEX_LIMITS.keyBytes) return;
  const message = `${field} has ${bytes} bytes; at most ${INDEX_LIMITS.keyBytes} are allowed`;
  throw new IndexError("INVALID", message);
}
