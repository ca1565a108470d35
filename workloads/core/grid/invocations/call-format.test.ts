// The records and commands of call format 2, through their encodings.
import { describe, expect, it } from "@jest/globals";

import { encodeStepRecord } from "#api/workload/oaas/calls/step-records.ts";

import type { InvocationCommand } from "./index.ts";
import {
  deadCallOf,
  decodeInvocationCommand,
  dueReceipts,
  encodeInvocationCommand,
  findByKey,
  findInvocation,
  finishedCallAt,
  finishedRange,
  hasExpired,
  hasLetter,
  holderOf,
  formatOfCommand,
  formatOfRecord,
  keyOfId,
  letterIdOf,
  readSteps,
  RecordLayer,
  refusalOfCommit,
  runInvocation,
  storedIdOf,
} from "./index.ts";

const YEAR_MS = 365 * 24 * 3_600_000;
const work = { onObject: true, request: Uint8Array.of(1) };
const oldHead = { fingerprint: "f", slot: 9, fn: "pay", object: "cart", ttlMs: 1_000 };
const head = { ...oldHead, origin: "client" as const };
const result = { kind: "answered" as const, response: Uint8Array.of(7) };
const refusal = { kind: "failed" as const, code: 9, reason: "CALL_CYCLE", message: "cycle" };
const accept = (id: string) =>
  ({ kind: "accept", id, ...head, work, depth: 0, begins: true, hold: true }) as const;
const start = (id: string) => ({ kind: "start", id, atMs: 0 }) as const;
const retry = (id: string, attempt: number) => ({ kind: "retry", id, attempt, dueMs: 1 }) as const;
const end = (id: string, attempt = 1) => ({ kind: "end", id, attempt, result }) as const;
const finish = (id: string, more = {}) =>
  ({ kind: "finish", keyed: { id, ...head, result, ...more } }) as const;

class Partition {
  readonly records = new RecordLayer({ number: 3, get: () => undefined, scan: () => [] });
  nowMs = 10_000;

  /** Returns the outcomes, separated by spaces. */
  run(...commands: readonly InvocationCommand[]): string {
    const { records, nowMs } = this;
    return commands
      .map((command) => decodeInvocationCommand(encodeInvocationCommand(command)))
      .map(
        (logged) =>
          refusalOfCommit(logged, "cart", records, nowMs) ?? runInvocation(logged, records, nowMs),
      )
      .map(({ kind }) => kind)
      .join(" ");
  }

  find(id: string) {
    return findInvocation(this.records, id, this.nowMs);
  }

  idOf(object: string, key: string): string {
    return storedIdOf(this.records, { object, key }, this.nowMs);
  }

  get holder() {
    return holderOf(this.records, "cart")?.id;
  }

  get kept() {
    return [...this.records.scan({ start: new Uint8Array(1), end: Uint8Array.of(255) })];
  }

  passYear(): void {
    this.nowMs += YEAR_MS;
    this.run({ kind: "sweep" });
  }
}

describe("a key", () => {
  it("is finished once", () => {
    const partition = new Partition();
    expect(partition.run(finish("a"), finish("a"), finish("a", { fingerprint: "g" }))).toBe(
      "done known reused",
    );
    expect(partition.find("a")).toMatchObject({ ...head, state: "ended", result });
    partition.passYear();
    expect(partition.kept).toEqual([]);
  });

  it("is either sealed or committed", () => {
    const partition = new Partition();
    const seal = (id: string) => ({ kind: "seal", id, ...head, result: refusal }) as const;
    const open = { kind: "open", id: "c", ...head, work: undefined } as const;
    expect(partition.run(seal("a"), finish("a"), accept("a"))).toBe("done known known");
    expect(partition.run(finish("b"), seal("b"))).toBe("done known");
    expect(partition.run(open, seal("c"), end("c"))).toBe("begun done superseded");
    expect(["a", "b", "c"].map((id) => partition.find(id)?.result)).toEqual([
      refusal,
      result,
      refusal,
    ]);
  });

  it("belongs to its object, and is also found without it", () => {
    const partition = new Partition();
    const objects = ["a b c", "cart"];
    const ids = objects.map((object) => partition.idOf(object, "k"));
    expect(partition.run(...ids.map((id, at) => finish(id, { object: objects[at] })))).toBe(
      "done done",
    );
    expect(ids.map(keyOfId)).toEqual(["k", "k"]);
    const found = ["", "cart", "other"].map(
      (object) => findByKey(partition.records, { object, key: "k" }, 0)?.call.object,
    );
    expect(found).toEqual([...objects, undefined]);
  });

  it("keeps its record of format 1, even one that the leader had not applied", () => {
    const partition = new Partition();
    const early = partition.idOf("cart", "k");
    partition.run({ kind: "open", id: "k", ...oldHead, work });
    expect(partition.run(finish(early), accept(early))).toBe("superseded superseded");
    expect([partition.idOf("cart", "k"), partition.idOf("other", "k")]).toEqual(["k", "k\nother"]);
  });
});

