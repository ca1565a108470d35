// Carries a call's trace to the work that it causes later: queued calls, sends and triggers.
//
// A queued request ends with its traceparent as a protobuf field that no request defines, so every
// release and every function skips it. Nothing is stored while tracing is off.
import { joined } from "#api/base/index.ts";
import { ALARM_NAME_PREFIX } from "#api/workload/oaas/calls/write-limits.ts";
import type { LaterCall, ObjectWrite } from "#workloads/core/grid/store/index.ts";
import { WireReader, WireWriter } from "#workloads/core/net/protobuf/index.ts";
import {
  parseTraceParent,
  renderTraceParent,
} from "#workloads/core/grid/call-metadata/traceparent.ts";
import { isTracing } from "#workloads/platform/tracing/index.ts";

import type { DataCall } from "../base/call.ts";

type Headers = DataCall["headers"];

const TRACE_FIELD = 1998;
const NO_TRACE: Headers = {};

/** The traceparent to store for a call; undefined if tracing is off or the call has none. */
export function traceToStore(headers: Headers): string | undefined {
  const span = isTracing() ? parseTraceParent(headers["traceparent"]) : undefined;
  return span && renderTraceParent(span);
}

/** Returns the bytes to queue for a request of a call with these headers. */
export function withStoredTrace(request: Uint8Array, headers: Headers): Uint8Array {
  const traceparent = traceToStore(headers);
  if (traceparent === undefined) return request;
  return joined([request, new WireWriter().text(TRACE_FIELD, traceparent).finish()]);
}

/** Returns the header traceparent that was stored with a queued request, if any. */
export function storedTraceOf(request: Uint8Array | undefined): Headers {
  if (!isTracing() || request === undefined) return NO_TRACE;
  const fields = new WireReader(request);
  let stored = "";
  while (fields.next()) if (fields.number === TRACE_FIELD) stored = fields.text();
  const traceparent = traceToStore({ traceparent: stored });
  return traceparent === undefined ? NO_TRACE : { traceparent };
}

/**
 * Returns the write with the trace for its triggers and sends. An alarm begins a trace of its own:
 * it may be due in days, and one that sets itself again would make a trace endless.
 */
export function withWriteTrace(write: ObjectWrite, headers: Headers): ObjectWrite {
  const traceparent = traceToStore(headers);
  if (traceparent === undefined) return write;
  if (write.kind !== "mutate" || write.terms?.later === undefined) return { ...write, traceparent };
  const later = write.terms.later.map((call): LaterCall => {
    if (call.request === undefined || call.name.startsWith(ALARM_NAME_PREFIX)) return call;
    return { ...call, request: withStoredTrace(call.request, headers) };
  });
  return { ...write, traceparent, terms: { ...write.terms, later } };
}
