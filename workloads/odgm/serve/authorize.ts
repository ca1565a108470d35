// Admits calls to protected classes. Gateways evaluate the rules; a member only ensures that a call
// has passed a gateway or comes from the class itself.
//
// An admitted call to a protected class has a trustworthy principal header. A call to an open class
// loses that header, so a member with an outdated generation cannot forward a forged one.
import { fromBinary } from "@bufbuild/protobuf";

import {
  CallRequestSchema,
  ListCallsRequestSchema,
  OwnCallRequestSchema,
  ResumeCallsRequestSchema,
} from "#api/gen/oaas-calls_pb.ts";
import { ErasureRequestSchema } from "#api/gen/oaas-erasure_pb.ts";
import { ListDeadLettersRequestSchema } from "#api/gen/oaas-events_pb.ts";
import { GetInvocationRequestSchema } from "#api/gen/oaas-invocation_pb.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import {
  classPrincipal,
  encodePrincipal,
  parsePrincipal,
  PRINCIPAL_HEADER,
} from "#api/workload/oaas/access/principal.ts";
import { CALLER_HEADER, packageOf } from "#workloads/core/grid/call-metadata/index.ts";
import { withTriggerWriter } from "#workloads/core/grid/events/index.ts";
import { decodeInvokeRequest, type ObjectWrite } from "#workloads/core/grid/store/index.ts";
import { WireReader } from "#workloads/core/net/protobuf/index.ts";

import type { DataCall } from "../base/call.ts";
import { refuse } from "../base/errors.ts";
import { callerIn, type Callers } from "../invoke/function-call.ts";
import type { ServedCollection } from "../member/collection.ts";
import { isProtected } from "../meta/class-settings.ts";

/**
 * What a method needs on the link if the class is protected. On port 8080 every method needs a
 * credential of the class.
 *
 * - `principal`: the principal header, which shows that the call was authorized.
 * - `filtered`: nothing, but without that header the answer leaves out protected classes.
 * - `certificate`: nothing beyond mutual TLS. Gateways relay no such request of a client, or the
 *   answer says nothing about the class.
 */
export type LinkRequirement = "principal" | "filtered" | "certificate";

/** The requirement of every method. Numbers that this program does not know need `principal`. */
export const LINK_REQUIREMENTS: Readonly<Record<Method, LinkRequirement>> = {
  [Method.UNSPECIFIED]: "principal",
  [Method.GET]: "principal",
  [Method.GET_VALUE]: "principal",
  [Method.LIST_VALUES]: "principal",
  [Method.LIST_OBJECTS]: "principal",
  [Method.SET]: "principal",
  [Method.MERGE]: "principal",
  [Method.DELETE]: "principal",
  [Method.SET_VALUE]: "principal",
  [Method.DELETE_VALUE]: "principal",
  [Method.BATCH_SET_VALUES]: "principal",
  [Method.CONDITIONAL_BATCH]: "principal",
  [Method.READ_CHANGES]: "principal",
  [Method.INVOKE_FN]: "principal",
  [Method.INVOKE_OBJ]: "principal",
  [Method.GET_INVOCATION]: "principal",
  [Method.LIST_DEAD_LETTERS]: "principal",
  [Method.RECORD_STEP]: "principal",
  [Method.LIST_STEPS]: "principal",
  [Method.EMIT]: "principal",
  [Method.SIGN_UPLOAD]: "principal",
  [Method.SIGN_DOWNLOAD]: "principal",
  [Method.ERASE]: "principal",
  [Method.RELEASE]: "principal",
  [Method.LIST_CALLS]: "principal",
  [Method.GET_CALL]: "principal",
  [Method.CANCEL_CALL]: "principal",
  [Method.RETRY_CALL]: "principal",
  [Method.RESUME_CALLS]: "principal",
  [Method.INTERRUPT_CALL]: "principal",
  [Method.INTERRUPT_OWN_CALL]: "principal",
  [Method.STATS]: "filtered",
  [Method.CAPABILITIES]: "certificate",
  [Method.CANCEL]: "certificate",
  [Method.AWAIT_INDEXES]: "certificate",
  [Method.AWAIT_VERSION]: "certificate",
  [Method.READ_STREAM]: "certificate",
  [Method.READ_STREAMS]: "certificate",
  [Method.ASK_LEADER]: "certificate",
  [Method.READ_FEED]: "certificate",
  [Method.SYNC_PRESENCE]: "certificate",
  [Method.OPEN_SESSION]: "certificate",
  [Method.CLOSE_SESSION]: "certificate",
  [Method.GROUP]: "certificate",
  [Method.MOVE_SLOTS]: "certificate",
  [Method.EVENT]: "certificate",
};

