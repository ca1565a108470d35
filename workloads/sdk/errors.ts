// What can go wrong in a function, and how it reaches the caller.
import { errorMessage, PlatformError } from "#api/base/index.ts";
import { OTHER_VERSION_MESSAGE, STATE_AWAY_MESSAGE } from "#api/workload/oaas/programs/function.ts";
import type { Reason } from "#api/workload/reasons.ts";
import { GrpcCode } from "#workloads/core/net/rest/index.ts";
import { GrpcFailure } from "#workloads/platform/grpc/index.ts";

/** Codes of {@link FunctionError}; each is a ResponseStatus of the wire. */
export type FunctionErrorCode = "INVALID_REQUEST" | "APP_ERROR" | "SYSTEM_ERROR";

/** How a {@link FunctionError} is answered, where its message as plain text is not enough. */
export interface ErrorAnswer {
  readonly payload?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

/**
 * Thrown by a handler to answer with that status and `message` as payload: INVALID_REQUEST is the
 * caller's fault (400), APP_ERROR a refusal of the function (422), SYSTEM_ERROR trouble (502).
 */
export class FunctionError extends PlatformError {
  override readonly name = "FunctionError";
  override readonly code: FunctionErrorCode;
  readonly answer: ErrorAnswer;

  constructor(code: FunctionErrorCode, message: string, cause?: unknown, answer: ErrorAnswer = {}) {
    super(message, { cause });
    this.code = code;
    this.answer = answer;
  }
}

/** Adds headers to the answer for an unexpected error, which is its `cause`. */
export class MethodFailure extends FunctionError {
  constructor(cause: unknown, answer: ErrorAnswer) {
    super("SYSTEM_ERROR", errorMessage(cause), cause, answer);
  }
}

/** Codes of {@link ObjectError}. */
export type ObjectErrorCode =
  | "VERSION_MISMATCH"
  | "NOT_FOUND"
  | "INVALID_ARGUMENT"
  | "DEADLINE_EXCEEDED"
  | "UNAVAILABLE"
  | "RESOURCE_EXHAUSTED"
  | "WRONG_PARTITION"
  | "FAILED";

/**
 * A call of the data service that failed. `retry` says whether the same call may be tried again.
 */
export class ObjectError extends PlatformError {
  override readonly name = "ObjectError";
  override readonly code: ObjectErrorCode;

  constructor(
    code: ObjectErrorCode,
    message: string,
    options: ConstructorParameters<typeof PlatformError>[1],
  ) {
    super(message, options);
    this.code = code;
  }
}

/**
 * Whether a function cannot tell how its call ends, so that it ends with this error instead of an
 * answer: it gives way in a cycle of calls, or a function or its state cannot be
 * reached. With a key the call is run again.
 */
export function isUndecided(cause: unknown): cause is GrpcFailure {
  return isLockConflict(cause) || (cause instanceof GrpcFailure && cause.code === AWAY);
}

/** The failure of a method whose object cannot be reached now. */
export function stateAway(cause: ObjectError): GrpcFailure {
  return notNow(`${STATE_AWAY_MESSAGE}: ${cause.message}`, cause);
}

/** A full disk has refused the write of a method's own object. The call ends with this failure. */
export class StorageFull extends GrpcFailure {
  constructor(cause: ObjectError) {
    super(GrpcCode.resourceExhausted, FULL, cause.message, { cause });
  }
}

/** Throws the failure of a method's commit, as {@link StorageFull} if the disk is full. */
export function throwCommitFailure(cause: unknown): never {
  if (!(cause instanceof ObjectError && cause.cause instanceof GrpcFailure)) throw cause;
  throw cause.cause.code === FULL ? new StorageFull(cause) : cause;
}

/** Refuses a call that another version of the class or of its data pods will take. */
export function needsRollout(reason: string): GrpcFailure {
  return notNow(`${OTHER_VERSION_MESSAGE}: ${reason}`);
}

/** Refuses a call so that it can be tried again: no result is recorded under its key. */
export function notNow(message: string, cause?: unknown): GrpcFailure {
  return new GrpcFailure(GrpcCode.unavailable, AWAY, message, { cause });
}

const AWAY: Reason = "FUNCTION_UNAVAILABLE";
const FULL: Reason = "STORAGE_FULL";

/**
 * Whether a call was refused because calls wait for each other. A function gives way by ending with
 * this error, and is then run again.
 */
export function isLockConflict(cause: unknown): cause is GrpcFailure {
  return cause instanceof GrpcFailure && cause.code === "LOCK_CONFLICT";
}
