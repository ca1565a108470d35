// etcd is restored from a backup as Kubernetes prescribes, with resource versions above all earlier
// ones. The cache must accept the restored list even where its own writes look newer, so that it
// keeps no object that does not exist.
import { describe, expect, it } from "@jest/globals";

import { simulate } from "#controllers/runtime/testing/index.ts";

import { oaasSimulation } from "../oaas.ts";

describe("an API server that is restored from a backup", () => {
  it.each([1, 2, 3, 4])("is believed, seed %d", async (seed) => {
    const { violations, faults } = await simulate(
      oaasSimulation({
        seed,
        packages: ["p0"],
        async script({ sim, users }) {
          users.put("p0");
          await sim.clock.advance(1_000 * seed);
          sim.backUp();
          // No watcher sees the writes from here on before they are undone.
          sim.server.holdWatches();
          await sim.clock.advance(8_000);
          expect(sim.restore(2_000)).toBe(true);
          await sim.clock.advance(60_000);
        },
      }),
    );
    expect(violations).toEqual([]);
    expect(faults["outage"]).toBeGreaterThan(0);
  });
});
