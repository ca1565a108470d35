// The errors of functions, and the statuses with which they reach the caller.
import { errorMessage, PlatformError } from "#api/base/index.ts";
import { OTHER_VERSION_MESSAGE, STATE_AWAY_MESSAGE } from "#api/workload/oaas/programs/function.ts";
import type { Reason } from "#api/workload/reasons.ts";
import { GrpcCode } from "#workloads/core/net/rest/index.ts";
import { type FailureFields, GrpcFailure } from "#workloads/platform/grpc/index.ts";

/**
 * The outcome that a {@link FunctionError} reports: `INVALID_REQUEST` for a fault of the caller
 * (400), `APP_ERROR` for a refusal by the function (422), `SYSTEM_ERROR` for its failure (502).
 */
export type FunctionErrorCode = "INVALID_REQUEST" | "APP_ERROR" | "SYSTEM_ERROR";

/** The answer for a {@link FunctionError}, if its message as plain text is not enough. */
export interface ErrorAnswer {
  /** Replaces the message as the body of the answer. */
  readonly payload?: string;
  /** Headers of the answer, such as `content-type`. */
  readonly headers?: Readonly<Record<string, string>>;
}

/**
 * A handler throws this error to answer with the status of its code, and with its message as the
 * body. Only `SYSTEM_ERROR` is logged.
 *
 * @example
 * ```ts
 * import { FunctionError, type Invocation } from "oaas/functions";
 *
 * export function objectIdOf(call: Invocation): string {
 *   if (call.object !== undefined) return call.object;
 *   throw new FunctionError("INVALID_REQUEST", "call this function on an object");
 * }
 * ```
 */
export class FunctionError extends PlatformError {
  /** Always "FunctionError". */
  override readonly name = "FunctionError";
  /** Determines the status of the answer. */
  override readonly code: FunctionErrorCode;
  /** The body and headers that the constructor was given. */
  readonly answer: ErrorAnswer;

  /** Creates the error. `cause` is not sent to the caller. */
  constructor(code: FunctionErrorCode, message: string, cause?: unknown, answer: ErrorAnswer = {}) {
    super(message, { cause });
    this.code = code;
    this.answer = answer;
  }
}

/** Adds headers to the answer for an unexpected error, which is its `cause`. */
export class MethodFailure extends FunctionError {
  /** The same fault has been logged before, so this one is not. */
  readonly isLogged: boolean;

  constructor(cause: unknown, answer: ErrorAnswer, isLogged = false) {
    super("SYSTEM_ERROR", errorMessage(cause), cause, answer);
    this.isLogged = isLogged;
  }
}

/**
 * The reason of an {@link ObjectError}.
 *
 * - `VERSION_MISMATCH`: the object is not at `expectedVersion`. Read it again and repeat the
 *   change.
 * - `NOT_FOUND`: the class, the partition or the object does not exist.
 * - `INVALID_ARGUMENT`: the id, a key or a value is not allowed.
 * - `DEADLINE_EXCEEDED`, `UNAVAILABLE`: the request timed out, or the data service cannot serve it
 *   now. A write may have taken effect.
 * - `RESOURCE_EXHAUSTED`: a limit is reached, or the disk is full.
 * - `WRONG_PARTITION`: the object belongs to another partition.
 * - `ERASED`: the object was erased, and its id is closed.
 * - `FAILED`: any other failure, such as denied access.
 */
export type ObjectErrorCode =
  | "VERSION_MISMATCH"
  | "NOT_FOUND"
  | "INVALID_ARGUMENT"
  | "DEADLINE_EXCEEDED"
  | "UNAVAILABLE"
  | "RESOURCE_EXHAUSTED"
  | "WRONG_PARTITION"
  | "ERASED"
  | "FAILED";

/** The failure of a request of an {@link ObjectClient}. */
export class ObjectError extends PlatformError {
  /** Always "ObjectError". */
  override readonly name = "ObjectError";
  /** The reason of the failure. */
  override readonly code: ObjectErrorCode;

  /** @internal */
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
 * Whether a failure leaves the call without an outcome: the function gives way in a cycle of calls,
 * or a function or its state cannot be reached. The call then ends with this error instead of an
 * answer, and runs again if it has an idempotency key.
 */
export function isUndecided(cause: unknown): cause is GrpcFailure {
  return isLockConflict(cause) || (cause instanceof GrpcFailure && cause.code === AWAY);
}

/** The failure of a method whose object cannot be reached now. */
export function stateAway(cause: ObjectError): GrpcFailure {
  return notNow(`${STATE_AWAY_MESSAGE}: ${cause.message}`, {
    cause,
    details: { isStateAway: true },
  });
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
  return notNow(`${OTHER_VERSION_MESSAGE}: ${reason}`, { details: { needsRollout: true } });
}

/** Refuses a durable call before its method has run, because it stays on this other revision. */
export function ownedBy(revision: string): GrpcFailure {
  const details = { needsRollout: true, hasOtherOwner: true };
  return notNow(`${OTHER_VERSION_MESSAGE}: revision ${revision} has begun it`, { details });
}

/** Refuses a call so that it can be tried again: no result is recorded under its key. */
export function notNow(message: string, fields?: FailureFields): GrpcFailure {
  return new GrpcFailure(GrpcCode.unavailable, AWAY, message, fields);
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
