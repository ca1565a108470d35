// Tests one class in two namespaces. Each is reached by its full address, over REST and gRPC, and a
// call for one never reaches the other's members.
import { join } from "node:path";

import { create, toBinary } from "@bufbuild/protobuf";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "@jest/globals";

import { DataService, ShardStatsSchema, StatsResponseSchema } from "#api/gen/oprc-data_pb.ts";
import { InvocationResponseSchema } from "#api/gen/oprc-invoke_pb.ts";
import { waitUntil } from "#test/support/wait.ts";
import { createGrpcClient, type GrpcClient } from "#workloads/platform/grpc/index.ts";

import { startMember, type ScriptedMember } from "./support/member.ts";
import { makeFolder, startGatewayProgram, type GatewayProgram } from "./support/process.ts";
import { explicitClass, writeRoutes, type ClassInit } from "./support/routes.ts";

const CLASS = "shop.Cart";
const HEADER = "x-oprc-namespace";
const timeoutMs = 10_000;
const functions = [{ name: "add", url: "http://127.0.0.1:9" }];

let folder: Awaited<ReturnType<typeof makeFolder>>;
let staging: ScriptedMember;
let prod: ScriptedMember;
let gateway: GatewayProgram;
let data: GrpcClient<typeof DataService>;
let routesFile: string;

const owner = (): ClassInit =>
  explicitClass(CLASS, staging.address, {
    namespace: "staging",
    otherNamespaces: ["prod"],
    functions,
  });
const other = (): ClassInit =>
  explicitClass(`prod/${CLASS}`, prod.address, { namespace: "prod", functions });

/** Returns how many calls have reached staging and prod since the previous check. */
function counts(): readonly [number, number] {
  const found = [staging.calls.length, prod.calls.length] as const;
  for (const member of [staging, prod]) (member.calls as unknown[]).length = 0;
  return found;
}

const SHORT = `/api/class/${CLASS}/1/objects/a`;
const pathIn = (namespace: string) => `/api/namespaces/${namespace}/class/${CLASS}/1/objects/a`;

async function remove(path: string, headers: Record<string, string> = {}): Promise<Response> {
  return fetch(`${gateway.url}${path}`, { method: "DELETE", headers });
}

beforeAll(async () => {
  folder = await makeFolder();
  routesFile = join(folder.path, "routes.json");
  [staging, prod] = [
    await startMember({ service: "Link" }),
    await startMember({ service: "Link" }),
  ];
  await writeRoutes(routesFile, [owner(), other()]);
  gateway = await startGatewayProgram(["--insecure", "--routes", routesFile]);
  data = createGrpcClient(DataService, { address: gateway.address });
}, 30_000);

afterAll(async () => {
  data.close();
  expect(await gateway.stop()).toBe(0);
  await Promise.all([staging.close(), prod.close()]);
  await folder.remove();
}, 30_000);

beforeEach(() => {
  counts();
  for (const member of [staging, prod]) {
    member.script = (_call, respond) => respond.ok([new Uint8Array(0)]);
  }
});

