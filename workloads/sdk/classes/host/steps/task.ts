// A step or a nested call that a durable method asks for, and the records that it can leave.
import { cutText } from "#api/base/index.ts";
import type { StepFacts, StepKind, StepRecord } from "#api/workload/oaas/calls/step-records.ts";

import type { StepOptions } from "../../api/step.ts";
import { failureOf } from "../failure.ts";
import type { Scope } from "./bodies.ts";

/** A day of retries leaves hundreds of brief records, which must fit beside the results. */
const BRIEF_LENGTH_MAX = 200;

/** One request of the method. */
export interface Task {
  /** Its name in every attempt: that of a step, or "$DIGEST.COUNT" for a nested call. */
  readonly slot: string;
  /** What messages call it. */
  readonly label: string;
  readonly around: Scope | undefined;
  readonly options: StepOptions;
  /** Only of a nested call. */
  readonly callee?: Pick<StepFacts, "target" | "method">;
  /** Its stack has the line that has asked. */
  readonly site: Error;
  /** Makes the effect whose result is recorded under `name`. */
  readonly effect: (name: string) => Promise<unknown>;
}

/** What a task gives the method. */
export type Settled = { readonly value: unknown } | { readonly error: unknown };

/** A record that only counts a failure. */
export function briefRecord(kind: StepKind, facts: StepFacts, error: unknown): StepRecord {
  const { name, message, source } = facts.failure ?? failureOf(error);
  const failure = { name, message: cutText(message, BRIEF_LENGTH_MAX), causes: [], source };
  return { ...facts, kind, note: "", json: "null", failure };
}
