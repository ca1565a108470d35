// ClassRuntimes as sites of a group, on a fake API server.
import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { LABELS } from "#api/meta/index.ts";
import type { ClassRuntimeSpec } from "#api/oaas/v1alpha1/index.ts";
import { CLASS_RUNTIME, ENVIRONMENT, ODGM_COLLECTION } from "#api/oaas/v1alpha1/index.ts";
import { KINDS, Manager, type KubeObject } from "#controllers/runtime/index.ts";
import { FakeApiServer } from "#controllers/runtime/testing/fake-api-server.ts";
import { fakeWorld } from "#controllers/runtime/testing/fake-clock.ts";
import { memoryLogger } from "#controllers/runtime/testing/memory-logger.ts";

import { COLLECTIONS, RUNTIMES } from "./observe.ts";
import { siteProblems } from "./plan/site.ts";
import { classRuntimeController } from "./reconcile.ts";

const members = [
  { id: 1, environment: "default", collection: "home", cluster: "c" },
  { id: 2, environment: "edge", collection: "edge" },
];
const group = { site: 1, revision: "r1", members };
const functions = ["add", "sum"].map((name) => ({
  name,
  provision: { deployment: { image: "i:1" } },
}));

describe("a site refuses", () => {
  const memory = { provider: "Memory" } as const;
  it.each<[string, Partial<ClassRuntimeSpec>]>([
    ["spec.collection.grid", { collection: { group, grid: "shared" } }],
    ["spec.collection.storage.provider", { collection: { group, storage: memory } }],
    ["spec.resolvedClass.storage.provider", { resolvedClass: { storage: memory } }],
    ["spec.collection.group.site", { collection: { group: { site: 2, members } } }],
    [
      "spec.disabledFunctions",
      { collection: { group, shardType: "Raft" }, disabledFunctions: ["add"] },
    ],
    [
      "spec.enforcement.dimensions[1]",
      { enforcement: { mode: "Enforce", dimensions: ["FunctionReplicas", "Partitions"] } },
    ],
  ])("%s", (path, spec) => {
    const problems = siteProblems({ class: "shop.Cart", collection: { group }, ...spec });
    expect(problems.map((problem) => problem.path)).toEqual([path]);
  });
});

describe("sites in one namespace", () => {
  const { clock } = fakeWorld();
  let server: FakeApiServer;
  let stop: () => Promise<void>;

  function apply(name: string, spec: Partial<ClassRuntimeSpec>, labels = {}): void {
    server.userApply(CLASS_RUNTIME, {
      apiVersion: "oaas.io/v1alpha1",
      kind: "ClassRuntime",
      metadata: { namespace: "shop", name, labels },
      spec: { class: "shop.Cart", functions, ...spec },
    } as KubeObject);
  }

  const specOf = (name: string) =>
    server.readAll(COLLECTIONS).find(({ metadata }) => metadata.labels?.[LABELS.runtime] === name)
      ?.spec;

  beforeEach(() => {
    server = new FakeApiServer({ clock, kinds: [CLASS_RUNTIME, ENVIRONMENT, ODGM_COLLECTION] });
    const manager = new Manager({
      name: "oaas-operator",
      identity: "pod-0",
      cluster: server,
      logger: memoryLogger(),
      clock,
      timers: clock,
      rng: seededRng(1),
    });
    manager.add(classRuntimeController({ systemNamespace: "oaas-system" }));
    const stopping = new AbortController();
    const running = manager.run(stopping.signal);
    stop = async () => {
      stopping.abort();
      await clock.advance(40_000);
      await running;
    };
  });

  afterEach(async () => {
    await stop();
  });

  it("each get a collection with their group, pods and functions", async () => {
    const edge = {
      apiVersion: "oaas.io/v1alpha1",
      kind: "Environment",
      metadata: { name: "edge" },
    };
    server.userApply(ENVIRONMENT, { ...edge, spec: {} } as KubeObject);
    const shape = { shardType: "Mst", replicas: 2, nodes: 1 } as const;
    apply("home", { collection: { ...shape, group: { members } } });
    const lists = { disabledFunctions: ["add"], standbyFunctions: ["sum"] };
    apply("edge", { environment: "edge", collection: { ...shape, group }, ...lists });
    await clock.advance(5_000);
    expect(specOf("home")).toMatchObject({ ...shape, group: { members } });
    expect(specOf("edge")).toMatchObject({ ...shape, group });
    expect(specOf("edge")?.routes).toMatchObject([{ disabled: true }, { standby: true }]);
    const deployed = server
      .readAll(KINDS.Deployment)
      .map(
        ({ metadata: { labels = {} } }) => `${labels[LABELS.runtime]}-${labels[LABELS.function]}`,
      );
    expect(deployed.toSorted()).toEqual(["edge-sum", "home-add", "home-sum"]);
  });

  it("use the default environment if the hub's name for the cluster is unknown", async () => {
    apply(
      "edge",
      { environment: "edge", collection: { group } },
      { [LABELS.remotePackage]: "shop" },
    );
    apply("local", { class: "shop.Other", environment: "edge" });
    await clock.advance(5_000);
    expect(specOf("edge")?.group).toEqual(group);
    const local = server.read(RUNTIMES, { namespace: "shop", name: "local" });
    expect(local?.status?.conditions).toContainEqual(
      expect.objectContaining({ reason: "NotFound" }),
    );
  });
});
