// A collection with the policy Delete is deleted, and its parent recreates it while the watch on
// ConfigMaps lags. The old collection's record, which is deleted with it, must not be mistaken for
// the new one's, or claims would be created without a record.
import { describe, expect, it } from "@jest/globals";

import { keyOf, KINDS } from "#controllers/runtime/index.ts";
import { simulate } from "#controllers/runtime/testing/index.ts";

import { oaasSimulation } from "../oaas.ts";
import { COLLECTIONS } from "../world/kinds.ts";
import { all } from "../world/look.ts";

describe("the record of a collection that is gone", () => {
  it("is not taken for that of the next one", async () => {
    const { violations } = await simulate(
      oaasSimulation({
        seed: 1975,
        async script({ sim, users }) {
          users.put("p0", { policy: "Delete" });
          await sim.clock.advance(30_000);
          sim.server.holdWatches(KINDS.ConfigMap);
          for (const one of all(sim.server, COLLECTIONS)) {
            sim.server.userDelete(COLLECTIONS, keyOf(one));
          }
          await sim.clock.advance(3_000);
          for (const process of sim.alive) process.kill();
          sim.startProcess();
          await sim.clock.advance(20_000);
        },
      }),
    );
    expect(violations).toEqual([]);
  });
});
