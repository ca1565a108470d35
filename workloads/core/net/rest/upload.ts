// The body of a request for an upload: {"size": 1234, "content_type": "image/png"}.
import { parseJson } from "#api/base/index.ts";

import { restFault } from "./fault.ts";
import type { Parsed } from "./query.ts";

/** The caller's description of the file that it will upload. */
export interface UploadWish {
  readonly size: bigint;
  /** The content type; empty if the caller names none. */
  readonly contentType: string;
}

/** Maximum size of the request's body. A valid one is far shorter. */
const BODY_MAX = 4096;
const FORM = 'the body must be JSON such as {"size": 1234, "content_type": "image/png"}';

/** Checks the form of the body. The data pod checks the limits of the class. */
export function parseUploadWish(body: string): Parsed<UploadWish> {
  const value = body.length > BODY_MAX ? undefined : parseJson(body);
  if (typeof value !== "object" || value === null || Array.isArray(value)) return refused(FORM);
  const { size, content_type: contentType = "", ...others } = value as Record<string, unknown>;
  const [other] = Object.keys(others);
  if (other !== undefined) return refused(`unknown field ${JSON.stringify(other)}: ${FORM}`);
  if (typeof size !== "number" || !Number.isSafeInteger(size) || size < 0) {
    return refused("size must be the length of the file in bytes");
  }
  if (typeof contentType !== "string") return refused("content_type must be a string");
  return { kind: "ok", value: { size: BigInt(size), contentType } };
}

function refused(message: string): Parsed<never> {
  return { kind: "fault", fault: restFault(400, "INVALID_REQUEST", message) };
}
