import { expect, it } from "@jest/globals";

import { encodeEvent, EVENT_RECORD, eventRecord } from "#workloads/core/grid/events/index.ts";
import type { StoreRange, StoreWrite } from "#workloads/core/grid/store/index.ts";
import { memoryEngine } from "#workloads/platform/kv/testing/memory-engine.ts";
import { VirtualTimers } from "#workloads/platform/kv/testing/virtual-timers.ts";

import { CallRemovals } from "./call-removals.ts";

const NUMBER = 3;
const keyOf = (order: number): Uint8Array =>
  eventRecord(NUMBER, EVENT_RECORD.waiting, { partition: 0, order, n: 0 });

function eventWrite(order: number, object: string | undefined): StoreWrite {
  const target = { cls: "c", partition: 0, object: undefined, fn: "f", options: {} };
  const rest = { key: undefined, fn: undefined, context: {}, payload: undefined };
  const value = encodeEvent({ kind: "Completed", depth: 1, atMs: 0, object, target, ...rest });
  return { key: keyOf(order), value, index: 1 };
}

it("finds calls behind many events that stay, and reads few records per step", async () => {
  const store = await memoryEngine(new VirtualTimers());
  const removable = [4_500, 4_501, 8_999];
  await store.commit(
    Array.from({ length: 9_000 }, (_, n) => eventWrite(n, removable.includes(n) ? "o" : undefined)),
  );
  let read = 0;
  function* scan(range: StoreRange) {
    for (const item of store.scan(range)) {
      read += 1;
      yield item;
    }
  }
  const removals = new CallRemovals();
  const removed: Uint8Array[] = [];
  for (let step = 0; step < 10; step += 1) {
    read = 0;
    const changes = removals.next({ number: NUMBER, scan }) ?? [];
    expect(read).toBeLessThanOrEqual(3_000);
    const keys = changes.flatMap((change) =>
      change.kind === "remove" ? [Uint8Array.of(0, 0, 0, NUMBER, ...change.key)] : [],
    );
    removed.push(...keys);
    await store.commit(keys.map((key) => ({ key, value: undefined, index: 2 })));
  }
  expect(removed).toEqual(removable.map(keyOf));
  expect(removals.next({ number: NUMBER, scan })).toEqual([]);
  expect(read).toBeLessThan(10);
});
