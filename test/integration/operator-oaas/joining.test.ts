// Two real API servers, each with the operator under its generated rights. One joins the other with
// the output of `oaas join`, and the hub reaches it only through a proxy, with that account's
// token.
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";
import { parse } from "yaml";

import type { Environment } from "#api/oaas/v1alpha1/index.ts";
import { parsePeers, PEERS_FILE } from "#api/workload/oaas/programs/peers.ts";
import { clearAll } from "#test/conformance/odgm/support/odgm-process.ts";
import { startRelayProgram } from "#test/conformance/peers/cluster.ts";
import { freePort } from "#test/support/free-ports.ts";
import { SlowLink } from "#test/support/slow-link.ts";
import { waitUntil } from "#test/support/wait.ts";

import { makeFolder, runProgram } from "../cli/project-folder.ts";
import { World, type Running } from "../rights/world.ts";

jest.setTimeout(300_000);

const SYSTEM = "oaas-system";
const OTHER_HUB = "00000000-1111-2222-3333-444444444444";

const link = new SlowLink({ oneWayMs: 1 });
const worlds: World[] = [];
const operators: Running[] = [];
let hub: World;
let edge: World;
let folder: string;
/** The API server of `edge`, through the link. */
let server: string;
/** The port in the peerAddress of `edge`. A relay listens there during one test. */
let relayPort: number;

async function open(name: string): Promise<World> {
  const world = await World.open("production", name);
  worlds.push(world);
  operators.push(await world.run("oaas", ["--sites"]));
  for (const one of ["shop", "team"]) await world.cluster.kubectl(["create", "namespace", one]);
  return world;
}

beforeAll(async () => {
  relayPort = await freePort();
  folder = await makeFolder();
  hub = await open("join-hub");
  edge = await open("join-edge");
  const admin = parse(await readFile(edge.cluster.kubeconfigPath, "utf8")) as {
    readonly clusters: readonly [{ readonly cluster: { readonly server: string } }];
  };
  const { hostname, port } = new URL(admin.clusters[0].cluster.server);
  const proxy = await link.proxy({ host: hostname, port: Number(port) });
  server = `https://${proxy.host}:${proxy.port}`;
});

afterAll(async () => {
  try {
    await Promise.all(operators.map((one) => one.stop()));
  } finally {
    await link.close();
    await Promise.all(worlds.map((one) => one.close()));
    await rm(folder, { recursive: true, force: true });
  }
});

function until<T>(what: string, condition: () => Promise<T>): Promise<unknown> {
  return waitUntil(condition, { what, deadlineMs: 90_000, intervalMs: 500 });
}

async function untilCondition(type: string, want: RegExp): Promise<void> {
  await until(`${type} of edge`, async () => {
    const { status } = (await hub.get<Environment>("environment", "edge")) ?? {};
    const found = status?.conditions?.find((one) => one.type === type);
    expect(`${found?.status} ${found?.reason}: ${found?.message}`).toMatch(want);
    return true;
  });
}

async function secretOf(world: World, name: string): Promise<Readonly<Record<string, string>>> {
  const secret = await world.get<{ data?: Record<string, string> }>("secret", name, SYSTEM);
  return Object.fromEntries(Object.entries(secret?.data ?? {}).map(([k, v]) => [k, atob(v)]));
}

async function uidOf(world: World, kind = "namespace", name = "kube-system"): Promise<string> {
  return String((await world.get(kind, name))?.metadata["uid"]);
}

/** Waits until the gateway's Secret lists exactly one peer, with these fields. */
async function untilPeer(world: World, want: object): Promise<void> {
  await until("the peers of the gateway", async () => {
    const text = (await secretOf(world, "gateway-tls"))[PEERS_FILE] ?? "";
    expect(parsePeers(text)).toMatchObject({ peers: [want] });
    return true;
  });
}

function oaasJoin(...flags: readonly string[]): ReturnType<typeof runProgram> {
  const env = { KUBECONFIG: hub.cluster.kubeconfigPath };
  return runProgram("bin/oaas.mjs", ["join", "edge", ...flags], { cwd: folder, env });
}

/** Runs `oaas join` and applies the site's part. */
async function joinEdge(...flags: readonly string[]): Promise<void> {
  const site = [`--site=${await uidOf(edge)}`, `--peer-address=127.0.0.1:${relayPort}`];
  const run = await oaasJoin("-n", "shop", ...site, "--out=.", ...flags);
  expect(run).toMatchObject({ code: 0, stderr: "" });
  await edge.cluster.kubectl(["apply", "--server-side", "-f", join(folder, "site.yaml")]);
}

async function accountOfHub(): Promise<string> {
  return `oaas-hub-${(await uidOf(hub)).slice(0, 8)}`;
}

