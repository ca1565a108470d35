// Failures of the Rawstor client.
import { PlatformError, type Retry } from "#api/base/index.ts";
import { errno } from "#workloads/core/rawstor/ost/index.ts";

/**
 * - RAWSTOR_UNREACHABLE: no connection, or it broke, and the attempts are used up.
 * - RAWSTOR_TIMEOUT: no answer in time, and the attempts are used up.
 * - RAWSTOR_PROTOCOL: the peer does not speak the protocol.
 * - RAWSTOR_BUSY: the target answered EBUSY until the attempts were used up.
 * - RAWSTOR_IO: the target's disk failed, or a block does not match its checksum (EIO).
 * - RAWSTOR_NO_SPACE: beyond the end of the object, or the target is full.
 * - RAWSTOR_NOT_FOUND: the object is gone.
 * - RAWSTOR_REFUSED: any other errno; see the message.
 * - RAWSTOR_IN_DOUBT: a connection broke after unsynced writes, which the target may have lost; the
 *   next flush fails once with this, as fsync does. Write them again.
 * - RAWSTOR_FENCED: another client has opened the volume since; `epoch` is the target's.
 * - RAWSTOR_DAMAGED: no block that matches its checksum is to be had.
 * - RAWSTOR_FILL_ENDED: the target has forgotten what was written since the filling began.
 * - RAWSTOR_KEY: the key of an encrypted volume is missing or wrong, or a plain volume got one.
 * - RAWSTOR_CLOSED: the caller closed the client or object.
 */
export type RawstorErrorCode =
  | "RAWSTOR_UNREACHABLE"
  | "RAWSTOR_TIMEOUT"
  | "RAWSTOR_PROTOCOL"
  | "RAWSTOR_BUSY"
  | "RAWSTOR_IO"
  | "RAWSTOR_NO_SPACE"
  | "RAWSTOR_NOT_FOUND"
  | "RAWSTOR_REFUSED"
  | "RAWSTOR_IN_DOUBT"
  | "RAWSTOR_FENCED"
  | "RAWSTOR_DAMAGED"
  | "RAWSTOR_FILL_ENDED"
  | "RAWSTOR_KEY"
  | "RAWSTOR_CLOSED";

/** An operation on a target has failed for good, after all possible retries. */
export class RawstorError extends PlatformError {
  override readonly name = "RawstorError";
  override readonly code: RawstorErrorCode;
  /** For RAWSTOR_FENCED, the epoch that is installed on the target. */
  readonly epoch: number | undefined;

  constructor(
    code: RawstorErrorCode,
    message: string,
    options?: { readonly retry?: Retry; readonly cause?: unknown; readonly epoch?: number },
  ) {
    super(message, options);
    this.code = code;
    this.epoch = options?.epoch;
  }
}

const codes: Readonly<Record<number, RawstorErrorCode>> = {
  [errno.EIO]: "RAWSTOR_IO",
  [errno.ENOSPC]: "RAWSTOR_NO_SPACE",
  [errno.ENOENT]: "RAWSTOR_NOT_FOUND",
  [errno.EBUSY]: "RAWSTOR_BUSY",
  [errno.ESTALE]: "RAWSTOR_FENCED",
  [errno.EILSEQ]: "RAWSTOR_DAMAGED",
  [errno.ENODATA]: "RAWSTOR_FILL_ENDED",
};

/** Converts a negative `result` of the operation `what` to a failure. */
export function errorOfResult(what: string, result: number): RawstorError {
  const name = Object.entries(errno).find(([, value]) => value === -result)?.[0];
  const code = codes[-result] ?? "RAWSTOR_REFUSED";
  return new RawstorError(code, `${what}: ${name ?? `errno ${String(-result)}`}`);
}
