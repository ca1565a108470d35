// The invariants of errors, compensation and progress.
import { actionsOf } from "../program/plan.ts";
import type { Facts } from "./facts.ts";

/** The limit of runs per call. Faults and cycles cannot explain more. */
const RUNS_MAX = 100;

/** A run that threw never commits, nor does a call whose error a client or a commit relies on. */
export function* errors(facts: Facts): Iterable<string> {
  const committed = facts.history.runs.filter((run) => facts.positionOf(run) >= 0);
  for (const { id, error } of committed) {
    if (error !== undefined) yield `r${id} threw, and has committed`;
  }
  const relied = [...facts.history.requests, ...committed.flatMap(({ invokes }) => invokes)];
  for (const { path, error } of relied) {
    if (error === undefined || facts.commitsOf(path).length === 0 || facts.isRenewed(path))
      continue;
    yield `${path} has committed, but its caller got: ${error.message}`;
  }
}

/** No transfer creates money. A durable one loses none, unless it leaves a dead letter. */
export function* money(facts: Facts): Iterable<string> {
  for (const [path, [run]] of facts.calls) {
    for (const action of run?.call.body ?? []) {
      if (action.kind !== "transfer" || facts.isRenewed(`${path}/`)) continue;
      const count = ({ id }: { id: number }): number => facts.commitsOf(`${path}/${id}`).length;
      const gain = count(action.credit) + count(action.refund) - count(action.debit);
      if (gain > 0) yield `a transfer of ${path} has created money`;
      const mustEnd = run?.call.isDurable === true || facts.commitsOf(path).length > 0;
      if (gain < 0 && mustEnd && !facts.hasLetter(path))
        yield `a transfer of ${path} has lost money without a letter`;
    }
  }
}

/**
 * No call is caught in a livelock. Without faults or hanging methods, every client gets an outcome,
 * and nothing times out.
 */
export function* progress(facts: Facts): Iterable<string> {
  for (const [path, { length }] of facts.calls) {
    if (length > RUNS_MAX) yield `${path} has run ${length} times`;
  }
  const { faults, failovers, runs, requests } = facts.history;
  const hangs = runs.some(({ call }) => actionsOf(call.body).some(({ kind }) => kind === "hang"));
  if (faults.length + failovers.length > 0 || hangs) return;
  for (const run of runs) {
    if (facts.isOverdue(run)) yield `r${run.id} has waited until its timeout`;
  }
  const hasCycle = facts.invokes.some(({ error }) => error?.kind === "conflict");
  for (const { path, result, error } of requests) {
    if (result !== undefined || /( in r|planned failure of s)\d+/.test(error?.message ?? ""))
      continue;
    if (error === undefined || !hasCycle)
      yield `the client of ${path} got: ${error?.message ?? "no outcome"}`;
  }
}
