// oaas.StoredCalls on real members of a class without rules.
import { afterEach, expect, it } from "@jest/globals";

import { StoredCalls } from "#api/gen/oaas-calls_pb.ts";
import { ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { waitUntil } from "#test/support/wait.ts";
import { CALLER_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";
import { createGrpcClient } from "#workloads/platform/index.ts";
import { CallerCredentials } from "#workloads/platform/tls/index.ts";
import { ObjectClient } from "#workloads/sdk/index.ts";

import { BackupBed, type BedShape } from "../support/backup-bed.ts";
import { failureOf } from "../support/data-client.ts";
import { DurableFunction, eventually } from "../support/durable-function.ts";
import { COLLECTION, MEMBER, options } from "../support/members.ts";
import { clearAll } from "../support/odgm-process.ts";

const opened: { close(): void }[] = [];

afterEach(async () => {
  for (const one of opened.splice(0)) one.close();
  await clearAll();
});

/** The functions of the class are named after their access, and refuse every call. */
async function start(shape: BedShape) {
  const fn = new DurableFunction();
  await fn.start();
  fn.onAttempt = (attempt) => attempt.answer("secret", ResponseStatus.INVALID_REQUEST);
  const functions = ["Public", "Private"].map((name) => ({ name, url: fn.url, access: name }));
  const bed = await BackupBed.start({ ...shape, functions });
  const address = bed.grid.pod(0).odgm.at("grpc");
  const credentials = new CallerCredentials(await bed.grid.tls(MEMBER), systemClock);
  const headers = { [CALLER_HEADER]: credentials.issue(COLLECTION) };
  const objects = new ObjectClient({ address, headers });
  const client = createGrpcClient(StoredCalls, { address });
  opened.push(fn, bed, objects, client);
  const one = async (fnId: string, state: string) => {
    const query = { clsId: COLLECTION, fnId, states: [state] };
    const first = async () => (await client.listCalls(query, options)).calls[0];
    const call = await waitUntil(first, eventually(`a ${state} call of ${fnId}`));
    return { call, named: { clsId: COLLECTION, objectId: call.objectId, callId: call.id } };
  };
  return { objects, client, one, asClass: { ...options, headers } };
}

it("keeps outside callers from reading a Private call or running it early", async () => {
  const explicit = { partitioning: "Explicit", slots: [] };
  const shape = { ...explicit, shardType: "Basic" as const, members: 2, partitions: 2 };
  const { objects, client, one, asClass } = await start(shape);
  const ref = { class: COLLECTION, partition: 1, object: "cart" };
  const later = ["Public", "Private"].map((fn) => ({
    name: `alarm ${fn}`,
    afterMs: 3_600_000,
    call: { ref, fn, payload: Buffer.from("pin"), key: fn },
  }));
  await objects.batchSet(ref, { set: { a: "1" }, later });
  await client.retryCall((await one("Public", "waiting")).named, options);
  expect((await one("Public", "dead")).call.lastError?.message).toBe("secret");

  const { named } = await one("Private", "waiting");
  expect((await client.getCall(named, options)).argument).toBeUndefined();
  expect((await client.getCall(named, asClass)).argument?.bytes).toBe(3);
  expect((await failureOf(client.retryCall(named, options))).code).toBe("ACCESS_DENIED");
  await client.retryCall(named, asClass);
  const letter = await one("Private", "dead");
  expect(letter.call.lastError?.message).toMatch(/^hidden/);
  await client.retryCall(letter.named, options);
}, 60_000);

it("retries the dead letter of a timer under its class", async () => {
  const timers = [{ name: "often", intervalSeconds: 1, target: { function: "Public" } }];
  const resolvedClassJson = JSON.stringify({ timers });
  const shape = { shardType: "Raft", members: 1, partitions: 2, resolvedClassJson } as const;
  const { client, one } = await start(shape);
  const { call, named } = await one("Public", "dead");
  expect(call).toMatchObject({ kind: "timer", name: "often", objectId: "" });
  await client.retryCall(named, options);
  expect((await failureOf(client.getCall(named, options))).code).toBe("NO_CALL");
}, 60_000);

it("refuses an Mst class", async () => {
  const { client } = await start({ shardType: "Mst", members: 1, partitions: 1 });
  const failure = await failureOf(client.listCalls({ clsId: COLLECTION }, options));
  expect(failure.code).toBe("UNSUPPORTED");
}, 60_000);
