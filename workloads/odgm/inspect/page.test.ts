// Listings, ids and counts of one partition whose records are in memory.
import { describe, expect, it } from "@jest/globals";

import { assert } from "#api/base/index.ts";
import { CALL_KINDS, CALL_STATES } from "#api/workload/oaas/calls/call-inspection.ts";
import { encodeStepRecord } from "#api/workload/oaas/calls/step-records.ts";
import { Outbox } from "#workloads/core/grid/events/index.ts";
import type { InvocationCommand } from "#workloads/core/grid/invocations/index.ts";
import {
  findPendingCall,
  laterId,
  letterCommand,
  queueLater,
  RecordLayer,
  runInvocation,
} from "#workloads/core/grid/invocations/index.ts";
import type { RecordReader } from "#workloads/core/grid/moves/index.ts";
import { scopedKey } from "#workloads/platform/hash/index.ts";

import { FailedAttempts } from "../invoke/durable/failed-attempts.ts";
import type { InvocationProposal } from "../shards/invocations.ts";
import { countPartition } from "./census.ts";
import { findCall, findShown, parseCallId } from "../invoke/call-ids.ts";
import { waitsOf } from "./describe-waits.ts";
import { LETTERS_BYTES_MAX, trimLetters } from "./letter-limits.ts";
import { FIRST_POSITION, PAGE_WORK_MAX, readPage, type Position } from "./page.ts";
import type { LedPartition } from "./partition.ts";
import type { CallFilter } from "./sections.ts";
import { steer } from "./cancel-retry.ts";

const NOW_MS = 100_000;
const HOUR_MS = 3_600_000;
const NOTHING: RecordReader = { number: 0, get: () => undefined, scan: () => [] };
const ALL: CallFilter = { object: "", fn: "", states: CALL_STATES, kinds: CALL_KINDS };

class Partition {
  readonly records = new RecordLayer(NOTHING);
  readonly at = {
    host: {
      durable: { runningFingerprint: () => undefined },
      queue: { pauseMsOf: () => 0 },
      failures: new FailedAttempts(() => undefined),
      time: { clock: { nowMs: () => NOW_MS } },
    },
    collection: { name: "shop.Cart", refusalAt: () => undefined },
    shard: { partition: 0 },
    invocations: {
      reader: this.records,
      run: ({ command }: InvocationProposal) => this.run(command),
    },
    dispatcher: { deliveries: () => [] },
  } as unknown as LedPartition;

  /** Applies a command without the sweep, whose scan is slow on these records. */
  run(command: InvocationCommand, nowMs = NOW_MS): void {
    const { records } = this;
    const writer = { ...NOTHING, get: records.get.bind(records), set: records.set.bind(records) };
    runInvocation(command, writer, nowMs);
  }

  later(object: string, name: string, afterMs: number, request = new Uint8Array(0)): string {
    queueLater([{ name, afterMs, request }], { object, slot: 0 }, this.records, NOW_MS);
    return laterId(object, name);
  }

  pages(filter: Partial<CallFilter>, limit = 1_000) {
    const pages = [];
    for (let from: Position | undefined = FIRST_POSITION; from !== undefined;) {
      const page = readPage(this.at, { filter: { ...ALL, ...filter }, from, limit });
      pages.push(page);
      from = page.next;
    }
    return pages;
  }

  find(id: string | undefined, object: string) {
    const address = parseCallId(id ?? "", object);
    assert(address !== undefined, "an id");
    return findCall(this.records, address, NOW_MS);
  }

  queue(object: string, id: string, atMs: number): void {
    const work = { onObject: true, request: new Uint8Array(0) };
    this.run({ kind: "open", id, object, work, fn: "f", fingerprint: "", slot: 0, ttlMs: 1 }, atMs);
  }
}

describe("with many waiting alarms", () => {
  const ALARMS = 2.5 * PAGE_WORK_MAX;
  const partition = new Partition();
  for (let at = 0; at < ALARMS; at += 1) partition.later(`cart-${at}`, "alarm remind", HOUR_MS);
  const id = partition.later("cart-7", "send 1", 0);
  for (let at = 0; at < 11; at += 1) partition.run({ kind: "start", id, atMs: NOW_MS });

  it("lists every call once", () => {
    const calls = partition.pages({}).flatMap((page) => page.calls);
    const names = new Set(calls.map(({ kind, objectId }) => `${kind} ${objectId}`));
    expect([calls.length, names.size]).toEqual([ALARMS + 1, ALARMS + 1]);
  });

  it("reads none of them for another object, for failing calls or for the counts", () => {
    expect(partition.pages({ object: "cart-7" })).toMatchObject([
      { work: 3, calls: [{ kind: "alarm", name: "remind", state: "waiting" }, { kind: "send" }] },
    ]);
    expect(partition.pages({ states: ["failing"] })).toMatchObject([
      { work: 1, calls: [{ attempts: 11 }] },
    ]);
    expect(countPartition(partition.at)).toMatchObject({ work: 1, health: { failing: 1 } });
  });

  it("ends a page that finds nothing after bounded work", () => {
    expect(partition.pages({ fn: "other" }).map(({ work }) => work)).toEqual([2_000, 2_000, 1_001]);
  });
});

