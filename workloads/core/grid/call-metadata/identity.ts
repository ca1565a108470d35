// The identity by which a repeated write is recognised, and the token by which an exclusive call
// proves that it is still the newest one of its object.
import { escapeId, unescapeId } from "#api/workload/oaas/classes/object-ids.ts";

import type { SessionIdentity } from "../raft/index.ts";
import { compareText, type ObjectWrite } from "../store/index.ts";

/** Identifies a request, so that a retry is recognised. */
export type CallIdentity =
  | SessionIdentity
  | {
      /** The call is identified by a key that an outside client has chosen. */
      readonly kind: "key";
      readonly key: string;
    };

/** Longest idempotency key, in bytes. */
export const IDEMPOTENCY_KEY_BYTES_MAX = 255;

/** Whether a text can be an idempotency key: 1 to 255 visible ASCII characters. */
export function isIdempotencyKey(text: string): boolean {
  return /^[\x21-\x7e]{1,255}$/.test(text);
}

/**
 * The text that is hashed to tell two requests with one key apart. It is equal for equal writes,
 * regardless of the order of their maps on the wire, and differs otherwise.
 */
export function requestFingerprintInput(write: ObjectWrite): string {
  const expected = write.expectedVersion ?? null;
  if (write.kind === "delete") return JSON.stringify(["delete", write.id, expected]);
  const sets = [...write.sets]
    .sort((a, b) => compareText(a.key, b.key))
    .map(({ key, value }) => [key, latin1(value)]);
  const event = write.event === undefined ? null : latin1(write.event);
  const deletes = [...write.deletes].sort(compareText);
  return JSON.stringify(["mutate", write.id, expected, write.create, sets, deletes, event]);
}

function latin1(bytes: Uint8Array): string {
  let text = "";
  for (const byte of bytes) text += String.fromCharCode(byte);
  return text;
}

/** The fencing token of one exclusive call on an object. A later call has a later token. */
export interface ExclusiveToken {
  readonly term: number;
  readonly sequence: number;
}

/** Whether `token` was given out before `newest`. */
export function isOlderToken(token: ExclusiveToken, newest: ExclusiveToken): boolean {
  if (token.term !== newest.term) return token.term < newest.term;
  return token.sequence < newest.sequence;
}

/**
 * A fencing token and the object that it was issued for. It does not apply to writes to other
 * objects.
 */
export interface HeldToken extends ExclusiveToken {
  readonly cls: string;
  readonly object: string;
  /**
   * If set, the call's writes become visible atomically when it ends, and until then only to reads
   * with this token. The token is valid only while that call runs.
   */
  readonly staged?: boolean;
}

/**
 * Formats a token as a header value: "term.sequence@class/object", with "+" before the "@" if it is
 * staged. The object id is percent-encoded.
 */
export function renderExclusiveToken(token: HeldToken): string {
  const staged = token.staged === true ? "+" : "";
  return `${token.term}.${token.sequence}${staged}@${token.cls}/${escapeId(token.object)}`;
}

/** Parses an exclusive token; undefined if the text is malformed. */
export function parseExclusiveToken(text: string): HeldToken | undefined {
  const match = /^(\d{1,16})\.(\d{1,16})(\+?)@([^/]{1,256})\/([^/]{1,480})$/.exec(text);
  if (match === null) return undefined;
  const [term, sequence] = [Number(match[1]), Number(match[2])];
  if (!Number.isSafeInteger(term) || !Number.isSafeInteger(sequence)) return undefined;
  const object = unescapeId(match[5] ?? "");
  if (object === undefined) return undefined;
  const held = { term, sequence, cls: match[4] ?? "", object };
  return match[3] === "+" ? { ...held, staged: true } : held;
}
