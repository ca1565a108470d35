// The messages that a test and the preloaded disk of a target process exchange over the IPC
// channel.

/** The unit of the page cache, and the size of a sector. */
export const PAGE_BYTES = 4096;
/** The environment variable that holds {@link DiskSetup} as JSON. */
export const SETUP_VARIABLE = "SIMULATED_DISK";

/** The latencies of the simulated disk. */
export interface DiskSpeed {
  /** The duration of each fsync and fdatasync. */
  readonly syncMs: number;
  /** The duration of a read of any length that includes a page outside the cache. */
  readonly readMs: number;
  /**
   * Whether holes are read as slowly as data, so that a sparse file behaves like a full one.
   * Otherwise they cost nothing, as on a real file system.
   */
  readonly hasColdHoles: boolean;
}

/** A sector that answers EIO. */
export interface BadSector {
  /** See {@link fileIdOf}. */
  readonly file: string;
  /** The position in the file divided by {@link PAGE_BYTES}. */
  readonly page: number;
  /** Whether the sector stays bad when it is rewritten. */
  readonly isPermanent: boolean;
}

/** Counts of the disk operations that a process has requested since it started. */
export interface DiskCounts {
  readonly syncs: number;
  /** Requests that waited for the medium, including partial writes to a cold page. */
  readonly coldReads: number;
  /** The number of cold reads and syncs that blocked the event loop. */
  readonly blockingCalls: number;
  /** Requests that were answered with EIO. */
  readonly readErrors: number;
  readonly writtenBytes: number;
}

/** The state with which a process starts. */
export interface DiskSetup {
  /** A real path. Files outside this folder are not affected. */
  readonly folder: string;
  readonly speed: DiskSpeed;
  readonly badSectors: readonly BadSector[];
}

/** A command from the test. Each command is answered by one `done`, in order. */
export type DiskCommand =
  | { readonly kind: "speed"; readonly speed: DiskSpeed }
  | { readonly kind: "break"; readonly sector: BadSector }
  | { readonly kind: "drop-cache" }
  | { readonly kind: "count" };

/** A message from the target process to the test. */
export type DiskReport =
  | { readonly kind: "done"; readonly counts: DiskCounts }
  | { readonly kind: "healed"; readonly sector: BadSector };

/** Identifies a file across renames. The time of birth tells a reused inode number apart. */
export function fileIdOf(stats: { readonly ino: number; readonly birthtimeMs: number }): string {
  return `${String(stats.ino)}@${String(stats.birthtimeMs)}`;
}
