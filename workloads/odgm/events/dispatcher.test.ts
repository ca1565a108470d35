// Tests the events of a partition with one replica when its records are damaged or a restore
// replaces them.
import { describe, expect, it } from "@jest/globals";

import { assert } from "#api/base/index.ts";
import { effectiveEvents } from "#api/oaas/v1alpha1/index.ts";
import type { StoredEvent, Verdict } from "#workloads/core/grid/events/index.ts";
import {
  EVENT_RECORD,
  eventRanges,
  readDeadLetters,
  readEvents,
  rulesText,
} from "#workloads/core/grid/events/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { keyBytes } from "../raft/keys.ts";
import { TestDisk, VirtualTime } from "../raft/testing/grid.ts";
import { LocalEvents } from "../shards/local-events.ts";
import { Dispatcher, type Attempt } from "./dispatcher.ts";

const SHARD = 3;
const RULES = rulesText("things", {
  triggers: [
    {
      name: "all",
      source: { function: "work", events: ["Completed"] },
      target: { function: "hear" },
    },
    {
      name: "other",
      source: { function: "rest", events: ["Completed"] },
      target: { function: "listen" },
    },
  ],
});

/** The only replica of a partition. */
class Lone {
  readonly time = new VirtualTime();
  readonly disk = new TestDisk();
  readonly heard: string[] = [];
  readonly told: string[] = [];
  readonly attempts: Attempt[] = [];
  dead = 0;
  answerMs = 1;
  isServing = true;
  /** The function's verdict for this object. */
  verdictOf: (object: string) => Verdict = () => "taken";
  readonly events: LocalEvents;
  private index = 0;

  constructor() {
    const reader = {
      number: SHARD,
      get: (key: Uint8Array) => this.disk.get(key),
      scan: (range: Parameters<TestDisk["scan"]>[0]) => this.disk.scan(range),
    };
    this.events = new LocalEvents(reader, {
      clock: { nowMs: () => this.time.nowMs },
      nextIndex: () => this.index + 1,
      add: (writes) => {
        this.index += 1;
        this.disk.apply(writes.map((write) => ({ ...write, index: this.index })));
      },
      whenDurable: (done) => void this.time.at(1, done),
      triggersOf: () => undefined,
      mayDeliver: () => this.isServing,
    });
    this.events.setRules(RULES);
  }

  /** Produces one event for each of these objects. */
  happen(...objects: readonly string[]): void {
    this.end("work", objects);
  }

  /** Ends the function on each of these objects. */
  end(fn: string, objects: readonly string[]): void {
    const end = { fn, failed: false, context: {}, payload: undefined };
    for (const object of objects) {
      this.events.run({ kind: "ended", object, depth: 0, end }, () => undefined);
    }
  }

  /** Takes the replica out of service, replaces its events, and lets it serve again after 50 ms. */
  restore(replace: (waiting: readonly StoredEvent[]) => readonly StoredEvent[]): void {
    const { events } = this;
    this.time.at(10, () => {
      this.isServing = false;
      events.slotsChanged();
      const waiting = readEvents(events.reader, undefined, 10);
      const taken = eventRanges(waiting.map(({ id }) => id));
      events.run({ kind: "settle", acknowledged: taken, dead: [], evicted: [] }, () => {
        events.importEvents(replace(waiting), () => undefined);
      });
    });
    this.time.at(50, () => {
      this.isServing = true;
      events.slotsChanged();
    });
  }

  /** Damages the n-th record of this kind. */
  damage(kind: number, n: number): void {
    const keys = [...this.disk.values.keys()].sort().map(keyBytes);
    const key = keys.filter((one) => one[4] === 0 && one[5] === kind)[n];
    assert(key !== undefined, "there is something to damage");
    this.disk.damage(key);
  }

  /** Starts to deliver events, as after a start of the program. */
  async handOut(meanwhile?: (dispatcher: Dispatcher) => void): Promise<void> {
    const { time } = this;
    const clock = { nowMs: () => time.nowMs, monotonicMs: () => time.nowMs };
    const after = (ms: number, run: () => void) => time.at(ms, run);
    const endOfTurn = (run: () => void): void => void time.at(0, run);
    const dispatcher = new Dispatcher({
      events: this.events,
      policy: () => effectiveEvents({ logging: false }),
      deliver: (attempt, _policy, done) => {
        const object = attempt.stored.event.object ?? "";
        this.attempts.push(attempt);
        this.heard.push(object);
        time.at(this.answerMs, () => done(this.verdictOf(object), "why"));
      },
      time: { clock, timers: { schedule: after, every: after, endOfTurn } },
      log: { ...silentLogger, error: (text) => this.told.push(text) },
      observer: { eventTried: () => undefined, eventDead: () => (this.dead += 1) },
    });
    dispatcher.poll();
    meanwhile?.(dispatcher);
    await time.pass(2_000);
    dispatcher.close();
  }
}

