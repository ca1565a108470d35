// Says whether a pending call may rest until the director does something. No time is skipped while
// one may not, so a lost wake-up is not repaired by a deadline or by the daily check.
import { CODE_CHANGED } from "#api/workload/oaas/calls/workflows.ts";

import type { Pending } from "../cluster/client.ts";
import type { History } from "../program/history.ts";
import { INTERRUPTED, nameOf, pathOf, type Observations, type Visit } from "./observations.ts";
import { LONG_MS } from "./script.ts";

/** A call rests only if it is not due for this long, so that no attempt meets a skip. */
const REST_MS = 300;

/** A moment of a seed. */
export interface Moment {
  readonly history: History;
  readonly seen: Observations;
  readonly pending: readonly Pending[];
  /** The waits whose deadlines a skip has passed, by their names. */
  readonly overdue: ReadonlySet<string>;
  /** Whether an older release takes part, whose children do not wake their parents. */
  readonly polls: boolean;
}

/** Whether the call waits for other code. */
export function isParked({ call }: Pending): boolean {
  return call.lastError?.code === CODE_CHANGED;
}

/** The longest pause before a retry. From the tenth attempt on, it can outlast `eventually`. */
export const LONG_BACKOFF = { attempts: 10, maxMs: 300_000 };

/** Whether a step has failed as planned, after so many attempts that its retry takes minutes. */
export function backsOffLong({ call }: Pending): boolean {
  const isPlanned = call.lastError?.message.startsWith("planned failure") === true;
  return isPlanned && call.attempts >= LONG_BACKOFF.attempts;
}

/** The tasks at which the latest attempt of a call has stopped. */
export function openVisitsOf(seen: Observations, path: string): readonly Visit[] {
  const visits = seen.visits.filter(({ run }) => run.path === path);
  // The attempt of a deposed leader may reach a task after its successor has stopped.
  const latestId = visits.reduce((id, { run }) => Math.max(id, run.id), 0);
  return visits.filter(
    (one) =>
      one.run.id === latestId &&
      one.endMs === undefined &&
      !("branches" in one.statement) &&
      !seen.failed.has(one),
  );
}

/** Why a call must still go on by itself; undefined if it may rest. */
export function unrestOf(moment: Moment, one: Pending): string | undefined {
  const { history, seen } = moment;
  const { path, call } = one;
  if (!isParked(one)) {
    if (call.lastError !== undefined) return `fails with ${call.lastError.message}`;
    const latest = history.attempts.findLast((run) => run.path === path);
    if (latest === undefined) return "has not run";
    if (latest.endMs !== undefined) return "has returned, and does not end";
    const ready = openVisitsOf(seen, path).find((visit) => isReady(moment, visit))?.statement;
    if (ready !== undefined) return `stays at ${ready.kind} ${ready.id}`;
    const hasThrown = seen.visits.some((it) => it.run.path === path && it.value === INTERRUPTED);
    if (seen.interrupted.has(path) && !hasThrown) return "has missed its interruption";
  }
  return call.state === "running" || call.dueAtMs < Date.now() + REST_MS ? "stays due" : undefined;
}

function isReady({ seen, pending, overdue, polls }: Moment, visit: Visit): boolean {
  const { statement } = visit;
  const path = pathOf(visit);
  if ("signal" in statement) {
    return statement.ms < LONG_MS || overdue.has(nameOf(visit)) || seen.signalled.has(path);
  }
  if (statement.kind !== "child" || (statement.limit?.ms ?? LONG_MS) < LONG_MS) return true;
  const parent = visit.run.path;
  const children = seen.itemsFor(parent, statement).map((item) => `${parent}/${item}`);
  return !polls && pending.every((one) => !children.includes(one.path));
}
