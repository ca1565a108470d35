// The scenario of `npm run bench -- heal` at a small size: real processes and a real API server.
import { expect, it } from "@jest/globals";

import { heal } from "#test/bench/heal/scenario.ts";
import { REPAIR_CAPACITY } from "#workloads/mds/repair-queue.ts";

it("volumes heal after the loss of a target, a few at a time and fewest copies first", async () => {
  const volumes = 4 * REPAIR_CAPACITY;
  const log: string[] = [];
  const result = await heal({ volumes, mdsCount: 1 }, (text) => log.push(text)).catch(
    (cause: unknown) => {
      throw new Error(log.slice(-3).join("\n"), { cause });
    },
  );
  expect(result.degraded).toBeGreaterThan(0.9 * volumes);
  expect(result.badCopies).toBe(0);
  expect(result.repairsMax).toBeGreaterThan(1);
  expect(result.repairsMax).toBeLessThanOrEqual(REPAIR_CAPACITY);
  // Repairs that start together get their leases in any order.
  expect(result.overtaken).toBeLessThan(REPAIR_CAPACITY);
}, 900_000);
