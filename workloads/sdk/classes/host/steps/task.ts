// A step or a nested call that a durable method asks for, and the records that it can leave.
import { cutText } from "#api/base/index.ts";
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
  readonly around: Scope | undefined;
  readonly options: StepOptions;
  /** The target of a nested call; undefined for a step. */
  readonly callee?: Pick<StepFacts, "target" | "method">;
  /** The name by which people see a task whose slot is a digest, unless it is a nested call. */
  readonly title?: string;
  /** Undefined for a nested call and a send. */
  readonly role?: TaskRole;
  /** A send of a workflow, which is stored together with the task's result. */
  readonly send?: LaterCall;
  /** An error whose stack has the source line that started the task. */
  readonly site: Error;
  /** Makes the effect whose result is recorded under `name`. */
  readonly effect: (name: string) => Promise<unknown>;
}

/** The checks that a workflow adds to the tasks of its attempt. */
export interface TaskGate {
  /** Called when the method has asked for a task, also for one that is replayed. */
  reach(task: Task): void;
  /** Returns a promise that a task without a record must await; it rejects with Halt. */
  admit(task: Task): Promise<void> | undefined;
  /** Runs the effect of a task. */
  perform(task: Task, effect: () => Promise<unknown>): Promise<unknown>;
}

/** The value or the error of a task. */
export type Settled = { readonly value: unknown } | { readonly error: unknown };

/** The name of the "started" record of the task whose result is recorded under `name`. */
export function startNameOf(name: string): string {
  return `${RESERVED_PREFIX}>${digestOf([name]).toString("base64url")}`;
}

/** A record that only counts a failure. */
export function briefRecord(kind: StepKind, facts: StepFacts, error: unknown): StepRecord {
  const { name, message, source } = facts.failure ?? failureOf(error);
  const failure = { name, message: cutText(message, BRIEF_LENGTH_MAX), causes: [], source };
  return { ...facts, kind, note: "", json: "null", failure };
}
