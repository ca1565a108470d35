// The five kinds of records that are shown as calls, and their public ids:
//
//   source letter | partition | "-" | stamp | "-" | key as base64url
//
// The key leaves out the object, which the request names. The stamp tells a call from a later one
// under the same key, such as an alarm that was set again.
//
// A link has the same form, but no stamp, because a parent knows only the key of its child. It
// finds a durable call in any state, and serves only for reading.
import type { DeadLetter, StoredEvent } from "#workloads/core/grid/events/index.ts";
import {
  decodeDeadLetter,
  decodeEvent,
  decodeEventId,
  encodeEventId,
  EVENT_RECORD,
  eventRecord,
} from "#workloads/core/grid/events/index.ts";
import type { DeadCall, Invocation } from "#workloads/core/grid/invocations/index.ts";
import {
  deadCallOf,
  deadPrefixOf,
  findInvocation,
  findLetterId,
  findPendingCall,
  keyOfId,
  laterId,
  parseLetterId,
  SEND_FUNCTION,
  storedIdOf,
} from "#workloads/core/grid/invocations/index.ts";
import type { RecordReader } from "#workloads/core/grid/moves/index.ts";
import { xxh128Text } from "#workloads/platform/hash/index.ts";

/** A pending call, the dead letter of a call, a pending event, or a dead letter of the outbox. */
export type Found =
  | { readonly kind: "pending"; readonly id: string; readonly call: Invocation }
  | {
      readonly kind: "letter";
      readonly id: string;
      readonly call: Invocation;
      readonly dead: DeadCall;
    }
  | { readonly kind: "event"; readonly stored: StoredEvent }
  | { readonly kind: "dead-event"; readonly stored: DeadLetter };

/** A call that can be changed, or a durable call that has ended. */
export type Listed =
  | Found
  | { readonly kind: "finished"; readonly id: string; readonly call: Invocation };

const SOURCES = {
  keyed: "c",
  finished: "f",
  link: "k",
  later: "s",
  letter: "d",
  event: "e",
  "dead-event": "x",
} as const;
/** A key as its caller has sent it, and as a protected class stores it. */
const LINK_KEYS_MAX = 2;
const CALL_ID = /^([cfksdex])(\d{1,5})-([0-9a-f]{8})-([\w-]{1,1000})$/;

/** A parsed id, together with the object under which it was asked for. */
export interface CallAddress {
  readonly source: string;
  readonly partition: number;
  readonly stamp: string;
  readonly key: Buffer;
  /** The object id; empty for a call of the class. */
  readonly object: string;
}

/** The public id of a call. */
export function callIdOf(found: Listed, partition: number): string {
  const [source, key] = keyOf(found);
  return `${source}${partition}-${stampOf(found)}-${key.toString("base64url")}`;
}

/** The link to the durable call that is stored under one of these keys. */
export function linkOf(partition: number, keys: readonly string[]): string {
  const key = Buffer.from(keys.join("\n")).toString("base64url");
  return `${SOURCES.link}${partition}-00000000-${key}`;
}

