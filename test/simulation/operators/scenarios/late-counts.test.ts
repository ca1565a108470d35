// Objects arrive at a target just after its status has reported their number, which happens at most
// every 30 s. The world must not count as settled before the new number is written, and that write
// must not count as needless.
import { describe, expect, it } from "@jest/globals";

import { simulate } from "#controllers/runtime/testing/index.ts";

import { rawstorSimulation } from "../rawstor/rawstor.ts";

const PATH = "/var/lib/rawstor/disks/disk-a";

describe("objects that come right after they were counted", () => {
  it("are told before the world counts as settled", async () => {
    const { violations } = await simulate(
      rawstorSimulation({
        seed: 1,
        async script(world) {
          const { sim, disks } = world;
          world.put("disk-a");
          await sim.clock.advance(60_000);
          expect(disks.keep(PATH, 1)).toBe(1);
          await sim.clock.advance(4_000);
          expect(disks.keep(PATH, 5)).toBe(5);
        },
      }),
    );
    expect(violations).toEqual([]);
  });
});
