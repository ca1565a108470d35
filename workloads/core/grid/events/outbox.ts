import { assert, assertNever, utf8Encode } from "#api/base/index.ts";
import { PARTITIONS_MAX } from "#workloads/core/grid/meta/index.ts";
import { ByteReader, ByteWriter } from "#workloads/core/grid/raft/index.ts";
import type {
  ObjectWrite,
  StoreItem,
  StoreRange,
  StoreValue,
} from "#workloads/core/grid/store/index.ts";
import { compareBytes } from "#workloads/core/grid/store/index.ts";

import { changeEvents, changesOf, endEvents, type EntriesBefore } from "./changes.ts";
import type { EventRange, OutboxCommand } from "./commands.ts";
import type { EventId, GridEvent, StoredEvent } from "./event.ts";
import {
  decodeEvent,
  encodeEvent,
  EVENT_RECORD,
  eventIdOf,
  eventRecord,
  eventRecordKey,
  timerEvent,
} from "./event.ts";
import { objectRules, parseRules, type EventRules } from "./rules.ts";

/** Read access to a partition's records. `number` is the shard number that prefixes their keys. */
export interface OutboxReader {
  readonly number: number;
  get(key: Uint8Array): StoreValue | undefined;
  scan(range: StoreRange): Iterable<StoreItem>;
}

/** Access to a partition's records while an operation is being applied. */
export interface OutboxWriter extends Pick<OutboxReader, "number" | "get"> {
  /** Writes a record, or deletes it if `value` is undefined. */
  set(key: Uint8Array, value: Uint8Array | undefined): void;
}

/** The index and the timestamp of the operation that is being applied. */
export interface OutboxMoment {
  readonly index: number;
  readonly timeMs: number;
}

/** An event whose delivery has failed for good, with the error of the last attempt. */
export interface DeadLetter extends StoredEvent {
  readonly why: string;
}

/** An object write that is about to be applied, with the data needed to compute its events. */
export interface PendingWrite {
  readonly write: ObjectWrite;
  readonly before: EntriesBefore;
  /**
   * The object's own encoded triggers: those after the write, or for a deletion those before it.
   */
  readonly triggers: Uint8Array | undefined;
  /** Length of the chain of events that caused this write; 0 for a write by a client. */
  readonly depth: number;
}

/**
 * The transactional outbox of a partition. An event is stored atomically with the write that fires
 * it, and stays until its target acknowledges it or it becomes a dead letter. The outbox is part of
 * the partition's state machine, so it is deterministic: it uses only its arguments and the stored
 * records.
 *
 * Values of its records (event.ts describes the keys and the waiting events):
 *
 *   head   | has rules u8 | rules text | order base varint, omitted if 0 |
 *   dead   | error text | event bytes |
 *   timer  | last due time, ms varint |
 */
export class Outbox {
  /**
   * A new event's `order` is this base plus the index of its operation. `noteImported` raises the
   * base to the order of every event that arrives with a moved slot, so that new events of an
   * object sort after its imported ones. `load` restores it from the head record.
   */
  private orderBase = 0;
  /** The `orderBase` in the head record, set by `load` and `storeHead`. Never above `orderBase`. */
  private storedOrderBase = 0;
  /** The `order` that `nextId` used last. One operation may call `nextId` several times. */
  private lastOrder = 0;
  /** The `n` of the next event within `lastOrder`. `nextId` resets it when the order changes. */
  private nextInOrder = 0;
  /** The trigger rules as text. `setRules` sets it together with `rules`, its parsed form. */
  private currentText: string | undefined;
  /** The parsed trigger rules; undefined if none were set or events are disabled for the class. */
  private rules: EventRules | undefined;

  /**
   * The current trigger rules as text. Undefined until rules are set; no events fire until then.
   */
  get rulesText(): string | undefined {
    return this.currentText;
  }

  /** Whether the class has triggers on entry changes, which apply to all of its objects. */
  get watchesEntries(): boolean {
    return this.rules !== undefined && this.rules.data.length > 0;
  }

  /**
   * Whether events are enabled for the class. If not, the triggers of objects do not fire either.
   */
  get isEnabled(): boolean {
    return this.rules !== undefined;
  }

  /**
   * Whether the class or the object has a trigger on the end of this function. `triggers` are the
   * object's own encoded triggers; `classRules` defaults to the current rules.
   */
  hasEndTrigger(fn: string, triggers: Uint8Array | undefined, classRules = this.rules): boolean {
    if (classRules === undefined) return false;
    const rules = [...classRules.functions, ...objectRules(triggers).functions];
    return rules.some(({ source }) => source === fn);
  }

  /** Resets the in-memory state to the rules and the order base in the stored head record. */
  load(reader: Pick<OutboxReader, "number" | "get">): void {
    const stored = reader.get(eventRecordKey(reader.number, EVENT_RECORD.head));
    this.lastOrder = this.nextInOrder = this.orderBase = this.storedOrderBase = 0;
    if (stored === undefined) {
      this.setRules(undefined);
      return;
    }
    const head = new ByteReader(stored.value);
    this.setRules(head.bool() ? head.text(head.remaining) : undefined);
    if (head.remaining > 0) this.orderBase = this.storedOrderBase = head.varint();
  }