it("keeps the keys of other objects out of the cursors of an object", () => {
  const partition = new Partition();
  for (let at = 0; at < PAGE_WORK_MAX + 9; at += 1)
    partition.queue("other", `secret-${at}`, Math.floor(at / 3));
  for (const key of ["a", "b"]) partition.queue("mine", key, NOW_MS);
  const pages = partition.pages({ object: "mine" }, 1);
  expect(pages.map(({ calls }) => calls.length)).toEqual([0, 1, 1]);
  expect(pages.map(({ next }) => Buffer.from(next?.name ?? []).toString()).join()).not.toContain(
    "s",
  );
});

it("skips the alarms of other objects that are due in one millisecond", () => {
  const partition = new Partition();
  for (let at = 0; at < 2 * PAGE_WORK_MAX; at += 1) partition.later(`cart-${at}`, "alarm a", 0);
  for (const key of ["a", "z"]) partition.queue("mine", key, NOW_MS);
  const pages = partition.pages({ object: "mine" });
  expect(pages.flatMap(({ calls }) => calls)).toHaveLength(2);
  expect(Math.max(...pages.map(({ work }) => work))).toBe(PAGE_WORK_MAX);
  expect(pages.map(({ next }) => Buffer.from(next?.name ?? []).toString()).join()).not.toContain(
    "cart",
  );
});

it("finds a call only under its object, and not after it was replaced", () => {
  const partition = new Partition();
  partition.later("a", "alarm remind", HOUR_MS, Uint8Array.of(1));
  partition.queue("a", "key", NOW_MS);
  const [queued, alarm] = partition.pages({}).flatMap(({ calls }) => calls.map(({ id }) => id));
  for (const id of [queued, alarm]) {
    expect(["a", "b", ""].map((object) => partition.find(id, object)?.kind)).toEqual([
      "pending",
      undefined,
      undefined,
    ]);
  }
  partition.later("a", "alarm remind", HOUR_MS, Uint8Array.of(2));
  expect(partition.find(alarm, "a")).toBeUndefined();
});

it.each([
  [1_003, 0, 1_000],
  [44, 400_000, Math.floor(LETTERS_BYTES_MAX / 400_000)],
])("keeps the newest of %d letters of %d bytes", (count, bytes, want) => {
  const partition = new Partition();
  const id = partition.later("a", "send 1", 0, new Uint8Array(bytes));
  const call = findPendingCall(partition.records, id);
  assert(call !== undefined, "a send");
  const letters = Array.from({ length: count }, (_, at) =>
    letterCommand(
      { id, call: { ...call, fn: "queued" }, steps: [], why: "" },
      new Uint8Array(0),
      at,
    ),
  );
  for (const letter of letters) partition.run(letter);
  expect(trimLetters(partition.at).hasDeleted).toBe(true);
  const kept = letters
    .slice(-want)
    .map((letter) => letter.id)
    .reverse();
  expect(trimLetters(partition.at)).toMatchObject({ kept, hasDeleted: false });
});

it("shows a dead durable call that has only its summary, and refuses to retry it", async () => {
  const partition = new Partition();
  const target = { cls: "shop.Cart", partition: 0, object: "a", fn: "pay", options: {} };
  const context = { invocation_id: "k", attempts: "300" };
  const about = { object: "a", fn: "pay", key: undefined, payload: undefined, context, target };
  const event = { ...about, kind: "Failed" as const, depth: 0, atMs: 0 };
  const command = { kind: "dead-call" as const, why: "SYSTEM_ERROR: down", event };
  new Outbox().run(command, { index: 1, timeMs: 0 }, partition.records, () => undefined);
  const [call] = partition.pages({}).flatMap(({ calls }) => calls);
  expect(call).toMatchObject({ kind: "durable", state: "dead", attempts: 300 });
  const found = partition.find(call?.id, "a");
  assert(found?.kind === "dead-event", "a dead letter");
  await expect(steer(partition.at, found, "retry")).rejects.toMatchObject({
    code: "NOT_RETRYABLE",
  });
});

