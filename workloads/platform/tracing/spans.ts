// The spans of this process. A span's parent is the header traceparent of its call, so callback
// code passes it on in the headers that it passes anyway. Only functions, whose authors do not see
// headers, keep the running span in an AsyncLocalStorage.
import { AsyncLocalStorage } from "node:async_hooks";

import { assert, type LogFields } from "#api/base/index.ts";
import { parseTraceParent } from "#workloads/core/grid/call-metadata/traceparent.ts";

/** A span to begin. */
export interface SpanStart {
  readonly name: string;
  readonly kind: "Server" | "Client" | "Internal";
  /** The header traceparent. Without a valid one, the span begins a trace. */
  readonly parent: string | undefined;
  /** The span's attributes. Undefined or empty ones are left out. */
  readonly attributes?: Readonly<Record<string, string | number | undefined>>;
  /** Replaces the sampling ratio of the process if the span begins a trace. */
  readonly ratio?: number | undefined;
}

/** A span that has begun. It may be one that is not sampled. */
export interface OpenSpan {
  /** The header for the calls that are made within the span. */
  readonly traceparent: string;
  /**
   * Ends the span. Only the first call has an effect. `error` is a reason such as NO_LEADER, and
   * never a message, which could quote the data of an object.
   */
  end(error?: string): void;
}

/** Begins spans. */
export type Tracer = (start: SpanStart) => OpenSpan;

/** Set by `startTracing` before the process serves, and reset when it shuts down. */
let tracer: Tracer | undefined;
const active = new AsyncLocalStorage<string>();
const NO_FIELDS: LogFields = {};

/** Switches tracing on, or off with undefined. */
export function setTracer(next: Tracer | undefined): void {
  tracer = next;
}

/** Whether spans are exported. While they are not, this check is the only cost for a call. */
export function isTracing(): boolean {
  return tracer !== undefined;
}

/** Begins a span. Call it only while {@link isTracing} is true. */
export function startSpan(start: SpanStart): OpenSpan {
  assert(tracer !== undefined, "spans begin only while tracing is on");
  return tracer(start);
}

/** Runs `run` in a new span, which becomes the {@link activeTraceParent} of all that it starts. */
export async function inSpan<T>(
  start: SpanStart,
  run: () => T | Promise<T>,
  errorOf?: (result: T) => string | undefined,
): Promise<T> {
  const span = startSpan(start);
  try {
    const result = await active.run(span.traceparent, run);
    span.end(errorOf?.(result));
    return result;
  } catch (cause: unknown) {
    span.end(cause instanceof Error ? cause.name : "Error");
    throw cause;
  }
}

/** The innermost span of {@link inSpan} around the running code. */
export function activeTraceParent(): string | undefined {
  return tracer === undefined ? undefined : active.getStore();
}

/** `trace_id` and `span_id` for a log line; none while tracing is off. */
export function traceFields(traceparent: string | undefined): LogFields {
  const span = tracer && parseTraceParent(traceparent);
  return span === undefined ? NO_FIELDS : { trace_id: span.traceId, span_id: span.spanId };
}
