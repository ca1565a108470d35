// Implements oaas.Steps, with which the running attempt of a durable call records steps and reads
// those of earlier attempts. The attempt's staged token authorizes the request, and only the leader
// that runs the attempt knows it. The run of an ordinary method accesses its notes in the same way.
import type { DescMessage, MessageShape } from "@bufbuild/protobuf";
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";

import { errorMessage } from "#api/base/index.ts";
import type { Step } from "#api/gen/oaas-steps_pb.ts";
import {
  ListStepsRequestSchema,
  ListStepsResponseSchema,
  RecordStepRequestSchema,
  RecordStepResponseSchema,
} from "#api/gen/oaas-steps_pb.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { CANCEL_POLL_MS, parseOpenSteps } from "#api/workload/oaas/calls/attempts.ts";
import {
  journalLimits,
  STEP_NAME_BYTES_MAX,
  STEPS_BYTES_MAX,
  STEPS_MAX,
} from "#api/workload/oaas/calls/durable.ts";
import { parseFields } from "#api/workload/oaas/calls/json-fields.ts";
import type { RecordedStep } from "#workloads/core/grid/invocations/index.ts";
import { keyOfId, readSteps } from "#workloads/core/grid/invocations/index.ts";
import { EMPTY_RESPONSE } from "#workloads/core/grid/store/index.ts";
import type { Responder } from "#workloads/platform/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import type { Cancel, DataCall } from "../base/call.ts";
import { refuse } from "../base/errors.ts";
import type { NameSettings } from "../base/request-checks.ts";
import { checkedId } from "../base/request-checks.ts";
import { nodeTimers } from "../base/timers.ts";
import type { RunningAttempt } from "../invoke/durable/stages.ts";
import type { DurableInvocations } from "../invoke/durable/durable-invocations.ts";
import { calledCollection } from "../member/called-collection.ts";
import { forward, toLeader } from "../member/forward.ts";
import type { Member } from "../member/member.ts";
import { stagingToken } from "./staged-data.ts";

const POLLS_MAX = 64;
/** A poll is answered after this fraction of its timeout at the latest. */
const POLL_SHARE = 0.9;
const CANCELLED_RESPONSE = toBinary(
  RecordStepResponseSchema,
  create(RecordStepResponseSchema, { cancelled: true }),
);

/** The parts of the member that serve steps. */
export interface StepsHost {
  readonly member: Member;
  readonly durable: DurableInvocations;
}

/**
 * Answers RecordStep and ListSteps, or forwards them to the leader. Refuses a request by throwing.
 */