it("shows an alarm as waiting that has got the start of the one it replaced", () => {
  const partition = new Partition();
  partition.run({ kind: "start", id: partition.later("a", "alarm remind", HOUR_MS), atMs: 0 });
  expect(partition.pages({})).toMatchObject([{ calls: [{ state: "waiting", attempts: 0 }] }]);
});

it("counts large dead events with bounded work, and cuts the name of its example", () => {
  const { records, at } = new Partition();
  const target = { cls: "shop.Cart", partition: 0, object: "a", fn: "f".repeat(999), options: {} };
  const payload = new Uint8Array(64 * 1024);
  const about = { object: "a", fn: "pay", key: undefined, payload, context: {}, target };
  const event = { ...about, kind: "Failed" as const, depth: 0, atMs: 0 };
  const command = { kind: "dead-call" as const, why: "", event };
  for (let index = 1; index <= 400; index += 1) {
    new Outbox().run(command, { index, timeMs: 0 }, records, () => undefined);
  }
  const { work, health } = countPartition(at);
  expect(work).toBeLessThan((1.1 * LETTERS_BYTES_MAX) / 1024);
  expect(health.deadLetters).toBeGreaterThan(200);
  expect(health.exampleFunction.length).toBeLessThan(200);
});

describe("with many sleeping workflows", () => {
  const SLEEPERS = 1.5 * PAGE_WORK_MAX;
  const partition = new Partition();
  const begin = (id: string, object: string): void => {
    const work = { onObject: true, request: new Uint8Array(0) };
    const head = { id, object, work, fn: "nap", fingerprint: "", slot: 0, ttlMs: 1, depth: 0 };
    partition.run({ kind: "accept", ...head, origin: "client", workflow: true, begins: true });
  };
  for (let at = 0; at < SLEEPERS; at += 1) {
    const suspension = {
      kind: "sleep",
      name: "nap",
      atMs: 0,
      afterMs: 1 + at,
      version: 0,
    } as const;
    begin(`nap-${at}`, `bed-${at >> 1}`);
    partition.run({ kind: "suspend", id: `nap-${at}`, attempt: 1, suspension });
  }
  begin("parked", "bed-7");
  const failure = { why: "CODE_CHANGED: nap has returned" };
  partition.run({ kind: "retry", id: "parked", attempt: 1, dueMs: NOW_MS + HOUR_MS, failure });

  it("counts a parked workflow that is due after all of them", () => {
    const health = { failing: 1, exampleCode: "CODE_CHANGED" };
    expect(countPartition(partition.at)).toMatchObject({ work: 1, health });
  });

  it("lists every call once", () => {
    const calls = partition.pages({}).flatMap((page) => page.calls);
    expect([calls.length, new Set(calls.map(({ id }) => id)).size]).toEqual([
      SLEEPERS + 1,
      SLEEPERS + 1,
    ]);
  });

  it("reads only the sleepers of the object that is listed", () => {
    const pages = partition.pages({ object: "bed-7" }, 1);
    expect(pages.flatMap(({ calls }) => calls.map(({ state }) => state))).toEqual([
      "failing",
      "waiting",
      "waiting",
    ]);
    expect(Math.max(...pages.map(({ work }) => work))).toBe(2);
  });
});

it.each([
  ["an open", "key"],
  ["a protected", scopedKey({ callerId: "class:team/trips.Tour" }, "key")],
])("links to a child in %s package, only for reading and under its object", (_what, id) => {
  const partition = new Partition();
  const work = { onObject: true, request: new Uint8Array(0) };
  const head = { id, object: "anna", work, fn: "pay", fingerprint: "", slot: 0, ttlMs: 1 };
  partition.run({ kind: "accept", ...head, depth: 0, begins: true });
  const facts = { of: "$a.1.1", target: "shop.Cart/0/anna", method: "pay", key: "key" };
  const result = encodeStepRecord({ ...facts, kind: "started", note: "", json: "null" });
  const [wait] = waitsOf([{ name: "$start", result }], { namespace: "team", cls: "trips.Tour" });
  const address = parseCallId(wait?.child?.link ?? "", "anna");
  assert(address !== undefined, "a link");
  expect(findShown(partition.records, address, NOW_MS)).toMatchObject({ kind: "pending", id });
  expect(findShown(partition.records, { ...address, object: "ben" }, NOW_MS)).toBeUndefined();
  expect(findCall(partition.records, address, NOW_MS)).toBeUndefined();
});
