// Spans of the data plane. Nothing that is exported here loads OpenTelemetry while tracing is off.
export { callError, callSpanOf, statusError } from "./calls.ts";
export { activeTraceParent, inSpan, isTracing, startSpan, traceFields } from "./spans.ts";
export type { OpenSpan, SpanStart } from "./spans.ts";
export { startTracing } from "./start.ts";
