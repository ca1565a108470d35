// Errors as JSON, for step records and the answers to nested calls. An error keeps its name,
// class, `code`, `data` and causes. Of its other fields an OaaSError keeps all, and any other error
// only those of a primitive type, because libraries attach whole requests to their errors.
import { cutText, PlatformError } from "#api/base/index.ts";
import { CAUSES_MAX } from "#api/workload/oaas/calls/attempts.ts";
import { GIVEN_UP_HEADER, LIMIT_HEADER } from "#api/workload/oaas/calls/durable.ts";
import type { JsonFields } from "#api/workload/oaas/calls/json-fields.ts";
import { fieldsOf, parseFields, textOf, textsOf } from "#api/workload/oaas/calls/json-fields.ts";

import {
  classesOf,
  FailedCall,
  GivenUpCall,
  isOaaSError,
  noteClasses,
  OaaSError,
} from "../errors.ts";
import { decodeValue } from "../state/revive.ts";
import { encodeValue } from "../state/values.ts";
import { overLimit } from "./limits.ts";

/** The header of an answer that describes its error. */
export const ERROR_HEADER = "oaas-error";

/**
 * The most characters of an error's fields. A client gets them in an HTTP header, which proxies
 * limit.
 */
const FIELDS_LENGTH_MAX = { own: 16_384, cause: 1_024, client: 1_536 };
const MESSAGE_LENGTH_MAX = 2_048;
const PROTOTYPES_MAX = 1_000;
const PUBLIC_FIELDS = ["code", "data"];
const OWN_FIELDS: ReadonlySet<string> = new Set(["name", "message", "stack", "cause"]);

/** The prototypes of errors by their class names. `describe` adds those that this process sees. */
const prototypes = new Map<string, object | null>(
  [TypeError, RangeError, SyntaxError, ReferenceError].map((one) => [one.name, one.prototype]),
);

type Warn = (message: string) => void;

/** Encodes any thrown value. `warn` is called for fields that are left out. */
export function encodeError(thrown: unknown, warn: Warn): string {
  return JSON.stringify(describe(thrown, 0, warn));
}

/** Shortens the message of an error to the length that {@link encodeError} keeps. */
export function cutMessage(thrown: unknown): void {
  const [error, message] = [fieldsOf(thrown), messageOf(thrown)];
  if (error === undefined || message.length <= MESSAGE_LENGTH_MAX) return;
  const value = cutText(message, MESSAGE_LENGTH_MAX);
  Reflect.defineProperty(error, "message", { value, writable: true, configurable: true });
}

/** The part of an OaaSError that clients may see; undefined if its message says everything. */
export function encodePublicError(error: OaaSError, warn: Warn): string | undefined {
  const { name } = error;
  const classes = classesOf(error);
  const { fields, note } = encodeFields(error, PUBLIC_FIELDS, FIELDS_LENGTH_MAX.client, warn);
  if (classes.length === 1 && Object.keys(fields).length === 0) return undefined;
  return asciiOf(JSON.stringify({ name, classes, fields, note }));
}

/** Restores an error from the text of {@link encodeError}. */
export function decodeError(text: string | undefined): Error {
  return revive(parseFields(text) ?? {}, 0);
}

/** The error of a called method, from its answer. */
export function errorOfAnswer(
  isAppError: boolean,
  message: string,
  headers: Readonly<Record<string, string | undefined>> = {},
): Error {
  const Failed = headers[GIVEN_UP_HEADER] === undefined ? FailedCall : GivenUpCall;
  const error = isAppError ? new OaaSError(message) : new Failed(message);
  const described = parseFields(headers[ERROR_HEADER]);
  if (described !== undefined) filled(error, described, 0);
  return headers[LIMIT_HEADER] === undefined ? error : overLimit(error);
}

/** The message of anything that was thrown, also of an error of another realm. */
export function messageOf(thrown: unknown): string {
  const fields = fieldsOf(thrown);
  return fields === undefined ? String(thrown) : (textOf(fields["message"]) ?? "[object]");
}

function describe(thrown: unknown, depth: number, warn: Warn): JsonFields {
  const message = cutText(messageOf(thrown), MESSAGE_LENGTH_MAX);
  const error = fieldsOf(thrown);
  if (error === undefined) return { message };
  const isApp = isOaaSError(thrown);
  const classes = classesOf(error);
  const isOriginal = classes.length > 0 && error.constructor.name === classes[0];
  // Only the author's errors regain their prototype. The host's own errors rely on fields that the
  // encoding drops.
  const isAuthors = !isApp && !(thrown instanceof PlatformError);
  if (isAuthors && isOriginal && prototypes.size < PROTOTYPES_MAX) {
    prototypes.set(classes.join(), Reflect.getPrototypeOf(error));
  }
  const others = Object.keys(error).filter(
    (key) => !OWN_FIELDS.has(key) && (isApp || Object(error[key]) !== error[key]),
  );
  const lengthMax = depth === 0 ? FIELDS_LENGTH_MAX.own : FIELDS_LENGTH_MAX.cause;
  const { fields, note } = encodeFields(error, [...PUBLIC_FIELDS, ...others], lengthMax, warn);
  const hasCause = error["cause"] !== undefined && depth < CAUSES_MAX;
  const cause = hasCause ? describe(error["cause"], depth + 1, warn) : undefined;
  return { name: textOf(error["name"]), message, isApp, classes, fields, note, cause };
}

function encodeFields(
  error: object,
  keys: readonly string[],
  lengthMax: number,
  warn: Warn,
): { readonly fields: JsonFields; readonly note: string } {
  const kept = new Map<string, unknown>();
  let left = lengthMax;
  for (const key of new Set(keys)) {
    const value: unknown = Reflect.get(error, key);
    if (value === undefined) continue;
    try {
      const { json, note } = encodeValue({ [key]: value }, "error");
      const { length } = asciiOf(json + note);
      if (length > left) throw new Error(`its fields may have ${lengthMax} characters of JSON`);
      left -= length;
      kept.set(key, value);
    } catch (cause: unknown) {
      warn(`field ${key} of an error is left out: ${messageOf(cause)}`);
    }
  }
  const { json, note } = encodeValue(Object.fromEntries(kept), "error");
  return { fields: parseFields(json) ?? {}, note };
}

function revive(described: JsonFields, depth: number): Error {
  const message = textOf(described["message"]) ?? "";
  if (described["isApp"] === true) return filled(new OaaSError(message), described, depth);
  const error = new Error(message);
  const prototype = prototypes.get(textsOf(described["classes"]).join());
  if (prototype !== undefined) Reflect.setPrototypeOf(error, prototype);
  return filled(error, described, depth);
}

function filled(error: Error, described: JsonFields, depth: number): Error {
  const define = (key: string, value: unknown, enumerable: boolean): void => {
    Object.defineProperty(error, key, { value, enumerable, writable: true, configurable: true });
  };
  const json = JSON.stringify(described["fields"] ?? {});
  const fields = fieldsOf(decodeValue(json, textOf(described["note"]) ?? "")) ?? {};
  for (const [key, value] of Object.entries(fields)) define(key, value, true);
  define("name", textOf(described["name"]) ?? "Error", isOaaSError(error));
  const cause = depth < CAUSES_MAX ? fieldsOf(described["cause"]) : undefined;
  if (cause !== undefined) define("cause", revive(cause, depth + 1), false);
  noteClasses(error, textsOf(described["classes"]));
  return error;
}

function asciiOf(json: string): string {
  return json.replace(/[^ -~]/g, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, "0")}`);
}
