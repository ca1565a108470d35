// The entries that the sweeper writes or waits for.
import { type Codec, plainCodec } from "./codec.ts";

/** Who sweeps. Every batch of the sweeper is conditional on this value. */
export interface ElectionEntry {
  readonly gateway: string;
  /** Random, and new with every election. */
  readonly token: string;
}

/** What a bucket held during a scan. */
export interface UsageEntry {
  readonly objects: number;
  /** The sizes of its objects and of the parts of its open uploads. */
  readonly bytes: number;
  /** When the scan began. Gateways add what they have written since. */
  readonly scannedMs: number;
}

/** The last complete scan. */
export interface ScanEntry {
  readonly startedMs: number;
  readonly finishedMs: number;
  readonly entries: number;
  /** Space that referenced chunks occupy, with padding. */
  readonly liveBytes: number;
  /** Names of volumes that the index does not know. They are never deleted. */
  readonly unknownSegments: readonly string[];
}

/** The last good backup of the index. */
export interface BackupEntry {
  readonly startedMs: number;
}

/** The value under `ELECTION_KEY`. */
export const ELECTION: Codec<ElectionEntry> = plainCodec("election");
/** The value under `usageKey`. */
export const USAGE: Codec<UsageEntry> = plainCodec("usage");
/** The value under `SCAN_KEY`. */
export const SCAN: Codec<ScanEntry> = plainCodec("scan");
/** The value under `BACKUP_KEY`. */
export const BACKUP: Codec<BackupEntry> = plainCodec("backup");