describe("a holder", () => {
  it("keeps other methods out until it ends, at no cost to their attempts", () => {
    const partition = new Partition();
    const open = { kind: "open", id: "c", ...head, work: undefined } as const;
    partition.run(open, accept("a"), retry("a", 1));
    expect(partition.run(accept("b"), start("b"), end("c"), { kind: "finish" })).toBe(
      "held held held held",
    );
    expect(partition.find("b")).toMatchObject({ state: "queued", attempt: 0 });
    expect(partition.run(start("a"), end("a", 2), finish("d"), start("b"))).toBe(
      "begun done done begun",
    );
    expect(partition.holder).toBe("b");
  });

  it("is released only by the attempt that made it one", () => {
    const partition = new Partition();
    partition.run(accept("a"), { ...retry("a", 1), releases: true });
    expect(partition.holder).toBeUndefined();
    partition.run(start("a"), start("a"), { ...retry("a", 3), releases: true });
    expect(partition.holder).toBe("a");
    partition.run({ kind: "cancel", id: "a", attempt: 3, atMs: 1, refusal });
    expect(partition.find("a")?.result).toEqual(refusal);
    partition.passYear();
    expect(partition.kept).toEqual([]);
  });

  it("admits a call, which holds the object until it has ended", () => {
    const partition = new Partition();
    partition.run(accept("a"), retry("a", 1));
    expect(
      partition.run({ ...finish("c"), admittedBy: "x" }, { ...finish("c"), admittedBy: "a" }),
    ).toBe("held done");
    expect(partition.run({ ...accept("b"), admittedBy: "a" }, start("a"), end("b"))).toBe(
      "begun held done",
    );
    expect(partition.holder).toBe("a");
  });
});

it("a receipt outlives its time until it is deleted", () => {
  const partition = new Partition();
  const { records } = partition;
  partition.run(finish("a", { owner: "send" }), { ...accept("b"), owner: "call" }, end("b"));
  expect(dueReceipts(records, partition.nowMs, 9)).toEqual([]);
  partition.passYear();
  const { nowMs } = partition;
  expect([partition.run(finish("a"), accept("b")), hasExpired(records, nowMs)]).toEqual([
    "known known",
    false,
  ]);
  const due = dueReceipts(records, nowMs, 9);
  expect(due.map(({ owner }) => owner)).toEqual(["send", "call"]);
  expect(dueReceipts(records, nowMs, 9, due[0])).toEqual(due.slice(1));

  const postponed = due.map((one) => ({ ...one, untilMs: nowMs + 1 }));
  partition.run({ kind: "receipts", receipts: postponed }, { kind: "receipts", receipts: due });
  expect([dueReceipts(records, nowMs, 9), partition.run(finish("a"))]).toEqual([[], "known"]);
  partition.run({ kind: "receipts", receipts: dueReceipts(records, nowMs + 1, 9) });
  expect(partition.kept).toEqual([]);
});

it("the last error is stored with the count of failures", () => {
  const partition = new Partition();
  const failure = { why: "DOWN: mail", report: "{}" };
  partition.run(accept("a"), { ...retry("a", 1), failure }, start("a"));
  partition.run({ ...retry("a", 2), failure: { why: "AWAY", counts: false } });
  expect(partition.find("a")?.lastError).toMatchObject({ why: "AWAY", count: 1 });
  partition.run({ kind: "open", id: "b", ...head, work }, start("b"), {
    kind: "drop",
    id: "b",
    attempt: 1,
    failure,
  });
  expect(partition.find("b")?.lastError).toEqual({ ...failure, atMs: partition.nowMs, count: 1 });
});

