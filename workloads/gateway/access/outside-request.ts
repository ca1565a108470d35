// Reduces an admitted outside call to the fields that its rule checked. Protobuf decoders disagree
// about repeated and malformed fields, and some headers and options are instructions between our
// own programs.
import { OwnCallRequestSchema } from "#api/gen/oaas-calls_pb.ts";
import { GetInvocationRequestSchema } from "#api/gen/oaas-invocation_pb.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { classPrincipal } from "#api/workload/oaas/access/principal.ts";
import {
  KEY_NAMESPACE_HEADER,
  parseKeyAliases,
  renderKeyAliases,
} from "#api/workload/oaas/calls/derived-keys.ts";
import { TYPE_NOTE } from "#api/workload/oaas/classes/code.ts";
import { FORMER_KEY_HEADER } from "#api/workload/oaas/calls/call-format.ts";
import { HTTP_MARK } from "#api/workload/oaas/calls/http.ts";
import { WATCH_OPTION } from "#api/workload/oaas/calls/watch.ts";
import type { CallHeaders } from "#workloads/core/grid/call-metadata/index.ts";
import { encoded, WireReader, WireWriter } from "#workloads/core/net/protobuf/index.ts";
import { hasOneTarget } from "#workloads/core/net/rest/index.ts";
import { scopedKey } from "#workloads/platform/hash/index.ts";

import type { GatewayCall } from "../calls/call.ts";
import { isInvocation } from "./operations.ts";
import type { OutsideCall } from "./pass.ts";

/** Fields of oprc.InvocationRequest and oprc.ObjectInvocationRequest. */
const [PARTITION, CLASS, FUNCTION, OPTIONS, PAYLOAD, OBJECT] = [1, 3, 4, 5, 6, 7];
/** The bytes reserved for the tags and lengths of the fields above. */
const FIELDS_BYTES = 64;
/** Options by which members and the SDK mark alarms, sends and runs of macros. */
const RESERVED_OPTION = /^(oaas|x-oprc)-/i;
/** Members of `tracestate` that name object locks, a parent, a chain, or an event's depth. */
const OWN_TRACE_MEMBER = /^\s*oaas(-[^=]*)?=/;
const CLASS_TRACE_MEMBER = /^\s*oaas(-parent)?=/;

/** The call as members and functions may see it; undefined if its request is malformed. */
export function confined(call: GatewayCall, outside: OutsideCall): GatewayCall | undefined {
  const invocation =
    call.invocation && scopedKey(keyScopeOf(call.headers, outside), call.invocation);
  const request = confinedRequest(call, outside, invocation);
  if (request === undefined) return undefined;
  const headers = call.headers && confinedHeaders(call.headers, outside);
  return { ...call, object: outside.object, request, headers, invocation };
}

function confinedHeaders(headers: CallHeaders, outside: OutsideCall): CallHeaders {
  const { idempotencyKey: key, trace, token, ofClass } = headers;
  const former = ofClass?.[FORMER_KEY_HEADER];
  if ((key ?? former ?? token ?? trace?.["tracestate"]) === undefined) return headers;
  const { tracestate = "", ...parent } = trace ?? {};
  const kept = foreignTraceState(tracestate, outside);
  return {
    ...headers,
    idempotencyKey: key && scopedKey(keyScopeOf(headers, outside), key),
    ofClass: ofClass && { ...ofClass, ...scopedAliases(ofClass, originalOf(headers, outside)) },
    token: undefined,
    trace: kept === "" ? parent : { ...parent, tracestate: kept },
  };
}

/**
 * The caller as it was before a restore brought it and its target into this namespace. A class of
 * another namespace must not name one, or it could use the keys of its namesake there.
 */
