// Tests that an export judges a partition by what is in the store, which can be behind the shard.
import { expect, it } from "@jest/globals";

import { ledgerKey, SlotLedger } from "#workloads/core/grid/moves/index.ts";
import { memoryEngine } from "#workloads/platform/kv/testing/memory-engine.ts";

import type { Member } from "../../member/member.ts";
import { exportPartition } from "./export.ts";

const NUMBER = 1;
const MOVE = { id: 7, from: 1, spans: [{ first: 0, last: 9 }], chain: 1, part: 1 };

it("refuses a partition until the end of a restore is in the store", async () => {
  const soon = (run: () => void) => void setImmediate(run);
  const timers = { monotonicMs: () => 0, nowMs: () => 0, cpuMs: () => 0, soon };
  const engine = await memoryEngine({ ...timers, schedule: () => () => undefined });
  const ledger = new SlotLedger();
  const store = (index: number) =>
    engine.commit([{ key: ledgerKey(NUMBER), value: ledger.encode(), index }]);
  const shard = {
    partition: 0,
    standing: { kind: "ready" },
    lead: { kind: "here" },
    slots: { ledger, reader: { number: NUMBER } },
    whenReadable: (_wish: unknown, done: () => void) => done(),
  };
  const collection = { shards: [shard], ownerOf: () => ({ kind: "local", shard }) };
  const member = { collection: () => collection, drainedEngine: () => Promise.resolve(engine) };
  const asked = { collection: "counters", partition: 0, withCalls: false };
  const exported = () => Array.fromAsync(exportPartition(member as unknown as Member, asked));

  ledger.accept(MOVE);
  await store(1);
  ledger.arrive(MOVE.id, MOVE.chain, 1);
  await expect(exported()).rejects.toThrow(/still on their way to partition 0/);
  await store(2);
  expect((await exported()).at(-1)?.end).toBeDefined();
});