/** Reads the call of an id or a link. */
export function findShown(
  reader: RecordReader,
  address: CallAddress,
  nowMs: number,
): Listed | undefined {
  if (address.source !== SOURCES.link) return findCall(reader, address, nowMs);
  const { object } = address;
  for (const key of address.key.toString().split("\n", LINK_KEYS_MAX)) {
    const found = findDurable(reader, { object, key }, nowMs);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Reads a durable call by its key: the pending call, or else its dead letter, or else its end. */
export function findDurable(
  reader: RecordReader,
  { object, key }: { readonly object: string; readonly key: string },
  nowMs: number,
): Listed | undefined {
  const id = storedIdOf(reader, { object, key }, nowMs);
  const pending = findPendingCall(reader, id);
  if (pending?.object === object && pending.durable !== undefined)
    return { kind: "pending", id, call: pending };
  const letter = findLetterId(reader, { id, object }, nowMs);
  if (letter !== undefined) return foundLetter(reader, letter, nowMs);
  const call = findInvocation(reader, id, nowMs);
  const hasEnded = call?.object === object && call.endedAtMs !== undefined;
  return hasEnded ? { kind: "finished", id, call } : undefined;
}

/** Parses a call id; undefined if the text is malformed. */
export function parseCallId(id: string, object: string): CallAddress | undefined {
  const [, source = "", partition, stamp = "", key] = CALL_ID.exec(id) ?? [];
  if (key === undefined) return undefined;
  return {
    source,
    partition: Number(partition),
    stamp,
    key: Buffer.from(key, "base64url"),
    object,
  };
}

/**
 * Returns the name that determines the call's slot, or undefined if the call never leaves its
 * partition.
 */
export function placeOfAddress({ source, key, object }: CallAddress): string | undefined {
  if (source === SOURCES["dead-event"]) return undefined;
  if (object !== "") return object;
  if (source === SOURCES.letter) return parseLetterId(deadPrefixOf("") + key.toString()).name;
  return source === SOURCES.keyed || source === SOURCES.finished ? key.toString() : undefined;
}

/** The object or invocation id that decides a record's slot; undefined if it has none. */
export function placeOf(found: Listed): string | undefined {
  if ("stored" in found) return found.kind === "event" ? found.stored.event.object : undefined;
  if (found.call.object !== "") return found.call.object;
  return found.kind === "letter" ? found.dead.id : found.id;
}

/** The object that stores the call; empty for the class. */
export function objectOf(found: Listed): string {
  return "stored" in found ? (found.stored.event.object ?? "") : found.call.object;
}

/** Reads a call. Undefined if it has ended, was replaced, or belongs to another object. */
export function findCall(
  reader: RecordReader,
  address: CallAddress,
  nowMs: number,
): Listed | undefined {
  const found = readRecord(reader, address, nowMs);
  const isSame = found && objectOf(found) === address.object && stampOf(found) === address.stamp;
  return isSame === true ? found : undefined;
}

/** The pending call with this invocation id. */
export function foundPending(reader: RecordReader, id: string): Found | undefined {
  const call = findPendingCall(reader, id);
  return call && { kind: "pending", id, call };
}

/**
 * Finds the dead letter with this id, unless it has expired. `call` is the record of the dead
 * letter itself.
 */
export function foundLetter(reader: RecordReader, id: string, nowMs: number): Found | undefined {
  const call = findInvocation(reader, id, nowMs);
  const dead = deadCallOf(call);
  return call && dead && { kind: "letter", id, call, dead };
}

/**
 * Decodes a dead letter of the outbox. The summary of a call's dead letter is skipped, because that
 * dead letter is shown instead.
 */
export function foundDeadEvent(key: Uint8Array, value: Uint8Array): Found | undefined {
  const stored = decodeDeadLetter(key, value);
  return "letter" in stored.event.context ? undefined : { kind: "dead-event", stored };
}

/** Whether a dead letter of the outbox describes a durable call, and not an event. */
export function isCallSummary({ event }: StoredEvent): boolean {
  return "invocation_id" in event.context;
}

function readRecord(
  reader: RecordReader,
  { source, key, object }: CallAddress,
  nowMs: number,
): Listed | undefined {
  if (source === SOURCES.link) return undefined;
  const name = key.toString();
  if (source === SOURCES.keyed || source === SOURCES.finished) {
    const id = storedIdOf(reader, { object, key: name }, nowMs);
    if (source === SOURCES.keyed) return foundPending(reader, id);
    const call = findInvocation(reader, id, nowMs);
    return call?.endedAtMs === undefined ? undefined : { kind: "finished", id, call };
  }
  if (source === SOURCES.later) return foundPending(reader, laterId(object, name));
  if (source === SOURCES.letter) return foundLetter(reader, deadPrefixOf(object) + name, nowMs);
  const id = decodeEventId(key);
  if (id === undefined) return undefined;
  const isDead = source === SOURCES["dead-event"];
  const record = eventRecord(reader.number, isDead ? EVENT_RECORD.dead : EVENT_RECORD.waiting, id);
  const value = reader.get(record)?.value;
  if (value === undefined) return undefined;
  if (isDead) return foundDeadEvent(record, value);
  return { kind: "event", stored: { id, event: decodeEvent(value) } };
}

function keyOf(found: Listed): readonly [source: string, key: Buffer] {
  if ("stored" in found) return [SOURCES[found.kind], Buffer.from(encodeEventId(found.stored.id))];
  const { fn, object } = found.call;
  const after = (prefix: string): Buffer => Buffer.from(found.id.slice(prefix.length));
  if (found.kind === "letter") return [SOURCES.letter, after(deadPrefixOf(object))];
  if (fn === SEND_FUNCTION) return [SOURCES.later, after(laterId(object, ""))];
  const source = found.kind === "finished" ? SOURCES.finished : SOURCES.keyed;
  return [source, Buffer.from(keyOfId(found.id))];
}

/** The due time of a send or an alarm can change, but its request has a random key. */
function stampOf(found: Listed): string {
  if ("stored" in found) return digestOf(Buffer.from(String(found.stored.event.atMs)));
  const { fn, work, durable, atMs } = found.call;
  if (fn === SEND_FUNCTION && work !== undefined) return digestOf(work.request);
  return digestOf(Buffer.from(String(durable?.acceptedAtMs ?? atMs)));
}

function digestOf(bytes: Uint8Array): string {
  return Buffer.from(xxh128Text(bytes), "latin1").toString("hex", 0, 4);
}
