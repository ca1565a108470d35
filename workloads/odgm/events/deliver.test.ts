import { expect, it } from "@jest/globals";

import { functionFailure } from "#workloads/platform/functions/failure.ts";
import type { FunctionCall, FunctionDone } from "#workloads/platform/functions/index.ts";
import { sentFor } from "#workloads/platform/grpc/failure.ts";
import { GrpcFailure, status } from "#workloads/platform/index.ts";

import { refuse } from "../base/errors.ts";
import { noTurnInTime } from "../invoke/turns/refusals.ts";
import { gatewayInvoker, verdictOf } from "./deliver.ts";
import type { OwnOutcome } from "./invoker.ts";

const event = { cls: "shop.Mail", partition: 0, object: undefined, fn: "send", options: {} };

it("a call of another class has its id as key, or none if the class remembers no calls", () => {
  const keys: (string | undefined)[] = [];
  const call = ({ headers }: FunctionCall, done: FunctionDone): (() => void) => {
    const key = headers?.["idempotency-key"];
    keys.push(key);
    const refusal = new GrpcFailure(status.UNIMPLEMENTED, "UNSUPPORTED", "keeps no state");
    done(key === undefined ? new Uint8Array(0) : refusal, false);
    return () => undefined;
  };
  const outcomes: OwnOutcome[] = [];
  const headers = { traceparent: "t" };
  const payload = new Uint8Array(0);
  gatewayInvoker("gateway:80", { call }).invoke(
    { ...event, payload, id: "0-1-0", timeoutMs: 100, headers },
    (outcome) => outcomes.push(outcome),
  );
  expect(keys).toEqual(["0-1-0", undefined]);
  expect(outcomes).toMatchObject([{ kind: "answered" }]);
});

it("learns through a gateway that the object was busy, which uses up no attempt", () => {
  const call = ({ isGateway }: FunctionCall, done: FunctionDone): (() => void) => {
    done(functionFailure({ ...sentFor(noTurnInTime("cart")), maybeSent: true }, isGateway), true);
    return () => undefined;
  };
  const outcomes: OwnOutcome[] = [];
  gatewayInvoker("gateway:80", { call }).invoke(
    { ...event, payload: new Uint8Array(0), id: "0-1-0", timeoutMs: 100, headers: {} },
    (outcome) => outcomes.push(outcome),
  );
  expect(outcomes).toMatchObject([{ failure: { details: { awaitedObject: "cart" } } }]);
});

it.each([
  ["CONDITION_FALSE", false, "refused"],
  ["ACCESS_DENIED", false, "refused"],
  ["FUNCTION_DISABLED", false, "failed"],
  ["SHARD_NOT_READY", true, "unreached"],
] as const)("an event whose call ends with %s (again: %s) is %s", (reason, isTransient, want) => {
  const outcome = verdictOf({ kind: "failed", failure: refuse(reason, "no"), isTransient });
  expect(outcome).toEqual({ verdict: want, why: `${reason}: no` });
});

it.each([
  [{}, "busy"],
  [{ isCulprit: true, count: 1 }, "busy"],
  [{ isCulprit: true, count: 2 }, "unreached"],
  [{ isCulprit: true, count: 3 }, "refused"],
])("an event whose call meets the crash %j is %s", (crash, want) => {
  const failure = refuse("CALL_CRASHED", "no", { details: { crash } });
  expect(verdictOf({ kind: "failed", failure, isTransient: true }).verdict).toBe(want);
});
