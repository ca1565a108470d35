// Stories for a Raft grid that spans several sites. One story runs without other faults; then a
// site fails once more, at any step of the random faults and changes of members.
import { assert } from "#api/base/index.ts";
import type { GroupId, MemberId } from "#workloads/core/grid/raft/index.ts";

import type { GridStage } from "../grid/grid.ts";
import type { Story } from "../grid/stage.ts";
import { beginOutage, expectWrites, type Outage } from "./outage.ts";
import type { SiteMap } from "./site-map.ts";

/** The stories, by the name under which each is counted. */
export type RaftPlot = Outage | "link-flaps" | "other-history";

const FIRST_GROUP = 1 as GroupId;
const STRANGER = "x1" as MemberId;
/** The probation time: thirty seconds, less the drift of a clock. */
const PROBATION_MS = 29_000;
/** A member that may lead again does so within this time. */
const RETURN_MS = 8_000;
/** Long enough for every member to notice a cut. */
const NOTICED_MS = 2_500;

/** The story of one seed. `faultMs` is how long the random faults last after it. */
export function raftStory(plot: RaftPlot, map: SiteMap, faultMs: number): Story<GridStage> {
  return {
    prepare: ({ network }) => {
      network.geography = map;
    },
    tell: async (stage) => {
      const { world, rng } = stage;
      await world.pass(rng.next() * 1_500);
      if (plot === "link-flaps") await flap(stage, map);
      else if (plot === "other-history") await offerStranger(stage);
      else await loseSite(stage, map, plot);
      const kind = rng.next() < 0.5 ? "site-cut" : "site-stopped";
      const endMs = world.nowMs + faultMs;
      world.after(rng.next() * faultMs, () => {
        world.at(endMs, beginOutage(stage, map, { kind, site: map.pick() }));
      });
    },
  };
}

async function loseSite(stage: GridStage, map: SiteMap, kind: Outage): Promise<void> {
  // Site 0 has the preferred leader of the first group.
  const site = stage.rng.next() < 0.5 ? 0 : map.pick();
  const end = beginOutage(stage, map, { kind, site });
  await expectWrites(stage, map);
  await stage.world.pass(stage.rng.next() * 1_000);
  end();
}

/** The preferred leader's site is cut off twice. It leads again 30 seconds after the second cut. */
async function flap(stage: GridStage, map: SiteMap): Promise<void> {
  const { world, rng } = stage;
  const [preferred] = stage.machines();
  assert(preferred !== undefined, "a grid has machines");
  const leads = (): boolean => preferred.process?.groups.get(FIRST_GROUP)?.isLeading === true;
  stage.count("link-flaps");
  for (const healthyMs of [5_000 + rng.next() * 5_000, PROBATION_MS]) {
    const end = beginOutage(stage, map, { kind: "site-cut", site: 0 });
    await expectWrites(stage, map);
    await world.pass(NOTICED_MS);
    end();
    const backAtMs = world.nowMs;
    // In a group that slept, the former leader learns only now that it was replaced.
    await world.pass(NOTICED_MS, () => !leads());
    await world.pass(backAtMs + healthyMs - world.nowMs, leads);
    if (!leads()) continue;
    stage.violation(`probation: it leads ${Math.round(world.nowMs - backAtMs)} ms after a cut`);
    return;
  }
  await world.pass(RETURN_MS, leads);
  if (!leads()) stage.violation("probation: leadership does not return to the preferred member");
}

/** The operator names a store that has groups of the same numbers from another history. */
async function offerStranger(stage: GridStage): Promise<void> {
  const { world, operator } = stage;
  const { groups, sites } = operator.plan;
  assert(sites !== undefined, "the grid has sites");
  stage.count("other-history");
  const own = groups.map(({ number }) => ({ number, founders: [STRANGER], members: [STRANGER] }));
  const plan = { generation: 1, sites: { ...sites, founder: "other" }, groups: own };
  const stranger = stage.outsider(STRANGER, plan);
  await world.pass(RETURN_MS, () => stranger.process !== undefined);
  operator.wish(({ members }) => [...members, STRANGER]);
  world.isStirred = true;
  stranger.process?.apply(operator.plan).catch((cause: unknown) => stranger.told(cause));
  await world.pass(NOTICED_MS);
  if (stranger.process?.plan.sites?.founder !== "other") {
    stage.violation("history: a store serves the generation of another history");
  }
  const replicas = stage.machines().flatMap(({ process }) => [...(process?.groups.values() ?? [])]);
  const seen = replicas.flatMap((group) => group.view().members);
  const asked = seen.filter(({ member }) => member === STRANGER);
  if (asked.length === 0) stage.violation("history: no leader has tried to add the store");
  if (asked.some(({ isActive, isLearner }) => isActive || !isLearner)) {
    stage.violation("history: a store of another history takes part in a group");
  }
  operator.wish(({ members }) => members.filter((member) => member !== STRANGER));
}
