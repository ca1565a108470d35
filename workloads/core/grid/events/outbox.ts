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

import type { EntriesBefore } from "./changes.ts";
import { changeEvents, changesOf, endEvents } from "./changes.ts";
import type { EventRange, OutboxCommand } from "./commands.ts";
import type { EventId, GridEvent, StoredEvent } from "./event.ts";
import {
  decodeEvent,
  encodeEvent,
  EVENT_RECORD,
  eventIdOf,
  eventRecord,
  eventRecordKey,
} from "./event.ts";
import type { EventRules } from "./rules.ts";
import { objectRules, parseRules } from "./rules.ts";

/** The partition's records; `number` is the shard in their keys. */
export interface OutboxReader {
  readonly number: number;
  get(key: Uint8Array): StoreValue | undefined;
  scan(range: StoreRange): Iterable<StoreItem>;
}

/** The records while an operation is carried out. */
export interface OutboxWriter extends Pick<OutboxReader, "number" | "get"> {
  /** undefined removes the key. */
  set(key: Uint8Array, value: Uint8Array | undefined): void;
}

/** The operation that is carried out. */
export interface OutboxMoment {
  readonly index: number;
  readonly timeMs: number;
}

/** An event that was given up. */
export interface DeadLetter extends StoredEvent {
  readonly why: string;
}

/** A write that is about to be carried out. */
export interface WriteSeen {
  readonly write: ObjectWrite;
  readonly before: EntriesBefore;
  /** Those of the object, encoded, as of after the write; of a deletion as of before. */
  readonly triggers: Uint8Array | undefined;
  /** Of the event that led to it; 0: a client wrote. */
  readonly depth: number;
}

/**
 * The outbox of a partition: events lie in it from the record of the write that they come from
 * until their target has taken them. A part of the partition's state machine: the same on every
 * replica, it looks at nothing but its arguments and the state.
 *
 *   head   | has rules u8 | rules text | base varint, none: 0 |
 *   dead   | why text | event bytes |
 *   timer  | due ms varint |
 */
export class Outbox {
  /**
   * Orders of new events are above it, and it is not below that of any event that has come with its
   * slot: what happens here is later.
   */
  private base = 0;
  private keptBase = 0;
  private order = 0;
  private next = 0;
  private text: string | undefined;
  private current: EventRules | undefined;

  /** Text of the rules in force; undefined: nothing was said, and nothing happens. */
  get rulesText(): string | undefined {
    return this.text;
  }

  /** Whether writes of entries may call something although their object has no triggers. */
  get watchesEntries(): boolean {
    return this.current !== undefined && this.current.data.length > 0;
  }

  /** Whether there are events at all. */
  get isOn(): boolean {
    return this.current !== undefined;
  }

  /**
   * Whether the end of this function fires a trigger. `triggers` are those of the object; `ofClass`
   * defaults to the rules in force.
   */
  listens(fn: string, triggers: Uint8Array | undefined, ofClass = this.current): boolean {
    if (ofClass === undefined) return false;
    const rules = [...ofClass.functions, ...objectRules(triggers).functions];
    return rules.some(({ source }) => source === fn);
  }

  /** Takes what the records say. */
  load(reader: Pick<OutboxReader, "number" | "get">): void {
    const stored = reader.get(eventRecordKey(reader.number, EVENT_RECORD.head));
    this.order = this.next = this.base = this.keptBase = 0;
    if (stored === undefined) {
      this.judgeBy(undefined);
      return;
    }
    const head = new ByteReader(stored.value);
    this.judgeBy(head.bool() ? head.text(head.remaining) : undefined);
    if (head.remaining > 0) this.base = this.keptBase = head.varint();
  }

  /** An event has come with its slot. To be followed by {@link keepBase}. */
  take({ id, event }: StoredEvent, writer: OutboxWriter): void {
    const key = eventRecord(writer.number, EVENT_RECORD.waiting, id);
    writer.set(key, encodeEvent(event));
    this.comes(key);
  }

  /** As {@link take}, of one that is being written under this key. */
  comes(key: Uint8Array): void {
    this.base = Math.max(this.base, eventIdOf(key).order);
  }

  /** Puts on record what has come. */
  keepBase(writer: OutboxWriter): void {
    if (this.base > this.keptBase) this.keepHead(writer);
  }

  /** Rules that are not part of the state. */
  judgeBy(text: string | undefined): void {
    this.text = text;
    this.current = text === undefined ? undefined : parseRules(text);
  }

  /** To be called before the write is carried out. Answers whether there are events of it. */
  written(seen: WriteSeen, at: OutboxMoment, writer: OutboxWriter): boolean {
    if (this.current === undefined) return false;
    const { write, before, triggers, depth } = seen;
    const cause = { object: write.id, depth, atMs: at.timeMs };
    const changes = changesOf(before, write);
    return this.put(changeEvents(this.current, triggers, changes, cause), at, writer);
  }

