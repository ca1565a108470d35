// A target's claim and pod are created, but its volume cannot be created at first. Like Kubernetes,
// the simulation must retry the pod when the volume appears, so that the target is not given up as
// lost.
import { describe, expect, it } from "@jest/globals";

import { OST_TARGET, type OstTarget } from "#api/rawstor/v1alpha1/index.ts";
import { defineKind } from "#controllers/runtime/index.ts";
import { conditionsOf, simulate } from "#controllers/runtime/testing/index.ts";

import { rawstorSimulation } from "../rawstor/rawstor.ts";
import { one } from "../world/look.ts";

const TARGETS = defineKind<OstTarget>(OST_TARGET);
const KEY = { namespace: "", name: "disk-a" };

describe("a volume that comes after the pod that waits for it", () => {
  it("lets the pod start", async () => {
    let refused = 0;
    const { violations } = await simulate(
      rawstorSimulation({
        seed: 1,
        async script(world) {
          const { sim } = world;
          sim.server.intercept = ({ method, path }) => {
            if (method !== "PATCH" || !path.includes("/persistentvolumes/")) return undefined;
            if (sim.clock.monotonicMs() > 10_000) return undefined;
            refused += 1;
            return { kind: "answer", status: 500 };
          };
          world.put(KEY.name);
          await sim.clock.advance(40_000);
          expect(conditionsOf(one(sim.server, TARGETS, KEY) ?? {})).toContainEqual(
            expect.objectContaining({ type: "Ready", status: "True" }),
          );
        },
      }),
    );
    expect(violations).toEqual([]);
    expect(refused).toBeGreaterThan(0);
  });
});
