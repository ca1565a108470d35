// The claim of the only member is deleted while its volume is retained, and a user accepts the
// loss. The Raft group of the store on that volume must not count as alive for ever: the simulated
// successor must found the group again, as a real one does.
import { describe, expect, it } from "@jest/globals";

import { keyOf, KINDS } from "#controllers/runtime/index.ts";
import { simulate } from "#controllers/runtime/testing/index.ts";

import { oaasSimulation } from "../oaas.ts";
import { all } from "../world/look.ts";

describe("a member whose claim went and whose volume was kept", () => {
  it("has a successor once its loss is accepted", async () => {
    const { violations, trace } = await simulate(
      oaasSimulation({
        seed: 1,
        packages: ["p0"],
        async script({ sim, users, cluster }) {
          users.put("p0", { policy: "Retain" });
          await sim.clock.advance(30_000);
          const claims = all(sim.server, KINDS.PersistentVolumeClaim);
          expect(claims.length).toBeGreaterThan(0);
          for (const claim of claims) {
            sim.server.userDelete(KINDS.PersistentVolumeClaim, keyOf(claim));
          }
          for (const pod of all(sim.server, KINDS.Pod)) cluster.killPod(keyOf(pod));
          await sim.clock.advance(10_000);
        },
      }),
    );
    expect(violations).toEqual([]);
    expect(trace.join("\n")).toContain("oaas.io/accept-data-loss=inc-1-");
  });
});