async function storeKubeconfig(more: object = {}): Promise<void> {
  const account = await accountOfHub();
  await until("the token", async () => "token" in (await secretOf(edge, account)));
  const { token, "ca.crt": ca = "" } = await secretOf(edge, account);
  const cluster = {
    server,
    "tls-server-name": "kubernetes",
    "certificate-authority-data": btoa(ca),
  };
  const kubeconfig = JSON.stringify({
    "current-context": "edge",
    contexts: [{ name: "edge", context: { cluster: "edge", user: "hub" } }],
    clusters: [{ name: "edge", cluster }],
    users: [{ name: "hub", user: { token, ...more } }],
  });
  const metadata = { name: "edge-kubeconfig", namespace: SYSTEM };
  await hub.apply({ apiVersion: "v1", kind: "Secret", metadata, stringData: { kubeconfig } });
}

it("refuses a system namespace for the hub", async () => {
  const run = await oaasJoin("-n", SYSTEM, "--print=site");
  expect(run).toMatchObject({ code: 1, stdout: "" });
  expect(run.stderr).toContain("not one of the system");
});

it("says what is wrong with the kubeconfig, and joins once it is right", async () => {
  await joinEdge();
  await hub.cluster.kubectl(["apply", "--server-side", "-f", join(folder, "hub.yaml")]);
  await untilCondition("Ready", /^False ConfigError: .*edge-kubeconfig: it does not exist/);
  await storeKubeconfig({ tokenFile: join(folder, "token") });
  await untilCondition("Ready", /^False ConfigError: .*user.tokenFile is not accepted/);
  await storeKubeconfig();
  await untilCondition("OperatorReady", /^True/);
  // The verdict of the site's own operator: that cluster has no nodes.
  await untilCondition("Ready", /^False Degraded: no node/);
  const { status } = (await hub.get<Environment>("environment", "edge")) ?? {};
  expect(status?.site).toEqual({ uid: await uidOf(edge) });
});

it("gives each cluster the CA of the other, beside its own", async () => {
  const caOf = async (world: World) => (await secretOf(world, "gateway-tls"))["ca.crt"];
  const [hubCa, edgeCa] = [await caOf(hub), await caOf(edge)];
  const relay = `127.0.0.1:${relayPort}`;
  await untilPeer(hub, { cluster: await uidOf(edge), caBundle: edgeCa, relay, isHub: false });
  await untilPeer(edge, { cluster: await uidOf(hub), caBundle: hubCa, relay: "", isHub: true });
  expect((await caOf(edge))?.match(/BEGIN CERTIFICATE/g)).toHaveLength(1);
});

it("says whether the peerAddress leads to the site's relay", async () => {
  await untilCondition("RelayReachable", /^False Unreachable: .* from the hub: .* is refused/);
  const relay = await startRelayProgram([], relayPort);
  try {
    relay.list([], await uidOf(hub));
    await untilCondition("RelayReachable", /^False ConfigError: .* relay of another cluster/);
    relay.list([], await uidOf(edge));
    await untilCondition("RelayReachable", /^True Available: .* reached from the hub$/);
  } finally {
    await relay.kill();
    await clearAll();
  }
});

it("leaves the hub no other rights there", async () => {
  const user = `--as=system:serviceaccount:${SYSTEM}:${await accountOfHub()}`;
  const may = async (right: string): Promise<boolean> => {
    const args = ["auth", "can-i", ...right.split(" "), user];
    return (await edge.cluster.kubectl(args, { check: false })).stdout.trim() === "yes";
  };
  const rights = [
    "create classruntimes -n shop",
    "create classruntimes -n team",
    "patch odgmcollections -n shop",
    "list secrets -n shop",
    `patch configmaps/oaas-hub -n ${SYSTEM}`,
    `patch configmaps/oaas-site -n ${SYSTEM}`,
  ];
  expect(await Promise.all(rights.map(may))).toEqual([true, false, false, false, false, false]);
});

it("reports a cluster that falls silent, and keeps trusting it", async () => {
  link.cut();
  await untilCondition("Reachable", /^False Unreachable/);
  await untilPeer(hub, { isRevoked: false });
  link.heal();
  await untilCondition("OperatorReady", /^True/);
});

it("stops when the site names another hub, whose manifests also end its rights", async () => {
  const patch = JSON.stringify({ data: { cluster: OTHER_HUB } });
  await edge.cluster.kubectl(["patch", "configmap", "oaas-hub", "-n", SYSTEM, "-p", patch]);
  await untilCondition("Ready", new RegExp(`^False NotJoined: .*obeys the hub "${OTHER_HUB}"`));
  await untilPeer(edge, { isHub: false, isRevoked: false });
  await joinEdge(`--hub=${OTHER_HUB}`);
  await untilCondition("Ready", /^False Forbidden/);
});

it("revokes a cluster that is given up", async () => {
  const annotation = `oaas.io/accept-data-loss=${await uidOf(hub, "environment", "edge")}`;
  await hub.cluster.kubectl(["annotate", "environment", "edge", annotation]);
  await untilCondition("Revoked", /^True/);
  await untilPeer(hub, { isRevoked: true, caBundle: "" });
  await hub.cluster.kubectl(["annotate", "environment", "edge", "oaas.io/accept-data-loss-"]);
  await untilCondition("Ready", /^False Revoked: .*oaas.io\/restore-trust/);
});
