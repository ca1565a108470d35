// Identifies a call across its retries, and words the failure CALL_CRASHED.
import { cutText } from "#api/base/index.ts";
import { Crash_Cause } from "#api/gen/oaas-stream_pb.ts";
import { ObjectInvocationRequestSchema } from "#api/gen/oprc-invoke_pb.ts";
import { ANONYMOUS, parsePrincipal } from "#api/workload/oaas/access/principal.ts";
import { decodeInvokeRequest } from "#workloads/core/grid/store/index.ts";
import { scanFields } from "#workloads/core/net/protobuf/index.ts";

import { GrpcFailure, status } from "../grpc/index.ts";
import { xxh128Text } from "../hash/index.ts";
import type { CallKeys, Mark } from "./marks.ts";

/** A call without an argument probably fails on its object's state, so it needs more evidence. */
const OBJECTS_MIN = { withArgument: 2, without: 5 };
const NO_ARGUMENT = /^(null|\{\})?$/;
const NAME_LENGTH_MAX = 256;

const CAUSES: ReadonlyMap<Crash_Cause, string> = new Map([
  [Crash_Cause.BLOCKED, "has blocked its process beyond its time limit"],
  [Crash_Cause.EXITED, "has made its process exit"],
  [Crash_Cause.MEMORY, "has exhausted the memory of its process"],
]);
const UNEXPLAINED = "keeps losing its process, probably for lack of memory";

/** The invocation that a call of the pool carries. */
export interface CallSubject {
  /** An encoded oprc.InvocationRequest or oprc.ObjectInvocationRequest. */
  readonly request: Uint8Array;
  /** The route's version of the code; empty if it has none. Marks hold for one version. */
  readonly revision: string;
  /** True if the route says that a runner serves the function. */
  readonly isMethod: boolean;
  /** The principal header, so that the crashes of one user get no other user refused. */
  readonly principal?: string | undefined;
}

/** Options are left out, because they hold the trace and other values that differ per request. */
export function keysOf(url: string, subject: CallSubject): CallKeys {
  const { request, revision, principal = ANONYMOUS } = subject;
  const { cls, fn, id = "" } = decodeInvokeRequest(request) ?? {};
  let payload: Uint8Array = new Uint8Array(0);
  scanFields(request, (number, _varint, bytes) => {
    if (number === ObjectInvocationRequestSchema.field.payload.number) payload = bytes;
  });
  const parsed = parsePrincipal(principal);
  const caller = parsed.kind === "ok" ? parsed.principal?.id : undefined;
  const parts = [url, revision, cls, fn, caller, xxh128Text(payload)];
  const isBare = NO_ARGUMENT.test(Buffer.from(payload.subarray(0, 5)).toString());
  const objectsMin = isBare ? OBJECTS_MIN.without : OBJECTS_MIN.withArgument;
  const anyObject = xxh128Text(Buffer.from(JSON.stringify(parts)));
  return { anyObject, objectsMin, own: anyObject + xxh128Text(Buffer.from(id)) };
}

/** The failure of the call that has just been named. */
export function crashed(subject: CallSubject, mark: Mark): GrpcFailure {
  const { cause, line, count } = mark;
  const details = { crash: { cause, line, count, isCulprit: true } };
  return new GrpcFailure(status.INTERNAL, "CALL_CRASHED", textOf(subject, mark, true), { details });
}

/**
 * The refusal of a marked call. It never names another caller's object. It repeats the count,
 * because a calling method may have ended in the same crash.
 */
export function refused(subject: CallSubject, keys: CallKeys, mark: Mark): GrpcFailure {
  const { cause, line, culprit } = mark;
  const isOwn = culprit === keys.own;
  const count = isOwn ? mark.count : 0;
  const text = `${textOf(subject, mark, isOwn)}, so this argument is refused for a while`;
  const details = { crash: { cause, line, count, isHeldBack: true } };
  return new GrpcFailure(status.INTERNAL, "CALL_CRASHED", text, { details });
}

function textOf({ request }: CallSubject, { cause, line }: Mark, isOwn: boolean): string {
  const { fn = "", id = "" } = decodeInvokeRequest(request) ?? {};
  const own = id === "" ? "" : ` on object ${JSON.stringify(cutText(id, NAME_LENGTH_MAX))}`;
  const call = `${cutText(fn, NAME_LENGTH_MAX)}${isOwn ? own : " on other objects"}`;
  return `${call} ${CAUSES.get(cause) ?? UNEXPLAINED}${line === "" ? "" : ` at ${line}`}`;
}
