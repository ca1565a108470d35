// The decisions of a leader that apply only to workflows.
import { backoffMs } from "#api/base/index.ts";
import type { CollectionFunction } from "#api/gen/oaas-admin_pb.ts";
import type { WorkflowTerms } from "#api/workload/oaas/calls/workflows.ts";
import type { Invocation } from "#workloads/core/grid/invocations/index.ts";
import { isNested } from "#workloads/core/grid/turns/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import type { DataCall } from "../../base/call.ts";
import { refuse } from "../../base/errors.ts";

/** A deploy resumes a parked workflow. These retries cover a deploy that changes no revision. */
const PARKED_BACKOFF = { baseMs: 10_000, maxMs: 6 * 3_600_000 };

/** The revision of a method that its class does not declare. */
export const NO_CODE = "none";

/** Throws if a method waits for a workflow in its turn, which would block its object for months. */
export function checkWorkflowCaller(fn: CollectionFunction, call: DataCall): void {
  if (!fn.workflow || call.respondAsync === true || !isNested(call.headers)) return;
  const text = `"${fn.name}" is a workflow, and a method cannot keep its object while that waits`;
  throw refuse("INVALID_REQUEST", `${text}: start it with send`);
}

/** The terms of a workflow's attempt that begins now. */
export function workflowTermsOf(
  { wait, seed, inbox }: Invocation,
  secret: string,
  nowMs: number,
): WorkflowTerms {
  const { notices = 0, askAtMs = 0 } = inbox ?? {};
  return {
    secret,
    news: seed === undefined ? undefined : { nowMs, notices, mustAsk: askAtMs <= nowMs },
    wait: wait && { kind: wait.kind, name: wait.name, isOver: wait.untilMs <= nowMs },
  };
}

/** When a workflow whose code does not fit its recorded steps is tried again. */
export function parkedUntilMs({ lastError }: Invocation, nowMs: number): number {
  return Math.ceil(nowMs + backoffMs(PARKED_BACKOFF, lastError?.count ?? 0, { next: Math.random }));
}

/** The result of a workflow whose object was deleted while it waited. */
export function orphaned({ object, fn }: Pick<Invocation, "object" | "fn">): GrpcFailure {
  return refuse("CALL_CANCELLED", `object "${object}" was deleted while its workflow ${fn} waited`);
}
