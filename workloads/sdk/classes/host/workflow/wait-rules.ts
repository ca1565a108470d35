// The two sets of rules for waits have this in common. A call keeps the rules of the call format
// that accepted it: serial-waits.ts before format 3, and concurrent-waits.ts since.
import type { Deadline, Suspension } from "#api/workload/oaas/calls/workflows.ts";

import type { TaskRunner } from "../steps/task.ts";

/** A workflow that awaits only stored calls suspends after this time. */
export const PATIENCE_MS = 1_000;

/** The result of a condition, and the version of the object that it has seen. */
export interface Checked {
  readonly value: unknown;
  readonly version: bigint;
}

/** A `sleep` or an `until` whose arguments are valid. */
export interface Wait extends Deadline {
  readonly kind: "sleep" | "until";
  readonly name: string;
  readonly label: string;
  /** Rejects with an OaaSError of the condition, or with Halt. */
  readonly check: (() => Promise<Checked>) | undefined;
}

/** The waits of one attempt. */
export interface WaitRules extends TaskRunner {
  /** Makes a step or a nested call, and returns the promise that the method gets. */
  request<T>(start: () => Promise<T>): Promise<T>;
  /** Resolves to the value of the condition, or to null at the deadline. */
  wait(wait: Wait): Promise<unknown>;
}

/** Ends a run at a wait. */
export class Suspended extends Error {
  readonly suspension: Suspension;

  constructor(suspension: Suspension) {
    super(`the workflow waits for ${suspension.name}`);
    this.suspension = suspension;
  }
}
