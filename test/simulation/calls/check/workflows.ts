// The invariants of workflows that a finished history shows. cluster/workflows.ts has the others.
import { RENAMED, TIMED_OUT } from "../program/flow-interpreter.ts";
import { flowsOf, type Flow, type FlowAction, type FlowPlan } from "../program/flows.ts";
import type { History, Passage } from "../program/history.ts";
import { addressOf } from "../program/plan.ts";

/** Clocks count whole milliseconds. */
const ROUNDING_MS = 2;

/** An action of a workflow, and all that its attempts have seen of it. */
interface Course {
  readonly history: History;
  readonly flow: Flow;
  readonly action: FlowAction;
  /** When an attempt first came to the action. */
  readonly reachedMs: number;
  /** The first passage that has ended. */
  readonly first: Passage | undefined;
  readonly values: readonly string[];
  /** Whether a cancellation or an outage may have ended the workflow, or started it anew. */
  readonly isExcused: boolean;
}

/** A step has one key, and no attempt runs it that began after it was recorded. */
function steps({ history, action, first, isExcused }: Course): string | undefined {
  const effects = history.effects.filter(({ step }) => step === String(action.id));
  if (isExcused) return undefined;
  if (new Set(effects.map(({ key }) => key)).size > 1) return "has had several keys";
  const again = effects.find(({ run }) => run.startMs > (first?.endMs ?? Infinity));
  return again && `was recorded, and ran again in w${again.run.id}`;
}

/** Every replay sees the same result, so a wait has either a value or a timeout. */
function replays({ values, isExcused }: Course): string | undefined {
  return values.length > 1 && !isExcused ? `has given ${values.join(" and ")}` : undefined;
}

/** No wait times out early, or although its signal was acknowledged before the deadline. */
function deadlines({ history, action, reachedMs, first }: Course): string | undefined {
  if (!("ms" in action) || first?.value !== TIMED_OUT) return undefined;
  const earliestMs = reachedMs + action.ms - ROUNDING_MS;
  if ((first.endMs ?? Infinity) < earliestMs) return "has ended early";
  const signal = history.requests.find(({ path }) => path === String(action.signal?.call.id));
  const isInTime = signal?.result !== undefined && (signal.endMs ?? Infinity) < earliestMs;
  return isInTime ? "has missed its signal" : undefined;
}

/** The value of a condition comes from a state that has committed. */
function visibility({ history, flow, action, values }: Course): string | undefined {
  if (action.kind !== "until") return undefined;
  const committed = [TIMED_OUT, ...(history.objects[flow.object]?.log ?? []).map((id) => `r${id}`)];
  const lost = values.find((value) => !committed.includes(value));
  return lost && `has seen ${lost}, which has not committed`;
}

/** A nested call or a send commits once. The other invariants cover a child workflow. */
function once({ history, action, isExcused }: Course): string | undefined {
  if (!("target" in action) || "actions" in action.target || isExcused) return undefined;
  const log = history.objects[action.target.object]?.log ?? [];
  const commits = log.filter((id) => history.runs[id]?.call.id === action.id).length;
  return commits === 1 ? undefined : `has committed ${commits} times`;
}

/** A step that a deploy has renamed runs no effect. */
function renames({ history, action, isExcused }: Course): string | undefined {
  const hasRun = history.effects.some(({ step }) => step === `${RENAMED}${action.id}`);
  return hasRun && !isExcused ? "has run under its new name" : undefined;
}

/** Every workflow passes all its actions, and leaves no dead letter. */
function progress({ history, flow, first, isExcused }: Course): string | undefined {
  if (isExcused) return undefined;
  const letter = history.listed.find(({ path }) => path === flow.path);
  if (letter !== undefined) return `has a dead letter: ${letter.error}`;
  return first === undefined ? "has never ended" : undefined;
}

const INVARIANTS = { steps, replays, deadlines, visibility, once, renames, progress };

/** The first violation of each invariant, as `<invariant>: <what>`. */
export function flowViolationsOf(plan: FlowPlan, history: History): readonly string[] {
  if (history.problems.length > 0) return [...new Set(history.problems)];
  const courses = plan.flows.flatMap((root) => coursesOf(plan, root, history));
  return Object.entries(INVARIANTS).flatMap(([name, check]) => {
    const course = courses.find((one) => check(one) !== undefined);
    if (course === undefined) return [];
    const { action, flow } = course;
    return [`${name}: ${action.kind} ${action.id} of ${flow.path} ${check(course)}`];
  });
}

function coursesOf(plan: FlowPlan, root: Flow, history: History): readonly Course[] {
  const isExcused = isDisrupted(root, history) || (!plan.isDev && isOutlasted(root, history));
  return flowsOf(root).flatMap((flow) =>
    flow.actions.map((action) => {
      const passages = history.passages.filter((one) => one.action === action.id);
      const ended = passages.filter(({ endMs }) => endMs !== undefined);
      const [first] = ended.toSorted((a, b) => (a.endMs ?? 0) - (b.endMs ?? 0));
      const values = [...new Set(ended.flatMap(({ value }) => value ?? []))];
      const reachedMs = passages[0]?.startMs ?? Infinity;
      return { history, flow, action, reachedMs, first, values, isExcused };
    }),
  );
}

/** Whether one of the workflow's calls was cancelled, or its client's key met an outage. */
function isDisrupted(root: Flow, { cancelled, faults, requests }: History): boolean {
  if ([...cancelled].some((path) => `${path}/`.startsWith(`${root.path}/`))) return true;
  const answeredMs = requests.find(({ path }) => path === root.path)?.endMs ?? Infinity;
  return faults.some(({ kind, startMs }) => kind === "outage" && startMs < answeredMs);
}

/**
 * Whether a call of the tree has a dead letter after an outage of the other class. Only an outage
 * of its own data pods extends a call's day of retries, and an attempt that runs when time is
 * skipped fails nine days later.
 */
function isOutlasted(root: Flow, { faults, listed }: History): boolean {
  const targets = flowsOf(root).flatMap(({ path, actions }) =>
    actions.flatMap((one) => ("target" in one ? { ...one.target, path: `${path}/${one.id}` } : [])),
  );
  const down = faults
    .filter(({ kind }) => kind === "outage")
    .map(({ object }) => addressOf(object));
  return [root, ...targets].some(
    ({ path, object }) =>
      listed.some((letter) => letter.path === path) &&
      down.some(({ clsId }) => clsId !== addressOf(object).clsId),
  );
}
