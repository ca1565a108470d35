// What the scripts and their director have observed, beside the commits that the history has.
import type { Run } from "../program/history.ts";
import type { CallTask, ChildTask, Statement, StepTask } from "./script.ts";

/** The value of a wait that ends at its deadline, and of a child that outlasts its step. */
export const TIMED_OUT = "timed out";
/** The value of a statement that has thrown `Interrupted`. */
export const INTERRUPTED = "interrupted";

/** One run of a script. */
export interface Attempt {
  readonly run: Run;
  /** The number of deploys before the code that it runs. */
  readonly version: number;
}

/** The way of an attempt through a statement. It has no end if the attempt stops there. */
export interface Visit extends Attempt {
  readonly statement: Statement;
  readonly startMs: number;
  endMs?: number;
  value?: string;
}

/** A run of a step's function. */
export interface StepRun extends Attempt {
  readonly step: StepTask;
  readonly key: string;
}

/** The observations of one seed. */
export class Observations {
  readonly visits: Visit[] = [];
  /** The visits that have thrown. A race that is over ignores the failure of a branch. */
  readonly failed = new Set<Visit>();
  readonly steps: StepRun[] = [];
  /** The times at which all calls were at rest. */
  readonly rests: number[] = [];
  /** When each signal was acknowledged, by the path of its wait. */
  readonly signalled = new Map<string, number>();
  /** The paths of the calls whose interruption was acknowledged. */
  readonly interrupted = new Set<string>();
  /** The paths of the calls that were retried with `--accept-code`. */
  readonly accepted = new Set<string>();

  /**
   * The items that may stand for a task. To --accept-code, a call of the same method and object
   * is the same call with a changed argument.
   */
  itemsFor(path: string, task: CallTask | ChildTask): readonly number[] {
    if (!this.accepted.has(path)) return [task.item];
    return this.visits.flatMap(({ run, statement: one }) => {
      const isTwin = "item" in one && one.kind === task.kind && one.object === task.object;
      return isTwin && run.path === path ? [one.item] : [];
    });
  }

  /** The visits of one call to one statement, the earliest first. */
  visitsOf(path: string, id: number): readonly Visit[] {
    return this.visits.filter(({ run, statement }) => run.path === path && statement.id === id);
  }
}

/** The path of a visit's statement. */
export function pathOf({ run, statement }: Visit): string {
  return `${run.path}/${statement.id}`;
}

/** The name of a visit's step or wait, after the path of its call. */
export function nameOf({ run, statement }: Visit): string {
  return `${run.path}/${"name" in statement ? statement.name : statement.id}`;
}

/** The visit that has ended first. */
export function firstEnded(visits: readonly Visit[]): Required<Visit> | undefined {
  const ended = visits.filter((one): one is Required<Visit> => one.endMs !== undefined);
  return ended.sort((a, b) => a.endMs - b.endMs)[0];
}

/** The id of the client's call that signals a wait of the call with this path. */
export function signalOf(path: string, wait: number): number {
  return 1_000 * Number.parseInt(path, 10) + wait;
}
