// Tests the stored calls of an open class on a real member when they meet access rules: at a
// protected package of the same namespace through the real gateway, and at a function that expects
// rules.
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { Method } from "#api/gen/oaas-stream_pb.ts";
import { SetObjectRequestSchema } from "#api/gen/oprc-data_pb.ts";
import { AccessModifier } from "#api/gen/oprc-route_pb.ts";
import { waitUntil } from "#test/support/wait.ts";
import { packageOf } from "#workloads/core/grid/call-metadata/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";
import { serveFunctions, type FunctionServer } from "#workloads/sdk/index.ts";
import { Admission } from "#workloads/sdk/admission.ts";

import { COLLECTION, GATEWAY, Grid, MEMBER } from "../odgm/support/members.ts";
import { clearAll } from "../odgm/support/odgm-process.ts";
import { encoded, LinkCaller, PRINCIPAL, requestOf } from "../odgm/support/principal-calls.ts";
import { startMember, type ScriptedMember } from "./support/member.ts";
import { makeFolder, startGatewayProgram, type GatewayProgram } from "./support/process.ts";
import { explicitClass, writeRoutes } from "./support/routes.ts";

const deadlineMs = 20_000;
/** Another class of the member's package. */
const SIBLING = `${packageOf(COLLECTION)}.Ledger`;
const DECLARED = {
  name: "declared",
  source: { key: "watched", events: ["Created"] },
  target: { class: "bank.Wallet", function: "credit", object: "declared" },
};
/** The function's pod: whether it expects rules, and what it has been asked. */
const pod = { hasRules: true, arrivals: 0, runs: 0 };

let folder: Awaited<ReturnType<typeof makeFolder>>;
let grid: Grid;
let neighbor: ScriptedMember;
let gateway: GatewayProgram;
let functions: FunctionServer;
let anyone: LinkCaller;

function startFunction(): Promise<FunctionServer> {
  const caFile = join(grid.tlsDir(MEMBER), "ca.crt");
  const trust = { class: COLLECTION, namespace: "shop", caFile, signers: [MEMBER] };
  const admission = new Admission(trust, silentLogger);
  const work = () => {
    pod.runs += 1;
    return {};
  };
  return serveFunctions(
    { work },
    {
      host: "127.0.0.1",
      port: 0,
      log: silentLogger,
      admit: (call) => {
        pod.arrivals += 1;
        return pod.hasRules ? { caller: admission.admit(call) } : undefined;
      },
    },
  );
}

beforeAll(async () => {
  // The gateway needs the certificates of the grid, so its address is filled in later.
  const env: Record<string, string> = {};
  [folder, grid] = await Promise.all([makeFolder(), Grid.make({ env })]);
  const tls = { folder: await grid.tls(MEMBER), admit: [GATEWAY] };
  neighbor = await startMember({ service: "Link", tls });
  neighbor.script = (_call, respond) => respond.ok([new Uint8Array(0)]);
  const open = { namespace: "shop", linkIdentity: MEMBER, functions: [{ name: "credit" }] };
  const protection = { call: "caller.namespace == object.namespace" };
  const routesFile = join(folder.path, "routes.json");
  await writeRoutes(routesFile, [
    explicitClass(COLLECTION, neighbor.address, open),
    explicitClass("bank.Wallet", neighbor.address, { ...open, disabled: true, protection }),
    explicitClass(SIBLING, neighbor.address, {
      ...open,
      functions: [{ name: "credit" }, { name: "audit", access: AccessModifier.INTERNAL }],
    }),
    explicitClass("slow.Wallet", neighbor.address, { ...open, rateLimit: { perSecond: 1 } }),
  ]);
  gateway = await startGatewayProgram(["--tls-dir", grid.tlsDir(GATEWAY), "--routes", routesFile]);
  env["ODGM_GATEWAY"] = gateway.address;
  await grid.start(0);
  await grid.format();
  functions = await startFunction();
  const spec = grid.spec(1, {
    resolvedClassJson: JSON.stringify({ triggers: [DECLARED] }),
    functions: [
      { name: "work", url: `http://127.0.0.1:${functions.port}` },
      { name: "wipe", url: "", builtin: "Delete", access: "Private", defaultRoute: true },
    ],
  });
  await grid.rollOut(0n, spec);
  anyone = new LinkCaller(grid, undefined);
}, 120_000);