  /** Stores an event that arrived with a moved slot. Call {@link storeOrderBase} afterwards. */
  importEvent({ id, event }: StoredEvent, writer: OutboxWriter): void {
    const key = eventRecord(writer.number, EVENT_RECORD.waiting, id);
    writer.set(key, encodeEvent(event));
    this.noteImported(key);
  }

  /**
   * Raises the order base for an imported event that the caller itself stores under this key. Call
   * {@link storeOrderBase} afterwards.
   */
  noteImported(key: Uint8Array): void {
    this.orderBase = Math.max(this.orderBase, eventIdOf(key).order);
  }

  /** Writes the head record if imported events have raised the order base. */
  storeOrderBase(writer: OutboxWriter): void {
    if (this.orderBase > this.storedOrderBase) this.storeHead(writer);
  }

  /** Sets the trigger rules in memory only. The `rules` command also stores them. */
  setRules(text: string | undefined): void {
    this.currentText = text;
    this.rules = text === undefined ? undefined : parseRules(text);
  }

  /**
   * Appends the events that a write fires, and returns whether there are any. Call it before the
   * write is applied, because it compares the write with the object's previous entries.
   */
  appendForWrite(pending: PendingWrite, at: OutboxMoment, writer: OutboxWriter): boolean {
    if (this.rules === undefined) return false;
    const { write, before, triggers, depth } = pending;
    if (write.kind === "mutate" && write.terms?.isSilent === true) return false;
    const cause = { object: write.id, depth, atMs: at.timeMs };
    const events = changeEvents(this.rules, triggers, changesOf(before, write), cause);
    const { traceparent } = write;
    if (traceparent === undefined) return this.append(events, at, writer);
    const traced = events.map((one) => ({ ...one, context: { ...one.context, traceparent } }));
    return this.append(traced, at, writer);
  }

  /** The id after the last event of the latest operation, if that has this index and any events. */
  idAfter(index: number): Pick<EventId, "order" | "n"> | undefined {
    const order = this.orderBase + index;
    return order === this.lastOrder ? { order, n: this.nextInOrder } : undefined;
  }

  /**
   * Applies an outbox command and returns whether it appended events. `triggersOf` reads the
   * encoded triggers of an object.
   */
  run(
    command: OutboxCommand,
    at: OutboxMoment,
    writer: OutboxWriter,
    triggersOf: (id: string) => Uint8Array | undefined,
  ): boolean {
    switch (command.kind) {
      case "rules":
        this.setRules(command.text);
        this.storeHead(writer);
        return false;
      case "ended": {
        if (this.rules === undefined) return false;
        const { object, depth, end } = command;
        const triggers = object === undefined ? undefined : triggersOf(object);
        const cause = { object, depth, atMs: at.timeMs };
        return this.append(endEvents(this.rules, triggers, end, cause), at, writer);
      }
      case "settle":
        this.settle(command, writer);
        return false;
      case "timer":
        return this.fireTimer(command, at, writer);
      case "no-timer":
        writer.set(timerKey(writer.number, command.name), undefined);
        return false;
      case "dead-call": {
        const key = eventRecord(writer.number, EVENT_RECORD.dead, this.nextId(at, writer));
        writer.set(key, encodeDeadLetter(command.why, encodeEvent(command.event)));
        return false;
      }
      case "revive": {
        const key = eventRecord(writer.number, EVENT_RECORD.dead, command.id);
        const stored = writer.get(key);
        if (stored === undefined) return false;
        writer.set(key, undefined);
        // Under its old id, the target would replay the stored errors.
        return this.append([decodeDeadLetter(key, stored.value).event], at, writer);
      }
      default:
        return assertNever(command);
    }
  }

  private storeHead(writer: OutboxWriter): void {
    const head = new ByteWriter();
    head.byte(this.currentText === undefined ? 0 : 1);
    if (this.currentText !== undefined) head.text(this.currentText);
    if (this.orderBase > 0) head.varint(this.orderBase);
    this.storedOrderBase = this.orderBase;
    writer.set(eventRecordKey(writer.number, EVENT_RECORD.head), head.finish());
  }

  private append(events: readonly GridEvent[], at: OutboxMoment, writer: OutboxWriter): boolean {
    for (const event of events) {
      const id = this.nextId(at, writer);
      writer.set(eventRecord(writer.number, EVENT_RECORD.waiting, id), encodeEvent(event));
    }
    return events.length > 0;
  }

  private nextId(at: OutboxMoment, writer: OutboxWriter): EventId {
    const order = this.orderBase + at.index;
    if (order !== this.lastOrder) this.nextInOrder = 0;
    this.lastOrder = order;
    // The partition is the low part of the shard number; the high part differs between stores.
    const partition = writer.number % PARTITIONS_MAX;
    const id = { partition, order, n: this.nextInOrder };
    this.nextInOrder += 1;
    return id;
  }

