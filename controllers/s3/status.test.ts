// What stores and buckets say about faults, and the placement and ports that a store asks for.
import { afterEach, beforeEach, describe, expect, it, jest } from "@jest/globals";
import type { Secret } from "kubernetes-types/core/v1.js";

import { LABELS } from "#api/meta/index.ts";
import { S3_NAMESPACE as namespace, s3KeyEntries } from "#api/workload/s3/s3.ts";
import type { S3GatewayProblem } from "#api/workload/s3/s3-admin.ts";
import { journalVolumeNameOf } from "#api/workload/s3/s3-journal.ts";
import { KINDS } from "#controllers/runtime/index.ts";

import { BUCKETS, INDEX_KINDS, KEYS, STORES, VOLUMES } from "./observe.ts";
import type { AdminPort } from "./port.ts";
import { gatewaySelector } from "./render/store.ts";
import { GATEWAYS, S3World } from "./testing/world.ts";

const STORE = { namespace: "", name: "main" };
const INDEX = { namespace, name: "main-index" };
const BUCKET = { namespace: "shop", name: "photos" };
const KEY = { namespace: "shop", name: "writer" };
const SEGMENT = { namespace, name: "main-0a" };
const VOLUME = { labels: { [LABELS.s3Store]: "main" }, spec: { size: "16Mi" } };
const UNREACHABLE = {
  redundancy: { whole: 0, degraded: 0, lost: 1 },
  conditions: [{ type: "Ready", status: "False", reason: "Unreachable" }],
};

let world: S3World;

beforeEach(() => {
  world = new S3World();
});

afterEach(async () => {
  expect(await world.end()).toEqual([]);
});

async function start(spec: object = {}): Promise<void> {
  world.put(STORES, STORE, { spec });
  world.put(BUCKETS, BUCKET, { spec: { store: "main" } });
  world.put(KEYS, KEY, { spec: { store: "main", buckets: [{ name: "photos", access: "Read" }] } });
  await world.settle();
  world.put(VOLUMES, SEGMENT, VOLUME);
  world.isManual = true;
}

/** The condition of the store, and that of its bucket. */
function both(type: string): readonly string[] {
  const found = [world.condition(STORES, STORE, type), world.condition(BUCKETS, BUCKET, type)];
  return found.map((one) => `${one?.status} ${one?.reason}`);
}

async function breakGateway(name: string, cause: S3GatewayProblem["cause"], counts: object) {
  jest.spyOn(world.index, "gateway").mockResolvedValue({ problem: { cause, message: "why" } });
  const conditions = [{ type: "Ready", status: "False" }];
  world.put(KINDS.Pod, { namespace, name }, { labels: gatewaySelector("main") });
  world.report(KINDS.Pod, { namespace, name }, { phase: "Running", podIP: "::1", conditions });
  world.report(KINDS.Deployment, GATEWAYS, counts);
  await world.settle();
}

it("a store shows that its serving index refuses another StorageClass", async () => {
  await start();
  const problems = [{ reason: "Unsupported", path: "spec.storage.class", message: "undo this" }];
  world.report(INDEX_KINDS.collections, INDEX, { problems });
  await world.settle();
  expect(world.condition(STORES, STORE, "Stalled")?.message).toBe(
    "spec.index.storageClassName: undo this",
  );
});

