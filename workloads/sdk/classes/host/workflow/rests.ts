// A rest is a task that only the leader's news can move on: a sleep, a condition, or a child that
// its target has stored. This file decides which rests are over, and in what order.
import { endMarkOf, startMarkOf, type Mark } from "#api/workload/oaas/calls/marks.ts";
import { stepTitleOf } from "#api/workload/oaas/calls/step-records.ts";
import type { News, OpenWaits, Suspension, WaitStart } from "#api/workload/oaas/calls/workflows.ts";
import { pollMsOf, WAIT_MS_MAX } from "#api/workload/oaas/calls/workflows.ts";

import type { Settled, Task } from "../steps/task.ts";
import type { Inbox } from "./inbox.ts";
import type { Checked } from "./wait-rules.ts";

/** One task that waits. */
export interface Rest {
  readonly task: Task;
  /** Absent for a task that an interruption has stopped, which awaits the other branches. */
  readonly start?: WaitStart;
  /** The condition of an `until`. */
  readonly check?: (() => Promise<Checked>) | undefined;
  /** Set by each check: the news after which it began, and the version that it has seen. */
  checked?: { readonly news: News; readonly version: number };
  /** Set when the condition has held or thrown. */
  outcome?: Settled;
  readonly child?: RestingChild;
}

/** What an attempt has learned by asking a child. */
export interface RestingChild {
  readonly key: string;
  /** The position of the child's notice when it was asked. A retried dead letter ends twice. */
  readonly position: number;
  /** When it was asked; undefined if it must be asked now, even without a notice. */
  readonly askedAtMs: number | undefined;
}

/** A rest that is over, or a child that may be. */
export interface Due {
  readonly rest: Rest;
  readonly cause: "condition" | "poll" | "notice" | "deadline";
  /** When it happened; 0 if that is unknown. */
  readonly atMs: number;
  readonly position?: number;
}

/** The rests that are due: true conditions, then polls, then notices and deadlines by time. */
export function dueOf(rests: readonly Rest[], inbox: Inbox, isIdle: boolean): readonly Due[] {
  const rankOf = ({ cause, atMs }: Due): number => (cause === "condition" ? -1 : atMs);
  const dueOne = (rest: Rest): Due | [] =>
    (rest.child ? dueChild(rest, rest.child, inbox, isIdle) : dueWait(rest, inbox)) ?? [];
  const due = rests.flatMap(dueOne);
  return due.sort((a, b) => rankOf(a) - rankOf(b) || (a.position ?? 0) - (b.position ?? 0));
}

function dueWait(rest: Rest, inbox: Inbox): Due | undefined {
  if (rest.outcome !== undefined) return { rest, cause: "condition", atMs: 0 };
  const atMs = markOf(rest, inbox)?.untilMs ?? Infinity;
  return atMs <= inbox.news.nowMs ? { rest, cause: "deadline", atMs } : undefined;
}

/** An idle workflow suspends instead of polling. */
function dueChild(rest: Rest, child: RestingChild, inbox: Inbox, isIdle: boolean): Due | undefined {
  const { atMs = 0, position = 0 } = inbox.mark(endMarkOf(child.key)) ?? {};
  if (position > child.position) return { rest, cause: "notice", atMs, position };
  const { askedAtMs } = child;
  const isDue =
    askedAtMs === undefined || (!isIdle && askedAtMs + pauseMsOf(rest, inbox) <= inbox.news.nowMs);
  return isDue ? { rest, cause: "poll", atMs: 0 } : undefined;
}

function pauseMsOf(rest: Rest, inbox: Inbox): number {
  if (rest.start?.isPolled !== true) return WAIT_MS_MAX;
  const askedAtMs = rest.child?.askedAtMs ?? 0;
  return pollMsOf(askedAtMs - (markOf(rest, inbox)?.atMs ?? askedAtMs));
}

function markOf({ start }: Rest, inbox: Inbox): Mark | undefined {
  return start && inbox.mark(startMarkOf(start.name));
}

/** Describes the rests to the leader, under the name of the newest one of the deciding kind. */
export function suspensionOf(
  rests: readonly Rest[],
  inbox: Inbox,
  attempt: Pick<OpenWaits, "hasAsked" | "revision">,
): Suspension {
  const conditions = rests.filter(({ check }) => check !== undefined);
  const named =
    conditions.at(-1) ??
    rests.findLast(({ child, start }) => start && !child) ??
    rests.find(({ start }) => start);
  const deadlines = rests.map((rest) => markOf(rest, inbox)?.untilMs ?? 0).filter(Boolean);
  const versions = new Set(conditions.map(({ checked }) => checked?.version ?? 0));
  const unmarked = rests.filter((rest) => markOf(rest, inbox)?.isPolled !== rest.start?.isPolled);
  return {
    kind: named?.start?.kind ?? "call",
    name: named === undefined ? "" : stepTitleOf(named.task.slot, named.task.callee),
    atMs: deadlines.length === 0 ? 0 : Math.min(...deadlines),
    afterMs: Math.min(WAIT_MS_MAX, ...rests.map((rest) => pauseMsOf(rest, inbox))),
    // If the conditions have seen several versions, one that no object has causes another check.
    version: versions.size > 1 ? Number.MAX_SAFE_INTEGER : Math.max(0, ...versions),
    open: {
      starts: unmarked.flatMap(({ start }) => start ?? []),
      notices: inbox.news.notices,
      hasChildren: rests.some(({ child }) => child !== undefined),
      ...attempt,
    },
  };
}
