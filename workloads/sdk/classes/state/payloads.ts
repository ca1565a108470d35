// Arguments and results of calls: JSON as the payload, its type note as an option or header.
import { errorMessage } from "#api/base/index.ts";
import { TYPE_NOTE } from "#api/workload/oaas/classes/code.ts";

import { FunctionError } from "../../errors.ts";
import type { Answer, Invocation } from "../../serve.ts";
import { decodeValue } from "./revive.ts";
import { encodeValue } from "./values.ts";

type Strings = Readonly<Record<string, string>>;

/** Encodes the argument of `method` as payload and options. Undefined becomes an empty payload. */
export function encodeArgument(
  argument: unknown,
  method: string,
  warn: (message: string) => void,
): { readonly payload: Buffer; readonly options: Strings } {
  if (argument === undefined) return { payload: Buffer.alloc(0), options: {} };
  const { json, note } = encodeValue(argument, `argument of ${method}`, { warn });
  return { payload: Buffer.from(json), options: withNote(note) };
}

/** Encodes the result of `method` as its answer. A method that returns nothing answers null. */
export function encodeResult(
  result: unknown,
  method: string,
  warn: (message: string) => void,
): Answer {
  assertServable(result, method);
  const { json, note } = encodeValue(result ?? null, `result of ${method}`, { warn });
  return { payload: json, headers: { "content-type": "application/json", ...withNote(note) } };
}

/** Decodes a payload with the type note in these options or headers. */
export function decodePayload(text: string, beside: Strings | undefined): unknown {
  return text === "" ? undefined : decodeValue(text, beside?.[TYPE_NOTE] ?? "");
}

/** The argument of a call. Throws INVALID_REQUEST. */
export function decodeArgument({ payload, options }: Invocation): unknown {
  try {
    const argument = decodePayload(Buffer.from(payload).toString("utf8"), options);
    // Encoding again refuses NaN. Any caller can send a note, and NaN would pass checks such as
    // `amount > balance`.
    if (TYPE_NOTE in options) encodeValue(argument, "argument");
    return argument;
  } catch (cause: unknown) {
    const message = `the payload is not JSON: ${errorMessage(cause)}`;
    throw new FunctionError("INVALID_REQUEST", message, cause);
  }
}

/** Throws for a result that has no fields, and would be answered as an empty object. */
function assertServable(result: unknown, method: string): void {
  if (typeof result !== "object" || result === null) return;
  const tag: unknown = Reflect.get(result, Symbol.toStringTag);
  if (tag === "Response") {
    const fix = 'add an option such as http: ["POST"] to @method, or return a value';
    throw new Error(`${method} has returned a Response, and is not an http method: ${fix}`);
  }
  if (tag === "Generator" || Symbol.asyncIterator in result) {
    const fix = "pass each item to emit, and return the final result";
    throw new Error(
      `${method} has returned a generator or a stream, which cannot be stored: ${fix}`,
    );
  }
}

function withNote(note: string): Strings {
  return note === "" ? {} : { [TYPE_NOTE]: note };
}
