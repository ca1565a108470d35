// The invariants of the story `crashes` that show at its end. See docs/design/simulations.md.
import { BAD, type Task } from "../program/crash-class.ts";
import type { CrashPlan } from "../program/crash-plan.ts";
import type { History } from "../program/history.ts";
import { addressOf } from "../program/plan.ts";

/** The object that makes all sends. Its log has their order. */
export const SENDER = 1;

/** Three crashes, and two requests that a skip of time has interrupted. */
const ATTEMPTS_SHOWN_MAX = 5;

interface Seen {
  readonly tasks: readonly Task[];
  /** The number of lost processes. */
  readonly losses: number;
  /** The line that trailers name. */
  readonly line: string;
}

/** How many processes the bad call may end. Each new leader counts afresh. */
export function lossesMaxOf({ trailers, badWay, failsOver, classes }: CrashPlan): number {
  const unnamed = { correct: 0, wrong: 1, vague: 3, lost: 3 }[trailers];
  const named = badWay === "direct" ? 1 : 3;
  const leaders = (classes[0]?.shardType === "Raft" ? 3 : 1) + Number(failsOver);
  return (unnamed + named) * leaders;
}

/** Yields the violations, each after the name of its invariant. */
export function* crashViolationsOf(
  plan: CrashPlan,
  history: History,
  seen: Seen,
): Generator<string> {
  const { listed, objects } = history;
  const { tasks, losses } = seen;
  if (losses > lossesMaxOf(plan) || losses === 0) yield `losses: ${losses} processes have ended`;
  for (const { path, state, attempts, error } of listed) {
    // An unreachable partition or an open breaker counts as an attempt, too.
    const isCalm = !plan.failsOver && plan.classes[0]?.members === 1 && plan.trailers === "correct";
    // The caller of a refused nested call really runs each time.
    if (isCalm && plan.badWay !== "nested" && attempts > ATTEMPTS_SHOWN_MAX)
      yield `named: ${path} shows ${attempts} attempts`;
    if (state !== "dead") yield `progress: ${path} stays ${state}: ${error}`;
    else if (path !== String(BAD)) yield `spared: ${path} is a dead letter: ${error}`;
  }
  const sent = objects[SENDER]?.log ?? [];
  for (const task of tasks) {
    const log = objects[task.object]?.log ?? [];
    const commits = log.filter((id) => id === task.id).length;
    if (commits !== Number(task.id !== BAD)) yield `once: ${task.id} has ${commits} commits`;
    const arrived = log.filter((id) => sent.includes(id)).join();
    if (arrived !== sent.filter((id) => log.includes(id)).join()) yield `order: [${arrived}]`;
    if (task.id === BAD && task.way !== "direct")
      yield* letterViolations(plan, history, task, seen);
  }
}

function* letterViolations(
  { trailers, harm }: CrashPlan,
  { listed }: History,
  { way, object, path }: Task,
  { line }: Seen,
): Generator<string> {
  const error = listed.find((one) => one.path === path && one.state === "dead")?.error ?? "";
  const method = way === "durable" || way === "flow" ? way : "ordinary";
  const cause = trailers === "correct" || trailers === "wrong" ? [harm, line] : [];
  for (const part of [
    "CALL_CRASHED",
    `${method} on object "${addressOf(object).objectId}"`,
    ...cause,
  ]) {
    if (!error.includes(part)) yield `named: the letter lacks ${part}: ${error}`;
  }
}
