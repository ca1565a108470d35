// A copy that keeps dirty marks counts as incomplete after each reboot of its node, so mds finishes
// the resync of a volume that no client opens again.
import { expect, it, jest } from "@jest/globals";

import { Repair } from "#workloads/mds/repair.ts";
import { silentLogger as log } from "#workloads/platform/log/index.ts";

import { interruptWrites, marksOf } from "./dirty-copy.ts";
import { ID, keyOf, startVolumeBed } from "./volume-bed.ts";

jest.setTimeout(120_000);

it("a repair finishes the resync that a fence has begun", async () => {
  const bed = await startVolumeBed(2, 256 << 20);
  try {
    const repair = new Repair(bed.store, { keyOf, node: "mds", log });
    const [first] = bed.targets;
    await interruptWrites(first, ID, bed.spec().epoch);
    await repair.takeOver(ID, () => Promise.resolve());
    expect(repair.needs(bed.spec(), ID)).toBe(true);
    await repair.run(ID);
    expect(await marksOf(first, ID, bed.spec().epoch)).toEqual([]);
    expect(repair.needs(bed.spec(), ID)).toBe(false);
  } finally {
    await bed.stop();
  }
});
