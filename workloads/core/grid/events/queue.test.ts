// Tests the order of event deliveries and the pauses between them.
import { describe, expect, it } from "@jest/globals";

import type { StoredEvent } from "./event.ts";
import { EventQueue, FAILED_TRIES_MAX, fateOf, RETRY_MS, UNREACHED_TRIES_MAX } from "./queue.ts";

function event(n: number, object: string, fn = "f"): StoredEvent {
  const target = { cls: "a.B", partition: 0, object: undefined, fn, options: {} };
  const nothing = { key: undefined, fn: undefined, payload: undefined, context: {} };
  return {
    id: { partition: 0, order: n, n: 0 },
    event: { ...nothing, kind: "Updated", depth: 1, atMs: 0, object, target },
  };
}

function names(events: readonly StoredEvent[]): string {
  return events.map(({ id, event: { object } }) => `${object ?? ""}${id.order}`).join(" ");
}

describe("a queue of events", () => {
  it("holds an event while it is cancelled, unless it is in flight or has a result", () => {
    const queue = new EventQueue();
    const [first, second] = [event(1, "a"), event(2, "a")];
    for (const each of [first, second]) queue.add(each);
    queue.startDue(0, 10);
    expect(queue.hold(event(1, "a"))).toBe(false);
    queue.finishAttempt(first, "failed", 0);
    expect(queue.hold(event(1, "a"))).toBe(true);
    queue.hasten(first);
    expect(queue.startDue(0, 10)).toEqual([]);
    queue.release(first, false);
    expect(names(queue.startDue(0, 10))).toBe("a1");
    queue.finishAttempt(first, "failed", 0);
    queue.hold(first);
    queue.release(first, true);
    expect([names(queue.startDue(0, 10)), queue.size]).toEqual(["a2", 1]);
    expect([queue.progressOf(second)?.tries, queue.failureCount(second)]).toEqual([1, 0]);
    queue.finishAttempt(second, "taken", 0);
    expect(queue.hold(second)).toBe(false);
  });

  it("lists the events that wait for their start, but none behind a failure", () => {
    const queue = new EventQueue();
    const first = event(1, "a");
    for (const each of [first, event(2, "a"), event(3, "b")]) queue.add(each);
    queue.startDue(0, 1);
    expect(names(queue.unstarted())).toBe("a2 b3");
    queue.finishAttempt(first, "failed", 0);
    expect(names(queue.unstarted())).toBe("b3");
  });

  it("hands out one of each object and target at a time, in their order", () => {
    const queue = new EventQueue();
    const [a1, b2, a3, other] = [event(1, "a"), event(2, "b"), event(3, "a"), event(4, "a", "g")];
    for (const each of [a1, b2, a3, other, a1]) queue.add(each);
    expect(queue.size).toBe(4);
    expect(names(queue.startDue(0, 10))).toBe("a1 b2 a4");
    expect(queue.startDue(0, 10)).toEqual([]);
    expect(queue.finishAttempt(a1, "taken", 0)).toEqual({ kind: "taken" });
    expect(names(queue.startDue(0, 10))).toBe("a3");
  });

  it("hands out so many at a time, and objects take turns", () => {
    const queue = new EventQueue();
    const [a1, a2, b3, c4] = [event(1, "a"), event(2, "a"), event(3, "b"), event(4, "c")];
    for (const each of [a1, a2, b3, c4]) queue.add(each);
    expect(names(queue.startDue(0, 1))).toBe("a1");
    queue.finishAttempt(a1, "taken", 0);
    expect(names(queue.startDue(0, 2))).toBe("b3 c4");
  });

  it("lets what comes behind a failure wait, twice as long each time", () => {
    const queue = new EventQueue();
    const [a1, a2] = [event(1, "a"), event(2, "a")];
    queue.add(a1);
    queue.add(a2);
    queue.startDue(0, 1);
    expect(queue.finishAttempt(a1, "unreached", 1_000)).toEqual({ kind: "again", inMs: RETRY_MS });
    expect(queue.nextDueMs()).toBe(1_000 + RETRY_MS);
    expect(queue.startDue(999 + RETRY_MS, 1)).toEqual([]);
    expect(names(queue.startDue(1_000 + RETRY_MS, 1))).toBe("a1");
    expect(queue.nextDueMs()).toBeUndefined();
    expect(queue.finishAttempt(a1, "unreached", 2_000)).toEqual({
      kind: "again",
      inMs: 2 * RETRY_MS,
    });
    queue.startDue(9_000, 1);
    expect(queue.finishAttempt(a1, "refused", 9_000)).toEqual({ kind: "dead" });
    // The next event starts with a fresh count of attempts.
    expect(names(queue.startDue(9_000, 1))).toBe("a2");
    expect(queue.finishAttempt(a2, "failed", 9_000)).toEqual({ kind: "again", inMs: RETRY_MS });
  });

  it("gives up what the function cannot do sooner than what cannot reach it", () => {
    const tries = (verdict: "failed" | "unreached"): number => {
      let count = 1;
      while (fateOf(verdict, count).kind === "again") count += 1;
      return count;
    };
    expect([tries("failed"), tries("unreached")]).toEqual([FAILED_TRIES_MAX, UNREACHED_TRIES_MAX]);
    expect(fateOf("refused", 1)).toEqual({ kind: "dead" });
  });

  it("keeps an event while its target is busy, and then gives it all its attempts", () => {
    const queue = new EventQueue();
    const [a1, a2] = [event(1, "a"), event(2, "a")];
    for (const each of [a1, a2]) queue.add(each);
    const fatesOf = (stored: StoredEvent, verdict: "busy" | "unreached", count: number) =>
      Array.from({ length: count }, () => {
        queue.startDue(Infinity, 1);
        return queue.finishAttempt(stored, verdict, 0).kind;
      });
    expect(fatesOf(a1, "busy", 300)).not.toContain("dead");
    for (const each of [a1, a2]) {
      const fates = fatesOf(each, "unreached", UNREACHED_TRIES_MAX);
      expect(fates.indexOf("dead")).toBe(UNREACHED_TRIES_MAX - 1);
    }
  });

  it("forgets what is elsewhere by now, also an event that is being tried", () => {
    const queue = new EventQueue();
    const [a1, a2, b3, c4] = [event(1, "a"), event(2, "a"), event(3, "b"), event(4, "c")];
    for (const each of [a1, a2, b3, c4]) queue.add(each);
    queue.startDue(0, 1);
    const isHere = ({ event: { object } }: StoredEvent): boolean => object === "c";
    queue.keepOnly(isHere);
    expect(queue.size).toBe(1);
    expect(names(queue.startDue(0, 1))).toBe("c4");
    // The slot may move back to this partition.
    queue.add(a1);
    expect(names(queue.startDue(RETRY_MS, 10))).toBe("a1");
  });

  it("knows an event until what became of it is on record", () => {
    const queue = new EventQueue();
    const a1 = event(1, "a");
    queue.add(a1);
    queue.startDue(0, 1);
    queue.finishAttempt(a1, "taken", 0);
    queue.add(a1);
    expect(queue.startDue(0, 1)).toEqual([]);
    queue.markSettled(a1);
    expect(queue.size).toBe(0);
  });
});