  /** Answers whether there are events of it. `triggersOf` reads those of an object. */
  run(
    command: OutboxCommand,
    at: OutboxMoment,
    writer: OutboxWriter,
    triggersOf: (id: string) => Uint8Array | undefined,
  ): boolean {
    switch (command.kind) {
      case "rules":
        this.judgeBy(command.text);
        this.keepHead(writer);
        return false;
      case "ended": {
        if (this.current === undefined) return false;
        const { object, depth, end } = command;
        const triggers = object === undefined ? undefined : triggersOf(object);
        const cause = { object, depth, atMs: at.timeMs };
        return this.put(endEvents(this.current, triggers, end, cause), at, writer);
      }
      case "settle":
        this.settle(command, writer);
        return false;
      case "timer":
        return this.timer(command, at, writer);
      case "no-timer":
        writer.set(timerKey(writer.number, command.name), undefined);
        return false;
      default:
        return assertNever(command);
    }
  }

  private keepHead(writer: OutboxWriter): void {
    const head = new ByteWriter();
    head.byte(this.text === undefined ? 0 : 1);
    if (this.text !== undefined) head.text(this.text);
    if (this.base > 0) head.varint(this.base);
    this.keptBase = this.base;
    writer.set(eventRecordKey(writer.number, EVENT_RECORD.head), head.finish());
  }

  private put(events: readonly GridEvent[], at: OutboxMoment, writer: OutboxWriter): boolean {
    const order = this.base + at.index;
    if (order !== this.order) this.next = 0;
    this.order = order;
    // The number of a shard is that of its partition and what differs between stores above it.
    const partition = writer.number % PARTITIONS_MAX;
    for (const event of events) {
      const id = { partition, order, n: this.next };
      this.next += 1;
      writer.set(eventRecord(writer.number, EVENT_RECORD.waiting, id), encodeEvent(event));
    }
    return events.length > 0;
  }

  private settle(
    { taken, dead, forgotten }: Extract<OutboxCommand, { kind: "settle" }>,
    writer: OutboxWriter,
  ): void {
    const { number } = writer;
    for (const { id, why } of dead) {
      const key = eventRecord(number, EVENT_RECORD.waiting, id);
      const stored = writer.get(key);
      // An earlier dispatcher has already settled it.
      if (stored === undefined) continue;
      const letter = new ByteWriter();
      letter.text(why);
      letter.bytes(stored.value);
      writer.set(key, undefined);
      writer.set(eventRecord(number, EVENT_RECORD.dead, id), letter.finish());
    }
    for (const id of idsOf(taken)) {
      writer.set(eventRecord(number, EVENT_RECORD.waiting, id), undefined);
    }
    for (const id of idsOf(forgotten)) {
      writer.set(eventRecord(number, EVENT_RECORD.dead, id), undefined);
    }
  }

  private timer(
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
    if (target === undefined || this.current === undefined) return false;
    const context = { timer: name, due: String(dueMs) };
    const nothing = { object: undefined, key: undefined, payload: undefined };
    const event = { ...nothing, kind: "Timer", depth: 1, atMs: at.timeMs, fn: undefined } as const;
    return this.put([{ ...event, context, target }], at, writer);
  }
}

/** At most `limit` events that wait, in their order, after this one. */
export function readEvents(
  reader: OutboxReader,
  after: EventId | undefined,
  limit: number,
): readonly StoredEvent[] {
  return read(reader, EVENT_RECORD.waiting, after, limit).map(({ key, value }) => {
    return { id: eventIdOf(key), event: decodeEvent(value) };
  });
}

/** Whether this very event waits. A restore can put another event under the same id. */
export function isStillWaiting(reader: OutboxReader, { id, event }: StoredEvent): boolean {
  const found = reader.get(eventRecord(reader.number, EVENT_RECORD.waiting, id));
  return found !== undefined && compareBytes(found.value, encodeEvent(event)) === 0;
}

/** At most `limit` events that were given up, in their order, after this one. */
export function readDeadLetters(
  reader: OutboxReader,
  after: EventId | undefined,
  limit: number,
): readonly DeadLetter[] {
  return read(reader, EVENT_RECORD.dead, after, limit).map(({ key, value }) => {
    const letter = new ByteReader(value);
    const why = letter.text(letter.remaining);
    const event = decodeEvent(letter.bytes(letter.remaining));
    return { id: eventIdOf(key), event, why };
  });
}

/** When each timer was due last, by name. */
export function readTimers(reader: OutboxReader): ReadonlyMap<string, number> {
  const timers = new Map<string, number>();
  const range = rangeOf(reader.number, EVENT_RECORD.timer);
  for (const { key, value } of reader.scan(range)) {
    let name = "";
    // Names of timers are those of DNS labels.
    for (const byte of key.subarray(range.start.byteLength)) name += String.fromCharCode(byte);
    timers.set(name, new ByteReader(value).varint());
  }
  return timers;
}

function read(
  reader: OutboxReader,
  kind: number,
  after: EventId | undefined,
  limit: number,
): readonly StoreItem[] {
  const range = rangeOf(reader.number, kind);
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

/** The next key in byte order. */
function keyAfter(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.byteLength + 1);
  next.set(key);
  return next;
}

function rangeOf(shard: number, kind: number): StoreRange {
  return { start: eventRecordKey(shard, kind), end: eventRecordKey(shard, kind + 1) };
}

function timerKey(shard: number, name: string): Uint8Array {
  return eventRecordKey(shard, EVENT_RECORD.timer, utf8Encode(name));
}

function* idsOf(ranges: readonly EventRange[]): Iterable<EventId> {
  for (const { first, last, ...of } of ranges) {
    assert(last >= first, "a range of events has a first and a last one");
    for (let n = first; n <= last; n += 1) yield { ...of, n };
  }
}
