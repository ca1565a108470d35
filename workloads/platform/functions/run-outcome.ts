// Says what the result of a call shows about the code that ran it, for the counts by version.
import { cutText } from "#api/base/index.ts";
import { Crash_Cause } from "#api/gen/oaas-stream_pb.ts";
import { reasonRow } from "#api/workload/reasons.ts";
import { outcomeOfFault, outcomeOfResponse } from "#workloads/core/net/rest/index.ts";

import { GrpcFailure } from "../grpc/index.ts";
import type { FunctionRun, RunCrash } from "../metrics/index.ts";

type Result = Uint8Array | GrpcFailure;

/** How a call of the pool has ended; see `FunctionDone`. */
export interface RunEnding {
  readonly result: Result;
  readonly maybeSent: boolean;
  readonly revision: string | undefined;
  readonly milliseconds: number;
}

const CAUSES: ReadonlyMap<Crash_Cause, string> = new Map([
  [Crash_Cause.BLOCKED, "blocked"],
  [Crash_Cause.EXITED, "exited"],
  [Crash_Cause.MEMORY, "out of memory"],
]);
const NOT_OF_CODE: ReadonlySet<string> = new Set(["CANCELLED", "LOCK_CONFLICT", "STORAGE_FULL"]);
const LINE_LENGTH_MAX = 200;

/**
 * The run as that of a direct call without an object. An error that the author has chosen is no
 * failure. Returns undefined if the call has not run, or if the platform or another call ended it.
 */
export function runOf(ending: RunEnding): FunctionRun | undefined {
  const { result, maybeSent, revision, milliseconds } = ending;
  const code = maybeSent ? errorCodeOf(result) : undefined;
  if (code === undefined) return undefined;
  return { revision, kind: "direct", code, crash: crashOf(result), milliseconds };
}

/**
 * The failed run of a call that was refused because an equal one has crashed. Otherwise code that
 * always crashes would have too few failures to be judged.
 */
export function refusedRunOf({ result, maybeSent, revision }: RunEnding): FunctionRun | undefined {
  if (maybeSent || !(result instanceof GrpcFailure) || result.code !== "CALL_CRASHED")
    return undefined;
  return { revision, kind: "stored", code: "CALL_CRASHED", milliseconds: 0 };
}

/** Whether a call was not sent because its function has no pod or no room. */
export function lacksCapacity({ result, maybeSent }: RunEnding): boolean {
  return !maybeSent && result instanceof GrpcFailure && result.details.crash === undefined;
}

function errorCodeOf(result: Result): string | undefined {
  if (!(result instanceof GrpcFailure))
    return outcomeOfResponse(result) === "system_error" ? "SYSTEM_ERROR" : "";
  const { status: code, code: reason, message, details } = result;
  if (details.crash !== undefined) return details.crash.isCulprit ? "CALL_CRASHED" : undefined;
  if (details.isStateAway || details.needsRollout || NOT_OF_CODE.has(reason)) return undefined;
  if (outcomeOfFault({ code, reason, message }) === "function_error") return "";
  // A function can send any text as its reason, and status must not show its texts.
  return reasonRow(reason) === undefined ? "FUNCTION_STATUS" : reason;
}

function crashOf(result: Result): RunCrash | undefined {
  const crash = result instanceof GrpcFailure ? result.details.crash : undefined;
  if (crash === undefined) return undefined;
  const cause = CAUSES.get(crash.cause) ?? "unknown cause";
  return { object: "", cause, line: cutText(crash.line, LINE_LENGTH_MAX) };
}