export function answerSteps(
  { member, durable }: StepsHost,
  call: DataCall,
  settings: NameSettings,
  respond: Responder,
): Cancel {
  const recording =
    call.method === Method.RECORD_STEP ? decode(RecordStepRequestSchema, call.request) : undefined;
  const request = recording ?? decode(ListStepsRequestSchema, call.request);
  const { clsId, partitionId, objectId, invocationId: id } = request;
  const step = recording && checkedStep(recording.step);
  const collection = calledCollection(member, call, clsId);
  const object = checkedId(objectId, collection.objectIds, settings);
  const token = stagingToken(call, collection.name, object);
  if (token === undefined) throw staleAttempt(id);
  const owner = collection.ownerOf(collection.partitionOf(object, partitionId));
  if (owner.kind === "remote") return forward(member, { call, collection, owner }, respond);
  const { partition, lead, invocations } = owner.shard;
  if (lead.kind !== "here") return toLeader(member, { call, collection, partition, lead }, respond);
  // This generation may still name the source of a move, which has deleted its copy of the steps.
  const elsewhere = collection.refusalAt(owner.shard, object);
  if (elsewhere !== undefined) throw elsewhere;
  const { attempt: running, notes } = durable.findStage(token) ?? {};
  if (notes !== undefined) {
    const onAdded = (failure?: GrpcFailure): void => {
      // If this run has ended meanwhile, a later run may have started without the note.
      if (failure === undefined && durable.findStage(token) !== undefined)
        respond.ok([EMPTY_RESPONSE]);
      else respond.fail(failure ?? staleAttempt(id));
    };
    if (step === undefined) respond.ok([listResponse({ isCancelled: false }, notes.list())]);
    else notes.add(step, onAdded);
    return undefined;
  }
  if (running === undefined || keyOfId(running.id) !== id || invocations === undefined)
    throw staleAttempt(id);
  if ("awaitCancel" in request && request.awaitCancel)
    return awaitCancel(running, call.timeoutMs, respond);
  if ("progress" in request && request.progress !== "") {
    running.open = parseOpenSteps(parseFields(request.progress));
    respond.ok([EMPTY_RESPONSE]);
    return undefined;
  }
  if (step === undefined) {
    respond.ok([listResponse(running, readSteps(invocations.reader, running.id))]);
    return undefined;
  }
  const { name, result } = step;
  const command = { kind: "step" as const, id: running.id, attempt: running.number, name, result };
  invocations.run({ command, place: object }, (outcome) => {
    if (outcome instanceof GrpcFailure) respond.fail(outcome);
    else if (outcome.kind === "done")
      respond.ok([running.isCancelled ? CANCELLED_RESPONSE : EMPTY_RESPONSE]);
    else respond.fail(outcome.kind === "steps-full" ? tooManySteps() : staleAttempt(id));
  });
  return undefined;
}

/** Answers when the call is cancelled, when its function ends, or shortly before the deadline. */
function awaitCancel(running: RunningAttempt, timeoutMs: number, respond: Responder): Cancel {
  if (running.polls.size >= POLLS_MAX)
    throw refuse(
      "OVERLOADED",
      `at most ${POLLS_MAX} requests of an attempt await its cancellation`,
    );
  const leave = (): void => {
    stopTimer();
    running.polls.delete(answer);
  };
  const answer = (): void => {
    leave();
    respond.ok([listResponse(running, [])]);
  };
  const stopTimer = nodeTimers.schedule(Math.min(CANCEL_POLL_MS, timeoutMs * POLL_SHARE), answer);
  if (running.isCancelled) answer();
  else running.polls.add(answer);
  return leave;
}

function listResponse(
  { isCancelled }: Pick<RunningAttempt, "isCancelled">,
  steps: readonly RecordedStep[],
): Uint8Array {
  const response = create(ListStepsResponseSchema, { steps: [...steps], cancelled: isCancelled });
  return toBinary(ListStepsResponseSchema, response);
}

function checkedStep(step: Step | undefined): Step {
  if (
    step === undefined ||
    step.name === "" ||
    Buffer.byteLength(step.name) > STEP_NAME_BYTES_MAX
  ) {
    throw refuse("INVALID_REQUEST", `a step has a name of 1 to ${STEP_NAME_BYTES_MAX} bytes`);
  }
  const { recordBytes } = journalLimits(true);
  if (step.result.byteLength <= recordBytes) return step;
  const text = `the result of step "${step.name}" has ${step.result.byteLength} bytes`;
  throw refuse("INVALID_REQUEST", `${text}; the limit is ${recordBytes}`);
}

function tooManySteps(): GrpcFailure {
  const limits = `${STEPS_MAX} steps with results of ${STEPS_BYTES_MAX} bytes`;
  return refuse("INVALID_REQUEST", `a durable call records at most ${limits}`);
}

function staleAttempt(id: string): GrpcFailure {
  return refuse("TOKEN_STALE", `the token is not that of the running attempt of "${id}"`);
}

function decode<D extends DescMessage>(schema: D, bytes: Uint8Array): MessageShape<D> {
  try {
    return fromBinary(schema, bytes);
  } catch (cause: unknown) {
    throw refuse("INVALID_REQUEST", `malformed request: ${errorMessage(cause)}`, { cause });
  }
}
