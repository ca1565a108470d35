// Explains how the code differs from the records of a call, and which line or command mends that.
import { flagOf } from "#api/workload/oaas/calls/decisions.ts";
import { CODE_CHANGED } from "#api/workload/oaas/calls/workflows.ts";

import { isOaaSError } from "../../errors.ts";
import { messageOf } from "../error-codec.ts";
import { sourceOf } from "../failure.ts";
import { matches, titleOf, type PastTask } from "../steps/history.ts";
import { RESERVED_PREFIX } from "../steps/options.ts";
import { methodOf, type Task } from "../steps/task.ts";
import type { ReplayState } from "./replay-state.ts";

const NAMED_MAX = 3;
const ACCEPT = "oaas calls retry --accept-code";
const BRANCHES = "{ the new code } else { the old code, if any }";
const INTO_STEP = "put every pause, time and random value into a step";

/** The error of an attempt whose code has not reached the recorded steps. */
export class CodeChanged extends Error {
  /** The message without arguments, objects and errors, which the status of a package may show. */
  readonly mismatch: string;

  constructor(message: string, mismatch: string = message, cause?: unknown) {
    super(message, cause === undefined ? {} : { cause });
    this.mismatch = mismatch;
  }
}

/** The code that has written the records has not asked for them again. */
export class Diverged extends CodeChanged {}

/** Names a task without its object and argument. */
export function nameOf(task: Task): string {
  return methodOf(task) ? `the ${task.send ? "send" : "call"} of ${methodOf(task)}` : task.label;
}

/** Names a task of an earlier attempt in the same way. */
export function pastNameOf(past: PastTask): string {
  const { target, method, role } = past.record;
  if (method !== undefined) return `the ${target === undefined ? "send" : "call"} of ${method}`;
  if (role === "changed") return titleOf(past);
  return past.slot.startsWith(RESERVED_PREFIX) ? "a call or send" : JSON.stringify(past.slot);
}

/** Names a task as decisions do, with its line in the code if that is known. */
export function locate(now: ReplayState, task: Task): string {
  return [now.nameOf(task), sourceOf([task.site]) ?? []].flat().join(" at ");
}

/**
 * The workflow has asked for a task that has no record, before it has reached the missing ones. Or
 * else a call would take effect beside `made`, which an earlier attempt has made.
 */
export function addedTask(now: ReplayState, task: Task, made?: PastTask): CodeChanged {
  const first = `make the recorded call first, or give this one its result with ${ACCEPT}`;
  if (made !== undefined) return report(now, eventsOf(task, made), first, [made]);
  const twin = now.missing.find((past) => matches(task, past));
  // A new bug inside a `try` shows as the first task of its `catch`.
  const revert = `revert the edit if it should not get to ${sourceOf([task.site]) ?? "there"}`;
  // A marker with the name of a step also serves the workflows that the new code has begun.
  const marker = markerOf(now.history.freeMarker(methodOf(task) ?? task.slot));
  const risk = task.role === "step" ? ", which runs a renamed step a second time" : "";
  const fix = `${revert}, or write if (${marker}) ${BRANCHES}, or use ${ACCEPT}${risk}`;
  return report(now, eventsOf(task, twin), fix);
}

/** The workflow has come to the task at which it stopped, but has left out an effect before it. */
export function removedTask(now: ReplayState, missing: readonly PastTask[]): CodeChanged {
  const [[first], [task]] = [missing, now.held];
  const name = first?.record.method ?? (first?.record.role ? first.slot : "it");
  const fix = `${bothPlaces(name)}; or use ${ACCEPT}, after which a moved call runs again`;
  return report(now, task ? eventsOf(task) : ["has ended"], fix, missing);
}

/** `task` is the first added one, or else the last request. Without one, the method has ended. */
export function otherPath(now: ReplayState, task: Task | undefined): CodeChanged {
  const path = `taken another path on unchanged code, to ${task ? locate(now, task) : "its end"}`;
  const text = `${now.ctx.name} has ${path}, instead of ${namesOf(now.missing)}: ${INTO_STEP}`;
  return task ? new Diverged(text) : new CodeChanged(text);
}

