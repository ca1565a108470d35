// Tests the stored invocations of a partition, command by command.
import { describe, expect, it } from "@jest/globals";

import type { RecordReader } from "#workloads/core/grid/moves/index.ts";

import type { InvocationCommand, InvocationOutcome } from "./commands.ts";
import {
  decodeInvocationCommand,
  decodeInvocationOutcome,
  encodeInvocationCommand,
  encodeInvocationOutcome,
} from "./commands.ts";
import {
  findInvocation,
  hasExpired,
  isCurrentAttempt,
  isDue,
  isInvocationRecord,
  runInvocation,
  slotOfInvocationRecord,
  waitingInvocations,
} from "./index.ts";
import { RESULT_BYTES_MAX, type InvocationResult } from "./invocation.ts";
import { laterId, queueLater } from "./later.ts";
import { RecordLayer } from "./layer.ts";

const NOTHING: RecordReader = { number: 3, get: () => undefined, scan: () => [] };
const call = { fingerprint: "f", slot: 9, fn: "pay", object: "cart", ttlMs: 1_000 };
const open = { kind: "open" as const, id: "a", ...call, work: undefined };
const queue = { ...open, work: { onObject: true, request: Buffer.from("request") } };
const paid: InvocationResult = { kind: "answered", response: Buffer.from("paid") };

/** A partition whose log is these commands. */
class Partition {
  readonly records = new RecordLayer(NOTHING);
  nowMs = 10_000;

  run(command: InvocationCommand): InvocationOutcome {
    const logged = decodeInvocationCommand(encodeInvocationCommand(command));
    const outcome = runInvocation(logged, this.records, this.nowMs);
    expect(decodeInvocationOutcome(encodeInvocationOutcome(outcome))).toEqual(outcome);
    return outcome;
  }

  end(attempt: number, result = paid): InvocationOutcome {
    return this.run({ kind: "end", id: "a", attempt, result });
  }

  find(id = "a") {
    return findInvocation(this.records, id, this.nowMs);
  }

  get kept() {
    return [...this.records.scan({ start: new Uint8Array(1), end: new Uint8Array([255]) })];
  }
}

describe("an invocation that comes again", () => {
  it("is answered with the result that it had", () => {
    const partition = new Partition();
    expect(partition.run(open)).toEqual({ kind: "begun", attempt: 1 });
    expect(partition.find()).toMatchObject({ state: "running", fn: "pay", object: "cart" });
    expect(partition.end(1)).toEqual({ kind: "done" });
    expect(partition.run(open)).toEqual({ kind: "known" });
    expect(partition.find()).toMatchObject({ state: "ended", result: paid, atMs: 10_000 });
  });

  it("begins again if it never ended, and the earlier attempt can no longer end it", () => {
    const partition = new Partition();
    partition.run(open);
    expect(partition.run(open)).toEqual({ kind: "begun", attempt: 2 });
    expect(isCurrentAttempt(partition.records, { id: "a", attempt: 1 }, 10_000)).toBe(false);
    expect(partition.end(1)).toEqual({ kind: "superseded" });
    expect(partition.find()?.state).toBe("running");
    expect(partition.end(2)).toEqual({ kind: "done" });
    expect(partition.end(2)).toEqual({ kind: "superseded" });
  });

  it("is refused as reused if another request has its id", () => {
    const partition = new Partition();
    partition.run(open);
    expect(partition.run({ ...open, fingerprint: "g" })).toEqual({ kind: "reused" });
    partition.end(1);
    expect(partition.run({ ...open, fingerprint: "g" })).toEqual({ kind: "reused" });
  });

  it("finds the result for its time after the end, and nothing is left of it then", () => {
    const partition = new Partition();
    partition.run(open);
    partition.nowMs += 900;
    partition.end(1);
    partition.nowMs += 999;
    expect(partition.run(open)).toEqual({ kind: "known" });
    expect(hasExpired(partition.records, partition.nowMs)).toBe(false);
    partition.nowMs += 1;
    expect(partition.find()).toBeUndefined();
    expect(hasExpired(partition.records, partition.nowMs)).toBe(true);
    partition.run({ kind: "sweep" });
    expect(partition.kept).toEqual([]);
    expect(partition.run(open)).toEqual({ kind: "begun", attempt: 1 });
  });

  it("begins for the first time if nobody knows what came of it", () => {
    const partition = new Partition();
    partition.run(open);
    partition.run(open);
    expect(partition.run({ kind: "drop", id: "a", attempt: 1 })).toEqual({ kind: "superseded" });
    expect(partition.run({ kind: "drop", id: "a", attempt: 2 })).toEqual({ kind: "done" });
    expect(partition.kept).toEqual([]);
    partition.run(queue);
    partition.run({ kind: "start", id: "a", atMs: 10_000 });
    expect(partition.run({ kind: "drop", id: "a", attempt: 1 })).toEqual({ kind: "superseded" });
  });

  it("learns that its answer was too large to be stored", () => {
    const partition = new Partition();
    partition.run(open);
    const bytes = RESULT_BYTES_MAX + 1;
    partition.end(1, { kind: "answered", response: new Uint8Array(bytes) });
    expect(partition.find()?.result).toEqual({ kind: "too-large", bytes });
  });
});

