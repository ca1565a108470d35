import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import { utf8Decode, utf8Encode } from "#api/base/index.ts";
import { CollectionFunctionSchema, CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { SetObjectRequestSchema } from "#api/gen/oprc-data_pb.ts";
import {
  InvocationResponseSchema,
  ObjectInvocationRequestSchema,
} from "#api/gen/oprc-invoke_pb.ts";
import { INVOCATION_HEADER } from "#workloads/core/net/rest/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { nodeTime } from "../../base/timers.ts";
import { Invoker } from "../../events/invoker.ts";
import type { ServedCollection } from "../../member/collection.ts";
import { runBuiltin } from "./builtin.ts";
import type { InnerHost, InnerJob } from "./inner-job.ts";
import { OutputCall } from "./output.ts";

const CLS = "shop.Cart";

/**
 * Returns the object that is written if the Builtin `new` gets this JSON, or if a function returns
 * it.
 */
function written(by: "new" | "output", json: string, partitioning = "Hashed", partitionId = 0) {
  const payload = utf8Encode(json);
  const resolvedClassJson = JSON.stringify({ keys: [{ name: "n", type: "Integer" }] });
  const spec = create(CollectionSpecSchema, { collection: CLS, partitioning, resolvedClassJson });
  let sent: Uint8Array = new Uint8Array(0);
  const call: InnerHost["call"] = (given) => void (sent = given.request);
  const unused = { gateway: undefined, credentialOf: undefined, namespace: undefined };
  const host: InnerHost = {
    collection: () => ({ spec }) as ServedCollection,
    specOf: () => spec,
    leaders: () => ({ namespace: "", ask: (_question, done) => done({ kind: "unsupported" }) }),
    call,
    routes: { ...unused, serves: () => true, local: new Invoker(call) },
    time: nodeTime,
    log: silentLogger,
  };
  const fields = { clsId: CLS, objectId: "a", fnId: "f", partitionId, payload };
  const request = create(ObjectInvocationRequestSchema, fields);
  const job: InnerJob = {
    request,
    call: {
      method: Method.INVOKE_OBJ,
      request: toBinary(ObjectInvocationRequestSchema, request),
      headers: { [INVOCATION_HEADER]: "key" },
      timeoutMs: 100,
    },
    fn: create(CollectionFunctionSchema, { builtin: "New", outputClass: CLS }),
    spec,
    timeLimitMs: 100,
  };
  const answer = toBinary(InvocationResponseSchema, create(InvocationResponseSchema, { payload }));
  if (by === "new") runBuiltin(host, job, () => undefined);
  else {
    new OutputCall(host, job, () => undefined).start((ended) => {
      ended(answer, "decided");
      return () => undefined;
    });
  }
  const { objectId, object } = fromBinary(SetObjectRequestSchema, sent);
  const entries = Object.entries(object?.entries ?? {});
  return { objectId, texts: Object.fromEntries(entries.map(([k, v]) => [k, utf8Decode(v.data)])) };
}

describe.each(["new", "output"] as const)("the entries of %s", (by) => {
  const long = "9007199254740993";

  it.each([
    [`{"n": ${long} }`, { n: long }],
    [
      `{"s":"\\",}:","l":[{"a":-${long}},2],"n":7.0}`,
      { s: '"\\",}:"', l: `[{"a":-${long}},2]`, n: "7" },
    ],
    [`{"n":${long},"\\u006e":1}`, { n: "1" }],
  ])("keep every digit of %s", (json, want) => {
    expect(written(by, json).texts).toEqual(want);
  });
});

it.each([
  ["Explicit", 2],
  ["Hashed", 1],
])("one key in two partitions of a class that is %s creates %i objects", (partitioning, want) => {
  const ids = [0, 1].map((partition) => written("output", "{}", partitioning, partition).objectId);
  expect(new Set(ids).size).toBe(want);
});
