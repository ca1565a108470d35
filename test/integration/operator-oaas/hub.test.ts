// The controllers of OPackage and OdgmGroup as a hub, with a real API server for the hub and one
// for a site. No data pod runs, so this shows what is written, and that both servers accept it.

import { afterAll, afterEach, beforeAll, expect, it, jest } from "@jest/globals";

import { LABELS } from "#api/meta/index.ts";
import { collectionNameOf, type OPackageDeployment } from "#api/oaas/v1alpha1/index.ts";
import type { GroupPort } from "#controllers/odgm-collection/group-port.ts";
import { odgmGroupController } from "#controllers/odgm-collection/group-reconcile.ts";
import { GROUPS } from "#controllers/opackage/observe-sites.ts";
import { COLLECTIONS, ENVIRONMENTS, PACKAGES, RUNTIMES } from "#controllers/opackage/observe.ts";
import { runtimeName } from "#controllers/opackage/plan/names.ts";
import { opackageController } from "#controllers/opackage/reconcile.ts";
import type { Client, Cluster, Kind, KubeObject } from "#controllers/runtime/index.ts";
import { KINDS, Manager, Remotes } from "#controllers/runtime/index.ts";
import { memoryLogger } from "#controllers/runtime/testing/memory-logger.ts";

import { ApiServer } from "../../conformance/kinds/api-server.ts";
import { eventually, userApply, userOf } from "../runtime/support.ts";

jest.setTimeout(120_000);

const NAMESPACE = "default";
const servers: ApiServer[] = [];
const users: ReturnType<typeof userOf>[] = [];
const stops: (() => Promise<void>)[] = [];
let atHub: Client;
let atEdge: Client;

beforeAll(async () => {
  const open = async (name: string): Promise<Client> => {
    const server = await ApiServer.open(name);
    const user = userOf(server.cluster.kubeconfigPath);
    servers.push(server);
    users.push(user);
    return user.client;
  };
  atHub = await open("packages-hub");
  atEdge = await open("packages-edge");
  const spec = { kubeconfigSecretRef: { name: "edge" } };
  await userApply(atHub, ENVIRONMENTS, objectOf("Environment", { name: "edge" }, spec));
  const patch = JSON.stringify({ status: { site: { uid: "edge-uid" } } });
  const status = ["--subresource=status", "--type=merge", "-p", patch];
  await servers[0]?.cluster.kubectl(["patch", "environment", "edge", ...status]);
}, 240_000);

afterEach(async () => {
  for (const stop of stops.splice(0)) await stop();
});

afterAll(async () => {
  await Promise.all(users.map((user) => user.close()));
  await Promise.all(servers.map((server) => server.close()));
}, 60_000);

function objectOf(kind: string, metadata: KubeObject["metadata"], spec: object): KubeObject {
  const object = { apiVersion: "oaas.io/v1alpha1", kind, metadata, spec };
  return object;
}

const noPod = (): Promise<never> => Promise.reject(new Error("no data pod runs"));
const NO_MEMBERS: GroupPort = {
  members: () => Promise.resolve(new Map()),
  start: () => () => undefined,
  served: noPod,
  propose: noPod,
  apply: noPod,
  adopt: noPod,
};

function startHub(): { readonly remotes: Remotes; readonly edge: Cluster } {
  const [hub = "", site = ""] = servers.map(({ cluster }) => cluster.kubeconfigPath);
  const manager = new Manager({
    name: "oaas-operator",
    identity: "pod-0",
    cluster: { kind: "kubeconfig", path: hub },
    logger: memoryLogger(),
    freezeObjects: true,
  });
  const remotes = new Remotes();
  const edge = manager.clusters.add("edge", { kind: "kubeconfig", path: site });
  remotes.set("edge", edge);
  const clusterUid = "hub-uid";
  manager.add(opackageController({ clusterUid, remotes, client: manager.client }));
  manager.add(odgmGroupController({ clusterUid, remotes, members: NO_MEMBERS }));
  const stopping = new AbortController();
  const running = manager.run(stopping.signal);
  stops.push(async () => {
    stopping.abort();
    await running;
  });
  return { remotes, edge };
}

function read<T extends object>(client: Client, kind: Kind<T>, name: string) {
  return client.get(kind, { namespace: NAMESPACE, name });
}

function runtimeOf(name: string, environment: string): string {
  return runtimeName({ namespace: NAMESPACE, package: name }, "cart", environment);
}

async function applyPackage(name: string, given: Partial<OPackageDeployment>): Promise<void> {
  const spec = {
    classes: [{ name: "Cart", code: { configMapKeyRef: { name: "cart", key: "cart.ts" } } }],
    deployments: [{ name: "cart", class: "Cart", ...given }],
  };
  await userApply(atHub, PACKAGES, objectOf("OPackage", { namespace: NAMESPACE, name }, spec));
}

async function applySource(text: string): Promise<void> {
  const metadata = { namespace: NAMESPACE, name: "cart", labels: { [LABELS.classSource]: "true" } };
  const source = { apiVersion: "v1", kind: "ConfigMap", metadata, data: { "cart.ts": text } };
  await userApply(atHub, KINDS.ConfigMap, source);
}

