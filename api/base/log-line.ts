// What both planes' loggers make of the fields of a line, so that nothing in it is lost.
import type { LogFields } from "./ports.ts";

/** Keys that the line has already. */
const OWN_KEYS: ReadonlySet<string> = new Set(["time", "level", "service", "message"]);

/**
 * The fields of a line with those of its logger: each key once, the line's own value wins. A field
 * with the name of what every line has is called `field.NAME`.
 */
export function lineFields(bound: LogFields, fields: LogFields = {}): LogFields {
  const all = { ...bound, ...fields };
  if (!Object.keys(all).some((key) => OWN_KEYS.has(key))) return all;
  return Object.fromEntries(
    Object.entries(all).map(([key, value]) => [OWN_KEYS.has(key) ? `field.${key}` : key, value]),
  );
}

/** A field's value in a plain line. Text with control characters is quoted. */
export function fieldText(value: unknown): string {
  return typeof value === "string" && !/\p{Cc}/u.test(value) ? value : JSON.stringify(value);
}

/** Causes that are told; one may be its own. */
const CAUSES_MAX = 8;

/** The message of what was thrown, followed by those of its causes that it does not repeat. */
export function errorReasons(thrown: unknown): string {
  let text = thrown instanceof Error ? thrown.message : String(thrown);
  let cause = thrown instanceof Error ? thrown.cause : undefined;
  for (let depth = 0; depth < CAUSES_MAX && cause !== undefined; depth += 1) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    if (!text.includes(reason)) text += `: ${reason}`;
    cause = cause instanceof Error ? cause.cause : undefined;
  }
  return text;
}
