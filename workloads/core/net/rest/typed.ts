// The media type in which `oaas/client` exchanges a JSON payload together with its type note:
// {"value": JSON, "types": NOTE}. The note is in the body because it can exceed header limits.
import { utf8Decode, utf8Encode } from "#api/base/index.ts";
import { TYPE_NOTE } from "#api/workload/oaas/classes/code.ts";
import { TYPED_JSON } from "#api/workload/oaas/classes/typed-json.ts";

import { restFault, type RestFault } from "./fault.ts";
import { optionsFromHeaders, type HeaderSource } from "./headers.ts";

type Strings = Readonly<Record<string, string>>;

const JSON_TYPE = "application/json";

/** The payload and options that a function gets, or why the body is malformed. */
export type TypedRequest =
  | { readonly kind: "ok"; readonly payload: Uint8Array; readonly options: Record<string, string> }
  | { readonly kind: "invalid"; readonly fault: RestFault };

/**
 * Payload and options of a call. A typed body is unwrapped, so the function sees plain JSON and the
 * note as an option. Any other body is passed on unchanged.
 */
export function typedRequest(headers: HeaderSource, body: Uint8Array): TypedRequest {
  const options = optionsFromHeaders(headers);
  if (namesTyped(options["accept"])) options["accept"] = JSON_TYPE;
  if (!namesTyped(options["content-type"])) return { kind: "ok", payload: body, options };
  const parts = unwrap(body);
  if (parts === undefined) {
    const message = `a body of type ${TYPED_JSON} is a JSON object with "value" and "types"`;
    return { kind: "invalid", fault: restFault(422, "DECODE_ERROR", message) };
  }
  const note = parts.note === undefined ? {} : { [TYPE_NOTE]: parts.note };
  return {
    kind: "ok",
    payload: utf8Encode(parts.json),
    options: { ...options, "content-type": JSON_TYPE, ...note },
  };
}

/**
 * The texts to put before and after a function's payload to make it a typed body. Undefined if the
 * caller does not accept one, or the payload is not JSON.
 */
export function typedWrapping(
  accept: string | undefined,
  result: { readonly headers: Strings; readonly payload?: Uint8Array | undefined },
): { readonly before: string; readonly after: string } | undefined {
  const { headers, payload } = result;
  const isJson = headers["content-type"]?.startsWith(JSON_TYPE) === true;
  if (!isJson || !namesTyped(accept) || (payload?.length ?? 0) === 0) return undefined;
  const note = headers[TYPE_NOTE] ?? "";
  return { before: '{"value":', after: note === "" ? "}" : `,"types":${note}}` };
}

function namesTyped(header: string | undefined): boolean {
  return header?.toLowerCase().includes(TYPED_JSON) === true;
}

/** An absent value is an empty payload, which a method receives as undefined. */
function unwrap(body: Uint8Array): { readonly json: string; readonly note?: string } | undefined {
  try {
    const parsed: unknown = JSON.parse(utf8Decode(body) ?? "");
    if (typeof parsed !== "object" || parsed === null || Array.isArray(parsed)) return undefined;
    const { value, types, ...others } = parsed as Readonly<Record<string, unknown>>;
    if (Object.keys(others).length > 0) return undefined;
    const json = value === undefined ? "" : JSON.stringify(value);
    return types === undefined ? { json } : { json, note: JSON.stringify(types) };
  } catch {
    // The body is not JSON, or is nested too deeply to be written again.
    return undefined;
  }
}
