// The invariants of steps, from the provider's log.
import type { Effect, Run } from "../program/history.ts";
import type { Facts } from "./facts.ts";

function nameOf({ run, step }: Effect): string {
  return `${step} of ${run.path}`;
}

/** The provider sees one key per step. */
export function* keys(facts: Facts): Iterable<string> {
  const { effects } = facts.history;
  for (const sharing of Map.groupBy(effects, ({ key }) => key).values()) {
    const names = [...new Set(sharing.map(nameOf))];
    if (names.length > 1) yield `${names.join(" and ")} share a key`;
  }
  const kept = effects.filter(({ run }) => !facts.isRenewed(`${run.path}/`));
  for (const [name, tries] of Map.groupBy(kept, nameOf)) {
    if (new Set(tries.map(({ key }) => key)).size > 1) yield `${name} has had several keys`;
  }
}

/** A successful step repeats only after a fault, and is never dropped in silence. */
export function* steps(facts: Facts): Iterable<string> {
  const { effects } = facts.history;
  for (const [path, ofCall] of Map.groupBy(effects, ({ run }) => run.path)) {
    if (facts.isRenewed(`${path}/`)) continue;
    for (const [name, tries] of Map.groupBy(ofCall, nameOf)) {
      const problem = problemOf(facts, tries, ofCall);
      if (problem !== undefined) yield `${name} ${problem}`;
    }
  }
}

function problemOf(
  facts: Facts,
  tries: readonly Effect[],
  ofCall: readonly Effect[],
): string | undefined {
  for (const [at, { run, step, startMs, error }] of tries.entries()) {
    const undo = ofCall.find((other) => other.step === `undo-${step}`);
    if (undo !== undefined && undo.startMs < startMs && facts.holds(run.call.object)) {
      return "ran again after the method had compensated its failure";
    }
    if (error !== undefined) continue;
    const next = tries[at + 1];
    if (facts.isDisturbed(startMs, next?.startMs ?? Infinity, ["direct-write", "cancel"])) continue;
    if (next !== undefined) return "has succeeded and ran again, without a fault";
    if (!step.startsWith("undo") && !isAccounted(facts, run, step))
      return "has succeeded, and left no commit, error or letter";
  }
  return undefined;
}

function isAccounted(facts: Facts, { path }: Run, step: string): boolean {
  if (facts.hasLetter(path) || facts.commitsOf(path).length > 0) return true;
  const last = facts.runsOf(path).at(-1);
  return last?.error?.kind === "refusal" && last.steps.includes(step);
}

/** Once a call has acted on the winner of a race, every later run has the same winner. */
export function* races(facts: Facts): Iterable<string> {
  for (const { run, step } of facts.history.effects) {
    if (!step.startsWith("book") || facts.isRenewed(`${run.path}/`)) continue;
    const race = Number(step.slice("book".length));
    const booked = run.winners.get(race);
    const other = facts
      .runsOf(run.path)
      .find(({ id, winners }) => id > run.id && (winners.get(race) ?? booked) !== booked);
    if (other !== undefined) yield `r${run.id} has booked ${booked}, which lost in r${other.id}`;
  }
}
