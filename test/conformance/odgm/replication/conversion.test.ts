// Tests the conversion of one Basic partition to Raft in a real process: when it starts, when it is
// blocked, and how running calls end.
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { afterEach, beforeEach, expect, it } from "@jest/globals";

import { ConversionState } from "#api/gen/oaas-admin_pb.ts";
import { Backup } from "#api/gen/oaas-backup_pb.ts";
import { OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";
import { waitUntil } from "#test/support/wait.ts";
import { createGrpcClient, type GrpcClient } from "#workloads/platform/index.ts";

import { DataClient, failureOf } from "../support/data-client.ts";
import { DurableFunction, textOf } from "../support/durable-function.ts";
import { HeldFunction } from "../support/held-function.ts";
import { COLLECTION, Grid, MEMBER, options } from "../support/members.ts";
import { clearAll } from "../support/odgm-process.ts";
import { soon } from "../support/slot-bed.ts";

const PROGRAM = {
  nodeArgs: ["--import", join(import.meta.dirname, "conversion-faults.ts")],
  env: { CONVERSION_FAULT: "hold" },
};
const PATIENT = { timeoutMs: 60_000 };

let grid: Grid;
let held: HeldFunction;
let durable: DurableFunction;
let client: DataClient;
let invoker: GrpcClient<typeof OprcFunction>;
let incarnation: string;
/** A test begins in call format 1, in which only the conversion raises the format of the store. */
let callFormat: number;
let generation: bigint;

function specOf(shardType: string, founders: string[]) {
  const call = { url: held.url, timeoutMs: PATIENT.timeoutMs };
  return grid.spec(1, {
    shardType,
    callFormat,
    resolvedClassJson: JSON.stringify({ consistency: "Strong" }),
    members: grid.spec(1).members.map((member) => ({ ...member, incarnation })),
    partitions: [{ partition: 0, members: [1n], founders }],
    functions: [
      { ...call, name: "shared" },
      { ...call, name: "alone", concurrency: "Exclusive" },
      { ...call, name: "pay", url: durable.url, concurrency: "Exclusive", durable: true },
    ],
  });
}

beforeEach(async () => {
  [callFormat, generation] = [0, 1n];
  held = await HeldFunction.start();
  durable = new DurableFunction();
  await durable.start();
  grid = await Grid.make(PROGRAM);
  const address = (await grid.start(0)).odgm.at("grpc");
  [incarnation = ""] = await grid.format();
  await grid.rollOut(0n, specOf("Basic", []));
  client = new DataClient(address, COLLECTION);
  invoker = createGrpcClient(OprcFunction, { address });
}, 60_000);

afterEach(async () => {
  client.close();
  invoker.close();
  grid.close();
  held.close();
  durable.close();
  await clearAll();
});

const shard = async () => (await grid.pod(0).admin.getStatus({}, options)).shards[0];
const mark = () => grid.rollOut(generation, specOf("Basic", [incarnation]));
const formatOf = (): unknown =>
  JSON.parse(readFileSync(join(grid.pod(0).dataDir, "format.json"), "utf8"));

async function useCallFormat(format: number): Promise<void> {
  if (format === callFormat) return;
  callFormat = format;
  await grid.rollOut(generation, specOf("Basic", []));
  generation += 1n;
}

async function paused(): Promise<void> {
  await waitUntil(() => grid.pod(0).odgm.log().includes("held before"), soon("the last commit"));
}

async function finish(): Promise<void> {
  await paused();
  grid.pod(0).odgm.kill("SIGUSR2");
  await waitUntil(async () => (await shard())?.raft?.leader === incarnation, soon("a leader"));
}

/** Begins a call, and returns it once the function has it. */
async function begin(fnId: string, objectId: string, headers: Record<string, string> = {}) {
  const request = { clsId: COLLECTION, fnId, objectId };
  const send = () => invoker.invokeObj(request, { ...PATIENT, headers });
  const count = held.begun.length + 1;
  const answer = send();
  return { call: await held.whenBegun(count), answer, send };
}

function write(objectId: string, token: string) {
  const request = { ...client.to(objectId), key: "k", value: { data: Buffer.from(token) } };
  return client.raw.setValue(request, { ...PATIENT, headers: { "x-oprc-exclusive": token } });
}

it("does not begin by a restart, even for a Strong class", async () => {
  await client.set("a", { k: "1" });
  await grid.kill(0);
  await grid.start(0);
  const { raft, conversion, objects } = (await shard()) ?? {};
  expect({ raft, conversion, objects }).toEqual({ objects: 1n });
  expect(formatOf()).toMatchObject({ formatVersion: 2 });
}, 60_000);

it("converts Basic data when a founder receives a Raft generation", async () => {
  await client.set("a", { k: "1" });
  const spec = { ...specOf("Raft", [incarnation]), generation: 2n };
  await grid.pod(0).admin.apply({ spec }, options);
  await finish();
  expect(await client.get("a")).toEqual({ k: "1" });
  expect(formatOf()).toMatchObject({ formatVersion: 4 });
}, 60_000);

it.each([0, CALL_FORMAT])(
  "lets running calls finish, each with one effect (callFormat %d)",
  async (format) => {
    await useCallFormat(format);
    const ended = await begin("alone", "superseded");
    ended.call.answer();
    await ended.answer;
    const exclusive = await begin("alone", "superseded");
    const staged = await begin("alone", "staged", { "idempotency-key": "staged" });
    await write("staged", staged.call.token);
    const keyed = await begin("shared", "keyed", { "idempotency-key": "keyed" });
    const queued = await begin("shared", "queued", {
      "idempotency-key": "q",
      prefer: "respond-async",
    });
    await queued.answer;
    await client.set("read", { k: "1" });

    await mark();
    await paused();
    for (const { call } of [staged, keyed, queued]) call.answer("done");
    const waiting = [write("superseded", exclusive.call.token), client.set("read", { k: "2" })];
    expect((await shard())?.conversion?.state).toBe(ConversionState.PAUSED);
    expect(await client.get("read")).toEqual({ k: "1" });
    await finish();

    await Promise.all(waiting);
    expect(await failureOf(write("superseded", ended.call.token))).toMatchObject({
      code: "TOKEN_STALE",
    });
    exclusive.call.answer();
    await exclusive.answer;
    for (const { answer, send } of [staged, keyed]) {
      for (const { payload } of [await answer, await send()]) {
        expect(textOf(payload)).toBe("done");
      }
    }
    const headers = { "idempotency-key": "q" };
    const request = { clsId: COLLECTION, fnId: "shared", objectId: "queued" };
    const { payload } = await invoker.invokeObj(request, { ...options, headers });
    expect(textOf(payload)).toBe("done");
    expect(held.begun).toHaveLength(5);
    expect([await client.version("staged"), await client.version("superseded")]).toEqual([1n, 1n]);
  },
  120_000,
);

it.each([0, CALL_FORMAT])(
  "keeps durable calls, their steps and their callers (callFormat %d)",
  async (format) => {
    await useCallFormat(format);
    const address = grid.pod(0).odgm.at("grpc");
    const pay = (objectId: string) =>
      invoker.invokeObj({ clsId: COLLECTION, fnId: "pay", objectId }, PATIENT);
    const answers = [pay("finishes"), pay("retried")];
    const finishes = await durable.attempt("finishes", 1);
    const retried = await durable.attempt("retried", 1);
    await retried.record(address, "charge", "before");
    await finishes.count(address);

    await mark();
    await paused();
    const recorded = retried.record(address, "ship", "during");
    finishes.answer("first");
    await finish();
    await recorded;
    retried.crash();
    const again = await durable.attempt("retried", 2);
    expect(await again.steps(address)).toEqual({ charge: "before", ship: "during" });
    again.answer("second");
    const payloads = (await Promise.all(answers)).map(({ payload }) => textOf(payload));
    expect(payloads).toEqual(["first", "second"]);
    expect([durable.of("finishes").length, await client.get("finishes")]).toEqual([1, { n: "1" }]);
  },
  120_000,
);

it("rejects the tokens of calls that began before a crash", async () => {
  const { call, answer } = await begin("alone", "a");
  const lost = failureOf(answer);
  await mark();
  await paused();
  await grid.kill(0);
  await lost;
  const address = (await grid.start(0)).odgm.at("grpc");
  client.close();
  invoker.close();
  client = new DataClient(address, COLLECTION);
  invoker = createGrpcClient(OprcFunction, { address });
  await finish();
  expect(await failureOf(write("a", call.token))).toMatchObject({ code: "TOKEN_STALE" });
  const next = await begin("alone", "a");
  expect(await failureOf(write("a", call.token))).toMatchObject({ code: "TOKEN_STALE" });
  await write("a", next.call.token);
  next.call.answer();
  await next.answer;
}, 120_000);

it("waits for a restore, and refuses a new one while writes are paused", async () => {
  const tls = { folder: await grid.tls(MEMBER), serverIdentity: MEMBER };
  const backup = createGrpcClient(Backup, { address: grid.pod(0).odgm.at("link"), tls });
  const restore = { collection: COLLECTION, partition: 0, restore: 1n, attempt: 1n };
  const deferred = await failureOf(
    backup.checkImport({ ...restore, withCallFormat: true }, options),
  );
  expect(deferred.message).toContain("does not store call format 2 yet");
  const third = backup.checkImport({ ...restore, withCallFormat: true, callFormat: 3 }, options);
  expect((await failureOf(third)).message).toContain("does not store call format 3 yet");
  const { parts } = await backup.beginImport(restore, options);
  await mark();
  expect((await shard())?.conversion).toMatchObject({
    state: ConversionState.BLOCKED,
    message: "a restore into it has not finished",
  });
  expect(formatOf()).toMatchObject({ formatVersion: 2 });
  await backup.import({ ...restore, part: parts + 1, last: true }, options);
  await paused();
  const refused = await failureOf(backup.beginImport({ ...restore, restore: 2n }, options));
  expect(refused.message).toContain("is being converted to Raft");
  await finish();
  backup.close();
}, 60_000);
