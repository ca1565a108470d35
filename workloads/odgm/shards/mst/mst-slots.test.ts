import { expect, it } from "@jest/globals";

import { ODGM_SLOTS } from "#api/workload/oaas/programs/odgm.ts";

import { HAND_OVER_MS, MstMove, type MoveShard } from "./mst-move.ts";
import { MstSlots } from "./mst-slots.ts";

it("reports gone slots after a move, so that a backup skips their records", () => {
  const slots = new MstSlots(0, {} as MoveShard);
  expect(slots.ledger.hasGoneSlots).toBe(false);
  const table = new Uint32Array(ODGM_SLOTS.count).fill(1, ODGM_SLOTS.count / 2);
  slots.configure({ table, haveMoved: true, moves: [] }, { generation: 2, waits: false });
  expect(slots.ledger.markOf(ODGM_SLOTS.count - 1).kind).toBe("gone");
  expect(slots.ledger.hasGoneSlots).toBe(true);
});

it.each([
  { what: "the clock check", replica: {}, awaitsClock: true, refusal: "checking the clock" },
  { what: "loading", replica: undefined, awaitsClock: false, refusal: "still reading" },
])("does not count $what as waiting for the source", ({ replica, awaitsClock, refusal }) => {
  let atMs = 0;
  const shard = {
    time: { clock: { monotonicMs: () => atMs } },
    replica: () => replica,
    awaitsClock: () => awaitsClock,
    whenDurable: () => undefined,
  } as unknown as MoveShard;
  const send = () => undefined;
  const wanted = { id: 1, role: "target", state: "cut-over", spans: [], to: 1, send } as const;
  const move = new MstMove(shard, { ...wanted, others: ["b"] });
  move.configure({ ...wanted, others: ["b"] }, 2);
  atMs += HAND_OVER_MS;
  move.look();
  expect(move.isOpen(false)).toBe(false);
  expect(() => move.receive("b", {} as never, send)).toThrow(refusal);
  atMs += HAND_OVER_MS;
  expect(move.isOpen(false)).toBe(true);
});
