// The invariants of sends and alarms.
import type { Run, Send, Span } from "../program/history.ts";
import { OBJECTS } from "../program/plan.ts";
import type { Facts } from "./facts.ts";

/** A step's result is stored within this time, unless a fault intervenes. */
const RECORD_MS = 200;

/** The sends and alarms of a commit take effect or have a letter. Those of other runs never run. */
export function* sends(facts: Facts): Iterable<string> {
  for (const run of facts.history.runs) {
    for (const send of run.sends) {
      const problem = problemOf(facts, run, send);
      if (problem !== undefined) yield `${send.kind} ${send.path} ${problem}`;
    }
  }
}

function problemOf(facts: Facts, sender: Run, send: Send): string | undefined {
  const { path } = send;
  const runs = facts.runsOf(path);
  if (facts.positionOf(sender) < 0)
    return runs.length > 0 ? "ran without its sender's commit" : undefined;
  // Stored times are whole milliseconds. The time of a peer is read within a round trip.
  const errorMs = facts.hasFault("clock-restart") ? 20 : facts.hasFault("clock-step") ? 2 : 1;
  if (runs.some(({ startMs }) => startMs + errorMs < sender.startMs + send.delayMs))
    return "ran early";
  if (facts.commitsOf(path).length > 0 || facts.history.cancelled.has(path)) return undefined;
  const letter = facts.history.listed.find((one) => one.path === path);
  if (letter !== undefined) {
    if (letter.error.startsWith("OKAY")) return `was skipped: ${letter.error}`;
    const hasFailed = runs.some(
      (run) =>
        facts.isOverdue(run) || [run, ...run.invokes].some(({ error }) => error !== undefined),
    );
    // A durable call is retried for a day.
    const hasExpired = send.call.isDurable && facts.hasFault("outage");
    return hasFailed || hasExpired ? undefined : `died of a passing fault: ${letter.error}`;
  }
  const hasBegun = send.call.isDurable && runs.some((run) => mustFinish(facts, run));
  return isReplaced(facts, send) && !hasBegun ? undefined : "has neither a commit nor a letter";
}

/**
 * An alarm can be replaced until it holds its object, or under Interleave has recorded a result.
 */
function mustFinish(facts: Facts, run: Run): boolean {
  if (facts.holds(run.call.object)) return facts.hasEffects(run);
  const steps = facts.history.effects.filter((one) => one.run === run && one.error === undefined);
  const calls = run.invokes.filter(({ result }) => result !== undefined);
  const isRecorded = ({ startMs, endMs = Infinity }: Span): boolean =>
    !facts.isDisturbed(startMs, endMs + RECORD_MS);
  return calls.length > 0 || steps.some(isRecorded);
}

function isReplaced(facts: Facts, send: Send): boolean {
  const { object, isDurable } = send.call;
  const last = committedBy(facts, object).findLast(
    ({ kind, call }) => kind === "alarm" && call.isDurable === isDurable,
  );
  return send.kind === "alarm" && last !== send;
}

/**
 * The undelayed sends from one object to one target commit in the order in which they were made.
 */
export function* order(facts: Facts): Iterable<string> {
  for (const object of OBJECTS) {
    const latest = new Map<number, Run>();
    for (const { kind, path, call, delayMs } of committedBy(facts, object)) {
      const [commit] = facts.commitsOf(path);
      if (kind === "alarm" || commit === undefined || facts.history.cancelled.has(path)) continue;
      const before = latest.get(call.object);
      if (before !== undefined && facts.positionOf(commit) < facts.positionOf(before))
        yield `${path} has overtaken ${before.path}`;
      // Under Interleave, the next send proceeds after the first attempt of a durable target.
      if (delayMs === 0 && (!call.isDurable || facts.holds(call.object)))
        latest.set(call.object, commit);
    }
  }
}

function committedBy(facts: Facts, object: number): readonly Send[] {
  return facts.logOf(object).flatMap((id) => facts.history.runs[id]?.sends ?? []);
}
