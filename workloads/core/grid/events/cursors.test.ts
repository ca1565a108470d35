import { expect, it } from "@jest/globals";

import { OutboxCursors } from "./cursors.ts";
import type { StoredEvent } from "./event.ts";
import { EventQueue, type Verdict } from "./queue.ts";

function eventOf(order: number, fn: string, object: string): StoredEvent {
  const target = { cls: "c", partition: 0, object: undefined, fn, options: {} };
  const rest = { key: undefined, fn: undefined, context: {}, payload: undefined };
  const event = { kind: "Updated" as const, depth: 1, atMs: 0, object, target, ...rest };
  return { id: { partition: 0, order, n: 0 }, event };
}

/** An outbox whose events have their index as order, and a dispatcher for it. */
class Bed {
  readonly outbox: (StoredEvent | undefined)[] = [];
  readonly queue = new EventQueue();
  readonly taken: StoredEvent[] = [];
  readonly down = new Set<string>();
  queuedMax = 0;
  readMax = 0;
  private read = 0;
  readonly cursors = new OutboxCursors(this.queue, {
    read: (after, limit) => {
      const rest = this.outbox.slice((after?.order ?? -1) + 1);
      const page = rest.filter((one) => one !== undefined).slice(0, limit);
      this.read += page.length;
      return page;
    },
    isDeliverable: () => true,
  });

  add(count: number, fnOf: (n: number) => string): void {
    for (let n = 0; n < count; n += 1) {
      this.outbox.push(eventOf(this.outbox.length, fnOf(n), `o${n % 50}`));
    }
    this.cursors.noteEvents();
  }

  /** Reads and delivers until no event is due at this time. */
  run(nowMs: number): void {
    for (let isBusy = true; isBusy;) {
      this.read = 0;
      const hasMore = this.cursors.step();
      this.readMax = Math.max(this.readMax, this.read);
      this.queuedMax = Math.max(this.queuedMax, this.queue.size);
      const started = this.queue.startDue(nowMs, 100);
      for (const stored of started) this.finish(stored, nowMs);
      isBusy = hasMore || started.length > 0;
    }
  }

  private finish(stored: StoredEvent, nowMs: number): void {
    const verdict = this.down.has(stored.event.target.fn) ? "unreached" : "taken";
    if (this.queue.finishAttempt(stored, verdict, nowMs).kind !== "taken") return;
    this.taken.push(stored);
    this.outbox[stored.id.order] = undefined;
    this.queue.markSettled(stored);
  }
}

it.each([false, true])(
  "delivers past a backlog, then all of it in order (rewind: %s)",
  (rewind) => {
    const bed = new Bed();
    bed.down.add("a").add("b");
    bed.add(6_000, (n) => (n < 3_000 ? "a" : "abc".charAt(n % 3)));
    bed.run(0);
    expect(bed.taken).toHaveLength(1_000);
    if (rewind) bed.cursors.rewind();
    bed.down.delete("a");
    bed.add(300, (n) => "abc".charAt(n % 3));
    bed.run(1_000);
    expect(bed.taken).toHaveLength(5_200);
    bed.down.clear();
    bed.run(10_000);
    expect(bed.taken).toHaveLength(6_300);
    const lastOrders = new Map<string, number>();
    const overtaken = bed.taken.filter(({ id, event }) => {
      const lane = `${event.object ?? ""} ${event.target.fn}`;
      const last = lastOrders.get(lane) ?? -1;
      lastOrders.set(lane, id.order);
      return id.order <= last;
    });
    expect(overtaken).toEqual([]);
    expect(bed.queuedMax).toBeLessThan(2_000);
    expect(bed.readMax).toBeLessThanOrEqual(1_000);
  },
);

it.each<[Verdict, number, string]>([
  ["unreached", 4, "down down up up"],
  ["busy", 4, "down down up up"],
  ["failed", 4, "down down down down"],
  ["unreached", 1, "up"],
])("after the verdict %s, a limit of %d starts: %s", (verdict, limit, want) => {
  const queue = new EventQueue();
  for (let n = 0; n < 20; n += 1) queue.add(eventOf(n, n < 10 ? "down" : "up", `o${n}`));
  for (const stored of queue.startDue(0, limit)) queue.finishAttempt(stored, verdict, 0);
  const started = queue.startDue(1_000, limit).map(({ event }) => event.target.fn);
  expect(started.join(" ")).toBe(want);
});

it("retries an unreachable target under a limit of 1 when no other event is due", () => {
  const queue = new EventQueue();
  queue.add(eventOf(0, "down", "o"));
  for (const stored of queue.startDue(0, 1)) queue.finishAttempt(stored, "unreached", 0);
  expect(queue.startDue(1_000, 1)).toHaveLength(1);
});
