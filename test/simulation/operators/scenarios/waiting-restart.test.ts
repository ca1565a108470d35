// The image of one target changes while another target does not serve, so the restart of its pod
// has to wait. The target must not look finished meanwhile, and must restart once the other one
// serves again.
import { describe, expect, it } from "@jest/globals";

import { OST_TARGET } from "#api/rawstor/v1alpha1/index.ts";
import { keyOf, KINDS } from "#controllers/runtime/index.ts";
import { simulate, troubleOf } from "#controllers/runtime/testing/index.ts";

import { rawstorSimulation } from "../rawstor/rawstor.ts";
import { all } from "../world/look.ts";

describe("a restart that waits for another target", () => {
  it("comes once that serves again", async () => {
    const { violations } = await simulate(
      rawstorSimulation({
        seed: 1,
        async script(world) {
          const { sim, disks } = world;
          world.put("disk-a");
          world.put("disk-b");
          await sim.clock.advance(60_000);
          for (const pod of all(sim.server, KINDS.Pod)) {
            if (pod.metadata.name.startsWith("disk-a")) disks.killPod(keyOf(pod));
          }
          world.put("disk-b", { image: "example.com/ost:2" });
          await sim.clock.advance(100);
          const waiting = sim.server.storage
            .list(OST_TARGET)
            .flatMap((one) => troubleOf(one) ?? []);
          expect(waiting).toContainEqual(
            expect.stringMatching(/disk-b .* restarts once all other/),
          );
          await sim.clock.advance(60_000);
          const images = all(sim.server, KINDS.Pod).map((pod) => pod.spec?.containers[0]?.image);
          expect(images).toContain("example.com/ost:2");
        },
      }),
    );
    expect(violations).toEqual([]);
  });
});
