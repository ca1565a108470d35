// Ids and entry keys as numbers. Clients and functions of upstream before October 2025 know no
// others (oprc-py 0.3.5, oaas-sdk2-py 0.3.6), and have fields of their own for them. A number is
// stored as its decimal text. A peer that may know numbers only is told both in one message: each
// side skips the fields that it does not know. Of a number and a text that differ the text counts.
import { joined } from "#api/base/index.ts";

import { WireReader, WireWriter } from "#workloads/core/net/protobuf/index.ts";

const U32_MAX = 4_294_967_295n;
const U64_MAX = (1n << 64n) - 1n;

/** Fields of oprc.ObjData. */
const [METADATA, NUMBERED_ENTRIES, EVENT, ENTRIES] = [1, 2, 3, 4];
/** Fields of oprc.ObjectEvent. */
const [NUMBERED_TRIGGERS, DATA_TRIGGERS] = [2, 3];

/** Where a message has the id of an object, as a number and as a text. */
interface IdFields {
  readonly number: number;
  readonly text: number;
}

const OF_METADATA: IdFields = { number: 3, text: 4 };
const OF_TARGET: IdFields = { number: 3, text: 6 };
const OF_INVOCATION: IdFields = { number: 2, text: 7 };

/** The varint of a decimal text; undefined if it is no such number, or has zeros in front. */
function numberOf(text: string, max: bigint): Uint8Array | undefined {
  if (text.length > 20 || !/^(0|[1-9]\d*)$/.test(text)) return undefined;
  let rest = BigInt(text);
  if (rest > max) return undefined;
  const bytes: number[] = [];
  for (; rest > 0x7fn; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
  return Uint8Array.from([...bytes, Number(rest)]);
}

function writeNumber(to: WireWriter, field: number, number: Uint8Array): void {
  to.raw(Uint8Array.of(field << 3)).raw(number);
}

/** The message with its id in both ways, as far as it is a number. */
function withBothIds(message: Uint8Array, at: IdFields): Uint8Array {
  let [id, number]: (string | undefined)[] = [];
  const fields = new WireReader(message);
  while (fields.next()) {
    if (fields.number === at.text) id = fields.text();
    else if (fields.number === at.number) number = fields.digits();
  }
  const text = id ?? number;
  if (!fields.isWhole || text === undefined || id === number) return message;
  const more = new WireWriter();
  if (id === undefined) more.text(at.text, text);
  else {
    const bytes = numberOf(text, U64_MAX);
    if (bytes === undefined) return message;
    writeNumber(more, at.number, bytes);
  }
  return joined([message, more.finish()]);
}

/** An encoded oprc.ObjectInvocationRequest that says its object in both ways, if it is a number. */
export function invocationWithNumber(request: Uint8Array): Uint8Array {
  return withBothIds(request, OF_INVOCATION);
}

/** An encoded oprc.ObjData that says its numbers, too; as it is if the object's id is none. */
export function withNumbers(object: Uint8Array, id: string): Uint8Array {
  const numbers = numbersOf(object, id);
  return numbers === undefined ? object : joined([object, numbers]);
}

/** The same for the object in an encoded oprc.ObjectResponse. */
export function responseWithNumbers(response: Uint8Array, id: string): Uint8Array {
  let object: Uint8Array | undefined;
  const fields = new WireReader(response);
  while (fields.next()) {
    if (fields.number !== 1) continue;
    // Another member has put them there.
    if (object !== undefined) return response;
    object = fields.bytes();
  }
  const numbers = object && numbersOf(object, id);
  // Of a message that comes twice both parts count.
  return numbers ? joined([response, new WireWriter().bytes(1, numbers).finish()]) : response;
}

/** What is to be put behind an encoded oprc.ObjData. */
function numbersOf(object: Uint8Array, id: string): Uint8Array | undefined {
  const idNumber = numberOf(id, U64_MAX);
  if (idNumber === undefined) return undefined;
  const numbers = new WireWriter();
  numbers.message(METADATA, (to) => writeNumber(to, OF_METADATA.number, idNumber));
  const fields = new WireReader(object);
  while (fields.next()) {
    if (fields.number === EVENT) numbers.bytes(EVENT, eventWithNumbers(fields.bytes()));
    if (fields.number !== ENTRIES) continue;
    const { key, value } = readMapEntry(fields.message());
    writeNumberedEntry(numbers, NUMBERED_ENTRIES, { key, value });
  }
  return numbers.finish();
}

/** An encoded oprc.ObjectEvent whose entries and objects are said in both ways. */
export function eventWithNumbers(event: Uint8Array): Uint8Array {
  const to = new WireWriter(event.byteLength * 2 + 64);
  const fields = new WireReader(event);
  const numbered: MapEntry[] = [];
  const named = new Set<string>();
  while (fields.next()) {
    if (fields.number === NUMBERED_TRIGGERS) {
      numbered.push(withTargets(readNumberedEntry(fields.message())));
      continue;
    }
    const entry = withTargets(readMapEntry(fields.message()));
    writeMapEntry(to, fields.number, entry);
    if (fields.number !== DATA_TRIGGERS) continue;
    named.add(entry.key);
    writeNumberedEntry(to, NUMBERED_TRIGGERS, entry);
  }
  for (const entry of numbered) {
    if (named.has(entry.key)) continue;
    writeMapEntry(to, DATA_TRIGGERS, entry);
    writeNumberedEntry(to, NUMBERED_TRIGGERS, entry);
  }
  return fields.isWhole ? to.finish() : event;
}

/** Whether an encoded oprc.ObjectEvent has an entry or object that is said as a number. */
export function hasNumbers(event: Uint8Array): boolean {
  const fields = new WireReader(event);
  while (fields.next()) {
    if (fields.number === NUMBERED_TRIGGERS) return true;
    const trigger = new WireReader(readMapEntry(fields.message()).value);
    while (trigger.next()) if (isNumbered(trigger.message())) return true;
  }
  return false;
}

function isNumbered(target: WireReader): boolean {
  while (target.next()) if (target.number === OF_TARGET.number) return true;
  return false;
}

/** A trigger, of either kind, is lists of targets. */
function withTargets({ key, value }: MapEntry): MapEntry {
  const to = new WireWriter(value.byteLength + 64);
  const fields = new WireReader(value);
  while (fields.next()) to.bytes(fields.number, withBothIds(fields.bytes(), OF_TARGET));
  return { key, value: to.finish() };
}

/** Of a map from text to a message, which stays encoded. */
interface MapEntry {
  readonly key: string;
  readonly value: Uint8Array;
}

const EMPTY = new Uint8Array(0);

function readMapEntry(entry: WireReader): MapEntry {
  let [key, value]: [string, Uint8Array] = ["", EMPTY];
  while (entry.next()) {
    if (entry.number === 1) key = entry.text();
    else if (entry.number === 2) value = entry.bytes();
  }
  return { key, value };
}

/** The same of a map from a number, of which 0 may be left out. */
function readNumberedEntry(entry: WireReader): MapEntry {
  let [key, value]: [string, Uint8Array] = ["0", EMPTY];
  while (entry.next()) {
    if (entry.number === 1) key = entry.digits() ?? key;
    else if (entry.number === 2) value = entry.bytes();
  }
  return { key, value };
}

function writeMapEntry(to: WireWriter, field: number, { key, value }: MapEntry): void {
  to.message(field, (entry) => entry.text(1, key).bytes(2, value));
}

/** Nothing if the key is no number. */
function writeNumberedEntry(to: WireWriter, field: number, { key, value }: MapEntry): void {
  const number = numberOf(key, U32_MAX);
  if (number === undefined) return;
  to.message(field, (entry) => {
    writeNumber(entry, 1, number);
    entry.bytes(2, value);
  });
}
