import { PlatformError } from "#api/base/index.ts";

import { SegmentError } from "../segments/port.ts";

/**
 * - LEASE_ENDED: this gateway no longer writes the journal, or no longer runs the recovery.
 * - INCOMPLETE: a checkpoint, or the changes that it needs, are not on the disks in full.
 * - NO_JOURNAL: a recovery finds nothing to start from. The message says what to do.
 */
export type JournalErrorCode = "LEASE_ENDED" | "INCOMPLETE" | "NO_JOURNAL";

/** A failure of the journal itself, as opposed to one of the index or the disks. */
export class JournalError extends PlatformError {
  override readonly name = "JournalError";
  override readonly code: JournalErrorCode;

  constructor(code: JournalErrorCode, message: string) {
    super(message);
    this.code = code;
  }
}

/** Whether records are missing or damaged, so that a retry cannot help. */
export function isLoss(cause: unknown): cause is PlatformError {
  if (cause instanceof JournalError) return cause.code === "INCOMPLETE";
  return cause instanceof SegmentError && (cause.code === "DAMAGED" || cause.code === "NOT_FOUND");
}

/** Whether the disks have no room for a volume. */
export function isNoSpace(cause: unknown): cause is SegmentError {
  return cause instanceof SegmentError && cause.code === "NO_SPACE";
}
