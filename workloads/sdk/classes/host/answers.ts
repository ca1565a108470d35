// The headers that the host adds to an answer: the report of a durable attempt for the member, and
// the description of an error for the caller.
import { renderAttemptReport, REPORT_HEADER } from "#api/workload/oaas/calls/attempts.ts";
import {
  GIVEN_UP_HEADER,
  LIMIT_HEADER,
  READONLY_HEADER,
  RETRIED_BY_HEADER,
} from "#api/workload/oaas/calls/durable.ts";

import { handedOn } from "../../call-context.ts";
import { FunctionError, isUndecided, MethodFailure, StorageFull } from "../../errors.ts";
import type { Answer } from "../../serve.ts";
import { isOaaSError } from "../errors.ts";
import type { Attempt } from "./attempt.ts";
import { encodeError, encodePublicError, ERROR_HEADER } from "./error-codec.ts";
import { isGivenUp, isOverLimit } from "./failure.ts";
import type { MethodCall } from "./method-call.ts";
import { CodeChanged } from "./workflow/mismatch.ts";

const TOLD_MAX = 1_000;

type Headers = Readonly<Record<string, string>>;

/** Adds the host's headers to the answer of a successful run. */
export function completedAnswer(ctx: MethodCall, attempt: Attempt, answer: Answer): Answer {
  const isRecorded = ctx.options.readonly === true && handedOn()[RETRIED_BY_HEADER] === "durable";
  const added = isRecorded ? { [READONLY_HEADER]: "true" } : reportHeaders(ctx, attempt);
  return added === undefined ? answer : { ...answer, headers: { ...answer.headers, ...added } };
}

/** Converts the failure of a run into the error that its handler throws. */
export function completedFailure(ctx: MethodCall, attempt: Attempt, thrown: unknown): unknown {
  if (isUndecided(thrown) || thrown instanceof StorageFull) return thrown;
  const known = thrown instanceof FunctionError ? thrown : undefined;
  const error = known?.code === "APP_ERROR" && isOaaSError(known.cause) ? known.cause : thrown;
  const added = { ...reportHeaders(ctx, attempt, { error }), ...errorHeaders(ctx, error) };
  const isSystemError = (known?.code ?? "SYSTEM_ERROR") === "SYSTEM_ERROR";
  if (isSystemError && (REPORT_HEADER in added || isGivenUp(error)))
    added[GIVEN_UP_HEADER] = "true";
  if (isSystemError && isOverLimit(error)) added[LIMIT_HEADER] = "true";
  if (Object.keys(added).length === 0) return thrown;
  if (known === undefined)
    return new MethodFailure(thrown, { headers: added }, isToldMismatch(ctx, thrown));
  const headers = { ...known.answer.headers, ...added };
  return new FunctionError(known.code, known.message, known.cause, { ...known.answer, headers });
}

/**
 * The header with the attempt's report. An older member gets none: it would forward it to the
 * caller.
 */
function reportHeaders(
  { call }: MethodCall,
  attempt: Attempt,
  thrown?: { readonly error: unknown },
): Headers | undefined {
  if (call.durable === undefined) return undefined;
  const report = attempt.report(thrown);
  return call.terms && { [REPORT_HEADER]: renderAttemptReport(report) };
}

/**
 * The header that describes an error. Causes and other fields can hold secrets, so only a calling
 * method gets them.
 */
function errorHeaders({ call, world, ref }: MethodCall, error: unknown): Headers | undefined {
  const warn = (message: string): void => world.warn(message, ref);
  if (call.terms?.isNested === true) return { [ERROR_HEADER]: encodeError(error, warn) };
  const text = isOaaSError(error) ? encodePublicError(error, warn) : undefined;
  return text === undefined ? undefined : { [ERROR_HEADER]: text };
}

/** One edit can park thousands of calls, so a process logs each mismatch once. */
function isToldMismatch({ loggedWarnings, call }: MethodCall, thrown: unknown): boolean {
  if (!(thrown instanceof CodeChanged) || call.check !== undefined) return false;
  if (loggedWarnings.has(thrown.mismatch)) return true;
  if (loggedWarnings.size < TOLD_MAX) loggedWarnings.add(thrown.mismatch);
  return false;
}
