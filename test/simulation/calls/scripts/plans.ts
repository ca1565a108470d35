// Draws the plans of the stories with scripts. They take cluster and faults from a plan of calls.
import { seededRng } from "#api/base/testing/seeded-rng.ts";

import { asUpgrade, generatePlan } from "../program/generate.ts";
import type { Plan } from "../program/plan.ts";
import { Author, type Kind } from "./author.ts";
import { deploysOf } from "./edits.ts";
import { LONG_MS, statementsOf, type Script, type ScriptPlan, type Statement } from "./script.ts";

/** The stories of this folder. */
export const SCRIPT_STORIES = ["branches", "edits", "doubts", "interruptions", "losers"] as const;
/** One of {@link SCRIPT_STORIES}. */
export type ScriptStory = (typeof SCRIPT_STORIES)[number];

const OF_DURABLE: readonly Kind[] = ["step", "step", "ordinary", "durable"];
const IN_TURN: readonly Kind[] = [...OF_DURABLE, "send", "read", "sleep", "until", "child"];
const KINDS: Readonly<Record<ScriptStory, readonly Kind[]>> = {
  branches: [...IN_TURN, "sleep", "until", "child", "child", "race", "all", "any"],
  edits: [...IN_TURN, "all", "all", "all", "race"],
  doubts: [...OF_DURABLE, "ordinary", "send", "sleep", "all"],
  interruptions: [...OF_DURABLE, "sleep", "until"],
  losers: [...OF_DURABLE, "sleep", "until", "child"],
};

/** Draws the plan of a seed. An upgrade begins on a release whose waits must not overlap. */
export function scriptPlan(story: ScriptStory, seed: number, upgrades: boolean): ScriptPlan {
  const rng = seededRng(Math.imul(seed, 0xc2b2ae35));
  const isEdited = story === "edits" || story === "doubts";
  const method = isEdited && rng.next() < 0.2 ? "job" : "flow";
  const author = new Author(rng, method === "job" ? OF_DURABLE : upgrades ? IN_TURN : KINDS[story]);
  const interrupts = story === "losers" || (story === "interruptions" && author.chance(0.6));
  const script = {
    branches: () => branching(author),
    edits: () => editable(author, method, upgrades),
    doubts: () => editable(author, method, upgrades),
    interruptions: () => [saga(author, interrupts), author.step()],
    losers: () => [lostRace(author), saga(author, true), author.step()],
  }[story]();
  const deploys = isEdited ? deploysOf(author, { script, method }, story === "doubts") : [];
  const base = upgrades ? asUpgrade(generatePlan(seed)) : generatePlan(seed);
  // An upgrade must not wait for a task that comes after the first deploy.
  const ids = statementsOf(upgrades ? script.slice(0, 1) : script).map(({ id }) => id);
  const runners = deploys.some(({ when }) => when === "mixed") ? 2 : 1;
  return {
    ...base,
    // A standalone member has no operator to deploy with.
    isDev: base.isDev && deploys.length === 0,
    classes: base.classes.map((cls) => ({ ...cls, runners, holds: cls.holds || method === "job" })),
    hasWorkflows: true,
    hasScripts: true,
    startsAhead: false,
    requests: [],
    faults: harmless(base).map((fault) => ({
      ...fault,
      call: author.pick(upgrades ? ids.slice(0, 1) : ids),
    })),
    method,
    script,
    // The calls of an older release keep their raw keys, and lack the records that allow a skip.
    deploys: deploys.map((one) => ({
      ...one,
      isSafe: one.isSafe && (!upgrades || one.edit.endsWith("marked")),
    })),
    interrupts,
    hasText: story === "doubts",
  };
}

/** The faults after which every call must still succeed, so that no check needs an excuse. */
function harmless({ faults }: Plan): Plan["faults"] {
  return faults.filter(({ kind }) => kind !== "cancel" && kind !== "outage");
}

function branching(author: Author): Script {
  const limit = { by: "timeout", ms: author.pick([300, 1_500]) } as const;
  const limited = author.chance(0.15) ? [{ ...author.child([author.longWait()]), limit }] : [];
  const rival = author.pick([
    (): Script => [author.child([{ ...author.wait("until", [LONG_MS]), signal: "rest" }])],
    (): Script => [author.wait("sleep", [LONG_MS, 2 * LONG_MS])],
  ]);
  // The winner is known only among rivals of one kind.
  const group: Statement = author.chance(0.25)
    ? { kind: "race", id: author.nextId(), branches: [rival(), rival()] }
    : author.statement(author.pick(["race", "all", "any"]));
  return [...limited, group, ...author.some([0, 1, 2], 1)];
}

/** Work around a wait, or around a failure of a durable method. The last call may equal the first. */
function editable(author: Author, method: ScriptPlan["method"], upgrades: boolean): Script {
  const call = author.call();
  const pause = method === "job" ? { ...author.step(), failures: 1 } : author.longWait();
  const equal = author.chance(0.3) ? [{ ...call, id: author.nextId() }] : [];
  const tail = method === "flow" && author.chance(0.3) ? [author.longWait()] : [];
  const head = author.chance(0.5) ? [author.step()] : [];
  const [before, after] = [author.some([1, 1, 2]), [...equal, ...author.some([0, 1], 2), ...tail]];
  if (upgrades || pause.ms <= LONG_MS) return [...head, call, ...before, pause, ...after];
  // A replay reaches this wait even if the work beside it has changed.
  const branches = [[...before, ...head], [pause]];
  return [call, { kind: "all", id: author.nextId(), branches }, ...after];
}

/** A race whose losing branch goes on to start tasks. */
function lostRace(author: Author): Statement {
  const step = (ms: number): Statement => ({ ...author.step(), ms, failures: 0 });
  const loser = [step(author.pick([20, 100])), ...author.some([1, 2, 4]), author.longWait()];
  return { kind: "race", id: author.nextId(), branches: [loser, [step(5)]] };
}

/** A transfer whose credit comes last, up to two children deep. A client or the parent stops it. */
function saga(author: Author, isStoppedByClient: boolean): Statement {
  const waits: Statement = {
    kind: "all",
    id: author.nextId(),
    branches: [[author.longWait()], author.some([1])],
  };
  let work: Script = [
    ...author.some([0, 1]),
    ...(author.chance(0.6) ? [waits] : []),
    author.call(),
  ];
  if (author.chance(0.5)) work = [author.child(work)];
  if (!isStoppedByClient) {
    const limit = { by: "interrupt", ms: author.pick([0, 40, 400, LONG_MS]) } as const;
    work = [{ ...author.child(work), limit }];
  }
  const refund = [...author.some([0, 1]), author.call()];
  return { kind: "saga", id: author.nextId(), branches: [[author.call()], work, refund] };
}
