import { describe, expect, it } from "@jest/globals";

import { ANNOTATIONS, type KindId } from "#api/meta/index.ts";
import { CLASS_RUNTIME, collectionNameOf, ODGM_COLLECTION } from "#api/oaas/v1alpha1/index.ts";
import type { Environment, OPackageDeployment } from "#api/oaas/v1alpha1/index.ts";
import { collectionNames } from "#api/workload/oaas/programs/odgm-names.ts";
import { KubeErasurePort } from "#controllers/erasure/port.ts";
import { withStamps } from "#controllers/objects/index.ts";
import { KINDS, Manager, type KubeObject, type Reader } from "#controllers/runtime/index.ts";
import { FakeApiServer } from "#controllers/runtime/testing/fake-api-server.ts";
import { fakeWorld } from "#controllers/runtime/testing/fake-clock.ts";
import { memoryLogger } from "#controllers/runtime/testing/memory-logger.ts";

import { withTraces } from "./observe-traces.ts";
import { plan } from "./plan.ts";
import { runtimeName } from "./plan/names.ts";
import type { ObservedPackage } from "./plan/observed.ts";

const namespace = "default";
const RUNTIME = runtimeName({ namespace, package: "shop" }, "cart", "default");
const COLLECTION = collectionNameOf(namespace, RUNTIME);
const { identity, statefulSet } = collectionNames(namespace, COLLECTION);
const ORDINALS = [0, 1, 2, 3, 4];

/** An object of a kind. */
type Stored = readonly [KindId, object];

const claims = ORDINALS.map((i): Stored => [
  KINDS.PersistentVolumeClaim,
  { metadata: { namespace, name: `data-${statefulSet}-${i}` } },
]);

const volumesOf = (owner: string): readonly Stored[] =>
  ORDINALS.map((i) => {
    const claimRef = { namespace: owner, name: `data-${statefulSet}-${i}` };
    return [KINDS.PersistentVolume, { metadata: { name: `pv-${i}` }, spec: { claimRef } }];
  });

/** A volume that tells the partitions of the data with this identity. */
function noted(ordinal: number, partitions: string, identity = "a"): Stored {
  const annotations = { [ANNOTATIONS.partitions]: partitions };
  const stamped = withStamps({ annotations }, [{ class: "shop.Cart", identity }]);
  const claimRef = { namespace, name: `data-${statefulSet}-${ordinal}` };
  const metadata = { name: `pv-${identity}-${ordinal}`, ...stamped };
  return [KINDS.PersistentVolume, { metadata, spec: { claimRef } }];
}

const record: Stored = [
  KINDS.ConfigMap,
  {
    metadata: { namespace, name: identity },
    data: Object.fromEntries(ORDINALS.map((i) => [`member-${i}`, "a"])),
  },
];

const collection: Stored = [
  ODGM_COLLECTION,
  { metadata: { namespace, name: COLLECTION }, spec: { collection: "shop.Cart", replicas: 5 } },
];

function runtimeOf(uid: string, partitions: number, replicas: number): Stored {
  const labels = { "app.kubernetes.io/instance": "cart", "oaas.io/owner-uid": uid };
  const metadata = { namespace, name: RUNTIME, labels };
  const shape = { partitions, replicas, shardType: "Raft" };
  return [CLASS_RUNTIME, { metadata, spec: { class: "shop.Cart", collection: shape } }];
}

/** The partitions and replicas that are planned on three nodes while only volumes are cached. */
async function shapeOver(
  stored: readonly Stored[],
  more: Partial<OPackageDeployment> = {},
  suspend = false,
) {
  const { clock } = fakeWorld();
  const cluster = new FakeApiServer({ clock, kinds: [CLASS_RUNTIME, ODGM_COLLECTION] });
  for (const [kind, body] of stored.filter(([one]) => one !== KINDS.PersistentVolume)) {
    const apiVersion = kind.group === "" ? kind.version : `${kind.group}/${kind.version}`;
    cluster.userApply(kind, { apiVersion, kind: kind.kind, ...body } as KubeObject);
  }
  const { client } = new Manager({ name: "a", identity: "a", cluster, logger: memoryLogger() });
  const requirements = { throughputRps: 3_000, availability: "1" };
  const environment: Environment = {
    apiVersion: "oaas.io/v1alpha1",
    kind: "Environment",
    metadata: { name: "default" },
    spec: {},
    status: { nodes: 3 },
  };
  const observed: ObservedPackage = {
    package: {
      apiVersion: "oaas.io/v1alpha1",
      kind: "OPackage",
      metadata: { namespace, name: "shop", uid: "ours" },
      spec: {
        suspend,
        classes: [{ name: "Cart", code: { source: "export default class {}" } }],
        deployments: [{ name: "cart", class: "Cart", requirements, ...more }],
      },
    },
    packages: new Map(),
    environments: new Map([["default", environment]]),
    runtimes: [],
  };
  const { signal } = new AbortController();
  const list = ((kind: KindId) =>
    stored.flatMap(([one, body]) => (one === kind ? [body] : []))) as Reader["list"];
  const traced = await withTraces(observed, new KubeErasurePort(client), { list, signal });
  const data = plan(traced).deployments[0]?.data;
  return [data?.partitions, data?.replicas];
}

describe("a deployment without a runtime in the cache", () => {
  it.each<[string, readonly Stored[], readonly number[]]>([
    ["nothing", [], [4, 3]],
    ["the volumes of another namespace", volumesOf("other"), [4, 3]],
    ["only an identity record", [record], [1, 5]],
    ["only claims", claims, [1, 5]],
    ["only volumes", volumesOf(namespace), [1, 5]],
    ["claims and their volumes", [...claims, ...volumesOf(namespace)], [1, 5]],
    ["a volume of planned partitions", [noted(0, "4")], [4, 3]],
    ["a volume of fewer partitions, which are not split", [noted(0, "2")], [2, 3]],
    ["a volume of raised partitions, whose replicas are unknown", [noted(0, "16")], [1, 3]],
    ["a volume that left before a split", [noted(0, "4"), noted(1, "2")], [4, 3]],
    ["the volumes of two identities", [noted(0, "4"), noted(0, "2", "b")], [2, 3]],
    ["a volume with a damaged count", [noted(0, "2.5")], [1, 3]],
    ["only a collection", [collection], [1, 5]],
    ["the runtime of a deleted package", [runtimeOf("former", 1, 5)], [1, 5]],
    ["its own runtime of an older release", [runtimeOf("ours", 1, 9)], [1, 9]],
    ["the runtime that it has just created", [runtimeOf("ours", 4, 3)], [4, 3]],
  ])("is planned over %s", async (_name, stored, want) => {
    expect(await shapeOver(stored)).toEqual(want);
  });

  it("is not looked for while the package is suspended", async () => {
    expect(await shapeOver([], {}, true)).toEqual([1, 9]);
  });

  it("does not count as new in a grid, whose pods may hold its data", async () => {
    expect(await shapeOver([], { grid: "shared" })).toEqual([1, 9]);
  });
});
