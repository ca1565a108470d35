// The entries of the index that belong to the journal. A recovery needs none of them: they let one
// writer continue the work of another, and tell the sweeper and the operator how far it has come.
import { JOURNAL_ID_LENGTH, type S3Recovered } from "#api/workload/s3/s3-journal.ts";
import {
  plainCodec,
  PREFIX,
  RESERVE_WANTED_KEY,
  STORE,
} from "#workloads/core/s3/layout/entries.ts";

import type { IndexPosition } from "../index/feed.ts";
import type { Index } from "../index/port.ts";
import { ELECTION_KEY } from "../sweeper/records.ts";
import type { LeaseEntry } from "./lease.ts";
import type { Rank } from "./records.ts";

/** The key of the writer's lease. */
export const WRITER_KEY = "journal/writer";
/** The key of the lease of a recovery. It exists only in an index without the store's marker. */
export const RECOVERY_KEY = "journal/recovery";
/** The key of the result of the recovery that has filled the index. */
export const RECOVERED_KEY = "journal/recovered";

/** A verified checkpoint. Its volumes are those from `first` to `manifest`. */
export interface Checkpoint {
  readonly first: Rank;
  readonly manifest: Rank;
  readonly changesFrom: Rank;
  /** The room that its pages take. */
  readonly bytes: number;
  readonly finishedMs: number;
  /** The `keyCheck` in its volumes. */
  readonly keyCheck?: string | undefined;
}

/** The state of the writer, who changes it in memory and stores it with each renewal. */
export interface WriterState {
  readonly term: number;
  /** The end of the last durable record of changes, or the end of a gap. */
  position: IndexPosition;
  /** A random id that all records share until the next gap or history. */
  chain: string;
  /** Whether the disks may hold a manifest. Until then, the journal delays no deletion. */
  isBinding: boolean;
  /** The checkpoints of this history that are kept, the newest last. */
  checkpoints: readonly Checkpoint[];
  /**
   * Set while no checkpoint leads to `position`: in a new history, and after a gap. The volumes up
   * to this rank are then the best that a recovery has, and are kept. A checkpoint resets it.
   */
  brokenAt?: Rank | undefined;
  /** Set when a verification has failed, and reset by the next checkpoint. */
  isSuspect?: boolean;
  /**
   * Set when the disks refuse a volume, to the room that the journal then had. No segment is
   * created until it is reset, which happens when the reserve is back.
   */
  claimedBytes?: number | undefined;
  /** Set while a claim has brought no room for `starvedMs`. The store then ignores the journal. */
  isStarved?: boolean;
  /** See `S3JournalReport.problem`. */
  problem?: string | undefined;
}

/** The progress of a recovery. */
export interface RecoveryState {
  entries: number;
}

/** The codec of the value under `WRITER_KEY`. */
export const WRITER = plainCodec<LeaseEntry<WriterState>>("journal writer");
/** The codec of the value under `RECOVERY_KEY`. */
export const RECOVERY = plainCodec<LeaseEntry<RecoveryState>>("recovery");
/** The codec of the value under `RECOVERED_KEY`. */
export const RECOVERED = plainCodec<S3Recovered>("recovered");

const TRANSIENT = [PREFIX.gateway, PREFIX.receipt, "journal/", ELECTION_KEY, RESERVE_WANTED_KEY];

/** False for the entries that describe running processes, which must not return in a recovery. */
export function isJournaled(key: string): boolean {
  return !TRANSIENT.some((prefix) => key.startsWith(prefix));
}

/** Whether only a new checkpoint can make the current position recoverable. */
export function needsCheckpoint({ brokenAt, isSuspect }: WriterState): boolean {
  return brokenAt !== undefined || isSuspect === true;
}

/** The id in the names of the journal's volumes. Refuses the marker of a newer release. */
export function journalIdOf(marker: Uint8Array): string {
  return STORE.decode(marker).id.slice(0, JOURNAL_ID_LENGTH);
}

/** The state that the writer has last stored; undefined before the first writer. */
export async function readWriterState(index: Index): Promise<WriterState | undefined> {
  const value = await index.get(WRITER_KEY);
  return value === undefined ? undefined : WRITER.decode(value).state;
}

/** The `keyCheck` of the newest checkpoint; undefined without one, or without encryption. */
export async function journalKeyCheck(index: Index): Promise<string | undefined> {
  return (await readWriterState(index))?.checkpoints.at(-1)?.keyCheck;
}