it("a damaged event is dropped and reported, and the others are delivered", async () => {
  const lone = new Lone();
  lone.happen("a", "b", "c");
  lone.damage(EVENT_RECORD.waiting, 1);
  await lone.handOut();
  expect(lone.heard).toEqual(["a", "c"]);
  expect(lone.dead).toBe(1);
  expect(lone.told).toEqual(["event lost: its record is damaged"]);
  expect(readEvents(lone.events.reader, undefined, 10)).toEqual([]);
});

it("a rotten dead letter does not keep events from being handed out", async () => {
  const lone = new Lone();
  lone.verdictOf = () => "refused";
  lone.happen("a", "b");
  await lone.handOut();
  lone.damage(EVENT_RECORD.dead, 0);
  lone.happen("c");
  await lone.handOut();
  expect(lone.heard).toEqual(["a", "b", "c"]);
  const letters = readDeadLetters(lone.events.reader, undefined, 10);
  expect(letters.map(({ event }) => event.object)).toEqual(["b", "c"]);
});

it("dead letters of durable calls count towards the limit", async () => {
  const lone = new Lone();
  const target = { cls: "things", partition: 0, object: "a", fn: "pay", options: {} };
  const about = { object: "a", fn: "pay", key: undefined, payload: undefined, context: {} };
  const event = { kind: "Failed" as const, depth: 0, atMs: 0, target, ...about };
  await lone.handOut((dispatcher) => {
    for (let n = 0; n < 2_100; n += 1) {
      lone.events.run({ kind: "dead-call", event, why: String(n) }, () => undefined);
    }
    dispatcher.noteDeadCall();
    dispatcher.poll();
  });
  const letters = readDeadLetters(lone.events.reader, undefined, 3_000);
  expect([letters.length, letters[0]?.why]).toEqual([1_000, "1100"]);
});

it("an event that rots while it is tried cannot become a dead letter, and the others go on", async () => {
  const lone = new Lone();
  lone.verdictOf = (object) => {
    if (object !== "a") return "taken";
    lone.damage(EVENT_RECORD.waiting, 0);
    return "refused";
  };
  lone.happen("a", "b");
  await lone.handOut();
  expect(lone.heard).toEqual(["a", "b"]);
  expect(readEvents(lone.events.reader, undefined, 10)).toEqual([]);
});

it("an unreachable target with a backlog does not keep back another target", async () => {
  const lone = new Lone();
  lone.verdictOf = (object) => (object === "down" ? "unreached" : "taken");
  lone.end("work", new Array<string>(1_500).fill("down"));
  lone.end("rest", ["up"]);
  await lone.handOut();
  expect(lone.heard).toContain("up");
});

describe("an event that is in flight during a restore", () => {
  it.each(["unreached", "failed", "refused"] as const)(
    "is dropped when it ends %s",
    async (how) => {
      const lone = new Lone();
      lone.answerMs = 100;
      lone.verdictOf = () => how;
      lone.happen("discarded");
      lone.restore(() => []);
      await lone.handOut();
      expect(lone.heard).toEqual(["discarded"]);
      expect(lone.dead).toBe(0);
    },
  );

  it("is withdrawn from a call that waits for its target", async () => {
    const lone = new Lone();
    const wanted: (boolean | undefined)[] = [];
    lone.answerMs = 100;
    lone.happen("discarded");
    lone.restore(() => []);
    for (const ms of [5, 60]) lone.time.at(ms, () => wanted.push(lone.attempts[0]?.isWanted()));
    await lone.handOut();
    expect(wanted).toEqual([true, false]);
  });

  it.each([30, 100])("does not settle a restored event of its id after %d ms", async (ms) => {
    const lone = new Lone();
    lone.answerMs = ms;
    lone.verdictOf = (object) => (object === "restored" ? "unreached" : "taken");
    lone.happen("discarded");
    lone.restore((waiting) =>
      waiting.map(({ id, event }) => ({ id, event: { ...event, object: "restored" } })),
    );
    await lone.handOut();
    expect(lone.heard).toContain("restored");
    expect(readEvents(lone.events.reader, undefined, 10)).toHaveLength(1);
  });
});