describe("a store and its bucket show", () => {
  beforeEach(() => start());

  it("a segment of which no copy answers", async () => {
    world.report(VOLUMES, SEGMENT, UNREACHABLE);
    await world.settle();
    const counts = () => world.server.read(STORES, STORE)?.status?.segments;
    expect(both("Ready")).toEqual(["False Unreachable", "True Degraded"]);
    expect(counts()).toMatchObject({ unreachable: 1, lost: 0 });
    const conditions = [{ type: "Ready", status: "False", reason: "Lost" }];
    world.report(VOLUMES, SEGMENT, { conditions });
    await world.settle();
    expect(both("Ready")).toEqual(["False Lost", "True Degraded"]);
    expect(counts()).toMatchObject({ unreachable: 0, lost: 1 });
  });

  it("no loss for objects whose targets are only silent", async () => {
    const recorded = world.index.buckets.get("photos");
    const damage = { objects: 2, unavailable: 2, checkedMs: 0, page: 1, pages: 1, items: [] };
    if (recorded !== undefined) world.index.buckets.set("photos", { ...recorded, damage });
    const report = { ...(await world.index.status()), damagedObjects: 2, unavailableObjects: 2 };
    jest.spyOn(world.index, "status").mockResolvedValue(report);
    await world.settle();
    expect(both("Ready")).toEqual(["False Unreachable", "False Unreachable"]);
  });

  it("no loss for a volume of the journal", async () => {
    const name = journalVolumeNameOf({
      store: "main",
      role: "reserve",
      journal: "0123abcd",
      term: 1,
      serial: 1,
    });
    world.put(VOLUMES, { namespace, name }, VOLUME);
    world.report(VOLUMES, { namespace, name }, UNREACHABLE);
    await world.settle();
    expect(both("Ready")).toEqual(["True Available", "True Available"]);
    expect(both("Redundant")).toEqual(["False Degraded", "False Degraded"]);
  });

  it("an index that lacks a replica", async () => {
    await world.settle();
    expect(both("Redundant")).toEqual(["True Available", "True Available"]);
    const conditions = [
      { type: "DataReady", status: "True" },
      { type: "FullyReplicated", status: "False" },
    ];
    world.report(INDEX_KINDS.collections, INDEX, { conditions });
    await world.settle();
    expect(both("Redundant")).toEqual(["False Degraded", "False Degraded"]);
  });

  it("the loss of one of two gateways as degraded", async () => {
    await breakGateway("second", "Index", { readyReplicas: 1 });
    expect(both("Ready")).toEqual(["True Degraded", "True Degraded"]);
    expect(world.condition(STORES, STORE, "Redundant")?.message).toBe(
      "1 of 2 gateways ready: gateway second: why",
    );
  });

  it.each([
    ["Passphrase", ["False WrongPassphrase", "True Degraded"]],
    ["Index", ["False WaitingForData", "True Available"]],
  ] as const)("a rollout that stops at its first gateway (%s)", async (cause, expected) => {
    await breakGateway("new", cause, { replicas: 3, updatedReplicas: 1 });
    expect(both("Ready")).toEqual(expected);
  });

  it("a wrong passphrase on all gateways", async () => {
    await breakGateway(GATEWAYS.name, "Passphrase", { readyReplicas: 0 });
    expect(both("DataReady")[0]).toBe("False WrongPassphrase");
    for (const ready of [world.condition(BUCKETS, BUCKET), world.condition(KEYS, KEY)]) {
      expect(ready).toMatchObject({
        status: "False",
        message: expect.stringContaining("WrongPassphrase"),
      });
    }
  });

  it("damaged objects, whose keys only the bucket's owner sees", async () => {
    const admin: AdminPort = world.index;
    const items = [{ key: "private.jpg", cause: "Corrupt" }] as const;
    const recorded = world.index.buckets.get("photos");
    const report = await world.index.status();
    jest.spyOn(admin, "status").mockResolvedValue({ ...report, damagedObjects: 501 });
    jest.spyOn(admin, "bucket").mockImplementation((_store, _name, _signal, page = 1) => {
      const damage = { objects: 501, checkedMs: 0, page, pages: 2, items };
      return Promise.resolve(recorded && { ...recorded, damage });
    });
    const namesake = { ...BUCKET, namespace: "other" };
    world.put(BUCKETS, namesake, { spec: { store: "main" } });
    world.put(BUCKETS, BUCKET, { spec: { store: "main", damagePage: 2 } });
    await world.settle();
    expect(both("Ready")).toEqual(["False Lost", "False Lost"]);
    expect(world.server.read(BUCKETS, BUCKET)?.status?.damage).toMatchObject({ page: 2, items });
    expect(world.condition(KEYS, KEY)?.status).toBe("True");
    const others = [world.server.read(BUCKETS, namesake), world.server.read(STORES, STORE)];
    expect(JSON.stringify(others)).not.toContain("private.jpg");
  });
});

