import assert from "node:assert/strict";
import { test } from "node:test";

import { KINDS } from "oaas-operator/runtime";
import { simulate, type SimWorld } from "oaas-operator/runtime/testing";

import { webhooks } from "../webhooks.ts";
import { controller } from "./controller.ts";
import { SCHEDULED_JOB_V2 } from "./conversion.ts";
import { SCHEDULED_JOB_V1 } from "./kind.ts";
import { report } from "./report.ts";

const OVERLAPS = ["Allow", "Forbid", "Replace"] as const;

function apply({ server }: SimWorld, overlap: (typeof OVERLAPS)[number], image: string): string {
  server.userApply(SCHEDULED_JOB_V2, report({ schedule: "* * * * *", overlap }, image));
  return `${overlap} ${image}`;
}

const base = { kinds: [SCHEDULED_JOB_V1], controllers: () => [controller], webhooks };

for (let seed = 1; seed <= 10; seed++) {
  test(`edits survive the faults of seed ${seed}`, async () => {
    const { violations, trace } = await simulate({
      ...base,
      seed,
      actions: OVERLAPS.map((overlap) => ({
        name: "apply",
        run: (world, dice) => apply(world, overlap, `report:${dice.int(1, 9)}`),
      })),
    });
    assert.deepEqual(violations, [], trace.join("\n"));
  });
}

// No simulated Job ends, so the second run always overlaps the first.
for (const [overlap, images] of [
  ["Allow", ["first", "second"]],
  ["Forbid", ["first"]],
  ["Replace", ["second"]],
] as const) {
  test(`${overlap} leaves the Jobs ${images.join(", ")}`, async () => {
    const script = async (world: SimWorld): Promise<void> => {
      await world.clock.advance(30_000);
      for (const image of ["first", "second"]) {
        apply(world, overlap, image);
        await world.clock.advance(60_000);
      }
      const pods = world.server.readAll(KINDS.Job).map(({ spec }) => spec?.template.spec);
      const found = pods.map((pod) => pod?.containers[0]?.image);
      assert.deepEqual(found, images);
    };
    const { violations } = await simulate({ ...base, seed: 1, faults: false, actions: [], script });
    assert.deepEqual(violations, []);
  });
}