function untilReadySays(name: string, text: string): Promise<boolean> {
  return eventually(`Ready of ${name} says "${text}"`, async () => {
    const conditions = (await read(atHub, PACKAGES, name))?.status?.conditions;
    return conditions?.find(({ type }) => type === "Ready")?.message.includes(text);
  });
}

it("deploys to two clusters, follows edits, and deletes only when the site answers", async () => {
  const { remotes, edge } = startHub();
  const remote = () => read(atEdge, RUNTIMES, runtimeOf("shop", "edge"));
  await applySource("one");
  const environments = ["default", "edge"];
  await applyPackage("shop", { environments, constraints: { maxConcurrency: 4 } });
  const first = await eventually("the site has its runtime", remote);
  expect(first.spec.collection).toMatchObject({
    shardType: "Raft",
    replicas: 3,
    group: { site: 1, members: [{ cluster: "hub-uid" }, { cluster: "edge-uid" }] },
  });
  const local = await read(atHub, RUNTIMES, runtimeOf("shop", "default"));
  expect(local?.spec.collection?.group?.site).toBe(0);
  const copy = first.spec.functions?.[0]?.provision?.code?.configMapKeyRef?.name ?? "";
  expect(await read(atEdge, KINDS.ConfigMap, copy)).toMatchObject({
    metadata: { labels: { [LABELS.classSource]: "true" } },
    data: { "cart.ts": "one" },
  });

  await applySource("two");
  await eventually("the copy follows its source", async () => {
    return (await read(atEdge, KINDS.ConfigMap, copy))?.data?.["cart.ts"] === "two";
  });
  await applyPackage("shop", { environments: environments.toReversed() });
  await eventually("the removed field is gone at the site", async () => {
    return (await remote())?.spec.constraints === undefined;
  });
  expect(await remote()).toMatchObject({
    metadata: { uid: first.metadata.uid },
    spec: { collection: { group: { site: 1 } } },
  });
  const status = (await read(atHub, PACKAGES, "shop"))?.status;
  expect(status?.remoteRuntimes).toEqual([{ deployment: "cart", environment: "edge" }]);
  const groups = await atHub.list(GROUPS, { namespace: NAMESPACE });
  expect(groups.map(({ spec }) => spec.sites[0]?.environment)).toEqual(["edge"]);

  remotes.set("edge", { reason: "Unreachable", message: "no answer" });
  await atHub.delete(PACKAGES, { namespace: NAMESPACE, name: "shop" });
  await untilReadySays("shop", "its objects in edge (no answer)");
  expect(await remote()).toBeDefined();
  remotes.set("edge", edge);
  await eventually("the package is gone", async () => !(await read(atHub, PACKAGES, "shop")));
  expect([await remote(), await read(atEdge, KINDS.ConfigMap, copy)]).toEqual([
    undefined,
    undefined,
  ]);
});

it("neither overwrites nor deletes a runtime of the site's own", async () => {
  const name = runtimeOf("bar", "edge");
  const metadata = { namespace: NAMESPACE, name };
  const own = await userApply(
    atEdge,
    RUNTIMES,
    objectOf("ClassRuntime", metadata, { class: "bar.Cart", environment: "edge" }),
  );
  startHub();
  await applyPackage("bar", { environments: ["edge"] });
  await untilReadySays("bar", "keeps the code, rules and API keys");
  await atHub.delete(PACKAGES, { namespace: NAMESPACE, name: "bar" });
  await eventually("the package is gone", async () => !(await read(atHub, PACKAGES, "bar")));
  expect(await read(atEdge, RUNTIMES, name)).toEqual(own);
});

it("gives a site that has missed it the policy Retain before it deletes there", async () => {
  const { remotes, edge } = startHub();
  const name = runtimeOf("kept", "edge");
  const policy = async () => (await read(atEdge, RUNTIMES, name))?.spec.deletionPolicy;
  const metadata = { namespace: NAMESPACE, name: collectionNameOf(NAMESPACE, name) };
  const spec = { collection: "kept.Cart", deletionPolicy: "Delete" };
  await userApply(atEdge, COLLECTIONS, objectOf("OdgmCollection", metadata, spec));
  await applyPackage("kept", { environments: ["edge"], deletionPolicy: "Delete" });
  await untilReadySays("kept", "its runtime has not reported yet");
  remotes.set("edge", { reason: "Unreachable", message: "no answer" });
  await untilReadySays("kept", "no answer");
  // An older hub has copied Delete to the site.
  const copied = [{ op: "replace", path: "/spec/deletionPolicy", value: "Delete" }] as const;
  await atEdge.jsonPatch(RUNTIMES, { namespace: NAMESPACE, name }, copied, {
    fieldManager: "older",
  });
  await applyPackage("kept", { environments: ["edge"], deletionPolicy: "Retain" });
  await atHub.delete(PACKAGES, { namespace: NAMESPACE, name: "kept" });
  await untilReadySays("kept", "its objects in edge (no answer)");
  expect(await policy()).toBe("Delete");
  remotes.set("edge", edge);
  await eventually("the site has Retain", async () => (await policy()) === "Retain");
  await untilReadySays("kept", "has not confirmed deletionPolicy Retain");
  await atEdge.delete(COLLECTIONS, metadata);
  await eventually("the package is gone", async () => !(await read(atHub, PACKAGES, "kept")));
  expect(await policy()).toBeUndefined();
});
