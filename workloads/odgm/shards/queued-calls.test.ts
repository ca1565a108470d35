// Queued calls around the cut-over of their slot. moves/slot-mover.test.ts moves them on Raft.
import { expect, it } from "@jest/globals";

import { ODGM_SLOTS } from "#api/workload/oaas/programs/odgm.ts";
import { findInvocation, type InvocationCommand } from "#workloads/core/grid/invocations/index.ts";
import { SlotLedger, type MoveCommand } from "#workloads/core/grid/moves/index.ts";

import type { ReadReady } from "../raft/group.ts";
import { BasicShard } from "./basic/basic-shard.ts";
import { StartFence, type FencedGroup } from "./raft/start-fence.ts";
import { countedStore } from "./testing/row-beds.ts";

const MOVE = { id: 1, to: 1, spans: [{ first: 0, last: ODGM_SLOTS.count - 1 }] };

it("a Basic shard keeps a queued call until the target of its slot serves", async () => {
  const { store, committer } = await countedStore();
  const shard = new BasicShard({ partition: 0, number: 0, incarnation: "i", store, committer });
  const move = (command: MoveCommand) => new Promise((done) => shard.slots.run(command, done));
  const run = (command: InvocationCommand) =>
    new Promise((done) => shard.invocations.run({ command, place: "cart" }, done));
  const survivesStart = async (): Promise<boolean> => {
    await run({ kind: "start", id: "a", atMs: 0 });
    return findInvocation(shard.invocations.reader, "a", 0) !== undefined;
  };
  const head = { fingerprint: "f", slot: 9, fn: "pay", object: "cart", ttlMs: 1_000 };
  const work = { onObject: true, request: new Uint8Array(1) };
  await run({ kind: "open", id: "a", ...head, work });
  await move({ kind: "begin", ...MOVE });
  await move({ kind: "cut-over", id: 1, chain: 1 });
  expect(await survivesStart()).toBe(true);
  await move({ kind: "activated", id: 1 });
  expect(await survivesStart()).toBe(false);
});

it("a new Raft leader starts no call before it has applied the log of the former one", () => {
  const ledger = new SlotLedger();
  const reads: ((outcome: ReadReady) => void)[] = [];
  const view = { term: 1 };
  const group: FencedGroup = { view: () => view, read: (_mode, done) => reads.push(done) };
  const fence = new StartFence(group, { ledger }, 0);
  const outcomes: string[] = [];
  const start = (): void =>
    fence.pass(
      "cart",
      () => outcomes.push("proposed"),
      ({ code }) => outcomes.push(code),
    );
  const catchUp = (): void => reads.pop()?.({ kind: "ready", stillHolds: undefined });
  start();
  catchUp();
  start();
  view.term = 3;
  start();
  ledger.cutOver(MOVE.id, ledger.begin(MOVE).chain);
  catchUp();
  expect(outcomes).toEqual(["proposed", "proposed", "SLOT_MOVING"]);
});
