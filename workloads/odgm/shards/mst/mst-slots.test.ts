import { expect, it } from "@jest/globals";

import { ODGM_SLOTS } from "#api/workload/oaas/programs/odgm.ts";

import type { MoveShard } from "./mst-move.ts";
import { MstSlots } from "./mst-slots.ts";

it("reports gone slots after a move, so that a backup skips their records", () => {
  const slots = new MstSlots(0, {} as MoveShard);
  expect(slots.ledger.hasGoneSlots).toBe(false);
  const table = new Uint32Array(ODGM_SLOTS.count).fill(1, ODGM_SLOTS.count / 2);
  slots.configure({ table, haveMoved: true, moves: [] }, { generation: 2, waits: false });
  expect(slots.ledger.markOf(ODGM_SLOTS.count - 1).kind).toBe("gone");
  expect(slots.ledger.hasGoneSlots).toBe(true);
});