/** The workflow has ended before its records did. `end` says how, or has what it has thrown. */
export function earlyEnd(now: ReplayState, end: string | { readonly error: unknown }): CodeChanged {
  const fix = `write if (${markerOf("NAME")}) ${BRANCHES}`;
  const cause = typeof end === "string" ? undefined : end.error;
  const event = typeof end === "string" ? end : `has thrown "${messageOf(cause)}"`;
  if (cause === undefined || isOaaSError(cause))
    return report(now, [event, "has ended"], `${fix}, or use ${ACCEPT}`, now.missing, cause);
  const thrown = `has thrown an error at ${sourceOf([cause]) ?? "an unknown line"}`;
  return report(now, [event, thrown], `correct or revert that code, or ${fix}`, now.missing, cause);
}

/** A finished step has left its place, and this later task or new step may repeat its effect. */
export function movedStep(now: ReplayState, past: PastTask, by: Task | string): CodeChanged {
  const next = typeof by === "string" ? `its new step ${JSON.stringify(by)}` : nameOf(by);
  const text = `has run ${pastNameOf(past)} at an earlier place, which ${next} may repeat`;
  return new CodeChanged(`${now.ctx.name} ${text}: ${bothPlaces(past.slot)}; or use ${ACCEPT}`);
}

type Options = Partial<{ skip: PastTask[]; same: readonly PastTask[]; run: Task[] }>;

/** Only the operator knows which of these decisions is right. Earlier ones must be repeated. */
export function undecided(now: ReplayState, task: Task, options: Options): CodeChanged {
  const { history, ctx } = now;
  const { skip = [], same = [], run = [] } = options;
  const [records, tasks] = [[...skip, ...same].slice(0, NAMED_MAX), run.slice(-NAMED_MAX)];
  const verb = skip.length > 0 ? "skip " : `same ${now.nameOf(task)}=`;
  const choices = [
    ...records.map((past) => [flagOf(verb + history.nameOf(past)), past.argument]),
    ...tasks.map((one) => [flagOf(`run ${now.nameOf(one)}`), one.argument]),
  ];
  const retry = `oaas calls retry ${ctx.ref.cls} --method ${ctx.name} --error ${CODE_CHANGED}`;
  const doubt = `has come to ${locate(now, task)}, and cannot tell which record it has, if any`;
  const flags = [...now.matched.map(flagOf), choices.map(([flag]) => flag).join(", or instead ")];
  const text = `${ctx.name} ${doubt}: decide with ${retry} ${flags.join(" ")}`;
  const values = choices.map(([, argument = "unknown"]) => argument).join(", ");
  return new CodeChanged(`${text}; the arguments of these tasks are ${values}`, text);
}

/** Describes the choice to run an added task. It may be a missing one under a new name. */
export function runNote({ isBehind, missing }: ReplayState, task: Task): string {
  return `runs ${nameOf(task)} now${isBehind ? `, before it has reached ${namesOf(missing)}` : ""}`;
}

/** What the method has done in full, and then by names only. */
function eventsOf(task: Task, twin?: PastTask): readonly string[] {
  const both = twin && ` (its argument is ${task.argument}, and was ${twin.argument ?? "unknown"})`;
  const other = twin === undefined ? "" : " with another argument";
  return [`has come to ${task.label}${both ?? ""}`, `has come to ${nameOf(task)}${other}`];
}

function report(
  now: ReplayState,
  events: readonly string[],
  fix: string,
  missing = now.missing,
  cause?: unknown,
): CodeChanged {
  const text = (event: string | undefined, names: string): string =>
    `${now.ctx.name} ${event} before its earlier steps ${names}: ${fix}`;
  const titles = namesOf(missing, (past) => JSON.stringify(titleOf(past)));
  const message = `${text(events[0], titles)}; if the code is unchanged, ${INTO_STEP}`;
  return new CodeChanged(message, text(events.at(-1), namesOf(missing)), cause);
}

function namesOf(tasks: readonly PastTask[], name = pastNameOf): string {
  return tasks.slice(0, NAMED_MAX).map(name).join(", ");
}

/** The advice for a task that has left its place. */
function bothPlaces(name: string): string {
  const marker = markerOf(`without ${name}`);
  return `keep the old place inside if (!(${marker})), and a new one inside if (${marker})`;
}

function markerOf(name: string): string {
  return `await changed(${JSON.stringify(name)})`;
}