function originalOf(headers: CallHeaders | undefined, outside: OutsideCall): OutsideCall {
  const namespace = headers?.ofClass?.[KEY_NAMESPACE_HEADER];
  if (namespace === undefined || outside.isNeighbour !== true) return outside;
  const cls = outside.callerId.slice(outside.callerId.indexOf("/") + 1);
  return { ...outside, callerId: classPrincipal(namespace, cls).id };
}

/** A key that an author has named is the same below every caller, restored or not. */
function keyScopeOf(headers: CallHeaders | undefined, outside: OutsideCall): OutsideCall {
  return headers?.retriedBy === "outside" ? outside : originalOf(headers, outside);
}

/** A derived key is hashed with its mark, as by released gateways, so both name one record. */
function scopedAliases(
  ofClass: Readonly<Record<string, string>>,
  outside: OutsideCall,
): Record<string, string> {
  const { first, derived } = parseKeyAliases(ofClass);
  const marked = ofClass[FORMER_KEY_HEADER] ?? "";
  return renderKeyAliases({
    first: first && scopedKey(outside, first),
    derived: derived && { ...derived, key: derived.key && scopedKey(outside, marked) },
  });
}

/**
 * A call from another class keeps its depth and parent, so that loops and cycles through two
 * packages end.
 */
function foreignTraceState(state: string, { isClass }: OutsideCall): string {
  const isKept = (member: string): boolean =>
    !OWN_TRACE_MEMBER.test(member) || (isClass && CLASS_TRACE_MEMBER.test(member));
  return state.split(",").filter(isKept).join(",");
}

function confinedRequest(
  call: GatewayCall,
  outside: OutsideCall,
  invocationId: string | undefined,
): Uint8Array | undefined {
  const { method, cls, partition = 0, request } = call;
  if (isInvocation(method)) return rebuiltInvocation(call, outside);
  if (method !== Method.GET_INVOCATION && method !== Method.INTERRUPT_OWN_CALL) {
    return hasOneTarget(method, request, call) ? request : undefined;
  }
  const place = { clsId: cls, partitionId: partition, objectId: outside.object };
  const own = { ...place, invocationId: invocationId ?? "" };
  return method === Method.GET_INVOCATION
    ? encoded(GetInvocationRequestSchema, own)
    : encoded(OwnCallRequestSchema, { ...own, fnId: outside.fn });
}

/** Functions decode with libraries of their own, so they get a request that the gateway wrote. */
function rebuiltInvocation(call: GatewayCall, outside: OutsideCall): Uint8Array | undefined {
  const { cls, partition = 0, request, watchOption } = call;
  const to = new WireWriter(request.byteLength + outside.fn.length + FIELDS_BYTES);
  to.varint(PARTITION, partition).text(CLASS, cls).text(FUNCTION, outside.fn);
  if (outside.object !== "") to.text(OBJECT, outside.object);
  let payload: Uint8Array | undefined;
  const fields = new WireReader(request);
  while (fields.next()) {
    if (fields.number === PAYLOAD) payload = fields.bytes();
    else if (fields.number === OPTIONS) copyOption(fields.message(), to, outside);
  }
  if (watchOption !== undefined)
    to.message(OPTIONS, (one) => one.text(1, WATCH_OPTION).text(2, watchOption));
  if (call.isHttp === true) to.message(OPTIONS, (one) => one.text(1, HTTP_MARK).text(2, "true"));
  if (payload !== undefined) to.bytes(PAYLOAD, payload);
  return fields.isWhole ? to.finish() : undefined;
}

function copyOption(entry: WireReader, to: WireWriter, outside: OutsideCall): void {
  let [name, value] = ["", ""];
  while (entry.next()) {
    if (entry.number === 1) name = entry.text();
    else if (entry.number === 2) value = entry.text();
  }
  if (name !== TYPE_NOTE && RESERVED_OPTION.test(name)) return;
  // An HTTP function receives this option as the header of the same name.
  const kept = name === "tracestate" ? foreignTraceState(value, outside) : value;
  to.message(OPTIONS, (option) => option.text(1, name).text(2, kept));
}
