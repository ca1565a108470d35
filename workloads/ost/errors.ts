// The errors of the target, and their codes on the wire.
import type { OstRefusal } from "#api/workload/rawstor/ost.ts";
import { PlatformError } from "#api/base/index.ts";
import { errno } from "#workloads/core/rawstor/ost/index.ts";
import { FilesError } from "#workloads/platform/files/index.ts";

/** The program must not serve this disk. The process ends with the exit code of `reason`. */
export class DiskRefusedError extends PlatformError {
  override readonly name = "DiskRefusedError";
  override readonly code = "OST_DISK_REFUSED";
  readonly reason: OstRefusal;

  constructor(reason: OstRefusal, message: string, cause?: unknown) {
    super(message, { cause });
    this.reason = reason;
  }
}

/**
 * OST_CHECKSUM: a block is unreadable or damaged. OST_FAILED: an earlier sync failed, so the state
 * on disk is unknown. OST_RELEASED: the object is gone. OST_DAMAGED: the object's header cannot be
 * read. OST_NO_ROOM: the disk's capacity is promised to other objects. OST_FENCED: another epoch of
 * the volume is installed. OST_EXISTS: the object exists and has another owner. OST_INVALID: the
 * request is invalid. OST_FILL_ENDED: the writes since the fill began are no longer tracked.
 * OST_DENIED: the key or the session is wrong. OST_TOO_LARGE: the size exceeds the limit of an
 * object. OST_CLOSED: the target takes no new objects.
 */
export type OstErrorCode =
  | "OST_CHECKSUM"
  | "OST_FAILED"
  | "OST_RELEASED"
  | "OST_DAMAGED"
  | "OST_NO_ROOM"
  | "OST_FENCED"
  | "OST_EXISTS"
  | "OST_INVALID"
  | "OST_FILL_ENDED"
  | "OST_DENIED"
  | "OST_TOO_LARGE"
  | "OST_CLOSED";

/** The error of a failed operation of the store. */
export class OstError extends PlatformError {
  override readonly name = "OstError";
  override readonly code: OstErrorCode;

  constructor(code: OstErrorCode, message: string, cause?: unknown) {
    super(message, { cause });
    this.code = code;
  }
}

const errnoOf = {
  OST_CHECKSUM: errno.EIO,
  OST_FAILED: errno.EIO,
  OST_RELEASED: errno.ENOENT,
  OST_DAMAGED: errno.EIO,
  OST_NO_ROOM: errno.ENOSPC,
  OST_FENCED: errno.ESTALE,
  OST_EXISTS: errno.EEXIST,
  OST_INVALID: errno.EINVAL,
  OST_FILL_ENDED: errno.ENODATA,
  OST_DENIED: errno.EACCES,
  OST_TOO_LARGE: errno.EFBIG,
  OST_CLOSED: errno.EROFS,
  FILES_IO: errno.EIO,
  FILES_NO_SPACE: errno.ENOSPC,
  FILES_UNSUPPORTED: errno.ENOSYS,
} satisfies Record<OstErrorCode | FilesError["code"], number>;

/** Returns the negated errno of a known failure. Any other error is a bug and is rethrown. */
export function resultOf(cause: unknown): number {
  if (cause instanceof OstError || cause instanceof FilesError) return -errnoOf[cause.code];
  throw cause;
}
