// A member leaves a collection whose replicas all take writes, under load through the real gateway.
// Data that only this member held reaches the others before the member is released.
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { waitUntil } from "#test/support/wait.ts";

import { checkOwned, CLIENTS, Load } from "../support/mst-load.ts";
import { Bed, read, soon } from "../support/slot-bed.ts";

const GOING = 2;
const PROMPT = { timeoutMs: 5_000 };

/** Returns the number of partitions that the member reports. */
async function held(bed: Bed, ordinal: number): Promise<number> {
  return (await bed.grid.pod(ordinal).admin.getStatus({}, PROMPT)).shards.length;
}

describe("a member of three that is to go: Mst", () => {
  let bed: Bed;
  let load: Load;

  beforeAll(async () => {
    bed = await Bed.make(3, {
      shardType: "Mst",
      replicas: 2,
      partitions: 3,
      resolvedClassJson: "{}",
      options: {},
    });
    const isServed = async (): Promise<boolean> => (await read(bed, "anything")).status === 404;
    await waitUntil(isServed, soon("the gateway's first answer"));
    load = new Load(bed);
    await load.more(40);
  }, 180_000);

  afterAll(async () => {
    await load.stop();
    await bed.close();
  }, 30_000);

  it("hands over what it has, and no call is refused", async () => {
    expect(await held(bed, GOING)).toBe(2);
    bed.expander.want({ leaving: [GOING] });
    await bed.done();
    await waitUntil(async () => (await held(bed, GOING)) === 0, soon("it to hold nothing"));
    await load.more(40);
    expect(load.refusals).toEqual([]);
    const retiring = bed.generations.filter(({ partitions }) => {
      return partitions.some((entry) => entry.retiring.length > 0);
    });
    expect(retiring.length).toBeGreaterThan(0);
  }, 120_000);

  it("may come back, and goes whoever is killed meanwhile", async () => {
    bed.expander.want({ replicas: 3, leaving: [] });
    await bed.done();
    expect(await held(bed, GOING)).toBe(3);
    const before = load.failures.length;
    let struck = 0;
    bed.hook = async ({ partitions }) => {
      if (struck === 2 || !partitions.some(({ retiring }) => retiring.length > 0)) return;
      // Strike the leaving member first, and then the member that receives its data.
      await bed.strike(struck === 0 ? GOING : 0);
      struck += 1;
    };
    bed.expander.want({ replicas: 2, leaving: [GOING] });
    await bed.done();
    await waitUntil(async () => (await held(bed, GOING)) === 0, soon("it to hold nothing"));
    await bed.grid.kill(GOING);
    await load.more(40);
    await load.stop();

    expect(struck).toBeGreaterThan(0);
    expect(load.refusals).toEqual([]);
    expect(load.failures.length - before).toBeLessThanOrEqual(bed.strikes * CLIENTS);
    await checkOwned(load, [bed.grid.pod(0), bed.grid.pod(1)]);
  }, 180_000);
});
