// Has a runner replay a workflow without effects. The request carries the records, and its secret
// belongs to no attempt, so the runner could neither read nor add any.
import { errorMessage } from "#api/base/index.ts";
import { RunnerCheckSchema } from "#api/gen/oaas-runner_pb.ts";
import type { Verdict } from "#api/workload/oaas/calls/code-check.ts";
import {
  CHECK_MS_MAX,
  decodeVerdict,
  removedWorkflowText,
} from "#api/workload/oaas/calls/code-check.ts";
import { parseRevision } from "#api/workload/oaas/programs/function.ts";
import { readSteps, type StoredCall } from "#workloads/core/grid/invocations/index.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import { withDefaultArgs } from "#workloads/core/net/rest/index.ts";
import { GrpcFailure, status } from "#workloads/platform/index.ts";

import { refuse } from "../../base/errors.ts";
import { attemptJob } from "../../invoke/durable/ordinary-attempt.ts";
import { prepareQueued } from "../../invoke/durable/queued-call.ts";
import { workflowTermsOf } from "../../invoke/durable/workflow-rules.ts";
import { defaultArgsOf, type Callers } from "../../invoke/function-call.ts";
import { functionHeaders } from "../../invoke/function-headers.ts";
import type { LedPartition } from "../partition.ts";

const NO_SECRET = "check";

/** The decisions that an acceptance names; undefined for a replay without an acceptance. */
type Decisions = readonly string[] | undefined;

/** A verdict with the revision that has given it, which is empty if it is unknown, or a failure. */
export type Replayed =
  | (Verdict & { readonly kind: "judged"; readonly revision: string })
  | { readonly kind: "failed"; readonly failure: GrpcFailure; readonly mayHaveRun: boolean };

/** The request of oaas.Runner/Check. Without `callers` it has no credential. */
export function replayRequestOf(
  at: LedPartition,
  { id, call: stored }: StoredCall,
  { callers, decisions }: { callers?: Callers | undefined; decisions?: Decisions } = {},
): { readonly request: Uint8Array; readonly headers: Record<string, string> } {
  const { host, collection, shard, invocations } = at;
  const place = { collection, shard, invocations, id };
  const call = {
    ...place,
    ...prepareQueued(host, { invokeTimeoutMs: CHECK_MS_MAX }, place, stored),
  };
  const workflow = workflowTermsOf(stored, NO_SECRET, host.time.clock.nowMs());
  const acceptsCode = decisions !== undefined;
  const job = attemptJob({ call, stored }, undefined, { workflow, acceptsCode, decisions });
  const durable = { acceptedAtMs: stored.durable?.acceptedAtMs ?? 0, attempt: stored.attempt + 1 };
  const request = withDefaultArgs(defaultArgsOf(call.fn), job.call.request);
  const steps = [...readSteps(invocations.reader, id)];
  return {
    request: encoded(RunnerCheckSchema, { request, steps }),
    headers: functionHeaders(callers, { ...job, durable }),
  };
}

/** Replays a workflow in any pod of its class. Throws STORE_DAMAGED, and never rejects. */
export function replay(
  at: LedPartition,
  found: StoredCall,
  decisions?: Decisions,
): Promise<Replayed> {
  const { functions, callers } = at.host;
  const fn = at.collection.functions.find(found.call.fn);
  if (fn?.workflow !== true) {
    const mismatch = removedWorkflowText(found.call.fn);
    return Promise.resolve({ kind: "judged", mismatch, decision: "", revision: "" });
  }
  const call = {
    ...replayRequestOf(at, found, { callers, decisions }),
    method: "check",
    url: fn.url,
    protocol: fn.protocol,
    timeoutMs: CHECK_MS_MAX + fn.wakeTimeoutMs,
    route: { timeoutMs: CHECK_MS_MAX, wakeTimeoutMs: fn.wakeTimeoutMs },
  } as const;
  return new Promise((resolve) => {
    functions.call(call, (...ending) => resolve(replayedOf(...ending)));
  });
}

/** Says what `--accept-code` would decide first. Rejects if the workflow cannot be replayed. */
export async function previewAcceptance(
  at: LedPartition,
  found: StoredCall,
  decisions: readonly string[],
): Promise<string> {
  const replayed = await replay(at, found, decisions);
  if (replayed.kind === "judged") {
    const { mismatch, decision } = replayed;
    return mismatch === "" ? decision || "fits the code" : `stays parked: ${mismatch}`;
  }
  const isOlder = replayed.failure.status === status.UNIMPLEMENTED;
  throw isOlder
    ? refuse("UNSUPPORTED", "the runner of the class cannot accept code: upgrade it")
    : replayed.failure;
}

function replayedOf(
  result: Uint8Array | GrpcFailure,
  maybeSent: boolean,
  revision?: string,
): Replayed {
  if (result instanceof GrpcFailure) {
    const mayHaveRun = maybeSent && result.status !== status.UNIMPLEMENTED;
    return { kind: "failed", failure: result, mayHaveRun };
  }
  try {
    return { ...decodeVerdict(result), kind: "judged", revision: parseRevision(revision) };
  } catch (cause: unknown) {
    const text = `the verdict cannot be read: ${errorMessage(cause)}`;
    return { kind: "failed", failure: refuse("FUNCTION_UNAVAILABLE", text), mayHaveRun: true };
  }
}
