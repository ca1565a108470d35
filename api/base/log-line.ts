// Merges the fields of a log line without losing any. The loggers of both planes use it.
import type { LogFields } from "./ports.ts";

/** The keys that the logger itself writes into every line. */
const OWN_KEYS: ReadonlySet<string> = new Set(["time", "level", "service", "message"]);

/**
 * Merges a line's fields with those of its logger; the line's own value wins. A field that has the
 * name of a standard key, such as `time`, is renamed to `field.NAME`.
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

/** The maximum number of causes that are reported, since a chain of causes may be circular. */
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
