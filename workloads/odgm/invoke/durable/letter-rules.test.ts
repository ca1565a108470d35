import { create, toBinary } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { TriggerPayloadSchema } from "#api/gen/oprc-data_pb.ts";
import {
  InvocationResponseSchema,
  ObjectInvocationRequestSchema,
  ResponseStatus,
} from "#api/gen/oprc-invoke_pb.ts";
import type { Invocation } from "#workloads/core/grid/invocations/index.ts";

import { isSuccessReason, letterReasonOf, pendingReasonOf } from "./letter-rules.ts";

function reasonOf(status: ResponseStatus, depth: number, unreached: readonly string[] = []) {
  const eventInfo = { context: { event_id: "event-1" } };
  const payload = toBinary(TriggerPayloadSchema, create(TriggerPayloadSchema, { eventInfo }));
  const request = toBinary(
    ObjectInvocationRequestSchema,
    create(ObjectInvocationRequestSchema, { payload }),
  );
  const call = { ttlMs: 0, durable: { depth }, work: { onObject: true, request } };
  const response = toBinary(InvocationResponseSchema, create(InvocationResponseSchema, { status }));
  const report = { hadEffects: true, isFatal: false, unreached, forget: [] };
  return letterReasonOf(call as unknown as Invocation, response, report, () => false);
}

it("a refused event of call format 1 leaves a letter, and a client's call does not", () => {
  expect(reasonOf(ResponseStatus.APP_ERROR, 1)).toMatch(/^APP_ERROR/);
  expect(reasonOf(ResponseStatus.APP_ERROR, 0)).toBeUndefined();
});

it("a call that waits for room among the letters has not succeeded", () => {
  const why = reasonOf(ResponseStatus.OKAY, 0, ["charge"]) ?? "";
  expect([why, pendingReasonOf(why)].map(isSuccessReason)).toEqual([true, false]);
});
