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
  /** Everything written before is durable when it resolves. Never called again after a failure. */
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
  /** Names made, changed and removed before are durable when it resolves. */
  syncNames(): Promise<void>;
}

/** A key with its sealed value. The bytes belong to the reader. */
export interface SealedItem {
  readonly key: Uint8Array;
  readonly sealed: Uint8Array;
}

/** A change; `sealed` undefined removes the key. */
export interface SealedWrite {
  readonly key: Uint8Array;
  readonly sealed: Uint8Array | undefined;
}

/**
 * An ordered file of sealed values. The engine moves values here from its log, and then deletes
 * that part of the log.
 */
export interface Checkpoint {
  get(key: Uint8Array): Uint8Array | undefined;
  /**
   * At most `limit` items in the order asked for. Holds nothing open. Values of hidden keys are not
   * read and come empty.
   */
  page(
    range: StoreRange,
    options: Required<ScanOptions>,
    isHidden?: (key: Uint8Array) => boolean,
  ): readonly SealedItem[];
  /** Throws FILES_NO_SPACE if a commit of these may not find the room that it needs. */
  room(writes: readonly SealedWrite[]): Promise<void>;
  /** Commits atomically and durably. After a failure, the checkpoint must not be used again. */
  commit(writes: readonly SealedWrite[]): Promise<void>;
  usage(): StoreUsage;
  /** How long the oldest reader has kept old pages from being used again; 0 if none does. */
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