it("spreads the index by the label that the store names", async () => {
  const index = { spread: "Hard", spreadBy: "topology.kubernetes.io/zone" };
  await start({ index });
  expect(world.server.read(INDEX_KINDS.collections, INDEX)?.spec.placement).toEqual(index);
});

it.each([
  { nodes: "abc", placed: "ab", spreads: ["Hard", "Hard"], redundant: "True" },
  { nodes: "abc", placed: "aab", spreads: ["Hard", "Soft"], redundant: "False" },
  { nodes: "a", placed: "aaa", spreads: ["Soft", "Soft"], redundant: "False" },
  { nodes: "a", placed: "abc", spreads: ["Soft", "Hard"], redundant: "True" },
  { nodes: "abc", placed: "aaa", spread: "Soft", spreads: ["Soft", "Soft"], redundant: "True" },
])("an index that begins with the nodes $nodes and runs on $placed is $spreads", async (row) => {
  const spread = () => world.server.read(INDEX_KINDS.collections, INDEX)?.spec.placement?.spread;
  for (const name of row.nodes) world.put(KINDS.Node, { namespace: "", name }, {});
  await start({ index: { spread: row.spread } });
  const first = spread();
  const labels = { [LABELS.component]: "odgm", [LABELS.instance]: INDEX.name };
  for (const [at, nodeName] of row.placed.split("").entries()) {
    world.put(KINDS.Pod, { namespace, name: `index-${at}` }, { labels, spec: { nodeName } });
  }
  const isApart = !row.placed.includes("aa");
  const survives = isApart ? "Node" : "Pod";
  const conditions = [
    { type: "DataReady", status: "True" },
    { type: "FullyReplicated", status: "True" },
    { type: "ReplicasApart", status: isApart ? "True" : "False" },
  ];
  world.report(INDEX_KINDS.collections, INDEX, { survives, conditions });
  await world.settle();
  expect([first, spread()]).toEqual(row.spreads);
  expect(world.server.read(STORES, STORE)?.status?.indexSurvives).toBe(survives);
  expect(world.condition(STORES, STORE)?.status).toBe("True");
  expect(world.condition(STORES, STORE, "Redundant")?.status).toBe(row.redundant);
});

it("keys and ports follow spec.tls", async () => {
  const [http, https] = ["http://main.rawstor-s3.svc:8080", "https://main.rawstor-s3.svc:8443"];
  const secretRef = { name: "certificate" };
  world.put(KINDS.Secret, { namespace, name: secretRef.name }, {});
  for (const [tls, endpoints, ports] of [
    [{ secretRef }, [http, https], [8080, 8082, 8443]],
    [undefined, [http, ""], [8080, 8082]],
    [{ secretRef, only: true }, [https, https], [8082, 8443]],
  ] as const) {
    await start({ replicas: 2, tls });
    const { data = {} } = world.server.read<Secret>(KINDS.Secret, KEY) ?? {};
    const names = [s3KeyEntries.endpoint, s3KeyEntries.httpsEndpoint];
    expect(names.map((name) => atob(data[name] ?? ""))).toEqual(endpoints);
    expect(world.server.read(BUCKETS, BUCKET)?.status?.endpoint).toBe(endpoints[0]);
    const served = world.server.read(KINDS.Service, GATEWAYS)?.spec?.ports;
    expect(new Set(served?.map(({ port }) => port))).toEqual(new Set(ports));
  }
  expect(JSON.stringify(world.server.read(KINDS.Deployment, GATEWAYS))).toMatch(/isTlsOnly\W+true/);
});

it("a store whose namespace is deleted says so, and where the steps are", async () => {
  await start();
  const message = `User "operator" cannot patch resource "deployments" in API group "apps" in the namespace "${namespace}"`;
  const body = { kind: "Status", code: 403, reason: "Forbidden", message };
  world.server.intercept = ({ path }) =>
    path.includes("/deployments") ? { kind: "answer", status: 403, body } : undefined;
  world.server.userDelete(KINDS.Deployment, GATEWAYS);
  await world.settle();
  expect(world.condition(STORES, STORE)?.message).toMatch(/^the namespace .* is missing: apply/);
});
