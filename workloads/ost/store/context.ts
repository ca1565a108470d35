// What the objects of one disk share.
import type { LRUCache } from "lru-cache";

import type { PlatformError } from "#api/base/index.ts";
import type { BufferPool } from "#workloads/platform/bytes/index.ts";

import type { Continuity } from "../disk/continuity.ts";
import type { DeferredLog } from "../deferred/log.ts";
import type { GroupKey, Intents } from "../disk/intents.ts";
import type { ReadProbe } from "../disk/read-blocks.ts";
import type { Damage } from "../scrub/damage.ts";
import type { WriteGuard } from "../disk/write-guard.ts";

/** Something with an open file that can do without it for a while. */
export interface Closable {
  /** False if it needs the file just now. */
  close(): boolean;
}

/** The disk as its objects see it. */
export interface DiskContext extends ReadProbe {
  readonly intents: Intents;
  readonly continuity: Continuity;
  readonly deferredLog: DeferredLog;
  /** Checksum pages by group: what is in memory is also in the page cache, and is the truth. */
  readonly sums: LRUCache<GroupKey, BigUint64Array>;
  /** For what is read; the session gives it back. */
  readonly buffers: BufferPool;
  readonly damage: Damage;
  /** Syncs that have failed since the disk was formatted. */
  readonly failedSyncs: number;
  /** Monotonic. */
  nowMs(): number;
  /** Throws OST_FAILED once a sync has failed: what is on the disk is unknown since. */
  assertWritable(): void;
  /** Present if the disk is overcommitted. Every write of new blocks must ask it first. */
  readonly guard?: WriteGuard | undefined;
  /** Whether a failed sync may have left other bytes on the disk than were answered. */
  inDoubt(group: GroupKey): boolean;
  /** A sync failed; the disk takes no more writes. */
  fail(what: string, cause: unknown): void;
  /** Reports in the status an error of the disk that no client is told of. */
  noteFailure(cause: unknown): void;
  /** A block is not what was written. */
  damaged(error: PlatformError): void;
  /** Resolves when some announced groups have been taken back. */
  makeRoom(): Promise<void>;
  /** The object has a file open now; others may be closed for it. */
  opened(object: Closable): void;
  syncTook(ms: number): void;
}
