import { expect, it } from "@jest/globals";

import { SLOTS } from "#workloads/core/grid/slots/index.ts";

import type { MoveShard } from "./mst-move.ts";
import { MstSlots } from "./mst-slots.ts";

it("reports gone slots after a move, so that a backup skips their records", () => {
  const slots = new MstSlots(0, {} as MoveShard);
  expect(slots.ledger.hasGoneSlots).toBe(false);
  const table = new Uint32Array(SLOTS).fill(1, SLOTS / 2);
  slots.configure({ table, haveMoved: true, moves: [] }, { generation: 2, waits: false });
  expect(slots.ledger.markOf(SLOTS - 1).kind).toBe("gone");
  expect(slots.ledger.hasGoneSlots).toBe(true);
});