describe("an asynchronous invocation", () => {
  it("is queued, begins, and is listed until it has ended", () => {
    const partition = new Partition();
    expect(partition.run(queue)).toEqual({ kind: "queued" });
    partition.nowMs += 5;
    partition.run({ ...queue, id: "0" });
    expect(partition.run(queue)).toEqual({ kind: "known" });
    const waiting = waitingInvocations(partition.records, 9);
    expect(waiting).toEqual([
      { id: "a", atMs: 10_000 },
      { id: "0", atMs: 10_005 },
    ]);
    expect(partition.run({ kind: "start", id: "a", atMs: 10_000 })).toMatchObject({ attempt: 1 });
    expect(partition.find()).toMatchObject({ state: "running", work: queue.work });
    expect(partition.run(open)).toEqual({ kind: "known" });
    expect(waitingInvocations(partition.records, 1)).toEqual([{ id: "a", atMs: 10_000 }]);
    partition.end(1);
    expect(partition.find()).toMatchObject({ state: "ended", work: undefined, result: paid });
    expect(waitingInvocations(partition.records, 9)).toEqual([{ id: "0", atMs: 10_005 }]);
  });

  it("does not expire before it was carried out", () => {
    const partition = new Partition();
    partition.run(queue);
    partition.nowMs += 1_000_000;
    partition.run({ kind: "sweep" });
    expect(partition.run({ kind: "start", id: "a", atMs: 10_000 })).toMatchObject({ attempt: 1 });
    partition.nowMs += 1_000_000;
    partition.end(1, { kind: "failed", code: 14, reason: "R", message: "m" });
    expect(partition.find()?.result).toMatchObject({ kind: "failed", reason: "R" });
  });

  it("that ended while its slot moved is taken off the list where it has come to", () => {
    const partition = new Partition();
    partition.run(queue);
    const [listed] = partition.kept.filter(({ key }) => key[5] === 18);
    partition.run({ kind: "start", id: "a", atMs: 10_000 });
    partition.end(1);
    partition.records.set(listed?.key ?? new Uint8Array(), listed?.value);
    expect(partition.run({ kind: "start", id: "a", atMs: 10_000 })).toEqual({
      kind: "superseded",
    });
    expect(waitingInvocations(partition.records, 9)).toEqual([]);
  });
});

it("every record of an invocation says with which slot it moves", () => {
  const partition = new Partition();
  partition.run(open);
  partition.run({ ...queue, id: "b" });
  const slots = partition.kept.map(({ key, value }) => [
    isInvocationRecord(key),
    slotOfInvocationRecord(key, value),
  ]);
  expect(slots).toEqual([9, 9, 9, { last: 9 }].map((slot) => [true, slot]));
});

it("keeps the time of an alarm that gets the start of the one that it has replaced", () => {
  const partition = new Partition();
  const { records, nowMs } = partition;
  const alarm = { name: "alarm close", afterMs: 3_600_000, request: Buffer.from("request") };
  const id = laterId(call.object, alarm.name);
  queueLater([alarm], { object: call.object, slot: call.slot }, records, nowMs);
  partition.run({ kind: "start", id, atMs: nowMs });
  const stored = partition.find(id);
  expect([nowMs, nowMs + alarm.afterMs].map((atMs) => stored && isDue(stored, atMs))).toEqual([
    false,
    true,
  ]);
});
