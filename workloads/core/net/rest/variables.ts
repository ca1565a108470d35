// The required variables of a function, checked on an encoded request of either invocation method.
import { utf8Decode } from "#api/base/index.ts";

import { parseInvocation } from "./invocation-request.ts";

/**
 * Why the call is refused; undefined if each name is an option of the request or a field of its
 * JSON payload. The request includes its default options, and is decoded only if there are names.
 */
export function variablesProblem(
  required: readonly string[],
  request: Uint8Array,
): string | undefined {
  if (required.length === 0) return undefined;
  const parsed = parseInvocation(request);
  if (typeof parsed === "string") return parsed;
  const { fnId, options, payload } = parsed;
  const others = required.filter((name) => !Object.hasOwn(options, name));
  if (others.length === 0) return undefined;
  const fields = fieldsOf(payload);
  const missing = others.filter((name) => !Object.hasOwn(fields, name));
  if (missing.length === 0) return undefined;
  const names = missing.map((name) => JSON.stringify(name)).join(", ");
  return `function "${fnId}" requires ${names}, as a field of the JSON payload or as an option`;
}

/** A payload that is not a JSON object has no fields. */
function fieldsOf(payload: Uint8Array): object {
  try {
    const value: unknown = JSON.parse(utf8Decode(payload) ?? "");
    return typeof value === "object" && value !== null && !Array.isArray(value) ? value : {};
  } catch (cause: unknown) {
    if (cause instanceof SyntaxError) return {};
    throw cause;
  }
}