type Collection = Pick<ServedCollection, "name" | "spec">;

/**
 * Returns the call with the principal header that it runs with. Throws UNAUTHENTICATED or
 * RULES_PENDING. Must be applied to each attempt, because a call may wait for a new generation.
 */
export function admit(
  collections: readonly Collection[],
  callers: Callers | undefined,
  call: DataCall,
): DataCall {
  const requirement = call.isFromMember ? LINK_REQUIREMENTS[call.method] : undefined;
  if (requirement === "certificate") return call;
  const target = protectedTarget(collections, call);
  if (target === undefined) return withoutPrincipal(call);
  if (requirement === "filtered") return call;
  const { name } = target;
  if (call.isFromMember) {
    checkLinkCall(name, callers, call);
    return call;
  }
  const caller = callers && callerIn(callers, call.headers);
  if (call.isOwn !== true && caller !== name) {
    throw refuse("UNAUTHENTICATED", `class ${name} has rules: ${whyRefused(callers, call)}`);
  }
  const principal =
    normalizedPrincipal(call.headers[PRINCIPAL_HEADER]) ??
    encodePrincipal(classPrincipal(callers?.namespace ?? "", caller ?? name));
  const { headers } = withoutPrincipal(call);
  return { ...call, headers: { ...headers, [PRINCIPAL_HEADER]: principal } };
}

/** Caches the last header and its normal form, because all requests of one call carry the same. */
let latest: { readonly given?: string; readonly normalized?: string | undefined } = {};

/** Returns the header in its normal form; undefined if it is absent or invalid. */
function normalizedPrincipal(given: string | undefined): string | undefined {
  if (given === undefined) return undefined;
  if (given !== latest.given) {
    const parsed = parsePrincipal(given);
    const normalized = parsed.kind === "ok" ? encodePrincipal(parsed.principal) : undefined;
    latest = { given, normalized };
  }
  return latest.normalized;
}

/**
 * Throws ACCESS_DENIED if a caller from outside the package sets triggers or queues calls in a
 * protected class. Both would run with the credential of the class, which skips the rules.
 */
export function checkOutsideWrite(
  { name, spec }: Collection,
  callers: Callers | undefined,
  { headers }: Pick<DataCall, "headers">,
  write: ObjectWrite,
): void {
  if (write.kind !== "mutate" || !isProtected(spec)) return;
  const hasTriggers = write.event !== undefined;
  if (!hasTriggers && write.terms?.later === undefined) return;
  const caller = callers && callerIn(callers, headers);
  if (caller !== undefined && packageOf(caller) === packageOf(name)) return;
  const field = hasTriggers ? '"event" (triggers)' : '"later" (queued calls and alarms)';
  const text = `a write from outside its package must not have the field ${field}`;
  throw refuse("ACCESS_DENIED", `class ${name} has rules: ${text}`);
}

/**
 * Records the caller in the triggers that the write sets. Without certificates, callers cannot be
 * identified and may call every function, so the write is returned unchanged.
 */
export function withWriter(
  write: ObjectWrite,
  { name }: Collection,
  callers: Callers | undefined,
  { headers }: Pick<DataCall, "headers">,
): ObjectWrite {
  if (callers === undefined || write.kind !== "mutate" || write.event === undefined) return write;
  return withTriggerWriter(write, name, callerIn(callers, headers));
}

