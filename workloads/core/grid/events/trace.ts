// Carries the depth of a chain of events in the W3C trace context, which functions pass on anyway.
// The member `oaas` of tracestate holds the depth, and a function's writes and calls with that
// context are one deeper. So loops end even through functions that know nothing of events.
import { utf8Encode, type Hasher } from "#api/base/index.ts";
import { NO_SPAN_ID } from "#workloads/core/grid/call-metadata/traceparent.ts";

const MEMBER = /(?:^|,)\s*oaas=d(\d{1,4})\s*(?:,|$)/;

/**
 * Returns the trace headers of the call that delivers an event. The traceparent is a placeholder
 * derived from the key, because libraries forward no tracestate without one. If the event's cause
 * has a trace, that trace replaces the placeholder.
 */
export function eventTrace(
  key: string,
  depth: number,
  hash: Hasher,
): { readonly traceparent: string; readonly tracestate: string } {
  const part = (salt: string): string => {
    const value = hash(utf8Encode(`${salt} ${key}`));
    // An id of all zeros would be invalid.
    return (value === 0n ? 1n : value).toString(16).padStart(16, "0");
  };
  return {
    traceparent: `00-${part("a")}${part("b")}-${NO_SPAN_ID}-01`,
    tracestate: `oaas=d${depth}`,
  };
}

/** Returns the depth of the event that caused a call, or 0 if no event caused it. */
export function eventDepth(headers: Readonly<Record<string, string>>): number {
  const state = headers["tracestate"];
  if (state === undefined) return 0;
  return Number(MEMBER.exec(state)?.[1] ?? 0);
}