it("a dead letter is stored exactly if its call ends, and its retry holds anew", () => {
  const partition = new Partition();
  const { records } = partition;
  const id = partition.idOf("cart", "k");
  const step = (name: string) =>
    ({ kind: "step", id, attempt: 1, name, result: Uint8Array.of(1) }) as const;
  const letter = {
    why: "DOWN",
    diedAtMs: 5,
    shortRequest: Uint8Array.of(),
    requestSuffix: Uint8Array.of(2),
    forget: ["mail"],
  };
  partition.run(accept(id), step("charge"), step("mail"), { ...end(id, 2), letter });
  expect(hasLetter(records, { id, object: "cart" }, 0)).toBe(false);
  partition.run({ ...end(id), letter, failure: { why: "DOWN" } });
  expect([id, "other"].map((one) => hasLetter(records, { id: one, object: "cart" }, 0))).toEqual([
    true,
    false,
  ]);
  const letterId = letterIdOf(id, "cart", 5);
  expect(deadCallOf(partition.find(letterId))?.call.work?.request).toEqual(Uint8Array.of(1, 2));
  const calls = partition.kept.filter(({ key }) => key[5] === 16);
  expect(calls.map(({ key, value }) => formatOfRecord(key, value))).toEqual([2, 2]);

  expect(partition.run({ kind: "revive", id: letterId, isDurable: true }, start(id))).toBe(
    "done begun",
  );
  expect([partition.holder, partition.find(id)?.lastError?.count]).toEqual([id, 0]);
  expect(readSteps(records, id).map(({ name }) => name)).toEqual(["charge"]);
});

it("finished durable calls are listed by object, the newest first", () => {
  const partition = new Partition();
  for (const [id, object] of Object.entries({ a: "cart", b: "cart-2", c: "cart" })) {
    partition.nowMs += 1;
    partition.run({ ...accept(id), object }, end(id), finish(`plain-${id}`));
  }
  const { records, nowMs } = partition;
  const list = (object?: string) =>
    [...records.scan(finishedRange(records.number, object))].map(({ key }) =>
      finishedCallAt(records, key, nowMs),
    );
  expect(list().map((one) => `${one?.id} ${one?.call.endedAtMs}`)).toEqual([
    "c 10003",
    "a 10001",
    "b 10002",
  ]);
  expect(list("cart").map((one) => one?.id)).toEqual(["c", "a"]);
  partition.nowMs += YEAR_MS;
  partition.run(finish("a"));
  partition.passYear();
  expect(partition.kept).toEqual([]);
});

it("commands of format 1 leave only records of format 1", () => {
  const partition = new Partition();
  const commands = [
    { ...accept("a"), origin: undefined, hold: false },
    retry("a", 1),
    start("a"),
    end("a", 2),
  ];
  for (const command of commands) {
    partition.run(command);
    expect(formatOfCommand(command)).toBe(1);
    expect(partition.kept.some(({ key, value }) => formatOfRecord(key, value) > 1)).toBe(false);
  }
  expect([accept("a"), finish("a"), start("k\ncart")].map(formatOfCommand)).toEqual([2, 2, 2]);
});

it("a seed marks its call and its dead letter as format 3, and survives the retry of the letter", () => {
  const partition = new Partition();
  const seeded = { ...accept("a"), seed: "s" };
  partition.run(seeded, {
    ...end("a"),
    letter: { why: "DOWN", diedAtMs: 5, shortRequest: work.request },
  });
  const calls = partition.kept.filter(({ key }) => key[5] === 16);
  expect(calls.map(({ key, value }) => formatOfRecord(key, value))).toEqual([3, 3]);
  partition.run({ kind: "revive", id: letterIdOf("a", "cart", 5), isDurable: true });
  expect([formatOfCommand(seeded), partition.find("a")]).toMatchObject([
    3,
    { state: "queued", seed: "s" },
  ]);
});

it("stores two records with one command, and keeps only open starts in a large letter", () => {
  const partition = new Partition();
  const step = (name: string, bytes: number, of?: string) => {
    const record = { note: "", json: "1".repeat(bytes), of, key: of };
    return { name, result: encodeStepRecord({ ...record, kind: of ? "started" : "value" }) };
  };
  const record = { kind: "step", id: "a", attempt: 1 } as const;
  const both = { ...record, ...step("start 2", 1, "call 2"), earlier: step("call 1", 250_000) };
  partition.run(
    { ...accept("a"), seed: "s" },
    { ...record, ...step("start 1", 250_000, "call 1") },
    both,
  );
  expect([formatOfCommand(both), readSteps(partition.records, "a").length]).toEqual([3, 3]);
  const letter = { why: "down", diedAtMs: partition.nowMs, shortRequest: work.request };
  partition.run({ ...end("a"), letter });
  expect(deadCallOf(partition.find(letterIdOf("a", "cart", partition.nowMs)))).toMatchObject({
    isWhole: true,
    steps: [{ name: "call 1" }, { name: "start 2" }],
  });
});
