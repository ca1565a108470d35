// A step or a nested call that a durable method asks for, and the records that it can leave.
import { cutText, cutUtf8 } from "#api/base/index.ts";
import type {
  StepFacts,
  StepKind,
  StepRecord,
  TaskRole,
} from "#api/workload/oaas/calls/step-records.ts";

import type { LaterCall } from "../../../object-client.ts";
import type { StepOptions } from "../../api/step.ts";
import { failureOf } from "../failure.ts";
import { digestOf } from "../nested/keys.ts";
import type { Callee } from "../nested/nested-calls.ts";
import type { Scope } from "./bodies.ts";
import { RESERVED_PREFIX } from "./options.ts";

/**
 * The longest message of a brief record. A day of retries leaves hundreds, which must fit beside
 * the results.
 */
const BRIEF_LENGTH_MAX = 200;

/** One request of the method. */
export interface Task {
  /** The task's name in every attempt: the name of a step, or "$DIGEST.COUNT" for a nested call. */
  readonly slot: string;
  /** The name of the task in messages. */
  readonly label: string;
  /** The step whose function has asked for the task; undefined at the top level of the method. */
  readonly parent: Scope | undefined;
  readonly options: StepOptions;
  /** The target of a nested call; undefined for a step. */
  readonly callee?: Pick<StepFacts, "target" | "method">;
  /** The name by which people see a task whose slot is a digest, unless it is a nested call. */
  readonly title?: string;
  /** Undefined for a nested call and a send. */
  readonly role?: TaskRole;
  /** The beginning of the argument of a nested call or a send. */
  readonly argument?: string | undefined;
  /** The request of a nested call. */
  readonly call?: Callee;
  /** A send of a workflow, which is stored together with the task's result. */
  readonly send?: LaterCall;
  /** An error whose stack has the source line that started the task. */
  readonly site: Error;
  /** Makes the effect whose result is recorded under `name`. */
  readonly effect: (name: string) => Promise<unknown>;
}

/** The checks that a workflow adds to the tasks of its attempt. */
export interface TaskGate {
  /** Ends the call for a mistake that no retry can mend. */
  refuse(message: string): never;
  readonly waits: TaskRunner;
}

/** The name of a task's record, and its idempotency key if it is a nested call. */
export interface TaskNames {
  readonly name: string;
  readonly key: string;
}

/** The part of a workflow that runs its tasks, and so knows when it only waits. */
export interface TaskRunner {
  /** The number of open tasks that only wait. */
  readonly resting?: number;
  /** Called when the method asks for a task. `isNew` says that no earlier attempt has begun it. */
  ask?(task: Task, isNew: boolean): void;
  /** Runs the effect of a task. */
  perform(task: Task, effect: () => Promise<unknown>, names: TaskNames): Promise<unknown>;
  /** Called when any request has settled. */
  settled?(): void;
}

/** The value or the error of a task. */
export type Settled = { readonly value: unknown } | { readonly error: unknown };

/** The name of one of the host's records about `subject`. `sign` tells their kinds apart. */
export function hiddenNameOf(sign: string, subject: string): string {
  return `${RESERVED_PREFIX}${sign}${digestOf([subject]).toString("base64url")}`;
}

/** The name of the "started" record of the call whose result is recorded under `name`. */
export function startNameOf(name: string): string {
  return hiddenNameOf("<", name);
}

/** The name of the record that an interruption has stopped this task, which awaits the others. */
export function stopNameOf(slot: string): string {
  return hiddenNameOf("~", slot);
}

/** Whether a task is a `sleep` or an `until`. */
export function isWait({ role }: Task): boolean {
  return role === "sleep" || role === "until";
}

/** An error for `Task.site`. The host's own frames would fill a stack of the usual length. */
export function siteOf(label: string): Error {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 2 * stackTraceLimit;
  const site = new Error(label);
  Error.stackTraceLimit = stackTraceLimit;
  return site;
}

/** The method of a call or send; undefined for other tasks. */
export function methodOf({ callee, send }: Task): string | undefined {
  return callee?.method ?? send?.call?.fn;
}

/** The name of a task in an operator's decisions. It is one of `asked`, or comes after them. */
export function numberedNameOf(task: Task, asked: ReadonlyMap<Error, Task>): string {
  const name = kindNameOf(task);
  if (task.role !== undefined) return name;
  const all = [...asked.values(), task].filter((one) => kindNameOf(one) === name);
  return `${name}#${all.findIndex(({ site }) => site === task.site) + 1}`;
}

function kindNameOf(task: Task): string {
  const method = methodOf(task);
  if (method === undefined) return task.title ?? task.slot;
  return task.parent === undefined ? method : `${task.parent.root}/${method}`;
}

/** The part of an argument that records keep for messages. */
export function briefArgument(json: string): string {
  const brief = cutUtf8(json.slice(0, BRIEF_LENGTH_MAX + 1), BRIEF_LENGTH_MAX);
  return brief === json ? json || "undefined" : `${brief}...`;
}

/** The facts that all records of a task have. */
export function factsOf({ callee, send, title, role, parent, argument }: Task): StepFacts {
  const innerStep = parent?.parent && parent.name;
  const sent = send && { method: send.call?.fn, argument };
  return { ...callee, ...sent, step: title, role, within: parent?.root, parent: innerStep };
}

/** A step and those around it. */
export function scopesOf(scope: Scope | undefined): readonly Scope[] {
  return scope === undefined ? [] : [scope, ...scopesOf(scope.parent)];
}

/** A record that only counts a failure. */
export function briefRecord(kind: StepKind, facts: StepFacts, error: unknown): StepRecord {
  const { name, message, source } = facts.failure ?? failureOf(error);
  const failure = { name, message: cutText(message, BRIEF_LENGTH_MAX), causes: [], source };
  return { ...facts, kind, note: "", json: "null", failure };
}
