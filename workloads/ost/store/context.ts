// The state and services that all objects of one disk share.
import type { LRUCache } from "lru-cache";

import type { PlatformError } from "#api/base/index.ts";
import type { BufferPool } from "#workloads/platform/bytes/index.ts";

import type { Continuity } from "../disk/continuity.ts";
import type { DeferredLog } from "../deferred/log.ts";
import type { GroupKey, Intents } from "../disk/intents.ts";
import type { ReadProbe } from "../disk/read-blocks.ts";
import type { Damage } from "../scrub/damage.ts";
import type { WriteGuard } from "../disk/write-guard.ts";

/** An owner of an open file that can be closed while it is idle. */
export interface Closable {
  /** Closes the file. Returns false if it is in use. */
  close(): boolean;
}

/** The disk as its objects see it. */
export interface DiskContext extends ReadProbe {
  readonly intents: Intents;
  readonly continuity: Continuity;
  readonly deferredLog: DeferredLog;
  /** Cached checksum pages by group. They are authoritative, and equal to the page cache. */
  readonly sums: LRUCache<GroupKey, BigUint64Array>;
  /** Buffers for reads. The session returns them to the pool. */
  readonly buffers: BufferPool;
  readonly damage: Damage;
  /** Syncs that have failed since the disk was formatted. */
  readonly failedSyncs: number;
  /** A monotonic clock in milliseconds. */
  nowMs(): number;
  /** Throws OST_FAILED once a sync has failed, because the state on disk is then unknown. */
  assertWritable(): void;
  /** Present if the disk is overcommitted. Every write of new blocks must ask it first. */
  readonly guard?: WriteGuard | undefined;
  /**
   * Whether a failed sync may have left other bytes on the disk than those that were acknowledged.
   */
  inDoubt(group: GroupKey): boolean;
  /** Reports a failed sync, after which the disk takes no more writes. */
  fail(what: string, cause: unknown): void;
  /** Reports in the status a disk error that no client receives. */
  noteFailure(cause: unknown): void;
  /** Reports a block whose content differs from the written one. */
  damaged(error: PlatformError): void;
  /** Resolves when some announced groups have been withdrawn from the intent table. */
  makeRoom(): Promise<void>;
  /** Reports that an object has opened its file, which may close those of others. */
  opened(object: Closable): void;
  syncTook(ms: number): void;
}
