// Tests which damage reports make mds open a volume that has a single copy.
import { expect, it } from "@jest/globals";

import { newMap } from "#api/workload/rawstor/volume/volume-map.ts";
import { silentLogger as log } from "#workloads/platform/log/index.ts";

import type { MapStore } from "./maps.ts";
import { Repair } from "./repair.ts";

it("refused snapshots of a single copy need a repair, which marks them as Lost", () => {
  const policy = { copies: 1, minCopies: 1, failureDomain: "Host" } as const;
  const copies = [{ target: "a", address: "a:1" }];
  const spec = { ...newMap({ sizeBytes: 4096, policy, copies }), epoch: 1 };
  const status = { damage: [{ id: "v", blocks: 0, snapshots: 1 }] };
  const maps = { targets: () => [{ metadata: { name: "a" }, status }] } as unknown as MapStore;
  const repair = new Repair(maps, { keyOf: () => new Uint8Array(32), node: "mds", log });
  expect([repair.needs(spec, "v"), repair.needs(spec, "another")]).toEqual([true, false]);
});
