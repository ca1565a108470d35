// Keeps the argument of a workflow as it was accepted. Otherwise a stricter schema would refuse a
// call that has had effects, and a new default would change the arguments of its nested calls.
import { STEP_BYTES_MAX } from "#api/workload/oaas/calls/durable.ts";

import { decodeValue } from "../../state/revive.ts";
import { encodeValue, type Encoded } from "../../state/values.ts";
import type { MethodCall } from "../method-call.ts";
import type { Journal } from "../steps/journal.ts";
import { RESERVED_PREFIX } from "../steps/options.ts";

/** The record has a list with the parsed argument, or else one of the two words below. */
const NAME = `${RESERVED_PREFIX}input`;
/** The schema has left the argument as it was. */
const RAW = "raw";
/**
 * No record can hold the parsed argument, such as an instance of a class, so each attempt parses.
 */
const PARSE = "parse";

/** Returns the argument for the method. `parse` applies the schema of the running code. */
export async function acceptedInput(
  { options, call }: MethodCall,
  journal: Journal,
  raw: unknown,
  parse: () => Promise<unknown>,
): Promise<unknown> {
  const record = journal.get(`${NAME}.accepted`) ?? journal.get(NAME);
  const kept = record && decodeValue(record.json, record.note);
  if (Array.isArray(kept)) return kept[0];
  // A call with a seed that has begun without this record had no schema.
  const hadNoSchema = record === undefined && journal.hasSeed && !journal.isEmpty;
  if (kept === RAW || hadNoSchema || options.input === undefined) return raw;
  const before = exactly(raw);
  let parsed: unknown;
  try {
    parsed = await parse();
  } catch (cause: unknown) {
    if (call.terms?.acceptsCode !== true) throw cause;
    journal.stage(`${NAME}.accepted`, "the argument", { ...wordOf(RAW), kind: "read" });
    return raw;
  }
  if (record !== undefined || !journal.hasSeed) return parsed;
  const after = exactly(parsed);
  const isSame = after !== undefined && after.json === before?.json && after.note === before.note;
  const fits = after !== undefined && Buffer.byteLength(after.json + after.note) <= STEP_BYTES_MAX;
  const form = isSame || !fits ? wordOf(isSame ? RAW : PARSE) : after;
  journal.stage(NAME, "the argument", { ...form, kind: "read" });
  return parsed;
}

function wordOf(word: string): Encoded {
  return { json: JSON.stringify(word), note: "" };
}

/** Encodes a list with this value; undefined if the value would not return as it is. */
function exactly(value: unknown): Encoded | undefined {
  const losses: string[] = [];
  try {
    const warn = (message: string): void => void losses.push(message);
    const { json, note } = encodeValue(value === undefined ? [] : [value], "argument", { warn });
    return losses.length === 0 ? { json, note } : undefined;
  } catch {
    // A schema may return what cannot be stored, such as a cycle.
    return undefined;
  }
}
