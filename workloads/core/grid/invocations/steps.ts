// The recorded steps of durable calls. They exist until their call ends.
//
//   key                          value
//   id length, " ", id           slot varint | steps varint | bytes of their results varint
//   the same, "=", step name     slot varint | result
//
// The length keeps the keys of one call apart from those of a call whose id extends its id.
import { assert, utf8Decode } from "#api/base/index.ts";
import { journalLimits } from "#api/workload/oaas/calls/durable.ts";
import { MARK_PREFIX } from "#api/workload/oaas/calls/marks.ts";
import type { RecordReader, RecordWriter } from "#workloads/core/grid/moves/index.ts";
import { recordKeyOf } from "#workloads/core/grid/moves/index.ts";
import { ByteReader, ByteWriter } from "#workloads/core/grid/raft/index.ts";

import type { Invocation } from "./invocation.ts";
import { KIND } from "./keys.ts";

/** The first name that sorts after those of all marks. */
const AFTER_MARKS = "$_";

/** A step of a durable call. Only the function can decode `result`. */
export interface RecordedStep {
  readonly name: string;
  readonly result: Uint8Array;
}

/** Whether the call has a step of this name. */
export function hasStep(reader: RecordReader, id: string, name: string): boolean {
  return reader.get(stepKey(reader.number, id, `=${name}`)) !== undefined;
}

/**
 * Stores a step, unless the call has one of that name. Returns false and stores nothing if the
 * call would exceed its limits. Only a call of format 2 has an origin.
 */
export function putStep(
  id: string,
  { slot, origin, seed }: Pick<Invocation, "slot" | "origin" | "seed">,
  { name, result }: RecordedStep,
  writer: RecordWriter,
): boolean {
  const key = stepKey(writer.number, id, `=${name}`);
  if (writer.get(key) !== undefined) return true;
  const totalsKey = stepKey(writer.number, id, "");
  const before = decodeTotals(writer.get(totalsKey)?.value);
  const steps = before.steps + 1;
  const bytes = before.bytes + result.byteLength;
  const limits = journalLimits(origin !== undefined, seed !== undefined);
  if (steps > limits.records || bytes > limits.bytes) return false;
  writer.set(totalsKey, encodeTotals(slot, steps, bytes));
  writer.set(key, encodeResult(slot, result));
  return true;
}

/** Stores or replaces a mark of the leader, which does not count toward the limits of steps. */
export function putMark(
  id: string,
  slot: number,
  { name, result }: RecordedStep,
  writer: RecordWriter,
): void {
  const totalsKey = stepKey(writer.number, id, "");
  if (writer.get(totalsKey) === undefined) writer.set(totalsKey, encodeTotals(slot, 0, 0));
  writer.set(stepKey(writer.number, id, `=${name}`), encodeResult(slot, result));
}

/** Returns the step of this name, if the call has it. Copies the result. */
export function findStep(reader: RecordReader, id: string, name: string): RecordedStep | undefined {
  const stored = reader.get(stepKey(reader.number, id, `=${name}`));
  if (stored === undefined) return undefined;
  const fields = new ByteReader(stored.value);
  fields.varint();
  return { name, result: new Uint8Array(fields.bytes(fields.remaining)) };
}

/** Returns the steps of a call in the byte order of their names. Copies the results. */
export function readSteps(reader: RecordReader, id: string): readonly RecordedStep[] {
  return readRange(reader, id, "=", ">");
}

/** Returns only the marks among the steps. */
export function readMarks(reader: RecordReader, id: string): readonly RecordedStep[] {
  return readRange(reader, id, `=${MARK_PREFIX}`, `=${AFTER_MARKS}`);
}

function readRange(reader: RecordReader, id: string, from: string, to: string) {
  const keyOf = (rest: string): Uint8Array => stepKey(reader.number, id, rest);
  const nameAt = keyOf("=").byteLength;
  const steps: RecordedStep[] = [];
  for (const { key, value } of reader.scan({ start: keyOf(from), end: keyOf(to) })) {
    const name = utf8Decode(key.subarray(nameAt));
    assert(name !== undefined, "the name of a step is UTF-8");
    const fields = new ByteReader(value);
    fields.varint();
    steps.push({ name, result: new Uint8Array(fields.bytes(fields.remaining)) });
  }
  return steps;
}

/** Deletes all steps of a call. */
export function deleteSteps(id: string, writer: RecordWriter): void {
  const start = stepKey(writer.number, id, "");
  if (writer.get(start) === undefined) return;
  const range = { start, end: stepKey(writer.number, id, ">") };
  const keys = [...writer.scan(range)].map(({ key }) => key);
  for (const key of keys) writer.set(key, undefined);
}

function encodeTotals(slot: number, steps: number, bytes: number): Uint8Array {
  const totals = new ByteWriter();
  for (const number of [slot, steps, bytes]) totals.varint(number);
  return totals.finishShortLived();
}

function encodeResult(slot: number, result: Uint8Array): Uint8Array {
  const value = new ByteWriter();
  value.varint(slot);
  value.bytes(result);
  return value.finishShortLived();
}

function decodeTotals(value: Uint8Array | undefined) {
  if (value === undefined) return { steps: 0, bytes: 0 };
  const reader = new ByteReader(value);
  reader.varint();
  const steps = reader.varint();
  return { steps, bytes: reader.varint() };
}

function stepKey(shard: number, id: string, rest: string): Uint8Array {
  return recordKeyOf(shard, KIND.step, `${id.length} ${id}${rest}`);
}
