// Converts the answer of a watched method to an outcome for its streams, with its server-sent event
// (https://html.spec.whatwg.org/multipage/server-sent-events.html).
import { hash } from "node:crypto";

import { fromBinary } from "@bufbuild/protobuf";

import { errorMessage, utf8Decode } from "#api/base/index.ts";
import type { InvocationResponse } from "#api/gen/oprc-invoke_pb.ts";
import { InvocationResponseSchema, ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { GRANT_HEADER, parseGrant, type Grant } from "#api/workload/oaas/calls/grants.ts";
import { TYPE_NOTE } from "#api/workload/oaas/classes/code.ts";
import {
  parseQueried,
  QUERIES_HEADER,
  READ_VERSION_HEADER,
  SHAREABLE_HEADER,
  type QueriedClass,
} from "#api/workload/oaas/calls/watch.ts";
import type { CallFault, RestFault } from "#workloads/core/net/rest/index.ts";
import {
  GrpcCode,
  outcomeOfFault,
  restFault,
  restFromCall,
  restFromResponseStatus,
} from "#workloads/core/net/rest/index.ts";

import type { CallSink } from "../calls/call.ts";
import type { Failure } from "./parts.ts";
import type { WatchTarget } from "./target.ts";

/** A result of the method. All streams that get it share the bytes of its event. */
export interface Result {
  readonly kind: "result";
  readonly event: Uint8Array;
  /** Equal for equal results, regardless of the version that they were computed from. */
  readonly digest: string;
  /** Present if the method has returned a feed or presence. */
  readonly grant?: Grant | undefined;
}

/** How one run of the method has ended. */
export interface RunOutcome {
  readonly answer: Result | Failure;
  /** The version of the object that the run has read; undefined if it reported none. */
  readonly version: number | undefined;
  readonly isShareable: boolean;
  /** True if the failure may be transient, in which case open streams stay open. */
  readonly isPassing: boolean;
  /** The queries on which a result depends. An older runner does not report them. */
  readonly queried?: readonly QueriedClass[] | "unreported";
}

/** The retryable refusal for a data pod whose release lacks a request. */
export const OLD_MEMBER: CallFault = {
  code: GrpcCode.unavailable,
  reason: "SHARD_NOT_READY",
  message: "the class cannot be watched until its data pods are upgraded",
};

/** A comment of the event stream, which keeps proxies from closing an idle stream. */
export const HEARTBEAT: Uint8Array = Buffer.from(":\n\n");

/** The last event of a stream that fails. `details` are further fields of its data. */
export function errorEvent({ status, code, message }: RestFault, details: object = {}): Uint8Array {
  const data = JSON.stringify({ status, code, message, ...details });
  return Buffer.from(`event: error\ndata: ${data}\n\n`);
}

/** The failure in the response of a method that has not succeeded. */
export function failureOfResponse(response: InvocationResponse): Failure {
  const { status, code } = restFromResponseStatus(response.status);
  const message = Buffer.from(response.payload ?? []).toString() || `the function answered ${code}`;
  return { kind: "failure", fault: { status, code, message }, response };
}

/** The data of the `result` event for a response. Throws unless its payload is JSON. */
export function resultDataOf({ headers, payload = new Uint8Array(0) }: InvocationResponse): string {
  const note = headers[TYPE_NOTE] ?? "";
  const types = note === "" ? "" : `,"types":${jsonLine(note)}`;
  return `{"value":${jsonLine(utf8Decode(payload) ?? "")}${types}}`;
}

/** A failure without a response of the method. */
export function failureOf(fault: RestFault): Failure {
  return { kind: "failure", fault };
}

/** Whether a later call may succeed although neither the object nor the class has changed. */
export function mayPass(fault: CallFault): boolean {
  const { status, retryAfterSeconds } = restFromCall(fault);
  if (status === 501) return false;
  return retryAfterSeconds !== undefined || outcomeOfFault(fault) === "system_error";
}

/** A sink for a leader's answer. One that cannot be decoded counts as a transient fault. */
export function decodingSink<T>(
  decode: (response: Uint8Array) => T,
  use: (answer: T) => void,
  fail: (fault: CallFault) => void,
): CallSink {
  const reply = (response: Uint8Array): void => {
    let answer: T;
    try {
      answer = decode(response);
    } catch (cause: unknown) {
      fail({ code: GrpcCode.internal, reason: "INTERNAL", message: errorMessage(cause) });
      return;
    }
    use(answer);
  };
  return { reply, fail };
}

/** The outcome of a run that failed before the method answered. */
export function outcomeOfFailedRun(fault: CallFault): RunOutcome {
  // The routing table lags behind a slot move, so this fault is transient. A wrong partition in the
  // path fails the next check.
  const isPassing = mayPass(fault) || fault.reason === "WRONG_PARTITION";
  return { ...failedRun(restFromCall(fault)), isPassing };
}

/** The outcome of a run that the method answered with this oprc.InvocationResponse. */
export function outcomeOfAnsweredRun(bytes: Uint8Array, target: WatchTarget): RunOutcome {
  try {
    return outcomeOf(fromBinary(InvocationResponseSchema, bytes), target);
  } catch (cause: unknown) {
    const message = `the result cannot be read: ${errorMessage(cause)}`;
    return failedRun(restFault(502, "DECODE_ERROR", message));
  }
}

/** The outcome for a stream of changes, which reports a version instead of running a method. */
export function outcomeOfVersion(version: number, stamp: string): RunOutcome {
  const event = Buffer.from(`event: change\ndata: ${JSON.stringify({ version })}\n\n`);
  const answer: Result = { kind: "result", event, digest: stamp };
  return { answer, version, isShareable: true, isPassing: false };
}

function failedRun(fault: RestFault): RunOutcome {
  return { answer: failureOf(fault), version: undefined, isShareable: false, isPassing: false };
}

function outcomeOf(response: InvocationResponse, { route, fn }: WatchTarget): RunOutcome {
  const { headers } = response;
  const said = headers[READ_VERSION_HEADER] ?? "";
  const version = /^\d{1,15}$/.test(said) ? Number(said) : undefined;
  const run = { version, isShareable: headers[SHAREABLE_HEADER] === "true", isPassing: false };
  if (response.status !== ResponseStatus.OKAY)
    return { ...run, answer: failureOfResponse(response) };
  if (version === undefined && fn?.stateless === true && route.codeRevision !== "") {
    const message = "a stateless method cannot be watched until the pods of its class are upgraded";
    return { ...failedRun(restFault(503, "SHARD_NOT_READY", message)), isPassing: true };
  }
  if (version === undefined) {
    const message = "the function does not report what it has read: only methods of classes do";
    return failedRun(restFault(501, "UNSUPPORTED", message));
  }
  const data = resultDataOf(response);
  const event = Buffer.from(`event: result\nid: ${version}\ndata: ${data}\n\n`);
  const answer: Result = { kind: "result", event, digest: hash("sha256", data, "base64") };
  if (headers[GRANT_HEADER] === "true") {
    const grant = parseGrant(Buffer.from(response.payload ?? []).toString());
    return { ...run, answer: { ...answer, grant } };
  }
  return { ...run, answer, queried: queriedOf(headers[QUERIES_HEADER], run.isShareable) };
}

/** For an older runner, a run that has queried is not shareable. */
function queriedOf(
  header: string | undefined,
  isShareable: boolean,
): NonNullable<RunOutcome["queried"]> {
  if (header === undefined) return isShareable ? [] : "unreported";
  const queried = parseQueried(header);
  if (queried === undefined) throw new Error(`its header ${QUERIES_HEADER} is malformed`);
  return queried;
}

/** Throws unless the text is JSON, in which line breaks can only be white space. */
export function jsonLine(text: string): string {
  JSON.parse(text);
  return text.replace(/[\r\n]/g, " ");
}
