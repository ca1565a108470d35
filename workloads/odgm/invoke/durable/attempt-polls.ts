// The long polls by which a running attempt learns of a cancellation, a notice or a deadline.
import { ListStepsResponseSchema } from "#api/gen/oaas-steps_pb.ts";
import { parseFields } from "#api/workload/oaas/calls/json-fields.ts";
import { parseMark, startMarkOf } from "#api/workload/oaas/calls/marks.ts";
import { parseStepRecord } from "#api/workload/oaas/calls/step-records.ts";
import {
  earliestMsOf,
  parseSuspension,
  type OpenWaits,
} from "#api/workload/oaas/calls/workflows.ts";
import { findPendingCall, readMarks } from "#workloads/core/grid/invocations/index.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import { GrpcFailure, type Responder } from "#workloads/platform/index.ts";

import type { Cancel } from "../../base/call.ts";
import { guarded, refuse } from "../../base/errors.ts";
import { memberClock } from "../../base/member-clock.ts";
import { nodeTimers } from "../../base/timers.ts";
import { superseded } from "./durable-call.ts";
import type { RunningAttempt } from "./stages.ts";
import type { ShardInvocations } from "../../shards/invocations.ts";

const POLLS_MAX = 64;
/** A running attempt checks its open conditions at this interval. */
const RECHECK_MS = 250;

/** The poll of a workflow on its leader. It is answered after `pollMs` at the latest. */
interface NewsPoll {
  readonly running: RunningAttempt;
  readonly invocations: ShardInvocations;
  readonly object: string;
  readonly pollMs: number;
}

/** Calls `answer` at a cancellation, a notice or the end of the function, or after `waitMs`. */
export function awaitChange(running: RunningAttempt, waitMs: number, answer: () => void): Cancel {
  if (running.polls.size >= POLLS_MAX) {
    throw refuse(
      "OVERLOADED",
      `at most ${POLLS_MAX} requests of an attempt await its cancellation`,
    );
  }
  const leave = (): void => {
    stopTimer();
    running.polls.delete(onChange);
  };
  const onChange = (): void => {
    leave();
    answer();
  };
  const stopTimer = nodeTimers.schedule(waitMs, onChange);
  if (running.isCancelled) onChange();
  else running.polls.add(onChange);
  return leave;
}

/** Serves `await_news` of oaas.ListStepsRequest. A poll with starts gets their marks at once. */
export function awaitNews(poll: NewsPoll, json: string, respond: Responder): Cancel {
  const { running, invocations, object: place } = poll;
  const { id, number: attempt } = running;
  const waiting = parseSuspension(parseFields(json));
  const stored = findPendingCall(invocations.reader, id);
  if (waiting?.open === undefined || stored?.workflow !== true || stored.seed === undefined) {
    throw refuse("INVALID_REQUEST", "await_news takes the open waits of a workflow of format 3");
  }
  const { open } = waiting;
  const fail = (failure: GrpcFailure): void => respond.fail(failure);
  const answer = guarded(() => respond.ok([newsOf(poll, open)]), fail);
  if (open.starts.length > 0) {
    invocations.run({ command: { kind: "mark", id, attempt, open }, place }, (outcome) => {
      if (outcome instanceof GrpcFailure) fail(outcome);
      else if (outcome.kind === "done") answer();
      else fail(superseded(id));
    });
    return undefined;
  }
  const nowMs = memberClock.nowMs();
  const hasNews = (stored.inbox?.notices ?? 0) !== open.notices;
  const leftMs = hasNews ? 0 : Math.max(0, earliestMsOf(waiting, nowMs) - nowMs);
  const longestMs = Math.min(poll.pollMs, waiting.kind === "until" ? RECHECK_MS : Infinity);
  return awaitChange(running, Math.min(leftMs, longestMs), answer);
}

function newsOf({ running, invocations: { reader } }: NewsPoll, open: OpenWaits): Uint8Array {
  const notices = findPendingCall(reader, running.id)?.inbox?.notices ?? 0;
  const started = new Set(open.starts.map(({ name }) => startMarkOf(name)));
  const marks = notices > open.notices || started.size > 0 ? readMarks(reader, running.id) : [];
  const steps = marks.filter(
    ({ name, result }) =>
      started.has(name) || (parseMark(parseStepRecord(result))?.position ?? 0) > open.notices,
  );
  const nowMs = BigInt(Math.floor(memberClock.nowMs()));
  return encoded(ListStepsResponseSchema, {
    steps,
    cancelled: running.isCancelled,
    nowMs,
    notices,
  });
}
