// OpenTelemetry spans for passes and API calls, using only the API package. The program that embeds
// the operator registers an SDK provider; without one, no span is created. The spans of calls are
// children of their pass if the SDK also registers a context manager.

import type { Attributes, Span, Tracer } from "@opentelemetry/api";
import { context, propagation, SpanKind, SpanStatusCode, trace } from "@opentelemetry/api";

import { errorMessage, type LogFields } from "#api/base/index.ts";

const NAME = "oaas-operator/runtime";

/** One span. Name and attributes are computed only if a tracer is registered. */
export interface SpanOptions {
  readonly name: () => string;
  readonly kind: "Internal" | "Client";
  readonly attributes: () => Attributes;
}

/**
 * Runs `run` inside a span that ends with it; a rejection is recorded and marks the span as failed.
 * Without a registered provider it is a plain call with `undefined`.
 */
export function traced<T>(
  options: SpanOptions,
  run: (span: Span | undefined) => Promise<T>,
): Promise<T> {
  const tracer = activeTracer();
  if (tracer === undefined) return run(undefined);
  const kind = options.kind === "Client" ? SpanKind.CLIENT : SpanKind.INTERNAL;
  const attributes = options.attributes();
  return tracer.startActiveSpan(options.name(), { kind, attributes }, async (span) => {
    try {
      return await run(span);
    } catch (cause) {
      if (cause instanceof Error) span.recordException(cause);
      span.setStatus({ code: SpanStatusCode.ERROR, message: errorMessage(cause) });
      throw cause;
    } finally {
      span.end();
    }
  });
}

/** Headers that carry the present span to the API server, which can trace as well. */
export function traceHeaders(): Readonly<Record<string, string>> {
  if (activeTracer() === undefined) return NONE;
  const headers: Record<string, string> = {};
  propagation.inject(context.active(), headers);
  return headers;
}

/** Sets an attribute of the running span, if there is one. */
export function annotateSpan(name: string, value: string | undefined): void {
  if (value !== undefined) trace.getActiveSpan()?.setAttribute(name, value);
}

/** The ids of the running span, for a log line. Work that has outlived its span gets none. */
export function spanFields(): LogFields {
  const span = trace.getActiveSpan();
  if (span?.isRecording() !== true) return NONE;
  const { traceId, spanId } = span.spanContext();
  return { trace_id: traceId, span_id: spanId };
}

const NONE: Readonly<Record<string, string>> = {};

/** OpenTelemetry's proxy provider, which returns a tracer only if a real one is registered. */
interface ProxyProvider {
  getDelegateTracer?(name: string): Tracer | undefined;
}

/**
 * The tracer of the registered provider, if any. Not cached, since tests may replace the provider.
 */
function activeTracer(): Tracer | undefined {
  const provider = trace.getTracerProvider();
  const proxy = provider as ProxyProvider;
  return proxy.getDelegateTracer === undefined
    ? provider.getTracer(NAME)
    : proxy.getDelegateTracer(NAME);
}
