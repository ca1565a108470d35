// Refuses writes that need new blocks before an overcommitted file system is full. On a full file
// system a sync can fail, and a failed sync makes the whole disk suspect. Overwrites and discards
// go on, so a user can still free space.
import { FilesError } from "#workloads/platform/files/index.ts";

import { headroomBytesOf, type Space } from "./space.ts";

/** The free space is measured again after this many new bytes, or after this time. */
const CREDIT_BYTES_MAX = 16 << 20;
const CREDIT_MS = 100;

/** The guard of one disk. */
export class WriteGuard {
  readonly #measure: () => Space;
  /** Bytes that may be allocated until `#creditUntilMs` without measuring. `take` sets both. */
  #creditBytes = 0;
  #creditUntilMs = 0;
  /** The size of the last write that `take` refused; 0 before the first. */
  #refusedBytes = 0;

  constructor(measure: () => Space) {
    this.#measure = measure;
  }

  /** The bytes that writes may still allocate; 0 while the last refused write would not fit. */
  availableBytes(space: Space): number {
    const bytes = roomOf(space);
    return bytes < this.#refusedBytes ? 0 : bytes;
  }

  /** Admits the allocation of `bytes`, which must follow at once. Throws FILES_NO_SPACE. */
  take(bytes: number, nowMs: number): void {
    if (bytes > this.#creditBytes || nowMs >= this.#creditUntilMs) {
      const availableBytes = roomOf(this.#measure());
      this.#creditBytes = 0;
      if (bytes > availableBytes) {
        this.#refusedBytes = bytes;
        const message = `the overcommitted disk has no room for ${bytes} more bytes`;
        throw new FilesError("FILES_NO_SPACE", message);
      }
      this.#creditBytes = Math.max(bytes, Math.min(CREDIT_BYTES_MAX, availableBytes / 2));
      this.#creditUntilMs = nowMs + CREDIT_MS;
    }
    this.#creditBytes -= bytes;
  }
}

function roomOf(space: Space): number {
  return Math.max(0, space.availableBytes - headroomBytesOf(space));
}
