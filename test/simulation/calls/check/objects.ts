// The invariants of turns and commits. Every run appends its id to a log, so the final log is the
// only candidate for a linearization, and no search is needed.
import type { Run, Thrown } from "../program/history.ts";
import { TICK } from "../program/interpreter.ts";
import { actionsOf } from "../program/plan.ts";
import type { Facts } from "./facts.ts";

/** Each commit builds on the one before it, and the order agrees with real time. */
export function* linearizable(facts: Facts): Iterable<string> {
  const { runs, reads, written, objects } = facts.history;
  for (const run of runs) {
    const at = facts.positionOf(run);
    if (at < 0) continue;
    if (at !== run.seen.length || !facts.isCommittedState(run.call.object, run.seen)) {
      yield `r${run.id} has committed on a state that it did not read`;
    }
  }
  for (const { object, startMs, seen } of reads) {
    const earlier = (one: { object: number; endMs?: number }): boolean =>
      one.object === object && (one.endMs ?? Infinity) < startMs;
    const known = [
      ...facts.invokes.filter(earlier).flatMap(({ result }) => result ?? []),
      ...reads.filter(earlier).flatMap((read) => read.seen),
    ];
    const missed = known.find((id) => !seen.includes(id));
    if (missed !== undefined) yield `a read of object ${object} misses r${missed}`;
  }
  for (const { object, key } of written) {
    if (objects[object]?.keys.includes(key) !== true) yield `object ${object} has lost ${key}`;
  }
}

/** A call commits at most once, and no call gets the answer of another. */
export function* once(facts: Facts): Iterable<string> {
  for (const path of facts.calls.keys()) {
    const commits = facts.commitsOf(path).length;
    if (commits > 1 && !facts.isRenewed(path)) yield `${path} has committed ${commits} times`;
  }
  const answered = facts.invokes.filter(({ result }) => result !== undefined);
  for (const [result, invokes] of Map.groupBy(answered, (invoke) => invoke.result)) {
    const paths = [...new Set(invokes.map(({ path }) => path))];
    if (paths.length > 1) yield `r${result} has answered ${paths.join(" and ")}`;
  }
  for (const [path, invokes] of Map.groupBy(answered, (invoke) => invoke.path)) {
    const { size } = new Set(invokes.map(({ result }) => result));
    if (size > 1 && path.includes(TICK) && !facts.isRenewed(path))
      yield `${path} has committed ${size} times`;
  }
}

/** A method runs again only after a failure, a fault or a cycle that existed. */
export function* reruns(facts: Facts): Iterable<string> {
  for (const [path, runs] of facts.calls) {
    for (const [at, run] of runs.entries()) {
      const next = runs[at + 1];
      if (next === undefined || facts.isRenewed(path) || facts.isOverdue(run)) continue;
      if (facts.isDisturbed(run.startMs, next.startMs)) continue;
      // A sealed conflict is replayed, so any of them, or none, can be the cause.
      const conflicts = run.invokes.filter(({ error }) => error?.kind === "conflict");
      // A step with attempts left ends its run, and the body never sees its error.
      const steps = facts.history.effects.filter((one) => one.run === run);
      const spans = [run, ...steps.filter(({ step }) => hasAttempts(run, step))];
      const isJustified =
        spans.some(({ error }) => error?.kind === "failure" || error?.kind === "cycle") ||
        conflicts.some(
          ({ startMs, endMs = Infinity, error }) =>
            facts.hasCycle(run.call.object, startMs, endMs) ||
            // The replay of a sealed conflict fails the attempt like any other error.
            (isReplayed(runs.slice(0, at), error) && run.error?.message === error?.message),
        );
      if (!isJustified) yield `${path} ran again after r${run.id}, without a failure or a cycle`;
    }
  }
}

function isReplayed(earlier: readonly Run[], conflict: Thrown | undefined): boolean {
  return earlier.some(({ invokes }) =>
    invokes.some(({ error }) => error?.message === conflict?.message),
  );
}

function hasAttempts({ call }: Run, step: string): boolean {
  return actionsOf(call.body).some(
    (action) => action.kind === "step" && `s${action.id}` === step && action.attempts !== undefined,
  );
}

/** From its first effect, a durable call sees no commit of another method, except in a cycle. */
export function* holds(facts: Facts): Iterable<string> {
  for (const [path, runs] of facts.calls) {
    const first = runs.findIndex((run) => run.call.isDurable && facts.hasEffects(run));
    if (first < 0 || facts.isRenewed(`${path}/`)) continue;
    for (const [at, run] of runs.entries()) {
      const next = runs[at + 1];
      if (at < first || next === undefined || !facts.holds(run.call.object)) continue;
      const intruder = intruderBetween(facts, run, next);
      if (intruder !== undefined)
        yield `r${intruder.id} has committed while ${path} held the object`;
    }
  }
}

/** A run that gives way admits only calls from the objects for which it has waited. */
function intruderBetween(facts: Facts, run: Run, next: Run): Run | undefined {
  const gaveWay = run.invokes.some(({ error }) => error?.kind === "conflict");
  const awaited = facts.awaitedBy(run.call.object, run.startMs, next.startMs);
  return next.seen
    .slice(run.seen.length)
    .flatMap((id) => facts.history.runs[id] ?? [])
    .find(
      (other) => !gaveWay || !facts.callersOf(other).some(({ call }) => awaited.has(call.object)),
    );
}

/** No answer, error, read or effect shows a state that was never committed. */
export function* visibility(facts: Facts): Iterable<string> {
  const { runs, reads } = facts.history;
  for (const run of runs) {
    const { id, call, seen } = run;
    if (facts.positionOf(run) >= 0) continue;
    if (facts.invokes.some(({ result }) => result === id)) yield `r${id} has answered, but is lost`;
    if (facts.isCommittedState(call.object, seen)) continue;
    const isShown =
      facts.plan.classes[call.object % 2]?.isIsolated === false ||
      facts.hasEffects(run) ||
      facts.invokes.some(({ error }) => error?.message.endsWith(` in r${id}`) === true);
    if (isShown) yield `r${id} has acted on the uncommitted state [${seen.join()}]`;
  }
  for (const { object, seen } of reads) {
    if (!facts.isCommittedState(object, seen))
      yield `a read of object ${object} shows [${seen.join()}]`;
  }
}
