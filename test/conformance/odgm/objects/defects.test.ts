// Tests that our member does not have upstream's defects, which are listed by number. Defects 6 to
// 8 (replication) are in raft.test.ts and mst.test.ts, and 14 concerns standby functions.
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { status } from "@grpc/grpc-js";

import { create, fromBinary } from "@bufbuild/protobuf";

import {
  ServerReflectionRequestSchema,
  ServerReflectionResponseSchema,
} from "#api/gen/grpc-reflection_pb.ts";
import { DataService } from "#api/gen/oprc-data_pb.ts";
import { OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { freePort } from "#test/support/free-ports.ts";
import { openGrpcJs } from "#test/support/grpc-js.ts";
import { waitUntil } from "#test/support/wait.ts";
import { createGrpcClient, encodeMessage, same } from "#workloads/platform/index.ts";

import { DataClient, failureOf, values } from "../support/data-client.ts";
import { EventTarget } from "../support/event-target.ts";
import type { OdgmProcess } from "../support/odgm-process.ts";
import {
  clearAll,
  launch,
  scratch,
  standaloneArgs,
  startOdgm,
  startStandalone,
} from "../support/odgm-process.ts";

const cls = "example.record";
const options = { timeoutMs: 10_000 };
let odgm: OdgmProcess;
let client: DataClient;
const target = new EventTarget();

beforeAll(async () => {
  await target.start();
  const route = { url: target.url };
  const invocations = { fn_routes: { work: route, told: route } };
  const env = { ODGM_REFLECTION_ENABLED: "true" };
  odgm = await startStandalone([{ name: cls, invocations }], { env });
  client = new DataClient(odgm.at("grpc"), cls);
});

afterAll(async () => {
  client.close();
  target.stop();
  await clearAll();
});

const TOLD = { clsId: cls, partitionId: 0, fnId: "told", reqOptions: {} };

/** An object whose entry "k" is watched. */
function watched(on: { readonly onCreate?: Target[]; readonly onDelete?: Target[] }) {
  const k = { onCreate: [], onUpdate: [], onDelete: [], ...on };
  const event: ObjectTriggers = { dataTrigger: { k }, funcTrigger: {} };
  return { entries: values({ k: "1" }), event };
}

type Target = typeof TOLD;

interface ObjectTriggers {
  dataTrigger: Record<string, { onCreate: Target[]; onUpdate: Target[]; onDelete: Target[] }>;
  funcTrigger: Record<string, { onComplete: Target[]; onError: Target[] }>;
}

describe("upstream's defect", () => {
  it("1: an object is read without metadata", async () => {
    await client.set("one", { k: "v" });
    const { obj } = await client.raw.get(client.to("one"), options);
    expect(obj?.metadata).toMatchObject({ clsId: cls, partitionId: 0, objectId: "one" });
  });

  it("3: triggers reach nobody", async () => {
    await client.raw.set({ ...client.to("three"), object: watched({ onCreate: [TOLD] }) }, options);
    expect((await target.whenTold("three", 1)).map(({ info }) => info?.key)).toEqual(["k"]);
  });

  it("4: triggers of functions, of DeleteValue and of batch deletes never fire", async () => {
    const object = {
      ...watched({ onDelete: [TOLD] }),
      entries: values({ k: "1", l: "1" }),
    };
    object.event.funcTrigger = { work: { onComplete: [TOLD], onError: [] } };
    object.event.dataTrigger["l"] = { onCreate: [], onUpdate: [], onDelete: [TOLD] };
    await client.raw.set({ ...client.to("four"), object }, options);
    const invoker = createGrpcClient(OprcFunction, { address: odgm.at("grpc") });
    await invoker.invokeObj({ ...client.to("four"), fnId: "work" }, options);
    invoker.close();
    await client.deleteValue("four", "k");
    await client.batch("four", {}, { deleteKeys: ["l"] });
    const told = await target.whenTold("four", 3);
    expect(told.map(({ info }) => info?.fn_id ?? info?.key)).toEqual(["work", "k", "l"]);
  });

  it("5: a Set after a Delete leaves the object tombstoned", async () => {
    await client.set("five", { a: "1" });
    await client.delete("five");
    await client.set("five", { b: "2" });
    expect(await client.get("five")).toEqual({ b: "2" });
    expect((await client.listObjects({ objectIdPrefix: "five" })).length).toBe(1);
    await client.delete("five");
    await client.set("five", {});
    expect(await client.get("five")).toEqual({});
  });

  it("9: a Set without an object panics", async () => {
    const failure = await failureOf(client.raw.set(client.to("nine"), options));
    expect(failure).toMatchObject({ status: status.INVALID_ARGUMENT, code: "INVALID_REQUEST" });
    expect(await client.get("nine")).toBeUndefined();
  });

  it("9: reflection is never registered", async () => {
    expect(await servicesByReflection("v1")).toContain("oprc.DataService");
    expect(await servicesByReflection("v1alpha")).toContain("oprc.OprcFunction");
  });

  it("9: empty members and an absent node id end or split the program", async () => {
    const env = { ODGM_MEMBERS: "", ODGM_NODE_ID: "" };
    const args = standaloneArgs(scratch(), [{ name: cls }]);
    const alone = await startOdgm({ args, env });
    const own = new DataClient(alone.at("grpc"), cls);
    await own.set("a", { k: "v" });
    expect(await own.get("a")).toEqual({ k: "v" });
    own.close();
  });

  it("10: a prefix scan stops before the last match", async () => {
    await client.set("ten", { "user:1": "1", zzzzzz: "2", "user:10": "3" });
    const found = await client.listValues("ten", { keyPrefix: "user:" });
    expect(found.map((item) => item.name)).toEqual(["user:1", "user:10"]);
  });

  it("10: increments of the version are lost", async () => {
    const writes = Array.from({ length: 64 }, (_, at) => client.setValue("race", `k${at}`, "v"));
    await Promise.all(writes);
    expect(await client.version("race")).toBe(64n);
  });

  it("11: ids and keys that look like numbers lose zeros or are refused", async () => {
    await client.batch("007", { "01": "a" }, { expected: 0 });
    await client.set("7", { "1": "b" });
    expect(await client.get("007")).toEqual({ "01": "a" });
    expect(await client.value("007", "01")).toMatchObject({ value: "a" });
    await client.delete("7");
    expect(await client.get("7")).toBeUndefined();
    expect(await client.get("007")).toEqual({ "01": "a" });
  });

  it("12: the log level of ODGM_LOG is ignored", async () => {
    const args = standaloneArgs(scratch(), [{ name: cls }]);
    const env = { ODGM_LOG: "warn", ODGM_MEMBERS: "1" };
    // With the level warn the program does not log its port.
    const port = await freePort();
    const quiet = launch({ args: [...args, "--listen", `127.0.0.1:${port}`], env });
    const own = createGrpcClient(DataService, { address: `127.0.0.1:${port}` });
    const served = (): Promise<unknown> => own.capabilities({}, options);
    await waitUntil(served, { what: "the program", deadlineMs: 60_000 });
    expect(quiet.log()).toMatch(/WARN/);
    expect(quiet.log()).not.toMatch(/INFO/);
    own.close();
  });

  it("15: capabilities disagree with what is served", async () => {
    expect(await client.raw.capabilities({}, options)).toMatchObject({
      stringIds: true,
      stringEntryKeys: true,
      granularEntryStorage: true,
      // Upstream's event pipeline is reported as present, whatever the environment asks for.
      eventPipelineV2: true,
    });
  });

  it("1.6: entry keys lose their case in some rpcs", async () => {
    await client.setValue("case", "Key", "1");
    await client.set("case", { KEY: "2" });
    expect(await client.get("case")).toEqual({ Key: "1", KEY: "2" });
    expect(await client.value("case", "key")).toMatchObject({ value: undefined, key: "key" });
  });

  it("1.6: tombstones count as objects", async () => {
    const [[, before] = [0, 0n]] = await client.counts();
    await client.set("counted", {});
    await client.delete("counted");
    expect(await client.counts()).toEqual([[0, before]]);
  });

  it("4.4: a restart loses everything", async () => {
    const dataDir = scratch();
    const first = await startStandalone([{ name: cls }], { dataDir });
    const writer = new DataClient(first.at("grpc"), cls);
    await writer.set("kept", { k: "v" });
    writer.close();
    first.kill("SIGKILL");
    await first.ended;
    const second = await startStandalone([{ name: cls }], { dataDir });
    const reader = new DataClient(second.at("grpc"), cls);
    expect(await reader.get("kept")).toEqual({ k: "v" });
    reader.close();
  });
});

/** Lists the services through reflection, as the first request of grpcurl does. */
async function servicesByReflection(version: string): Promise<readonly string[]> {
  const channel = openGrpcJs(odgm.at("grpc"));
  const path = `/grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`;
  const stream = channel.makeBidiStreamRequest(path, same, same);
  const request = create(ServerReflectionRequestSchema, {
    messageRequest: { case: "listServices", value: "" },
  });
  stream.write(encodeMessage(ServerReflectionRequestSchema, request));
  stream.end();
  const names: string[] = [];
  for await (const bytes of stream as AsyncIterable<Buffer>) {
    const { messageResponse } = fromBinary(ServerReflectionResponseSchema, bytes);
    if (messageResponse.case !== "listServicesResponse") continue;
    names.push(...messageResponse.value.service.map((service) => service.name));
  }
  channel.close();
  return names;
}
