// Tests that the real programs export every metric that a rule, an alert or a dashboard of
// config/monitoring uses. The programs are a gateway, members of a Raft and of an Mst class, a
// storage target, and both operators on an API server. An S3 gateway, the scheduler of snapshots
// and the counter of shed calls, which has a value only after an overload, run in this process.
import { join } from "node:path";

import { ListBucketsCommand } from "@aws-sdk/client-s3";
import { create } from "@bufbuild/protobuf";
import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";
import { Registry } from "prom-client";
import { stringify } from "yaml";

import { CrashSchema } from "#api/gen/oaas-stream_pb.ts";
import { OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { COLLECTION, GATEWAY, Grid } from "#test/conformance/odgm/support/members.ts";
import { clearAll, scratch } from "#test/conformance/odgm/support/odgm-process.ts";
import { Scratch, startOst, stopOst, type OstProcess } from "#test/conformance/ost/ost-process.ts";
import type { GatewayProgram } from "#test/conformance/gateway/support/process.ts";
import { startGatewayProgram } from "#test/conformance/gateway/support/process.ts";
import { explicitClass, writeRoutes } from "#test/conformance/gateway/support/routes.ts";
import { startTestGateway, type TestGateway } from "#test/conformance/s3/gateway-bed.ts";
import { freePort } from "#test/support/free-ports.ts";
import { SnapshotScheduler } from "#workloads/csi-driver/controller/snapshot-scheduler.ts";
import { SnapshotApi } from "#workloads/csi-driver/testing/snapshot-api.ts";
import type { GrpcServer } from "#workloads/platform/index.ts";
import { addService, GrpcFailure, startGrpcServer, status } from "#workloads/platform/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";
import { ShedCalls } from "#workloads/platform/metrics/index.ts";
import { recordBackups } from "#workloads/s3/sweeper/index.ts";
import { MemoryIndex } from "#workloads/s3/testing/memory-index.ts";

import { startPrometheus } from "#hack/cluster/index.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";

import { packageOf } from "../rights/flows.ts";
import { eventually, World, type Running } from "../rights/world.ts";
import { dashboardQueries, metricsIn, ruleFile } from "./queries.ts";
import { waitingAuthority } from "./waiting-authority.ts";

jest.setTimeout(180_000);

const folders = new Scratch();
const ownMetrics = new Registry();
let world: World;
let gateway: GatewayProgram;
let crashing: GrpcServer;
let ost: OstProcess;
let s3: TestGateway;
let grids: readonly Grid[] = [];
let operators: readonly Running[] = [];
/** The address of each program's /metrics page. */
const pages = new Map<string, string>();

/** Members that all hold one partition. The Mst class has a second site, which is down. */
async function startGrid(shardType: "Raft" | "Mst", count: number): Promise<Grid> {
  const grid = await Grid.make();
  for (let ordinal = 0; ordinal < count; ordinal += 1) await grid.start(ordinal);
  const incarnations = await grid.format();
  const { members } = grid.spec(1);
  const named = members.map((one) => ({ ...one, incarnation: incarnations[one.ordinal] ?? "" }));
  const ids = members.map(({ id }) => id);
  const partitions = [{ partition: 0, members: ids, founded: 1n, founders: [...incarnations] }];
  const sites = ["cart", "cart-edge"].map((name, number) => {
    return { number, environment: name, cluster: "c", namespace: "shop", name };
  });
  const linkAddress = `127.0.0.1:${await freePort()}`;
  const absent = { id: 257n, ordinal: 256, incarnation: "absent", linkAddress };
  const both = { sites, nextSite: 2, founder: "identity-1", members: [...named, absent] };
  const spanned = shardType === "Mst" ? both : {};
  await grid.rollOut(0n, grid.spec(1, { members: named, shardType, partitions, ...spanned }));
  return grid;
}

/** A function that answers like a runner whose process the call has ended. */
function startCrashing(): Promise<GrpcServer> {
  const details = { crash: create(CrashSchema, { isCulprit: true }) };
  const fail = (): Promise<never> =>
    Promise.reject(new GrpcFailure(status.UNAVAILABLE, "FUNCTION_UNAVAILABLE", "", { details }));
  return startGrpcServer({ listen: { host: "127.0.0.1", port: 0 } }, (server) =>
    addService(server, OprcFunction, { invokeFn: fail, invokeObj: fail }),
  );
}

async function startOperator(name: "oaas" | "rawstor"): Promise<Running> {
  const port = await freePort();
  pages.set(`${name}-operator`, `http://127.0.0.1:${port}/metrics`);
  return world.run(name, [
    `--health-listen=127.0.0.1:${port}`,
    ...(name === "oaas" ? ["--sites"] : []),
  ]);
}

beforeAll(async () => {
  // The S3 gateway starts first, because its first scan runs only after a delay.
  const index = new MemoryIndex();
  s3 = await startTestGateway(index);
  await recordBackups(index, { required: true, lastGoodStartMs: Date.now() });
  await s3.s3.send(new ListBucketsCommand());
  const claims = new SnapshotApi();
  claims.addClaim("data", { "rawstor.io/snapshot-schedule": "@daily" });
  await new SnapshotScheduler(claims.kube, ownMetrics).pass();
  new ShedCalls(ownMetrics, { monotonicMs: () => 0 }).count(
    "shop",
    COLLECTION,
    "add",
    silentLogger,
  );
  // Start these one after the other, because the CPU is the bottleneck here.
  world = await World.open("production");
  await world.apply(...(await waitingAuthority()));
  grids = [await startGrid("Raft", 2), await startGrid("Mst", 1)];
  operators = await Promise.all([startOperator("oaas"), startOperator("rawstor")]);
  const shape = { name: "shop", functions: ["f"], template: "Dev", deployed: true } as const;
  await world.apply(packageOf(shape, "default"), {
    apiVersion: "rawstor.io/v1alpha1",
    kind: "RawstorVolume",
    metadata: { name: "v", namespace: "default" },
    spec: { size: "1Gi", deletionPolicy: "Delete" },
  });
  await world.apply({
    apiVersion: "oaas.io/v1alpha1",
    kind: "OdgmBackup",
    metadata: { name: "yearly", namespace: "default" },
    spec: { classes: ["shop.Other"], schedule: "@yearly", target: { claim: { name: "backups" } } },
  });
  const [raft, mst] = grids;
  for (const { ordinal, odgm } of raft?.pods ?? []) {
    pages.set(`raft-${ordinal}`, `http://${odgm.at("health")}/metrics`);
  }
  pages.set("mst", `http://${mst?.pod(0).odgm.at("health") ?? ""}/metrics`);
  ost = await startOst({ dataDir: folders.folder(), args: ["--health-listen", "127.0.0.1:0"] });
  pages.set("ost", `http://127.0.0.1:${ost.healthPort}/metrics`);
  const routes = join(scratch(), "routes.json");
  crashing = await startCrashing();
  const url = `http://127.0.0.1:${crashing.port}`;
  const functions = [{ name: "add", url, stateless: true, latencyGoalMs: 50 }];
  const member = raft?.pod(0).odgm.at("link") ?? "";
  await writeRoutes(routes, [explicitClass(COLLECTION, member, { namespace: "shop", functions })]);
  const tls = raft?.tlsDir(GATEWAY) ?? "";
  gateway = await startGatewayProgram(["--routes", routes, "--tls-dir", tls]);
  pages.set("gateway", `${gateway.healthUrl}/metrics`);
  await fetch(`${gateway.url}/api/class/${COLLECTION}/0/invokes/add`, { method: "POST" });
});

afterAll(async () => {
  await s3?.close();
  await gateway?.stop();
  await crashing?.close(0);
  if (ost !== undefined) await stopOst(ost);
  await folders.clear();
  for (const grid of grids) grid.close();
  await clearAll();
  await Promise.all(operators.map((one) => one.stop()));
  await world?.close();
});

/** Names of all metrics that have a value somewhere. */
async function exported(): Promise<ReadonlySet<string>> {
  const texts = await Promise.all(
    [...pages.values()].map(async (url) => (await fetch(url)).text()),
  );
  texts.push(await s3.metrics.registry.metrics(), await ownMetrics.metrics());
  const lines = texts.flatMap((text) => text.split("\n").filter((line) => /^[a-z]/.test(line)));
  return new Set(lines.map((line) => line.replace(/[{ ].*/, "")));
}

it("real programs export all that is asked for", async () => {
  const rules = ruleFile().groups.flatMap((group) => group.rules);
  const recorded = new Set(rules.map(({ record }) => record));
  const queries = [...rules.map(({ expr }) => expr), ...dashboardQueries().values()];
  const wanted = [...new Set(queries.flatMap(metricsIn))].filter((name) => !recorded.has(name));
  expect(wanted.length).toBeGreaterThan(20);
  let missing: readonly string[] = wanted;
  await eventually("everything is exported", async () => {
    const found = await exported().catch(() => new Set<string>());
    missing = wanted.filter((name) => !found.has(name));
    return missing.length === 0;
  }).catch((cause: unknown) => {
    throw new Error(`no program exports ${missing.join(", ")}`, { cause });
  });
});

interface RulesAnswer {
  readonly data: {
    readonly groups: readonly { readonly rules: readonly { readonly health: string }[] }[];
  };
}

it("the Prometheus of a local cluster evaluates the rules", async () => {
  const said: string[] = [];
  const options = { runner: hostRunner, say: (line: string) => void said.push(line) };
  const url = await startPrometheus(world.cluster, stringify(ruleFile()), options);
  const count = ruleFile().groups.flatMap(({ rules }) => rules).length;
  await eventually("all rules are well", async () => {
    const { data } = (await (await fetch(`${url}/api/v1/rules`)).json()) as RulesAnswer;
    const health = data.groups.flatMap(({ rules }) => rules.map((rule) => rule.health));
    return health.length === count && health.every((one) => one === "ok");
  });
});
