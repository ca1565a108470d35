// Encodes the commands that change an outbox, for logs and links. A released form keeps its number.
// Replicas that each have their own events (`EventId.replica`) run commands locally and encode
// none.
import { assertNever } from "#api/base/index.ts";
import { ByteReader, ByteWriter } from "#workloads/core/grid/raft/index.ts";
import { compareText } from "#workloads/core/grid/store/index.ts";

import type { FunctionEnd } from "./changes.ts";
import type { EventId, EventTarget, GridEvent } from "./event.ts";
import {
  decodeEvent,
  decodeEventId,
  encodeEvent,
  encodeEventId,
  readTarget,
  readTexts,
  writeTarget,
  writeTexts,
} from "./event.ts";

/** The events `first` to `last`, inclusive, that have the same `order`. */
export interface EventRange extends Pick<EventId, "partition" | "order" | "replica"> {
  readonly first: number;
  readonly last: number;
}

/** An event whose delivery is abandoned, so that it becomes a dead letter. */
export interface DeadEvent {
  readonly id: EventId;
  readonly why: string;
}

/** A command that is decided in the partition's order of writes. */
export type OutboxCommand =
  /** Sets the trigger rules that apply to all later writes; see rules.ts. */
  | { readonly kind: "rules"; readonly text: string }
  /** Reports that a function has ended, which can fire triggers. */
  | {
      readonly kind: "ended";
      readonly object: string | undefined;
      readonly depth: number;
      readonly end: FunctionEnd;
    }
  /**
   * Deletes the events that their targets have acknowledged, turns undeliverable events into dead
   * letters, and deletes evicted records.
   */
  | {
      readonly kind: "settle";
      readonly acknowledged: readonly EventRange[];
      readonly dead: readonly DeadEvent[];
      readonly evicted: readonly EventRange[];
    }
  /**
   * Records that a timer was due at `dueMs`, and appends an event for its target. Without a target,
   * the command only starts the timer. A repeated or late command has no effect.
   */
  | {
      readonly kind: "timer";
      readonly name: string;
      readonly dueMs: number;
      readonly target: EventTarget | undefined;
    }
  /** Removes a timer that no longer exists. */
  | { readonly kind: "no-timer"; readonly name: string }
  /** A durable call was given up. Occurs only with the command that ends that call. */
  | { readonly kind: "dead-call"; readonly event: GridEvent; readonly why: string }
  /** Replaces a dead letter with a new event. A repeated command has no effect. */
  | { readonly kind: "revive"; readonly id: EventId };

const KINDS = ["rules", "ended", "settle", "timer", "no-timer", "dead-call", "revive"] as const;
const HAS_OBJECT = 1;
const HAS_PAYLOAD = 2;
const HAS_FAILED = 4;

/** Groups the event ids into the fewest possible ranges. */
export function eventRanges(ids: readonly EventId[]): readonly EventRange[] {
  const sorted = [...ids].sort((a, b) => {
    const isOther = a.order - b.order || a.partition - b.partition;
    return isOther || compareText(a.replica ?? "", b.replica ?? "") || a.n - b.n;
  });
  const ranges: EventRange[] = [];
  for (const { n, ...of } of sorted) {
    const before = ranges.at(-1);
    const isNext =
      before?.partition === of.partition &&
      before.order === of.order &&
      before.replica === of.replica &&
      before.last + 1 === n;
    if (isNext) ranges[ranges.length - 1] = { ...before, last: n };
    else ranges.push({ ...of, first: n, last: n });
  }
  return ranges;
}

/** Encodes an outbox command. */
export function encodeOutboxCommand(command: OutboxCommand): Uint8Array {
  const writer = new ByteWriter();
  writer.byte(KINDS.indexOf(command.kind));
  switch (command.kind) {
    case "rules":
      writer.text(command.text);
      break;
    case "ended":
      writeEnd(writer, command);
      break;
    case "settle":
      writeRanges(writer, command.acknowledged);
      writer.varint(command.dead.length);
      for (const { id, why } of command.dead) {
        writer.varint(id.partition);
        writer.varint(id.order);
        writer.varint(id.n);
        writer.text(why);
      }
      writeRanges(writer, command.evicted);
      break;
    case "timer":
      writer.text(command.name);
      writer.varint(command.dueMs);
      writer.byte(command.target === undefined ? 0 : 1);
      if (command.target !== undefined) writeTarget(writer, command.target);
      break;
    case "no-timer":
      writer.text(command.name);
      break;
    case "dead-call":
      writer.text(command.why);
      writer.bytes(encodeEvent(command.event));
      break;
    case "revive":
      writer.bytes(encodeEventId(command.id));
      break;
    default:
      assertNever(command);
  }
  return writer.finish();
}

