// The error that an author throws on purpose, and the one of a called method that has failed.

const MARK = Symbol.for("oaas.error");

/**
 * An application error: the caller gets status 422 and `{"error": message}`. Any other error that
 * leaves a method is a system error (502).
 */
export class OaaSError extends Error {
  override readonly name = "OaaSError";
  readonly [MARK] = true;
}

/** A called method has answered with a failure other than OaaSError, and has written nothing. */
export class FailedCall extends Error {}

/** Whether an error is an {@link OaaSError}, also one of another copy of this module. */
export function isOaaSError(error: unknown): error is OaaSError {
  return typeof error === "object" && error !== null && MARK in error;
}
