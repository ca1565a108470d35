import { expect, it, jest } from "@jest/globals";

import type { LayerState } from "#workloads/core/rawstor/ost/index.ts";

import type { Chain } from "./chain.ts";
import type { Layer } from "./layer.ts";
import { bequeathReservation } from "./reservation.ts";

function layerOf(state: LayerState, storedBytes: number, reservedBytes: number) {
  return { state, storedBytes, header: { reservedBytes }, update: jest.fn() };
}

it("the heir of the newest layer has room for a deletion that is still running", async () => {
  const heir = layerOf("complete", 1, 5000);
  const newest = layerOf("complete", 20, 300);
  const chain = { layers: [heir, layerOf("deleting", 4000, 5000), newest] };
  await bequeathReservation(chain as unknown as Chain, newest as unknown as Layer);
  expect(heir.update).toHaveBeenCalledWith({ reservedBytes: 1 + 4000 + 300 });
});