/** Decodes an outbox command; undefined if the bytes are malformed. */
export function decodeOutboxCommand(bytes: Uint8Array): OutboxCommand | undefined {
  const reader = new ByteReader(bytes);
  const kind = KINDS[reader.byte()];
  if (kind === undefined) return undefined;
  const command = readCommand(reader, kind);
  return reader.failed || reader.remaining > 0 ? undefined : command;
}

function readCommand(reader: ByteReader, kind: OutboxCommand["kind"]): OutboxCommand | undefined {
  switch (kind) {
    case "rules":
      return { kind, text: readText(reader) };
    case "ended":
      return readEnd(reader);
    case "settle":
      return {
        kind,
        acknowledged: readRanges(reader),
        dead: readDead(reader),
        evicted: readRanges(reader),
      };
    case "timer": {
      const name = readText(reader);
      const dueMs = reader.varint();
      return { kind, name, dueMs, target: reader.bool() ? readTarget(reader) : undefined };
    }
    case "no-timer":
      return { kind, name: readText(reader) };
    case "dead-call": {
      const why = readText(reader);
      const event = reader.bytes(reader.remaining);
      return reader.failed ? undefined : { kind, why, event: decodeEvent(event) };
    }
    case "revive": {
      const id = decodeEventId(reader.bytes(reader.remaining));
      return id && { kind, id };
    }
    default:
      return assertNever(kind);
  }
}

function writeEnd(writer: ByteWriter, command: Extract<OutboxCommand, { kind: "ended" }>): void {
  const { object, depth, end } = command;
  writer.byte(
    (object === undefined ? 0 : HAS_OBJECT) |
      (end.payload === undefined ? 0 : HAS_PAYLOAD) |
      (end.failed ? HAS_FAILED : 0),
  );
  if (object !== undefined) writer.text(object);
  writer.varint(depth);
  writer.text(end.fn);
  writeTexts(writer, end.context);
  if (end.payload !== undefined) writer.bytes(end.payload);
}

function readEnd(reader: ByteReader): OutboxCommand {
  const flags = reader.byte();
  const object = (flags & HAS_OBJECT) === 0 ? undefined : readText(reader);
  const depth = reader.varint();
  const fn = readText(reader);
  const context = readTexts(reader);
  const payload = (flags & HAS_PAYLOAD) === 0 ? undefined : reader.bytes(reader.remaining).slice();
  const failed = (flags & HAS_FAILED) > 0;
  return { kind: "ended", object, depth, end: { fn, failed, context, payload } };
}

function writeRanges(writer: ByteWriter, ranges: readonly EventRange[]): void {
  writer.varint(ranges.length);
  for (const { partition, order, first, last } of ranges) {
    for (const number of [partition, order, first, last]) writer.varint(number);
  }
}

function readRanges(reader: ByteReader): readonly EventRange[] {
  return readList(reader, () => {
    const partition = reader.varint();
    const order = reader.varint();
    return { partition, order, first: reader.varint(), last: reader.varint() };
  });
}

function readDead(reader: ByteReader): readonly DeadEvent[] {
  return readList(reader, () => {
    const partition = reader.varint();
    const order = reader.varint();
    const id = { partition, order, n: reader.varint() };
    return { id, why: readText(reader) };
  });
}

function readList<T>(reader: ByteReader, read: () => T): readonly T[] {
  const items: T[] = [];
  for (let count = reader.varint(); count > 0 && !reader.failed; count -= 1) items.push(read());
  return items;
}

function readText(reader: ByteReader): string {
  return reader.text(reader.remaining);
}
