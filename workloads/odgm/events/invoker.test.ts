import { describe, expect, it } from "@jest/globals";
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";

import { Method } from "#api/gen/oaas-stream_pb.ts";
import {
  InvocationRequestSchema,
  InvocationResponseSchema,
  ObjectInvocationRequestSchema,
} from "#api/gen/oprc-invoke_pb.ts";

import type { DataCall } from "../base/call.ts";
import { refuse, type Reason } from "../base/errors.ts";
import { Invoker, type OwnInvocation, type OwnOutcome } from "./invoker.ts";

const call: OwnInvocation = {
  cls: "shop.Cart",
  partition: 3,
  object: undefined,
  fn: "pay",
  options: { depth: "1" },
  payload: Buffer.from("p"),
  id: "0.17.0",
  timeoutMs: 500,
};

describe("an invocation of our own", () => {
  it("is a call like any other", () => {
    const calls: DataCall[] = [];
    const invoker = new Invoker(
      (asked, respond) => {
        calls.push(asked);
        const response = create(InvocationResponseSchema, { payload: Buffer.from("yes") });
        respond.ok([toBinary(InvocationResponseSchema, response)]);
        return undefined;
      },
      () => calls.length === 0,
    );
    const outcomes: OwnOutcome[] = [];
    invoker.invoke(call, (outcome) => outcomes.push(outcome));
    invoker.invoke({ ...call, object: "cart" }, (outcome) => outcomes.push(outcome));
    expect(calls).toMatchObject([
      { method: Method.INVOKE_FN, timeoutMs: 500, forwarded: false },
      { method: Method.INVOKE_OBJ, timeoutMs: 500, forwarded: false },
    ]);
    const identity = { kind: "key", key: "0.17.0" };
    expect(calls.map((asked) => asked.identity)).toEqual([identity, undefined]);
    const [first, second] = calls.map(({ request }) => request);
    const common = { clsId: "shop.Cart", partitionId: 3, fnId: "pay", options: { depth: "1" } };
    expect(fromBinary(InvocationRequestSchema, first ?? new Uint8Array())).toMatchObject(common);
    expect(fromBinary(ObjectInvocationRequestSchema, second ?? new Uint8Array())).toMatchObject({
      ...common,
      objectId: "cart",
    });
    expect(outcomes.map((outcome) => outcome.kind)).toEqual(["answered", "answered"]);
  });

  it.each<[Reason, boolean]>([
    ["NO_LEADER", true],
    ["FUNCTION_UNAVAILABLE", true],
    ["OUTCOME_UNKNOWN", true],
    ["FUNCTION_STATUS", false],
    ["NO_FUNCTION", false],
  ])("that failed with %s may be made again: %s", (reason, isTransient) => {
    const invoker = new Invoker(
      (_asked, respond) => {
        respond.fail(refuse(reason, "no"));
        return undefined;
      },
      () => true,
    );
    const outcomes: OwnOutcome[] = [];
    invoker.invoke(call, (outcome) => outcomes.push(outcome));
    expect(outcomes).toMatchObject([{ kind: "failed", isTransient }]);
  });
});
