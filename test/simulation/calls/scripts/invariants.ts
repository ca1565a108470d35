// The invariants of scripts that a finished seed shows. rest.ts has those of calls at rest.
import type { History } from "../program/history.ts";
import type { Observations, Visit } from "./observations.ts";
import { firstEnded, INTERRUPTED, nameOf, pathOf, TIMED_OUT } from "./observations.ts";
import { LONG_MS, statementsOf, type Script, type ScriptPlan, type Statement } from "./script.ts";

/** Clocks count whole milliseconds. */
const ROUNDING_MS = 2;

/** A statement in one call, and all that its attempts have seen of it. */
interface Course {
  readonly plan: ScriptPlan;
  readonly history: History;
  readonly seen: Observations;
  /** The path of the call. */
  readonly path: string;
  readonly statement: Statement;
  readonly reachedMs: number;
  readonly visits: readonly Visit[];
  readonly first: Required<Visit> | undefined;
}

/** A step has one key for each name, and runs under no name once it is recorded. */
function steps({ seen, path, statement, visits }: Course): string | undefined {
  const runs = seen.steps.filter(({ run, step }) => run.path === path && step.id === statement.id);
  for (const { run, step, key } of runs) {
    if (runs.some((one) => one.step.name === step.name && one.key !== key)) return "has two keys";
    // To --accept-code, a renamed step is a new one.
    const same = seen.accepted.has(path)
      ? visits.filter((one) => nameOf(one) === `${path}/${step.name}`)
      : visits;
    const recorded = firstEnded(same.filter(({ value }) => value?.startsWith(`${step.id} `)));
    if (run.startMs > (recorded?.endMs ?? Infinity)) return `was recorded, and ran in w${run.id}`;
  }
  return undefined;
}

/** Every replay of the same code sees the same result, so races keep their winner. */
function replays({ plan, seen, path, statement, visits }: Course): string | undefined {
  // Code that is parked later may have seen the record of another task, or an unrecorded answer.
  if (seen.accepted.has(path) || plan.deploys.some(({ isSafe }) => !isSafe)) return undefined;
  if (statement.kind === "read" && plan.deploys.length > 0) return undefined;
  const values = new Set(visits.flatMap(({ value }) => value ?? []));
  return values.size > 1 ? `has given ${[...values].join(" and ")}` : undefined;
}

/** A call or send commits at most once, and exactly once if an attempt has got its result. */
function once({ history, seen, path, statement }: Course): string | undefined {
  if (!("item" in statement) || ["read", "child"].includes(statement.kind)) return undefined;
  const visitsTo = (items: readonly number[]): readonly Visit[] =>
    seen.visits.filter(
      ({ run, statement: one }) => run.path === path && "item" in one && items.includes(one.item),
    );
  const equal = visitsTo([statement.item]);
  const twins = visitsTo(seen.itemsFor(path, statement));
  const answered = twins.filter(({ value }) => value !== undefined && value !== INTERRUPTED);
  const byAttempt = [...Map.groupBy(answered, ({ run }) => run).values()];
  const least = Math.max(0, ...byAttempt.map(({ length }) => length));
  const isRefused = equal.some(({ value }) => value === INTERRUPTED);
  const most = isRefused ? 0 : new Set(equal.map((one) => one.statement.id)).size;
  const commits = commitsOf(history, path, [statement]);
  const isLost =
    commitsOf(
      history,
      path,
      twins.map((one) => one.statement),
    ) < least;
  return isLost || commits > most ? `has committed ${commits} times` : undefined;
}

/** Code that has passed a wait without a task never gives that task's record to a later one. */
function skips({ plan, seen, path, statement, visits }: Course): string | undefined {
  // Otherwise it is unknown which code has recorded the end of the wait.
  if (plan.deploys.some(({ when }) => when !== "rest")) return undefined;
  if (!["step", "ordinary", "durable"].includes(statement.kind)) return undefined;
  // Equal calls in a row cannot be told apart. `owners` and `once` count their effects.
  if (plan.deploys[0]?.edit === "add equal call") return undefined;
  // To --accept-code, a step of the same name has only moved.
  if (statement.kind === "step" && seen.accepted.has(path)) return undefined;
  const own = seen.visits.filter(({ run }) => run.path === path);
  for (const { run, version, value, startMs } of visits) {
    const owner = firstEnded(own.filter((one) => one.value === value && value !== INTERRUPTED));
    if (owner === undefined || owner.statement.id === statement.id) continue;
    const hasPassedWait = own
      .filter((one) => one.run === run && "signal" in one.statement)
      .map((one) => firstEnded(seen.visitsOf(path, one.statement.id)))
      .some((one) => one?.version === version && one.endMs > owner.endMs && one.endMs <= startMs);
    if (hasPassedWait) return `has got the result of ${owner.statement.id} in w${run.id}`;
  }
  return undefined;
}

/** A call that replaces a recorded step runs only in accepted code. */
function replacements({ history, seen, path, statement }: Course): string | undefined {
  if (!("replaces" in statement) || seen.accepted.has(path)) return undefined;
  const isRecorded = firstEnded(seen.visitsOf(path, statement.replaces ?? 0)) !== undefined;
  return isRecorded && commitsOf(history, path, [statement]) > 0 ? "repeats a step" : undefined;
}