describe("REST", () => {
  it.each<[string, string, Record<string, string>, readonly [number, number]]>([
    ["the short address is its owner's", SHORT, {}, [1, 0]],
    ["the path names the namespace", pathIn("prod"), {}, [0, 1]],
    ["also the owner's", pathIn("staging"), {}, [1, 0]],
    ["the header does", SHORT, { [HEADER]: "prod" }, [0, 1]],
    ["both do and agree", pathIn("prod"), { [HEADER]: "prod" }, [0, 1]],
  ])("%s", async (_name, path, headers, want) => {
    expect((await remove(path, headers)).status).toBe(204);
    expect(counts()).toEqual(want);
  });

  it.each([
    ["the two disagree", pathIn("prod"), "staging", "leave one of them out"],
    ["the header is empty", SHORT, "", "x-oprc-namespace"],
    ["the header is no name", SHORT, "Prod,staging", "x-oprc-namespace"],
  ])("400 where %s", async (_name, path, namespace, want) => {
    const answer = await remove(path, { [HEADER]: namespace });
    expect([answer.status, await answer.text()]).toEqual([400, expect.stringContaining(want)]);
    expect(counts()).toEqual([0, 0]);
  });

  it("a result is found where the call was made", async () => {
    const headers = { "x-oprc-invocation-state": "queued", "x-oprc-function": "add" };
    const accepted = create(InvocationResponseSchema, { invocationId: "i-1", headers });
    prod.script = (_call, respond) => respond.ok([toBinary(InvocationResponseSchema, accepted)]);
    const result = `${pathIn("prod")}/results/add/async/i-1`;
    for (const [path, more] of [
      [pathIn("prod"), {}],
      [SHORT, { [HEADER]: "prod" }],
    ] as const) {
      const answer = await fetch(`${gateway.url}${path}/invokes/add`, {
        method: "POST",
        headers: { prefer: "respond-async", ...more },
      });
      expect([answer.status, answer.headers.get("location")]).toEqual([202, result]);
    }
    expect(counts()).toEqual([0, 2]);
  });

  it("metrics tell the namespaces apart", async () => {
    await remove(pathIn("prod"));
    await remove(SHORT);
    const text = await (await fetch(`${gateway.healthUrl}/metrics`)).text();
    const lines = text
      .split("\n")
      .filter((line) => line.startsWith("oaas_gateway_calls_total") && line.includes("DELETE"));
    for (const namespace of ["prod", "staging"]) {
      expect(lines).toContainEqual(expect.stringContaining(`namespace="${namespace}"`));
    }
  });
});

describe("gRPC", () => {
  const request = { clsId: CLASS, partitionId: 1, objectId: "a" };

  it("metadata names the namespace", async () => {
    await data.delete(request, { timeoutMs, headers: { [HEADER]: "prod" } });
    expect(counts()).toEqual([0, 1]);
    await data.delete(request, { timeoutMs });
    expect(counts()).toEqual([1, 0]);
    const none = data.delete(request, { timeoutMs, headers: { [HEADER]: "dev" } });
    await expect(none).rejects.toThrow('is not served in namespace "dev"');
  });

  it("Stats say where each shard is, and can be asked for one namespace", async () => {
    for (const member of [staging, prod]) {
      const shards = [create(ShardStatsSchema, { collection: CLASS, partitionId: 1, count: 1n })];
      const stats = toBinary(StatsResponseSchema, create(StatsResponseSchema, { shards }));
      member.script = (_call, respond) => respond.ok([stats]);
    }
    const ask = async (headers: Record<string, string>): Promise<readonly string[]> =>
      (await data.stats({}, { timeoutMs, headers })).shards.map(({ namespace }) => namespace);
    expect(await ask({})).toEqual(["prod", "staging"]);
    expect(await ask({ [HEADER]: "prod" })).toEqual(["prod"]);
  });
});

it("once the owner is gone its address names the others, and stays free", async () => {
  await writeRoutes(routesFile, [other()]);
  await waitUntil(async () => (await remove(SHORT)).status === 404, {
    what: "the new table",
    deadlineMs: 15_000,
  });
  counts();
  const answer = await remove(SHORT);
  const where = `there is /api/namespaces/prod/class/${CLASS}`;
  const error = { code: "NO_CLASS", message: expect.stringContaining(where), namespaces: ["prod"] };
  expect([answer.status, await answer.json()]).toEqual([404, { error }]);
  expect(counts()).toEqual([0, 0]);
  expect((await remove(pathIn("prod"))).status).toBe(204);
  await writeRoutes(routesFile, [owner(), other()]);
  await waitUntil(async () => (await remove(SHORT)).status === 204, {
    what: "the owner's return",
    deadlineMs: 15_000,
  });
  expect(counts()[1]).toBe(1);
}, 40_000);
