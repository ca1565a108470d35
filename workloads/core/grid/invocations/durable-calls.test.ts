// Calls of durable functions in a partition's state machine, command by command.
import { describe, expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { assert } from "#api/base/index.ts";
import { ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import {
  DURABLE_RETRY_MS,
  STEP_BYTES_MAX,
  STEPS_BYTES_MAX,
  STEPS_MAX,
} from "#api/workload/oaas/calls/durable.ts";
import type { MoveCommand, RecordReader } from "#workloads/core/grid/moves/index.ts";

import type { InvocationCommand, InvocationOutcome } from "./commands.ts";
import {
  decodeInvocationCommand,
  decodeInvocationOutcome,
  encodeInvocationCommand,
  encodeInvocationOutcome,
  isDurableCommand,
  isSteeringCommand,
} from "./commands.ts";
import { DEAD_CALL_BYTES_MAX, deadCallOf, letterCommand } from "./dead-calls.ts";
import type { InvocationResult } from "./invocation.ts";
import { RecordLayer } from "./layer.ts";
import { isFinalStatus, planRetry } from "./retry-plan.ts";
import {
  bringsDurableCalls,
  deleteMovedInvocation,
  dueDurableCalls,
  findInvocation,
  isDurableRecord,
  runInvocation,
  slotOfInvocationRecord,
  waitingInvocations,
} from "./index.ts";
import { readSteps } from "./steps.ts";

const NOTHING: RecordReader = { number: 3, get: () => undefined, scan: () => [] };
const work = { onObject: true, request: Buffer.from("request") };
const head = { id: "a", fingerprint: "f", slot: 9, fn: "pay", object: "cart", ttlMs: 1_000, work };
const accept = { kind: "accept" as const, ...head, depth: 2, begins: true };
const start = { kind: "start" as const, id: "a", atMs: 0 };
const paid: InvocationResult = { kind: "answered", response: Buffer.from("paid") };

/** A partition whose log is these commands. */
class Partition {
  readonly records = new RecordLayer(NOTHING);
  nowMs = 10_000;

  run(command: InvocationCommand): InvocationOutcome {
    const logged = decodeInvocationCommand(encodeInvocationCommand(command));
    const outcome = runInvocation(logged, this.records, this.nowMs);
    return decodeInvocationOutcome(encodeInvocationOutcome(outcome));
  }

  step(attempt: number, name: string, result: string | Uint8Array, id = "a"): string {
    return this.run({ kind: "step", id, attempt, name, result: Buffer.from(result) }).kind;
  }

  steps(id = "a"): readonly string[] {
    const steps = readSteps(this.records, id);
    return steps.map(({ name, result }) => `${name}=${Buffer.from(result).toString()}`);
  }

  get call() {
    return findInvocation(this.records, "a", this.nowMs);
  }

  get due() {
    return [...dueDurableCalls(this.records, this.nowMs)];
  }

  get kept() {
    return [...this.records.scan({ start: new Uint8Array(1), end: new Uint8Array([255]) })];
  }
}

function running(): Partition {
  const partition = new Partition();
  expect(partition.run(accept)).toEqual({ kind: "begun", attempt: 1 });
  return partition;
}

describe("a durable call", () => {
  it("is stored with its request by the command that begins its first attempt", () => {
    const partition = running();
    const durable = { acceptedAtMs: 10_000, depth: 2 };
    expect(partition.call).toMatchObject({ state: "running", work, durable });
    expect(partition.due).toEqual([{ id: "a", atMs: 10_000, object: "cart" }]);
    expect(partition.run(accept)).toEqual({ kind: "known" });
    expect(partition.run({ ...accept, fingerprint: "g" })).toEqual({ kind: "reused" });
  });

  it("is not listed with alarms and other queued calls", () => {
    const partition = new Partition();
    expect(partition.run({ ...accept, begins: false })).toEqual({ kind: "queued" });
    expect(partition.due).toHaveLength(1);
    expect(waitingInvocations(partition.records, 9)).toEqual([]);
  });

  it("waits for its due time after a failure, and keeps its acceptance time", () => {
    const partition = running();
    const retry = { kind: "retry" as const, id: "a", attempt: 1, dueMs: 500_000 };
    expect(partition.run(retry)).toEqual({ kind: "done" });
    expect(partition.run({ ...retry, dueMs: 1 })).toEqual({ kind: "superseded" });
    partition.nowMs = 499_999;
    expect([partition.call?.state, partition.due]).toEqual(["queued", []]);
    partition.nowMs = 500_000;
    expect(partition.due).toEqual([{ id: "a", atMs: 500_000, object: "cart" }]);
    expect(partition.run(start)).toEqual({ kind: "begun", attempt: 2 });
    expect(partition.run(retry)).toEqual({ kind: "superseded" });
    expect(partition.call?.durable?.acceptedAtMs).toBe(10_000);
    partition.run({ kind: "end", id: "a", attempt: 2, result: paid });
    expect(partition.call).toMatchObject({ state: "ended", atMs: 10_000, result: paid });
  });

  it("keeps the rest of its day of retries over an interruption of a week", () => {
    const partition = running();
    const dueMs = (partition.nowMs += DURABLE_RETRY_MS / 2);
    partition.run({ kind: "retry", id: "a", attempt: 1, dueMs });
    partition.nowMs += 7 * DURABLE_RETRY_MS;
    partition.run({ ...start, atMs: dueMs });
    partition.run({ ...start, atMs: partition.nowMs });
    expect(partition.due).toEqual([{ id: "a", atMs: partition.nowMs, object: "cart" }]);
    const { durable } = partition.call ?? {};
    assert(durable?.acceptedAtMs === 10_000, "the keys of its steps stay");
    const planAfter = (ms: number): string =>
      planRetry({ ...durable, attempt: 3, mayGiveUp: true }, partition.nowMs + ms, {
        next: () => 1,
      }).kind;
    expect([DURABLE_RETRY_MS / 2 - 1, DURABLE_RETRY_MS / 2].map(planAfter)).toEqual([
      "retry",
      "give-up",
    ]);
  });

  it("keeps the rest of its day of retries while its function is disabled for two days", () => {
    const partition = running();
    const failUntil = (dueMs: number, isInterrupted: boolean): void => {
      const attempt = partition.call?.attempt ?? 0;
      partition.run({ kind: "retry", id: "a", attempt, dueMs, isInterrupted });
      partition.nowMs = dueMs;
      partition.run({ ...start, atMs: dueMs });
    };
    failUntil(partition.nowMs + DURABLE_RETRY_MS / 2, false);
    for (let hour = 0; hour < 48; hour += 1) failUntil(partition.nowMs + 3_600_000, true);
    const { durable } = partition.call ?? {};
    assert(durable !== undefined, "the call is pending");
    const failed = { ...durable, attempt: 50, mayGiveUp: true };
    const plans = [DURABLE_RETRY_MS / 2 - 1, DURABLE_RETRY_MS / 2].map(
      (ms) => planRetry(failed, partition.nowMs + ms, { next: () => 1 }).kind,
    );
    expect(plans).toEqual(["retry", "give-up"]);
  });

  it("leaves only an ordinary result when it ends", () => {
    const partition = running();
    partition.step(1, "charge", "r-1");
    partition.run({ kind: "end", id: "a", attempt: 1, result: paid });
    expect(partition.kept.map(({ key, value }) => isDurableRecord(key, value))).toEqual([
      false,
      false,
    ]);
    expect(partition.run(accept)).toEqual({ kind: "known" });
    partition.nowMs += 1_000;
    expect(partition.run(accept)).toEqual({ kind: "begun", attempt: 1 });
    expect(partition.steps()).toEqual([]);
  });

  it("takes over the same request that is pending as an ordinary invocation", () => {
    const partition = new Partition();
    partition.run({ kind: "open", ...head });
    partition.run(start);
    expect(partition.step(1, "charge", "r-1")).toBe("superseded");
    expect(partition.run(accept)).toEqual({ kind: "begun", attempt: 2 });
    expect([waitingInvocations(partition.records, 9), partition.due.length]).toEqual([[], 1]);
  });
});

describe("a step", () => {
  it("keeps its first result across attempts", () => {
    const partition = running();
    expect([partition.step(1, "charge", "r-1"), partition.step(1, "é\0", "")]).toEqual([
      "done",
      "done",
    ]);
    partition.run(start);
    expect(partition.step(2, "charge", "r-2")).toBe("done");
    expect(partition.steps()).toEqual(["charge=r-1", "é\0="]);
  });

  it("is recorded only by the latest attempt while it runs", () => {
    const partition = running();
    partition.run(start);
    expect(partition.step(1, "old", "x")).toBe("superseded");
    partition.run({ kind: "retry", id: "a", attempt: 2, dueMs: 20_000 });
    expect(partition.step(2, "failed", "x")).toBe("superseded");
    expect(partition.step(1, "unknown", "x", "b")).toBe("superseded");
    expect(partition.steps()).toEqual([]);
  });

  it("belongs to one call, also if another id extends its id", () => {
    const partition = running();
    partition.run({ ...accept, id: "a=b" });
    partition.step(1, "b=c", "first");
    partition.step(1, "c", "second", "a=b");
    expect(partition.steps()).toEqual(["b=c=first"]);
    partition.run({ kind: "end", id: "a", attempt: 1, result: paid });
    expect(partition.steps("a=b")).toEqual(["c=second"]);
  });

  it.each([
    ["number", STEPS_MAX, 0],
    ["bytes", STEPS_BYTES_MAX / STEP_BYTES_MAX, STEP_BYTES_MAX],
  ])("is refused beyond the %s that a call may record", (_limit, count, bytes) => {
    const partition = running();
    const result = new Uint8Array(bytes);
    const outcomes = Array.from({ length: count }, (_, at) => partition.step(1, `${at}`, result));
    expect(new Set(outcomes)).toEqual(new Set(["done"]));
    expect(partition.step(1, "more", "x")).toBe("steps-full");
    expect(partition.step(1, "0", "x")).toBe("done");
    expect(readSteps(partition.records, "a")).toHaveLength(count);
  });

  it.each([
    [3 * STEPS_MAX, undefined],
    [5 * STEPS_MAX, "seed"],
  ])("is one of at most %i records with the seed %s", (count, seed) => {
    const partition = new Partition();
    partition.run({ ...accept, origin: "client", seed });
    const outcomes = Array.from({ length: count + 1 }, (_, at) => partition.step(1, `${at}`, ""));
    expect(outcomes.indexOf("steps-full")).toBe(count);
  });
});

describe("when its slot moves, a durable call", () => {
  it("is copied with its steps after the cut-over", () => {
    const partition = running();
    partition.step(1, "charge", "r-1");
    const slots = partition.kept.map(({ key, value }) => slotOfInvocationRecord(key, value));
    expect(slots).toEqual(Array.from({ length: 4 }, () => ({ last: 9 })));
  });

  it("stays at the source until it is forgotten", () => {
    const partition = running();
    partition.step(1, "charge", "r-1");
    const forget = { kind: "forget" as const, id: "a" };
    expect(partition.run(forget)).toEqual({ kind: "superseded" });
    deleteMovedInvocation(start, partition.records);
    expect(partition.kept).toHaveLength(4);
    deleteMovedInvocation(forget, partition.records);
    expect(partition.kept).toEqual([]);
  });

  it("is not listed any more if it has ended before its slot came back", () => {
    const partition = running();
    partition.step(1, "charge", "r-1");
    const left = partition.kept.filter(({ key }) => key[5] !== 16);
    partition.run({ kind: "end", id: "a", attempt: 1, result: paid });
    for (const { key, value } of left) partition.records.set(key, value);
    expect(partition.run({ ...start, atMs: 10_000 })).toEqual({ kind: "superseded" });
    expect([partition.due, partition.steps()]).toEqual([[], []]);
  });

  it("keeps one due time and its steps if it was retried before its slot came back", () => {
    const partition = running();
    partition.step(1, "charge", "r-1");
    const left = partition.kept.filter(({ key }) => key[5] === 19);
    partition.run({ kind: "retry", id: "a", attempt: 1, dueMs: 20_000 });
    for (const { key, value } of left) partition.records.set(key, value);
    partition.run({ ...start, atMs: 10_000 });
    partition.nowMs = 20_000;
    expect(partition.due).toEqual([{ id: "a", atMs: 20_000, object: "cart" }]);
    expect(partition.steps()).toEqual(["charge=r-1"]);
  });

  it("is recognized in each of its records, until it has ended", () => {
    const partition = running();
    const brings = (): readonly boolean[] =>
      partition.kept.map(({ key, value }) => {
        const changes = [{ kind: "put" as const, key: key.subarray(4), value }];
        const part = { id: 1, from: 0, spans: [], chain: 1, part: 1 };
        return bringsDurableCalls({ kind: "take", ...part, changes } satisfies MoveCommand);
      });
    partition.step(1, "charge", "r-1");
    expect(brings()).toEqual([true, true, true, true]);
    partition.run({ kind: "end", id: "a", attempt: 1, result: paid });
    expect(brings()).toEqual([false, false]);
  });
});

describe("after an attempt", () => {
  it.each([
    [ResponseStatus.OKAY, true],
    [ResponseStatus.APP_ERROR, true],
    [ResponseStatus.INVALID_REQUEST, true],
    [ResponseStatus.SYSTEM_ERROR, false],
    [undefined, false],
  ])("status %s is final: %s", (status, isFinal) => {
    expect(isFinalStatus(status)).toBe(isFinal);
  });

  it.each([
    [1, 0, true, { kind: "retry", dueMs: 200 }],
    [3, 1_000, true, { kind: "retry", dueMs: 1_800 }],
    [500, DURABLE_RETRY_MS - 1, true, { kind: "retry", dueMs: DURABLE_RETRY_MS + 299_999 }],
    [500, DURABLE_RETRY_MS, true, { kind: "give-up" }],
    [1, DURABLE_RETRY_MS, false, { kind: "retry", dueMs: DURABLE_RETRY_MS + 200 }],
  ])("failure %d at %d ms is planned with backoff for a day", (attempt, nowMs, mayGiveUp, want) => {
    const failed = { acceptedAtMs: 0, interruptedMs: 0, attempt, mayGiveUp };
    expect(planRetry(failed, nowMs, { next: () => 1 })).toEqual(want);
  });
});

describe("cancelling and retrying", () => {
  /** Ends the running attempt and stores the call as a dead letter. */
  function giveUp(partition: Partition) {
    const { call, records, nowMs } = partition;
    assert(call !== undefined, "a running call");
    const dead = { id: "a", call, steps: readSteps(records, "a"), why: "SYSTEM_ERROR: down" };
    const letter = letterCommand(dead, new Uint8Array(0), nowMs);
    partition.run(letter);
    partition.run({ kind: "end", id: "a", attempt: call.attempt, result: paid });
    return { letter, revive: { kind: "revive" as const, id: letter.id, isDurable: true } };
  }

  it("stores a letter in a form that older releases know, which moves after the cut-over", () => {
    const partition = running();
    const { letter } = giveUp(partition);
    expect(isDurableCommand(letter) || isSteeringCommand(letter)).toBe(false);
    expect(partition.kept.some(({ key, value }) => isDurableRecord(key, value))).toBe(false);
    const slots = partition.kept.map(({ key, value }) => slotOfInvocationRecord(key, value));
    expect(slots).toEqual([9, { last: 9 }, 9, 9]);
  });

  it("gives a revived call its steps, its acceptance time and another day", () => {
    const partition = running();
    partition.step(1, "charge", "reçu");
    const { revive } = giveUp(partition);
    partition.nowMs += 9 * DURABLE_RETRY_MS;
    expect([partition.run(revive).kind, partition.run(revive).kind]).toEqual([
      "done",
      "superseded",
    ]);
    expect(partition.run(start)).toEqual({ kind: "begun", attempt: 2 });
    expect(partition.steps()).toEqual(["charge=reçu"]);
    expect(partition.call).toMatchObject({
      work,
      durable: { acceptedAtMs: 10_000, depth: 2, interruptedMs: 9 * DURABLE_RETRY_MS },
    });
  });

  it("does not revive a call over a later one with its key", () => {
    const partition = running();
    const { revive } = giveUp(partition);
    partition.nowMs += head.ttlMs;
    partition.run(accept);
    expect(partition.run(revive).kind).toBe("reused");
    partition.run({ kind: "end", id: "a", attempt: 1, result: paid });
    expect(partition.run(revive).kind).toBe("reused");
  });

  it.each([
    [DEAD_CALL_BYTES_MAX - 200, "done"],
    [DEAD_CALL_BYTES_MAX, "superseded"],
  ])("a letter with %d bytes of steps fits a command, and its retry is %s", (bytes, want) => {
    const partition = running();
    for (const name of ["x", "y"]) partition.step(1, name, new Uint8Array(bytes / 2).fill(255));
    const { letter, revive } = giveUp(partition);
    expect(encodeInvocationCommand(letter).byteLength).toBeLessThan(1_000_000);
    expect(deadCallOf(findInvocation(partition.records, letter.id, 0))?.steps).toHaveLength(2);
    expect(partition.run(revive).kind).toBe(want);
  });

  it("follows a model under any order of current and outdated commands", async () => {
    const kind = fc.constantFrom(
      "start",
      "step",
      "retry",
      "end",
      "die",
      "cancel",
      "hasten",
      "revive",
    );
    const actions = fc.array(fc.tuple(kind, fc.nat(1)), { minLength: 12, maxLength: 30 });
    const property = fc.property(actions, (list) => {
      const partition = running();
      let [state, attempts, letter] = ["running", 1, "dead cart 0"];
      const steps = new Set<string>();
      for (const [action, behind] of list) {
        partition.nowMs += 1;
        const seen = { id: "a", attempt: attempts - behind, atMs: partition.call?.atMs ?? 0 };
        const isPending = state === "running" || state === "queued";
        const isCurrent = behind === 0 && state === "running";
        const apply = (command: InvocationCommand, applies: boolean, next: string): void => {
          expect(partition.run(command).kind !== "superseded").toBe(applies);
          if (applies) state = next;
        };
        if (action === "start") {
          apply(start, isPending, "running");
          if (isPending) attempts += 1;
        } else if (action === "step") {
          partition.step(seen.attempt, `s${attempts}`, "r");
          if (isCurrent) steps.add(`s${attempts}=r`);
        } else if (action === "retry")
          apply({ ...seen, kind: action, dueMs: 90_000 }, isCurrent, "queued");
        else if (action === "end")
          apply({ ...seen, kind: action, result: paid }, isCurrent, "ended");
        else if (action === "revive")
          apply({ kind: action, id: letter, isDurable: true }, state === "dead", "queued");
        else if (action !== "die")
          apply(
            { ...seen, kind: action },
            isPending && behind === 0,
            action === "cancel" ? "ended" : state,
          );
        else if (state === "running") [state, letter] = ["dead", giveUp(partition).letter.id];
        const hasEnded = state === "dead" || state === "ended";
        expect(partition.call?.state).toBe(hasEnded ? "ended" : state);
        expect([...dueDurableCalls(partition.records, 90_000)]).toHaveLength(hasEnded ? 0 : 1);
        expect(new Set(partition.steps())).toEqual(hasEnded ? new Set() : steps);
        expect(findInvocation(partition.records, letter, 0) !== undefined).toBe(state === "dead");
      }
    });
    await fc.assert(property, { numRuns: 100, seed: 1 });
  });
});
