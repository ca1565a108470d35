// The parts of oaas.StoredCalls that `oaas check` and `oaas calls retry --accept-code` use.
import { create } from "@bufbuild/protobuf";

import type { CallRequest, StoredCall } from "#api/gen/oaas-calls_pb.ts";
import { StoredCallReplaySchema } from "#api/gen/oaas-calls_pb.ts";
import { problemOfDecisions } from "#api/workload/oaas/calls/decisions.ts";

import { refuse } from "../../base/errors.ts";
import { acceptCode, checkOneRevision, endAcceptance } from "../../invoke/durable/accepted-code.ts";
import type { Found, Listed } from "../../invoke/call-ids.ts";
import { steer } from "../cancel-retry.ts";
import { summaryOf } from "../describe.ts";
import type { PartitionPage } from "../page.ts";
import type { LedPartition } from "../partition.ts";
import { previewAcceptance, replayRequestOf } from "./replay.ts";
import { sampleWorkflows } from "./sample.ts";

/** The sample of a partition as its only page. */
export function readSample(at: LedPartition, limit: number): Omit<PartitionPage, "work"> {
  const sample = sampleWorkflows(at).slice(0, limit);
  return {
    calls: sample.map((one) => summaryOf(at, { ...one, kind: "pending" })),
    next: undefined,
  };
}

/** Whether a request accepts the code, or previews that. Throws a refusal of its decisions. */
export function isAccepting({ acceptsCode, decisions }: CallRequest): boolean {
  const problem = problemOfDecisions(decisions);
  if (problem !== undefined) throw refuse("INVALID_REQUEST", problem);
  return acceptsCode || decisions.length > 0;
}

/** The fields of a call that are shown only on request. */
export async function requestedFields(
  at: LedPartition,
  found: Listed,
  request: CallRequest,
): Promise<Partial<Pick<StoredCall, "replay" | "decision">>> {
  const { wantsReplay, decisions } = request;
  const acceptsCode = isAccepting(request);
  if (found.kind !== "pending" || found.call.workflow !== true) {
    // A durable method cannot be replayed without the turn of its object.
    return acceptsCode ? { decision: "has no preview, because it is no pending workflow" } : {};
  }
  const fields = wantsReplay
    ? { replay: create(StoredCallReplaySchema, replayRequestOf(at, found)) }
    : {};
  if (!acceptsCode) return fields;
  checkOneRevision(at, found.call.fn);
  return { ...fields, decision: await previewAcceptance(at, found, decisions) };
}

/** Retries a call or its dead letter, and lets that attempt accept the code. */
export async function retryAccepting(
  at: LedPartition,
  found: Found,
  decisions: readonly string[],
): Promise<void> {
  const stored = found.kind === "letter" ? found.dead : found;
  if (!("call" in stored) || stored.call.durable === undefined) {
    // A call without steps fits any code.
    await steer(at, found, "retry");
    return;
  }
  if (found.kind === "pending" && found.call.state === "running") {
    throw refuse("CALL_RUNNING", "an attempt is under way: accept the code when it has ended");
  }
  const place = { ...at, id: stored.id };
  acceptCode(place, stored.call.fn, decisions);
  await steer(at, found, "retry").catch((cause: unknown) => {
    endAcceptance(place);
    throw cause;
  });
}
