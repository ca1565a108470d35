import { create, fromBinary } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { CollectionFunctionSchema, CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { ObjectInvocationRequestSchema } from "#api/gen/oprc-invoke_pb.ts";
import { INTERRUPT_FUNCTION, NOTICE_FUNCTION } from "#api/workload/oaas/calls/marks.ts";
import { RETRIED_BY_HEADER } from "#api/workload/oaas/calls/durable.ts";
import { ALARM_OPTION } from "#api/workload/oaas/calls/write-limits.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { refuse } from "../../base/errors.ts";
import { nodeTime } from "../../base/timers.ts";
import { Invoker } from "../../events/invoker.ts";
import { callerHeaders, type InnerHost, type InnerJob } from "./inner-job.ts";
import { ROLLOUT_ATTEMPTS, send } from "./send.ts";
import { sendNotice } from "./send-notice.ts";

const job: InnerJob = {
  request: create(ObjectInvocationRequestSchema, { clsId: "shop.Mail", objectId: "a", fnId: "f" }),
  call: { method: Method.INVOKE_OBJ, request: new Uint8Array(0), headers: {}, timeoutMs: 100 },
  fn: create(CollectionFunctionSchema),
  spec: create(CollectionSpecSchema, { collection: "shop.Cart" }),
  timeLimitMs: 100,
};

it.each([
  ["FUNCTION_UNAVAILABLE", "undone"],
  ["FUNCTION_DISABLED", "undone"],
  ["CLASS_DISABLED", "undone"],
  ["NO_ROUTES", "undone"],
  ["MEMBER_UNREACHABLE", "undone"],
  ["STORE_SUSPECT", "undone"],
  ["STORAGE_FULL", "undone"],
  ["VERSION_MISMATCH", "undone"],
  ["TOKEN_STALE", "undone"],
  ["LOCK_CONFLICT", "undone"],
  ["NO_FUNCTION", "decided"],
  ["ACCESS_DENIED", "decided"],
  ["CONDITION_FALSE", "decided"],
] as const)("a sent call that is refused with %s is %s", (reason, want) => {
  const call: InnerHost["call"] = (_call, respond) => void respond.fail(refuse(reason, "no"));
  const fates: string[] = [];
  send(hostOf(call), job, (_result, fate) => fates.push(fate));
  expect(fates).toEqual([want]);
});

it.each([
  [1, "decided"],
  [2, "undone"],
])("a sent call to an unknown class from a class with %d sites is %s", (count, want) => {
  const host = hostOf((_call, respond) => void respond.fail(refuse("NO_CLASS", "no")));
  const sites = Array.from({ length: count }, (_, number) => ({ number }));
  const specOf = () => create(CollectionSpecSchema, { collection: "shop.Cart", sites });
  const fates: string[] = [];
  send({ ...host, specOf }, job, (_result, fate) => fates.push(fate));
  expect(fates).toEqual([want]);
});

it.each([
  [{}, "send"],
  [{ [ALARM_OPTION]: "id" }, undefined],
])("a sent call with the options %j says that it is retried by %s", (options, want) => {
  const said: unknown[] = [];
  const host = hostOf(({ headers }) => void said.push(headers[RETRIED_BY_HEADER]));
  send(host, { ...job, request: { ...job.request, options } }, () => undefined);
  expect(said).toEqual([want]);
});

it.each([
  ["shop.Mail", 0, "undone"],
  ["shop.Mail", ROLLOUT_ATTEMPTS, "decided"],
  ["other.Mail", 0, "decided"],
])("a send to a missing method of %s after %d attempts is %s", (clsId, attempts, want) => {
  const host = hostOf((_call, respond) => void respond.fail(refuse("NO_FUNCTION", "no")));
  const sending = { delivery: "ordered", owner: "", attempts, mayAwait: () => true } as const;
  const fates: string[] = [];
  send(host, { ...job, sending, request: { ...job.request, clsId } }, (_, fate) =>
    fates.push(fate),
  );
  expect(fates).toEqual([want]);
});

it.each([
  [ROLLOUT_ATTEMPTS - 1, "undone"],
  [ROLLOUT_ATTEMPTS, "decided"],
])("a send to a missing class after %d attempts is %s", (attempts, want) => {
  const host = hostOf((_call, respond) => void respond.fail(refuse("NO_CLASS", "no")));
  const sending = { delivery: "ordered", owner: "", attempts, mayAwait: () => true } as const;
  const fates: string[] = [];
  send(host, { ...job, sending }, (_, fate) => fates.push(fate));
  expect(fates).toEqual([want]);
});

it("follows a target that has left the partition which the call names", () => {
  const asked: number[] = [];
  const host = hostOf(({ request }, respond) => {
    const { partitionId } = fromBinary(ObjectInvocationRequestSchema, request);
    asked.push(partitionId);
    return void respond.fail(refuse("WRONG_PARTITION", "moved"));
  });
  const fates: string[] = [];
  send(host, { ...job, request: { ...job.request, partitionId: 1 } }, (_, fate) =>
    fates.push(fate),
  );
  expect([asked, fates]).toEqual([[1, 0], ["undone"]]);
});

const TRACE_PARENT = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";

it.each([
  [TRACE_PARENT, TRACE_PARENT],
  ["00-0af7-b7ad-01", undefined],
])("a send or a step passes the traceparent %s on as %s", (traceparent, want) => {
  const call = { ...job.call, headers: { traceparent } };
  const host = hostOf(() => undefined);
  expect(callerHeaders(host, { ...job, call })["traceparent"]).toBe(want);
});

function hostOf(call: InnerHost["call"]): InnerHost {
  const local = new Invoker(call);
  return {
    collection: (cls) => {
      throw refuse("NO_CLASS", cls);
    },
    specOf: () => undefined,
    leaders: () => ({ namespace: "", ask: (_question, done) => done({ kind: "unsupported" }) }),
    call,
    routes: {
      serves: () => true,
      local,
      gateway: undefined,
      credentialOf: undefined,
      namespace: undefined,
    },
    time: nodeTime,
    log: silentLogger,
  };
}

it.each([
  [NOTICE_FUNCTION, 0, ["undone", false]],
  [NOTICE_FUNCTION, ROLLOUT_ATTEMPTS, ["decided", true]],
  [INTERRUPT_FUNCTION, ROLLOUT_ATTEMPTS, ["decided", false]],
])("%s to an older release after %d attempts ends as %j", (fnId, attempts, want) => {
  const sending = { delivery: "send", owner: "", attempts, mayAwait: () => true } as const;
  const ends: unknown[] = [];
  const notice = { ...job, sending, request: { ...job.request, fnId } };
  sendNotice(
    hostOf(() => undefined),
    notice,
    (result, fate) => ends.push(fate, result instanceof Uint8Array),
  );
  expect(ends).toEqual(want);
});
