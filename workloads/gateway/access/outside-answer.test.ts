import { expect, it } from "@jest/globals";

import { Method } from "#api/gen/oaas-stream_pb.ts";
import { EFFECT_TOO_LARGE } from "#api/workload/oaas/calls/write-limits.ts";
import { lateMessagePrefix } from "#workloads/core/grid/turns/index.ts";
import { GrpcCode } from "#workloads/core/net/rest/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { Audit } from "./audit.ts";
import { shownMessage } from "./outside-answer.ts";
import type { ClassPolicy } from "./policy.ts";

const HIDDEN = "the call has failed; the gateway's log has the details";

it.each([
  ["a limit without its context", `at 10.0.0.1: ${EFFECT_TOO_LARGE}`, EFFECT_TOO_LARGE],
  ["why its own object was busy", lateMessagePrefix("own"), lateMessagePrefix("own")],
  ["nothing of another object", lateMessagePrefix("other"), HIDDEN],
])("an outside caller is told %s", (_, message, want) => {
  const policy = { cls: "p.C", namespace: "n" } as ClassPolicy;
  const call = {
    policy,
    method: Method.INVOKE_OBJ,
    object: "own",
    fn: "f",
    callerId: "",
    address: "",
  };
  const fault = { code: GrpcCode.deadlineExceeded, reason: "DEADLINE_EXCEEDED", message };
  expect(shownMessage(fault, call, new Audit(silentLogger))).toBe(want);
});
