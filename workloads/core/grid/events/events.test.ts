// Tests which changes fire which events, their storage in an outbox, and their encoding.
import { describe, expect, it } from "@jest/globals";
import { create, toBinary } from "@bufbuild/protobuf";

import { ObjectEventSchema } from "#api/gen/oprc-data_pb.ts";
import type { ClassBody, Trigger } from "#api/oaas/v1alpha1/index.ts";
import type { ObjectWrite, StoreItem, StoreRange } from "#workloads/core/grid/store/index.ts";
import { compareBytes } from "#workloads/core/grid/store/index.ts";

import { eventRecord } from "./event.ts";
import type { EntriesBefore, OutboxCommand, OutboxWriter } from "./index.ts";
import {
  changesOf,
  decodeOutboxCommand,
  encodeOutboxCommand,
  entriesBefore,
  EVENT_RECORD,
  eventDepth,
  eventInfo,
  eventPayload,
  eventRanges,
  eventTrace,
  EVENTS_PER_WRITE_MAX,
  isEventPayload,
  Outbox,
  readDeadLetters,
  readEvents,
  readTimers,
  parseRules,
  rulesText,
} from "./index.ts";

/** Holds the records of an outbox in memory. */
class Records implements OutboxWriter {
  readonly number = 7;
  readonly #items = new Map<string, StoreItem>();

  get(key: Uint8Array): StoreItem | undefined {
    return this.#items.get(key.join());
  }

