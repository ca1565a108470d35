// A site of an Mst partition is cut off and restarts. Both sides must read and write meanwhile, and
// have each other's writes soon after the cut ends. The random faults follow, over the same links.
import { assert } from "#api/base/index.ts";

import type { MstMachine } from "../grid/mst-machine.ts";
import { servingAt, setOf, valueOf } from "../grid/mst-owned.ts";
import type { Stage, Story } from "../grid/stage.ts";
import type { SiteMap } from "./site-map.ts";

type MstStage = Stage<MstMachine>;

/** A machine restarts within three seconds, and a pull lost in the cut times out in ten. */
const READY_MS = 6_000;
const CONVERGE_MS = 20_000;
/** A local call waits for the disk, and never for a link. */
const LOCAL_MS = 500;
/** The length of a long cut, which exceeds the time that connected replicas keep tombstones. */
const LONG_CUT_MS = 70_000;
const LONG_CUT_SHARE = 0.05;

/** The story of one seed. */
export function mstStory(map: SiteMap): Story<MstStage> {
  return {
    prepare: ({ network }) => {
      network.geography = map;
    },
    tell: async (stage) => {
      const { world, rng } = stage;
      const machines = stage.machines();
      const alone = machines[Math.floor(rng.next() * machines.length)];
      assert(alone !== undefined, "a grid has machines");
      await world.pass(rng.next() * 1_500);
      map.cutOff = map.siteOf(alone.node);
      stage.count("site-cut");
      stage.trace(`fault: site-cut ${map.cutOff}`);
      const ids: string[] = [];
      for (const how of ["kill", "power"] as const) {
        await world.pass(rng.next() * 1_500);
        alone.end(how);
        stage.count("restart-while-cut");
        await world.pass(READY_MS, () => alone.shards[0]?.standing.kind === "ready");
        for (const machine of machines) ids.push(await writeAt(stage, machine, how));
      }
      if (rng.next() < LONG_CUT_SHARE) await world.pass(LONG_CUT_MS);
      map.cutOff = undefined;
      await expectEverywhere(stage, ids);
    },
  };
}

/** Writes a new object and reads it back. Returns its id. */
async function writeAt(stage: MstStage, machine: MstMachine, round: string): Promise<string> {
  const id = `cut-${round}-${machine.node}`;
  const shard = servingAt(machine, id);
  const wish = { strong: false, boundMs: undefined, marks: [], waitMs: 0 };
  let outcome = "no answer";
  machine.loop?.arrive(() => {
    shard?.write(setOf(id, 1), { mayGrow: true, view: false }, (written) => {
      if (written.kind !== "done") {
        outcome = written.kind === "refused" ? written.failure.message : written.kind;
        return;
      }
      shard.whenReadable(wish, (failure) => {
        outcome = failure?.message ?? `read ${valueOf(shard, id)}`;
      });
    });
  });
  await stage.world.pass(LOCAL_MS, () => outcome !== "no answer");
  if (outcome !== "read 1") stage.violation(`cut off: ${machine.node} does not serve: ${outcome}`);
  return id;
}

async function expectEverywhere(stage: MstStage, ids: readonly string[]): Promise<void> {
  const lacking = (): readonly string[] =>
    stage.machines().flatMap(({ node, shards: [shard] }) => {
      const missing = ids.filter((id) => shard === undefined || valueOf(shard, id) !== 1);
      return missing.map((id) => `${node} lacks ${id}`);
    });
  const endMs = stage.world.nowMs + CONVERGE_MS;
  while (lacking().length > 0 && stage.world.nowMs < endMs) await stage.world.pass(500);
  for (const text of lacking()) stage.violation(`convergence: ${text} after the cut`);
}
