// The writes of a class's methods on two Mst replicas that are cut off from each other.
import { toBinary } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { assert } from "#api/base/index.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { BatchSetValuesRequestSchema } from "#api/gen/oprc-data_pb.ts";
import { ScriptedCall, type Tools } from "#workloads/sdk/classes/testing/scripted-call.ts";
import { batchRequestOf } from "#workloads/sdk/object-client.ts";

import { decodeWrite } from "../../serve/decode.ts";
import { Replicas, SYNC_MS } from "../testing/mst-replicas.ts";

const REF = { class: "p.C", partition: 0, object: "o" };
const SETTINGS = { idLengthMax: 160, entryKeys: true, objectIdsOf: () => "Exact" as const };

/** Runs a method whose object lacks the field `list`, and gives its write to one replica. */
async function call(replicas: Replicas, node: string, body: (tools: Tools) => unknown) {
  const job = new ScriptedCall({}, body);
  await job.attempt();
  const [batch] = job.commits;
  assert(batch !== undefined, "the method has written");
  const expectedVersion = BigInt(replicas.shards.get(node)?.get("o")?.version ?? 0);
  const request = batchRequestOf(REF, { ...batch, expectedVersion });
  const bytes = toBinary(BatchSetValuesRequestSchema, request);
  await replicas.apply(node, decodeWrite(Method.BATCH_SET_VALUES, bytes, SETTINGS).write);
}

function listsOf({ shards }: Replicas): readonly string[] {
  return [...shards.values()].map((shard) =>
    Buffer.from(shard.getValue("o", "list").value ?? []).toString(),
  );
}

async function withObject(replicas: Replicas): Promise<void> {
  await replicas.write("a", "older", 1_000 * SYNC_MS);
  await replicas.correct();
}

async function withDeletion(replicas: Replicas): Promise<void> {
  await withObject(replicas);
  await replicas.apply("a", { kind: "delete", id: "o" });
}

it.each<[string, (replicas: Replicas) => Promise<unknown>]>([
  ["a new object", (replicas) => replicas.correct()],
  ["an added field", withObject],
  ["a deleted object", withDeletion],
  ["a purged object", (one) => withDeletion(one).then(() => one.time.pass(20 * SYNC_MS))],
])("the initial value of %s yields to an earlier change", async (_, prepare) => {
  const replicas = await new Replicas().start({ a: 0, b: 0 });
  await prepare(replicas);
  replicas.isCut = true;
  await call(replicas, "a", ({ self }) => self.list.push("tea"));
  await call(replicas, "b", () => null);
  const [changed, initial] = ['["tea"]', "[]"].map((json) => expect.stringContaining(json));
  expect(listsOf(replicas)).toEqual([changed, initial]);
  await replicas.correct();
  expect(listsOf(replicas)).toEqual([changed, changed]);
});

it("an initial value reaches the other replica, and outlasts the purge", async () => {
  const replicas = await new Replicas().start({ a: 0, b: 0 });
  await withDeletion(replicas);
  await replicas.time.pass(20 * SYNC_MS);
  await call(replicas, "b", () => null);
  await replicas.time.pass(20 * SYNC_MS);
  expect(listsOf(replicas)).toEqual([expect.stringContaining("[]"), expect.stringContaining("[]")]);
});