  *scan({ start, end }: StoreRange): Iterable<StoreItem> {
    const items = [...this.#items.values()].sort((a, b) => compareBytes(a.key, b.key));
    for (const item of items) {
      if (compareBytes(item.key, start) >= 0 && compareBytes(item.key, end) < 0) yield item;
    }
  }

  set(key: Uint8Array, value: Uint8Array | undefined): void {
    if (value === undefined) this.#items.delete(key.join());
    else this.#items.set(key.join(), { key, value, index: 0 });
  }
}

function entries(...keys: string[]): EntriesBefore {
  return { has: (key) => keys.includes(key), keys: () => keys };
}

function mutation(sets: string[], deletes: string[] = []): ObjectWrite {
  const value = new Uint8Array(0);
  return {
    kind: "mutate",
    id: "x",
    sets: sets.map((key) => ({ key, value })),
    deletes,
    create: true,
  };
}

function trigger(name: string, source: Trigger["source"], target = {}): Trigger {
  return { name, source, target: { function: name, ...target } };
}

const ALL: Trigger["source"]["events"] = ["Created", "Updated", "Deleted"];
const at = { index: 5, timeMs: 1_000 };
const none = (): undefined => undefined;

function outboxOf(body: ClassBody): Outbox {
  const outbox = new Outbox();
  outbox.setRules(rulesText("shop.Cart", body));
  return outbox;
}

describe("what a write does to the entries", () => {
  const before = entries("a", "b");
  const cases: readonly [string, ObjectWrite, string[]][] = [
    ["sets", mutation(["a", "c", "c"]), ["a Updated", "c Created"]],
    ["deletes", mutation([], ["a", "z"]), ["a Deleted"]],
    ["deletes what it sets", mutation(["b", "c"], ["b", "c"]), ["b Deleted"]],
    ["deletes all", { kind: "delete", id: "x" }, ["a Deleted", "b Deleted"]],
  ];
  it.each(cases)("%s", (_name, write, want) => {
    expect(changesOf(before, write).map(({ key, kind }) => `${key} ${kind}`)).toEqual(want);
  });
});

it.each([true, false])("what has ended is no entry before a write, inline: %s", (isInline) => {
  const stored = ["brief", "long"].map((key) => ({ key, value: new Uint8Array(0) }));
  const record = {
    version: 3,
    tombstone: false,
    entryCount: 2,
    hasEvent: false,
    inline: isInline ? stored : undefined,
    expiry: { objectMs: 2_000, entries: new Map([["brief", 1_000]]) },
  };
  const reader = {
    record: () => record,
    entry: (_id: string, name: string) => stored.find(({ key }) => key === name)?.value,
    keys: () => stored.map(({ key }) => key),
    versionFloor: () => 0,
  };
  const seen = [999, 1_000, 2_000].map((nowMs) => {
    const before = entriesBefore(reader, "x", nowMs);
    return [[...before.keys()], before.has("brief"), before.has("long")];
  });
  expect(seen).toEqual([
    [["brief", "long"], true, true],
    [["long"], false, true],
    [[], false, false],
  ]);
});

describe("an outbox", () => {
  const seen = { before: entries("a"), triggers: undefined, depth: 2 };

  it("takes one event for each entry and target that listens", () => {
    const records = new Records();
    const outbox = outboxOf({
      triggers: [
        trigger("exact", { key: "a", events: ["Updated"] }),
        trigger("other", { key: "a", events: ["Created"] }),
        trigger("some", { key: "a*", events: ALL }, { object: "$source", class: "shop.Log" }),
      ],
    });
    outbox.appendForWrite({ ...seen, write: mutation(["a", "ab", "b"]) }, at, records);
    const found = readEvents(records, undefined, 10);
    expect(found.map(({ id, event }) => [id.n, event.target.fn, event.kind, event.key])).toEqual([
      [0, "exact", "Updated", "a"],
      [1, "some", "Updated", "a"],
      [2, "some", "Created", "ab"],
    ]);
    expect(found[1]).toMatchObject({
      id: { partition: 7, order: 5 },
      event: { depth: 3, atMs: 1_000, object: "x", target: { cls: "shop.Log", object: "x" } },
    });
  });

  it("takes those of the object's own triggers, where keys are meant as they are", () => {
    const target = { clsId: "shop.Log", partitionId: 3, fnId: "note", objectId: "log" };
    const triggers = toBinary(
      ObjectEventSchema,
      create(ObjectEventSchema, {
        dataTrigger: { "a*": { onUpdate: [target] }, a: { onUpdate: [target] } },
      }),
    );
    const records = new Records();
    outboxOf({}).appendForWrite({ ...seen, triggers, write: mutation(["a"]) }, at, records);
    const [first, ...others] = readEvents(records, undefined, 10);
    expect(first?.event.target).toEqual({
      cls: "shop.Log",
      partition: 3,
      object: "log",
      fn: "note",
      options: {},
    });
    expect(others).toEqual([]);
  });

  it("takes nothing where events are off", () => {
    const records = new Records();
    const triggers = [trigger("any", { key: "*", events: ALL })];
    const outbox = outboxOf({ triggers, events: { enabled: false } });
    expect(outbox.appendForWrite({ ...seen, write: mutation(["a"]) }, at, records)).toBe(false);
    expect(readEvents(records, undefined, 1)).toEqual([]);
  });

  it("calls each target once for a write with very many entries", () => {
    const records = new Records();
    const outbox = outboxOf({ triggers: [trigger("any", { key: "*", events: ALL })] });
    const keys = Array.from({ length: EVENTS_PER_WRITE_MAX }, (_, n) => `k${n}`);
    outbox.appendForWrite({ ...seen, write: mutation(["a", ...keys]) }, at, records);
    const found = readEvents(records, undefined, 1_000);
    expect(found.map(({ event }) => [event.kind, event.key, event.context["keys"]])).toEqual([
      ["Updated", "a", undefined],
      ["Created", undefined, String(EVENTS_PER_WRITE_MAX)],
    ]);
  });

  it("forgets what was taken and keeps what was given up until that is forgotten", () => {
    const records = new Records();
    const outbox = outboxOf({ triggers: [trigger("any", { key: "*", events: ALL })] });
    outbox.appendForWrite({ ...seen, write: mutation(["a", "b", "c"]) }, at, records);
    const [a, b, c] = readEvents(records, undefined, 3).map(({ id }) => id);
    if (a === undefined || b === undefined || c === undefined) throw new Error("three events");
    const settle = { kind: "settle", acknowledged: eventRanges([b, a]), evicted: [] } as const;
    outbox.run({ ...settle, dead: [{ id: c, why: "no" }] }, at, records, none);
    expect(readEvents(records, undefined, 3)).toEqual([]);
    // A repeated settlement by an earlier deliverer changes nothing.
    outbox.run({ ...settle, dead: [{ id: c, why: "again" }] }, at, records, none);
    expect(readDeadLetters(records, undefined, 3)).toMatchObject([{ id: c, why: "no" }]);
    const forget = { ...settle, acknowledged: [], dead: [], evicted: eventRanges([c]) };
    outbox.run(forget, at, records, none);
    expect(readDeadLetters(records, undefined, 3)).toEqual([]);
  });

  it("judges by the rules that it was given, also after a restart", () => {
    const records = new Records();
    const text = rulesText("shop.Cart", { triggers: [trigger("any", { key: "*", events: ALL })] });
    new Outbox().run({ kind: "rules", text }, at, records, none);
    const again = new Outbox();
    again.load(records);
    again.appendForWrite({ ...seen, write: mutation(["a"]) }, at, records);
    expect(readEvents(records, undefined, 2).map(({ id }) => id.order)).toEqual([5]);
  });

  it("puts what happens behind what has come with its slot, also after a restart", () => {
    const records = new Records();
    const triggers = [trigger("any", { key: "*", events: ALL })];
    const outbox = new Outbox();
    outbox.run({ kind: "rules", text: rulesText("shop.Cart", { triggers }) }, at, records, none);
    for (const order of [2 ** 40, 9]) {
      const id = { partition: 3, order, n: 0 };
      outbox.noteImported(eventRecord(records.number, EVENT_RECORD.waiting, id));
    }
    outbox.storeOrderBase(records);
    const again = new Outbox();
    again.load(records);
    outbox.appendForWrite({ ...seen, write: mutation(["a"]) }, { ...at, index: 6 }, records);
    again.appendForWrite({ ...seen, write: mutation(["a"]) }, { ...at, index: 7 }, records);
    const orders = readEvents(records, undefined, 3).map(({ id }) => id.order);
    expect(orders).toEqual([2 ** 40 + 6, 2 ** 40 + 7]);
  });

  it("lets a timer call once for each time that it was due", () => {
    const records = new Records();
    const outbox = outboxOf({});
    const target = { cls: "shop.Cart", partition: 0, object: undefined, fn: "tick", options: {} };
    const due = (dueMs: number, called = true): boolean =>
      outbox.run(
        { kind: "timer", name: "hourly", dueMs, target: called ? target : undefined },
        { index: dueMs, timeMs: dueMs },
        records,
        none,
      );
    expect([due(10, false), due(20), due(20), due(15), due(30)]).toEqual([
      ...[false, true, false, false, true],
    ]);
    expect(readTimers(records)).toEqual(new Map([["hourly", 30]]));
    outbox.run({ kind: "no-timer", name: "hourly" }, at, records, none);
    expect(readTimers(records).size).toBe(0);
  });
});

describe("commands", () => {
  const target = { cls: "a.B", partition: 2, object: "o", fn: "f", options: { x: "1" } };
  const end = { fn: "f", failed: true, context: { code: "é" }, payload: new Uint8Array([1, 2]) };
  const commands: readonly OutboxCommand[] = [
    { kind: "rules", text: "{}" },
    { kind: "ended", object: "o", depth: 3, end },
    {
      kind: "ended",
      object: undefined,
      depth: 0,
      end: { ...end, failed: false, payload: undefined },
    },
    {
      kind: "settle",
      acknowledged: [{ partition: 1, order: 2 ** 40, first: 0, last: 9 }],
      dead: [{ id: { partition: 1, order: 2, n: 3 }, why: "no" }],
      evicted: [],
    },
    { kind: "timer", name: "t", dueMs: 5, target },
    { kind: "timer", name: "t", dueMs: 5, target: undefined },
    { kind: "no-timer", name: "t" },
  ];
  it.each(commands)("$kind are read as they were written", (command) => {
    const bytes = encodeOutboxCommand(command);
    expect(decodeOutboxCommand(bytes)).toEqual(command);
    expect(decodeOutboxCommand(bytes.subarray(0, -1))).toBeUndefined();
  });
});

it("an event keeps its source partition after its slot has moved", () => {
  const records = new Records();
  const outbox = outboxOf({ triggers: [trigger("any", { key: "*", events: ALL })] });
  const write = mutation(["a"]);
  outbox.appendForWrite({ before: entries(), triggers: undefined, depth: 0, write }, at, records);
  const [stored] = readEvents(records, undefined, 1);
  if (stored === undefined) throw new Error("one event");
  const told = eventInfo({ cls: "shop.Cart" }, { ...stored, id: { ...stored.id, partition: 3 } });
  expect(told).toMatchObject({
    sourcePartitionId: 3,
    context: { event_id: "event-shop.Cart-3-5-0-rs" },
  });
});

it.each(["Json", "Protobuf"] as const)("recognizes the %s payload of an event", (format) => {
  const records = new Records();
  const outbox = outboxOf({ triggers: [trigger("any", { key: "*", events: ALL })] });
  const write = mutation(["a"]);
  outbox.appendForWrite({ before: entries(), triggers: undefined, depth: 0, write }, at, records);
  const payloads = readEvents(records, undefined, 1).map(
    (stored) => eventPayload({ cls: "shop.Cart" }, stored, { format, base64: String }).payload,
  );
  const others = ["", '{"cents":5}', "\n\0"].map((text) => Buffer.from(text));
  expect([...payloads, ...others].map(isEventPayload)).toEqual([true, false, false, false]);
});

describe("the trace of an event", () => {
  it("says its depth, also among what others have put there", () => {
    const trace = eventTrace("event-a", 4, (bytes) => BigInt(bytes.byteLength));
    expect(trace.traceparent).toMatch(/^00-[\da-f]{32}-[\da-f]{16}-01$/);
    expect(eventDepth({ ...trace })).toBe(4);
    expect(eventDepth({ tracestate: "vendor=x, oaas=d12,other=y" })).toBe(12);
    expect([{}, { tracestate: "notoaas=d3" }, { tracestate: "oaas=x" }].map(eventDepth)).toEqual([
      0, 0, 0,
    ]);
  });
});

it("a trigger calls a collection whose name has no package", () => {
  const target = { class: "audit", function: "note" };
  const triggers = [{ name: "t", source: { key: "k", events: [] }, target }];
  expect(parseRules(rulesText("shop.Cart", { triggers }))?.data[0]?.target.cls).toBe("audit");
});
