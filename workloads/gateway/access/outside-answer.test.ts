import { expect, it } from "@jest/globals";

import { Method } from "#api/gen/oaas-stream_pb.ts";
import { EFFECT_TOO_LARGE } from "#api/workload/oaas/calls/write-limits.ts";
import type { CallFault } from "#workloads/core/net/rest/index.ts";
import { ExclusiveRun } from "#workloads/odgm/invoke/exclusive-run.ts";
import type { TurnRequest } from "#workloads/odgm/invoke/turns/request.ts";
import { type FailureFields, GrpcFailure, status } from "#workloads/platform/grpc/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { Audit } from "./audit.ts";
import { type AnsweredCall, OutsideSink } from "./outside-answer.ts";
import type { ClassPolicy } from "./policy.ts";

const HIDDEN = "the call has failed; the gateway's log has the details";
const CALL: AnsweredCall = {
  policy: { cls: "p.C", namespace: "n" } as ClassPolicy,
  method: Method.INVOKE_OBJ,
  object: "own",
  fn: "f",
  callerId: "",
  address: "",
  maySeeState: false,
  maySeeCallValues: () => false,
  ids: undefined,
};

/** What an outside caller of the object "own" gets for a member's failure. */
function shown({ status: code, code: reason, message, details }: GrpcFailure): CallFault[] {
  const faults: CallFault[] = [];
  const sink = { reply: () => undefined, fail: (fault: CallFault) => void faults.push(fault) };
  new OutsideSink(sink, CALL, new Audit(silentLogger)).fail({ code, reason, message, details });
  return faults;
}

function late(message: string, details?: FailureFields["details"]): GrpcFailure {
  return new GrpcFailure(status.DEADLINE_EXCEEDED, "DEADLINE_EXCEEDED", message, { details });
}

it.each([
  ["a limit without its context", late(`at 10.0.0.1: ${EFFECT_TOO_LARGE}`), EFFECT_TOO_LARGE],
  ["nothing of another object", late("busy", { awaitedObject: "other" }), HIDDEN],
  ["nothing of a stored id", late("goes on", { runningInvocation: "stored" }), HIDDEN],
  [
    "no text that only looks late",
    late('the call has waited for "own" until its deadline: '),
    HIDDEN,
  ],
])("an outside caller is told %s, and gets no details", (_, failure, message) => {
  expect(shown(failure)).toEqual([{ code: failure.status, reason: failure.code, message }]);
});

it("an outside caller is told in any words why its own object was busy", () => {
  expect(shown(late("busy", { awaitedObject: "own" }))).toMatchObject([
    { message: "busy", details: { awaitedObject: "own" } },
  ]);
});

it("an outside caller is told that its exclusive call got its turn too late", () => {
  const turn = { isOver: false, end: () => undefined };
  const turns = { take: (_: unknown, request: TurnRequest) => request.begin(turn as never) };
  const shard = { issueToken: (_: string, done: (token: object) => void) => done({}) };
  const faults: CallFault[] = [];
  const call = { shard, object: "own", waitMs: 0 };
  new ExclusiveRun({ turns } as never, call as never, {} as never, (failure) => {
    faults.push(...shown(failure as GrpcFailure));
  }).start();
  expect(faults).toMatchObject([{ message: 'the call has waited for "own" until its deadline' }]);
});
