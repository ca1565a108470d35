// The simulation of commits. An object with data comes to rest. Then its user edits and deletes it
// in bursts, without a pass in between, while operators and the API server fail.
import { KINDS } from "#controllers/runtime/index.ts";
import type { Dice, Hand, Invariant, Simulation } from "#controllers/runtime/testing/index.ts";

import { INVARIANTS } from "./invariants/index.ts";
import { oaasSimulation, type OaasOptions } from "./oaas.ts";
import { PACKAGES } from "./world/kinds.ts";
import { all } from "./world/look.ts";
import { becomeReleased } from "./world/released.ts";
import { drawRootKind, Repository, type Entry } from "./world/repository.ts";
import type { World } from "./world/world.ts";

const CLASSES = ["A", "B"] as const;
const SETTLE_MS = 20_000;
/** The round of mending in which users delete the orphans that no package has adopted. */
const ORPHANS_ROUND = 3;

interface Run {
  readonly world: World;
  readonly git: Repository;
  readonly dice: Dice;
  /** Draws a deployment of this class. */
  readonly draw: (cls: string) => Entry;
}

/** One commit, or another deed of a user. */
interface Deed {
  readonly weight: number;
  readonly run: (run: Run, cls: string) => string;
}

function toggle(field: "isSuspended" | "isMistaken" | "isDisabled"): Deed["run"] {
  return ({ git }) => {
    git[field] = !git[field];
    return git.apply();
  };
}

const DEEDS: readonly Deed[] = [
  { weight: 6, run: ({ git }) => git.setPolicy("Retain") },
  { weight: 4, run: ({ git }) => git.setPolicy("Delete") },
  { weight: 2, run: toggle("isSuspended") },
  { weight: 2, run: toggle("isMistaken") },
  { weight: 1, run: toggle("isDisabled") },
  { weight: 5, run: ({ git, dice }) => git.delete(dice.pick(["Background", "Foreground"])) },
  { weight: 1, run: ({ git }) => git.delete("Orphan") },
  { weight: 2, run: ({ git, dice }) => git.deleteNamespace(dice) },
  { weight: 1, run: ({ git }) => git.loseFinalizer() },
  { weight: 1, run: ({ world }) => `delete ${world.users.deleteChild()}` },
  { weight: 4, run: ({ git }, cls) => (git.kind === PACKAGES ? git.remove(cls) : git.delete()) },
  {
    weight: 5,
    run({ git, draw }, cls) {
      git.entries.set(cls, draw(cls));
      return git.apply();
    },
  },
];

/** Brings the object to rest under its first spec, perhaps under the released operator. */
async function begin(world: World, hand: Hand): Promise<Run> {
  const { sim } = world;
  const dice = sim.dice.fork();
  const kind = drawRootKind(dice);
  const inGrid = CLASSES.filter(() => kind === PACKAGES && dice.chance(0.5));
  const draw = (cls: string): Entry => ({
    name: `${cls.toLowerCase()}${dice.pick(["", "", "", "2"])}`,
    policy: dice.pick(["Delete", "Delete", "Retain"]),
    isInGrid: inGrid.some((one) => one === cls),
  });
  const classes = CLASSES.filter((cls) => cls === "A" || (kind === PACKAGES && dice.chance(0.6)));
  const git = new Repository(world, kind, Object.fromEntries(classes.map((c) => [c, draw(c)])));
  const isUpgraded = dice.chance(0.2);
  world.cluster.protectsClaims = dice.chance(0.5);
  hand.note(`${kind.kind} ${isUpgraded ? git.setPolicy("Delete") : git.apply()}`);
  await sim.clock.advance(SETTLE_MS);
  if (isUpgraded) {
    becomeReleased(world);
    git.isSuspended = dice.chance(0.3);
    git.isMistaken = dice.chance(0.3);
    hand.note(`upgrade with ${git.apply()}`);
    sim.startProcess();
    await sim.clock.advance(sim.leaseMs + SETTLE_MS);
  }
  return { world, git, dice, draw };
}

/** The uids of all objects that hold data. */
function holders({ sim: { server } }: World): readonly string[] {
  const records = all(server, KINDS.ConfigMap).filter(({ data }) => data?.["identity"]);
  return [
    ...records,
    ...all(server, KINDS.PersistentVolumeClaim),
    ...all(server, KINDS.PersistentVolume),
  ].map(({ metadata }) => metadata.uid);
}

/** Ends an object at rest that says Delete throughout, and returns what must go. */
function deleteSettled({ world, git, dice }: Run, hand: Hand): readonly string[] {
  const doomed = holders(world);
  const mayRemove = git.kind === PACKAGES && !git.isSuspended && !git.isMistaken;
  const how = dice.pick(["Background", "Foreground", "namespace", "removal"] as const);
  if (how === "namespace") hand.note(git.deleteNamespace(dice));
  else if (how !== "removal") hand.note(git.delete(how));
  else if (!mayRemove) hand.note(git.delete());
  else {
    git.entries.clear();
    hand.note(git.apply());
  }
  return doomed;
}

/** Runs the script. Returns the repository, and the uids that a settled Delete has condemned. */
async function commitUnderFaults(run: Run, hand: Hand): Promise<readonly string[]> {
  const { world, git, dice } = run;
  const { clock } = world.sim;
  const isSettled =
    [...git.entries.values()].every(({ policy }) => policy === "Delete") && dice.chance(0.3);
  if (dice.chance(0.7)) hand.drawWeather();
  if (dice.chance(0.5)) hand.strike();
  const doomed = isSettled ? deleteSettled(run, hand) : [];
  for (let bursts = dice.int(1, 4); bursts > 0; bursts -= 1) {
    for (let deeds = isSettled ? 0 : dice.int(1, 3); deeds > 0; deeds -= 1) {
      const cls = git.kind === PACKAGES ? dice.pick(CLASSES) : "A";
      hand.note(dice.weighted(DEEDS).run(run, cls));
    }
    await clock.advance(dice.pick([0, 50, 400, 2_000, 8_000]));
    if (dice.chance(0.4)) hand.strike();
  }
  return doomed;
}

/** The simulation; `options` may replace any part of it. */
export function burstSimulation(options: OaasOptions): Simulation<World> {
  let git: Repository | undefined;
  let doomed: readonly string[] = [];
  const erasure: Invariant<World> = {
    name: "erasure",
    source: "a deletion under a settled Delete leaves no record, claim or volume",
    begin: ({ sim }, violated) => {
      return () => {
        for (const found of doomed.flatMap((uid) => sim.server.storage.byUid(uid) ?? [])) {
          violated(`${found.kind.kind} ${found.stored.object.metadata.name} is left`);
        }
      };
    },
  };
  return oaasSimulation({
    async script(world, hand) {
      const run = await begin(world, hand);
      git = run.git;
      doomed = await commitUnderFaults(run, hand);
    },
    invariants: [...INVARIANTS, erasure],
    mend({ users }, round) {
      if (git === undefined) return [];
      if (round > 0)
        return [...users.followAdvice(), ...(round % ORPHANS_ROUND ? [] : git.deleteOrphans())];
      const isHalted = git.isSuspended || git.isMistaken || git.isDisabled;
      Object.assign(git, { isSuspended: false, isMistaken: false, isDisabled: false });
      const isThere = git.live !== undefined && git.live.metadata.deletionTimestamp === undefined;
      return isHalted && isThere ? [git.apply()] : [];
    },
    ...options,
  });
}
