// The W3C header traceparent: https://www.w3.org/TR/trace-context/#traceparent-header

/** The fields of a traceparent header. */
export interface TraceParent {
  readonly traceId: string;
  readonly spanId: string;
  readonly traceFlags: number;
}

/**
 * The span id of a placeholder traceparent that a member has generated. Such a header identifies no
 * span and carries no sampling decision.
 */
export const NO_SPAN_ID = "00000000000000aa";

/** Only versions after 00 may have further fields. */
const HEADER =
  /^(?!ff|00.{54})[\da-f]{2}-(?!0{32})([\da-f]{32})-(?!0{16})([\da-f]{16})-([\da-f]{2})(?:-|$)/;

/**
 * Returns the span that the header names; undefined if the header is absent, malformed or a
 * placeholder.
 */
export function parseTraceParent(header: string | undefined): TraceParent | undefined {
  const [, traceId, spanId, flags] = HEADER.exec(header ?? "") ?? [];
  if (traceId === undefined || spanId === undefined || spanId === NO_SPAN_ID) return undefined;
  return { traceId, spanId, traceFlags: Number.parseInt(flags ?? "", 16) };
}

/** The header for the children of this span. */
export function renderTraceParent({ traceId, spanId, traceFlags }: TraceParent): string {
  return `00-${traceId}-${spanId}-${traceFlags.toString(16).padStart(2, "0")}`;
}
