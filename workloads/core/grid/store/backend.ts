// The storage under the log engine: a folder of log files, a checkpoint, and timers. The real
// implementations are in workloads/platform/kv; those in testing/ run in memory and inject faults.
import type { Scheduler } from "#api/base/index.ts";

import type { ScanOptions, StoreRange, StoreUsage } from "./port.ts";

/** An open file. */
export interface DiskFile {
  readonly size: number;
  /** Reads from offset `at`. Returns fewer bytes only at the end of the file. */
  read(at: number, length: number): Promise<Uint8Array>;
  /** Resolves when the data is in the page cache. `bytes` must not change until then. */
  write(at: number, bytes: Uint8Array): Promise<void>;
  /** Makes all earlier writes durable. It is never called again after a failure. */
  sync(): Promise<void>;
  /** Like `sync`, but blocks the calling thread, which is cheaper on a fast disk. */
  syncInline?(): void;
  /** Truncates the file. If it grows again, the removed part reads as zeros. */
  truncate(length: number): Promise<void>;
  close(): void;
}

/** A folder. Failures for lack of room have the code FILES_NO_SPACE. */
export interface Disk {
  names(): Promise<readonly string[]>;
  /** Creates a file with `bytes` preallocated zeros. A failure leaves no file behind. */
  create(name: string, bytes: number): Promise<DiskFile>;
  open(name: string): Promise<DiskFile>;
  /** Removes a file. Also succeeds if the file does not exist. */
  remove(name: string): Promise<void>;
  /** Renames a file, which may be open. The new name must be unused. */
  rename(from: string, to: string): Promise<void>;
  /** Makes all earlier creations, renames and removals of files durable. */
  syncNames(): Promise<void>;
}

/** A key with its sealed (checksummed) value. The reader owns the bytes. */
export interface SealedItem {
  readonly key: Uint8Array;
  readonly sealed: Uint8Array;
}

/** A change to one key. If `sealed` is undefined, the key is removed. */
export interface SealedWrite {
  readonly key: Uint8Array;
  readonly sealed: Uint8Array | undefined;
}

/**
 * An ordered file of sealed (checksummed) values. The engine moves values here from its log, and
 * then deletes that part of the log.
 */
export interface Checkpoint {
  get(key: Uint8Array): Uint8Array | undefined;
  /**
   * Returns at most `limit` items in the requested order, and leaves no cursor open. The values of
   * keys for which `isHidden` is true are not read, and are returned empty.
   */
  page(
    range: StoreRange,
    options: Required<ScanOptions>,
    isHidden?: (key: Uint8Array) => boolean,
  ): readonly SealedItem[];
  /** Throws FILES_NO_SPACE if the disk may not have enough space to commit these writes. */
  room(writes: readonly SealedWrite[]): Promise<void>;
  /** Commits atomically and durably. After a failure, the checkpoint must not be used again. */
  commit(writes: readonly SealedWrite[]): Promise<void>;
  usage(): StoreUsage;
  /**
   * Returns how long the oldest reader has prevented the reuse of old pages; 0 if no reader does.
   */
  readerAgeMs(): number;
  close(): Promise<void>;
}

/** The clocks and timers of a storage engine. */
export interface Timers extends Scheduler {
  /** Wall clock, milliseconds since the epoch. */
  readonly nowMs: () => number;
  readonly monotonicMs: () => number;
  /** CPU time of the thread that runs the engine. */
  readonly cpuMs: () => number;
  /** Runs the function after the work that is pending in this turn of the event loop. */
  readonly soon: (run: () => void) => void;
}
