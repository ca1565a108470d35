// Claims without an identity record count as data of an unknown owner. If a new collection made its
// claims before its record, it would have no formatted store to rebuild the record from.
import { describe, expect, it } from "@jest/globals";

import { keyOf, KINDS } from "#controllers/runtime/index.ts";
import { simulate } from "#controllers/runtime/testing/index.ts";

import { oaasSimulation } from "../oaas.ts";
import { PACKAGES } from "../world/kinds.ts";
import { all } from "../world/look.ts";
import { applyShop, SHOP, told } from "../world/shop.ts";

describe("an identity record whose first writes fail", () => {
  it("is stored before anything makes claims", async () => {
    let refused = 0;
    const { violations } = await simulate(
      oaasSimulation({
        seed: 899,
        async script({ sim, users }) {
          sim.server.intercept = ({ method, path }) => {
            if (method !== "PATCH" || !path.endsWith("-identity") || refused >= 3) return undefined;
            refused += 1;
            return { kind: "answer", status: 500 };
          };
          users.put("p0");
          await sim.clock.advance(30_000);
        },
      }),
    );
    expect(violations).toEqual([]);
    expect(refused).toBe(3);
  });
});

describe("a package that is applied again in a recreated namespace", () => {
  it("makes no claims while the cache still has the deleted identity record", async () => {
    const { violations } = await simulate(
      oaasSimulation({
        seed: 1,
        async script(world) {
          const { clock, server } = world.sim;
          const classes = { A: { hasOwnPods: true, deletionPolicy: "Retain" } } as const;
          applyShop(world, classes);
          await clock.advance(60_000);
          server.holdWatches(KINDS.ConfigMap);
          server.userDelete(PACKAGES, SHOP);
          await clock.advance(10_000);
          for (const kind of [KINDS.ConfigMap, KINDS.PersistentVolumeClaim]) {
            for (const one of all<object>(server, kind)) server.userDelete(kind, keyOf(one));
          }
          await clock.advance(5_000);

          applyShop(world, classes);
          await clock.advance(5_000);
          expect(all(server, KINDS.PersistentVolumeClaim)).toEqual([]);
          server.releaseWatches();
          await clock.advance(60_000);
          expect(told(world, "Ready")).toMatch(/^True/);
        },
      }),
    );
    expect(violations).toEqual([]);
  });
});