afterAll(async () => {
  grid.close();
  await clearAll();
  await Promise.all([gateway.stop(), neighbor.close(), functions.close(0)]);
  await folder.remove();
}, 30_000);

/** The calls that have reached a neighbor's member with this text in their request. */
function arrived(text: string) {
  return neighbor.calls.filter(({ request }) => Buffer.from(request).includes(text));
}

function set(objectId: string, key: string, more: object = {}) {
  const object = { entries: { [key]: { data: Buffer.from("1") } }, ...more };
  const request = encoded(SetObjectRequestSchema, { clsId: COLLECTION, objectId, object });
  return anyone.call({ method: Method.SET, request });
}

it("a trigger that a client stored does not call as the class", async () => {
  await set("a", "watched");
  const call = await waitUntil(() => arrived("declared")[0], { what: "a trigger", deadlineMs });
  expect(call.headers[PRINCIPAL]).toContain(`"id":"class:shop/${COLLECTION}"`);

  const onCreate = [{ clsId: "bank.Wallet", fnId: "credit", objectId: "planted" }];
  await set("b", "first", { event: { dataTrigger: { second: { onCreate } } } });
  await set("b", "second");
  const isRefused = () => gateway.lines.some((line) => line.includes("an anonymous caller"));
  await waitUntil(() => isRefused() || arrived("planted").length > 0, {
    what: "the gateway's decision",
    deadlineMs,
  });
  expect(arrived("planted")).toEqual([]);
}, 60_000);

it("a trigger that a client stored reaches only the Public functions of its package", async () => {
  const onCreate = [
    { clsId: COLLECTION, fnId: "wipe", objectId: "victim" },
    { clsId: COLLECTION, fnId: "", objectId: "victim" },
    { clsId: SIBLING, fnId: "audit", objectId: "internal" },
    { clsId: SIBLING, fnId: "credit", objectId: "public" },
  ];
  await set("c", "first", { event: { dataTrigger: { first: { onCreate } } } });
  const refusals = () =>
    grid
      .pod(0)
      .odgm.log()
      .match(/dead letter.*is (Private|Internal)/g) ?? [];
  await waitUntil(() => refusals().length >= 3 || arrived("internal").length > 0, {
    what: "three dead letters",
    deadlineMs,
  });
  expect(arrived("internal")).toEqual([]);
  await waitUntil(() => arrived("public").length > 0, { what: "the Public call", deadlineMs });
  expect(arrived("oaas-writer")).toEqual([]);
}, 60_000);

it("sends beyond a rate limit wait instead of being dropped", async () => {
  const ids = ["limited-1", "limited-2", "limited-3"];
  for (const id of ids) {
    const request = requestOf("credit", id, { clsId: "slow.Wallet" });
    await anyone.queue(id, { name: "send 1", request });
  }
  await waitUntil(() => arrived("limited-").length >= ids.length, { what: "sends", deadlineMs });
  expect(ids.map((id) => arrived(id).length)).toEqual([1, 1, 1]);
}, 60_000);

it("a queued call waits while its function expects rules that the member lacks", async () => {
  await anyone.invoke(requestOf("work", "queued"), { respondAsync: true });
  await waitUntil(() => pod.arrivals > 0, { what: "an attempt", deadlineMs });
  pod.hasRules = false;
  await waitUntil(() => pod.runs > 0, { what: "a run", deadlineMs });
  expect(pod.runs).toBe(1);
}, 60_000);