/** In the last attempt, each call has an effect of its own, also in accepted code. */
function owners({ plan, history, seen, path, statement }: Course): string | undefined {
  // Without the text, a call after a removed one looks like that one with another argument.
  if (!plan.hasText || (statement.kind !== "ordinary" && statement.kind !== "durable"))
    return undefined;
  const last = history.attempts.findLast((run) => run.path === path);
  const answered = seen.visits.filter(
    ({ run, value }) => run === last && value && value !== INTERRUPTED,
  );
  const own = answered.filter(({ statement: one }) => "item" in one && one.item === statement.item);
  return commitsOf(history, path, [statement]) < own.length ? "has another's result" : undefined;
}

/** An interruption that a branch of a race has got also reaches the code after that race. */
function losers({ seen, path, statement }: Course): string | undefined {
  if (statement.kind !== "race") return undefined;
  const inner = statementsOf(statement.branches.flat()).map(({ id }) => id);
  const thrown = seen.visits.filter(({ run, value }) => run.path === path && value === INTERRUPTED);
  const isSwallowed = thrown.length > 0 && thrown.every((one) => inner.includes(one.statement.id));
  return isSwallowed ? "has swallowed the interruption" : undefined;
}

/** A marker is true for a call that has run no other code, or has the step of its name. */
function markers({ seen, path, statement, first }: Course): string | undefined {
  if (statement.kind !== "changed" || first?.value !== "false") return undefined;
  const step = firstEnded(seen.visitsOf(path, -statement.id));
  if (step?.statement.kind === "step" && step.endMs < first.startMs) return "denies its step";
  const isOlder = seen.visits.some((one) => one.run.path === path && one.version !== first.version);
  return isOlder ? undefined : "is false for a new call";
}

/** No wait times out early, or although its signal was acknowledged before the deadline. */
function deadlines({ seen, statement, reachedMs, first }: Course): string | undefined {
  if (!("signal" in statement) || first?.value !== TIMED_OUT) return undefined;
  const earliestMs = reachedMs + statement.ms - ROUNDING_MS;
  if (first.endMs < earliestMs) return "has ended early";
  const signalledMs = seen.signalled.get(pathOf(first)) ?? Infinity;
  return signalledMs < earliestMs ? "has missed its signal" : undefined;
}

/** No child or long sleep wins a race against one that was over at an earlier rest, or is shorter. */
function races({ plan, history, seen, path, statement, first }: Course): string | undefined {
  if (statement.kind !== "race" && statement.kind !== "any") return undefined;
  const [winner] = statement.branches[Number(first?.value)] ?? [];
  if (winner === undefined || plan.deploys.length > 0) return undefined;
  const endOf = ({ id }: Statement): number =>
    history.attempts.find((run) => run.path === `${path}/${id}` && run.endMs !== undefined)
      ?.endMs ?? NaN;
  const isEarlier = (other: Statement): boolean =>
    other.kind === "sleep" && winner.kind === "sleep"
      ? winner.ms >= LONG_MS && other.ms < winner.ms
      : seen.rests.some((atMs) => endOf(other) < atMs && atMs < endOf(winner));
  const loser = statement.branches.find((branch) => branch.length === 1 && branch.every(isEarlier));
  return loser && `was won by ${winner.id}, although ${loser[0]?.id} had ended before`;
}

/** A debit is followed by either its credit or its refund. */
function money({ history, path, statement }: Course): string | undefined {
  if (statement.kind !== "saga") return undefined;
  const [debits = 0, credits = 0, refunds = 0] = statement.branches.map((branch) =>
    commitsOf(history, path, statementsOf(branch).slice(-1)),
  );
  if (debits === credits + refunds) return undefined;
  return `has ${debits} debits, ${credits} credits and ${refunds} refunds`;
}

const INVARIANTS = {
  steps,
  once,
  skips,
  replacements,
  owners,
  losers,
  replays,
  markers,
  deadlines,
  races,
  money,
};

/** The first violation of each invariant, as `<invariant>: <what>`. */
export function scriptViolationsOf(
  plan: ScriptPlan,
  history: History,
  seen: Observations,
): readonly string[] {
  const courses = [...Map.groupBy(seen.visits, pathOf).values()].flatMap((visits) =>
    visits.slice(0, 1).map(({ run: { path }, statement, startMs: reachedMs }): Course => {
      return { plan, history, seen, path, statement, reachedMs, visits, first: firstEnded(visits) };
    }),
  );
  return Object.entries(INVARIANTS).flatMap(([name, check]) => {
    const course = courses.find((one) => check(one) !== undefined);
    if (course === undefined) return [];
    const { statement, path } = course;
    return [`${name}: ${statement.kind} ${statement.id} of ${path} ${check(course)}`];
  });
}

/** How often these tasks have committed for the call or its children. */
function commitsOf({ objects, runs }: History, path: string, tasks: Script): number {
  const items = tasks.flatMap((one) => ("item" in one ? [one.item] : []));
  return objects
    .flatMap(({ log }) => log.flatMap((id) => runs[id] ?? []))
    .filter((run) => run.path.startsWith(`${path}/`) && items.includes(run.call.id)).length;
}