  /** Turns undeliverable events into dead letters; deletes acknowledged and evicted records. */
  private settle(
    { acknowledged, dead, evicted }: Extract<OutboxCommand, { kind: "settle" }>,
    writer: OutboxWriter,
  ): void {
    const { number } = writer;
    for (const { id, why } of dead) {
      const key = eventRecord(number, EVENT_RECORD.waiting, id);
      const stored = writer.get(key);
      // An earlier dispatcher has already settled this event.
      if (stored === undefined) continue;
      const letter = encodeDeadLetter(why, stored.value);
      writer.set(key, undefined);
      writer.set(eventRecord(number, EVENT_RECORD.dead, id), letter);
    }
    for (const id of expandRanges(acknowledged)) {
      writer.set(eventRecord(number, EVENT_RECORD.waiting, id), undefined);
    }
    for (const id of expandRanges(evicted)) {
      writer.set(eventRecord(number, EVENT_RECORD.dead, id), undefined);
    }
  }

  /**
   * Stores the timer's due time and, if the command has a target, appends an event. A due time that
   * is not later than the stored one is ignored, so a repeated command fires only once.
   */
  private fireTimer(
    { name, dueMs, target }: Extract<OutboxCommand, { kind: "timer" }>,
    at: OutboxMoment,
    writer: OutboxWriter,
  ): boolean {
    const key = timerKey(writer.number, name);
    const stored = writer.get(key);
    if (stored !== undefined && new ByteReader(stored.value).varint() >= dueMs) return false;
    const due = new ByteWriter();
    due.varint(dueMs);
    writer.set(key, due.finish());
    if (target === undefined || this.rules === undefined) return false;
    return this.append([timerEvent({ name, dueMs, target }, at.timeMs)], at, writer);
  }
}

/** Reads up to `limit` waiting events in order, starting after the id `after` if it is given. */
export function readEvents(
  reader: OutboxReader,
  after: EventId | undefined,
  limit: number,
): readonly StoredEvent[] {
  return readRecords(reader, EVENT_RECORD.waiting, after, limit).map(({ key, value }) => {
    return { id: eventIdOf(key), event: decodeEvent(value) };
  });
}

/**
 * Whether this event is still in the outbox. Compares the content too, because a restore can put a
 * different event under the same id.
 */
export function isStillWaiting(reader: OutboxReader, { id, event }: StoredEvent): boolean {
  const found = reader.get(eventRecord(reader.number, EVENT_RECORD.waiting, id));
  return found !== undefined && compareBytes(found.value, encodeEvent(event)) === 0;
}

/** Reads up to `limit` dead letters in order, starting after the id `after` if it is given. */
export function readDeadLetters(
  reader: OutboxReader,
  after: EventId | undefined,
  limit: number,
): readonly DeadLetter[] {
  return readRecords(reader, EVENT_RECORD.dead, after, limit).map(({ key, value }) =>
    decodeDeadLetter(key, value),
  );
}

/** Decodes the record of a dead letter. */
export function decodeDeadLetter(key: Uint8Array, value: Uint8Array): DeadLetter {
  const letter = new ByteReader(value);
  const why = letter.text(letter.remaining);
  const event = decodeEvent(letter.bytes(letter.remaining));
  return { id: eventIdOf(key), event, why };
}

/** Returns the last due time of each timer (milliseconds since the epoch) by timer name. */
export function readTimers(reader: OutboxReader): ReadonlyMap<string, number> {
  const timers = new Map<string, number>();
  const range = kindRange(reader.number, EVENT_RECORD.timer);
  for (const { key, value } of reader.scan(range)) {
    let name = "";
    // Timer names are DNS labels, so every byte is one ASCII character.
    for (const byte of key.subarray(range.start.byteLength)) name += String.fromCharCode(byte);
    timers.set(name, new ByteReader(value).varint());
  }
  return timers;
}

function encodeDeadLetter(why: string, event: Uint8Array): Uint8Array {
  const letter = new ByteWriter();
  letter.text(why);
  letter.bytes(event);
  return letter.finish();
}

function readRecords(
  reader: OutboxReader,
  kind: number,
  after: EventId | undefined,
  limit: number,
): readonly StoreItem[] {
  const range = kindRange(reader.number, kind);
  const start =
    after === undefined ? range.start : keyAfter(eventRecord(reader.number, kind, after));
  const found: StoreItem[] = [];
  if (limit === 0) return found;
  for (const item of reader.scan({ start, end: range.end })) {
    found.push(item);
    if (found.length === limit) break;
  }
  return found;
}

/** Returns the smallest key that sorts after `key`. */
function keyAfter(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.byteLength + 1);
  next.set(key);
  return next;
}

function kindRange(shard: number, kind: number): StoreRange {
  return { start: eventRecordKey(shard, kind), end: eventRecordKey(shard, kind + 1) };
}

function timerKey(shard: number, name: string): Uint8Array {
  return eventRecordKey(shard, EVENT_RECORD.timer, utf8Encode(name));
}

function* expandRanges(ranges: readonly EventRange[]): Iterable<EventId> {
  for (const { first, last, ...of } of ranges) {
    assert(last >= first, "a range of events has a first and a last one");
    for (let n = first; n <= last; n += 1) yield { ...of, n };
  }
}