function checkLinkCall(cls: string, callers: Callers | undefined, { headers }: DataCall): void {
  if (headers[PRINCIPAL_HEADER] === undefined) {
    const text = "the gateway or member that passed this call on has not received them yet";
    throw refuse("RULES_PENDING", `class ${cls} has rules, but ${text}`);
  }
  // Refuses an invalid credential. If the call were served as an outside call, the function would
  // miss its private entries and alarms without noticing.
  if (callers === undefined || headers[CALLER_HEADER] === undefined) return;
  if (callerIn(callers, headers) !== undefined) return;
  throw refuse("UNAUTHENTICATED", `class ${cls} has rules: ${CALLER_HEADER} is invalid or expired`);
}

function whyRefused(callers: Callers | undefined, { headers }: DataCall): string {
  const advice = "call it through the gateway";
  if (callers === undefined) {
    return `${advice}; this member has no certificates and cannot verify credentials`;
  }
  if (headers[CALLER_HEADER] === undefined) return advice;
  return `${advice}; ${CALLER_HEADER} is invalid, expired or belongs to another class`;
}

/**
 * The protected collection whose requirements apply; undefined if the call is for an open one.
 * A call that names no served collection counts as a call to the first protected one.
 */
function protectedTarget(
  collections: readonly Collection[],
  call: DataCall,
): Collection | undefined {
  const first = collections.find(({ spec }) => isProtected(spec));
  // Only a grid and a standalone program have several collections.
  if (first === undefined || collections.length === 1) return first;
  const cls = classOf(call);
  const named = collections.find(({ name }) => name === cls) ?? first;
  return isProtected(named.spec) ? named : undefined;
}

const REQUEST_SCHEMAS = [
  [Method.GET_INVOCATION, GetInvocationRequestSchema],
  [Method.LIST_DEAD_LETTERS, ListDeadLettersRequestSchema],
  [Method.ERASE, ErasureRequestSchema],
  [Method.RELEASE, ErasureRequestSchema],
  [Method.LIST_CALLS, ListCallsRequestSchema],
  [Method.GET_CALL, CallRequestSchema],
  [Method.CANCEL_CALL, CallRequestSchema],
  [Method.RETRY_CALL, CallRequestSchema],
  [Method.RESUME_CALLS, ResumeCallsRequestSchema],
  [Method.INTERRUPT_CALL, CallRequestSchema],
  [Method.INTERRUPT_OWN_CALL, OwnCallRequestSchema],
] as const;

/** The class that a request names, decoded in the same way as by the method's handler. */
function classOf({ method, request }: DataCall): string | undefined {
  if (method === Method.STATS || method === Method.CAPABILITIES) return undefined;
  if (method === Method.INVOKE_FN || method === Method.INVOKE_OBJ) {
    return decodeInvokeRequest(request)?.cls;
  }
  const schema = REQUEST_SCHEMAS.find(([of]) => of === method)?.[1];
  if (schema !== undefined) {
    try {
      return fromBinary(schema, request).clsId;
    } catch {
      // The handler reports the malformed request if the call is admitted.
      return undefined;
    }
  }
  const fields = new WireReader(request);
  let cls: string | undefined;
  while (fields.next()) if (fields.number === 1) cls = fields.text();
  return cls;
}

/** Header names on a stream keep their case, but a function would receive them in lower case. */
function withoutPrincipal(call: DataCall): DataCall {
  if (!Object.keys(call.headers).some(isPrincipalHeader)) return call;
  const others = Object.entries(call.headers).filter(([name]) => !isPrincipalHeader(name));
  return { ...call, headers: Object.fromEntries(others) };
}

function isPrincipalHeader(name: string): boolean {
  return name.length === PRINCIPAL_HEADER.length && name.toLowerCase() === PRINCIPAL_HEADER;
}
