// Tests children that the garbage collector cannot reach, that live in another cluster or that
// change owner, and the finalizer that keeps their parent until they are deleted.

import { afterEach, describe, expect, it } from "@jest/globals";

import type { Child, PolicyChild, Rendered } from "../controller/types.ts";
import { KINDS } from "../kinds/builtin.ts";
import type { KubeObject } from "../kinds/kind.ts";
import { FakeApiServer } from "../testing/fake-api-server.ts";
import type { RunningManager, WidgetWorld } from "../testing/widgets.ts";
import { inShop, WIDGET, widget, widgetWorld } from "../testing/widgets.ts";

let running: RunningManager | undefined;

afterEach(async () => {
  await running?.stop();
  running = undefined;
});

const FINALIZER = "example.io/children";

function map(namespace: string, name: string, text = "a"): KubeObject {
  const object = {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { namespace, name },
    data: { text },
  };
  return object;
}

function volume(name: string): KubeObject {
  const object = {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name },
    spec: { capacity: { storage: "1Gi" } },
  };
  return object;
}

function conditions(world: WidgetWorld, name = "w"): readonly string[] {
  const all = world.server.read(WIDGET, inShop(name))?.status?.conditions ?? [];
  return all.map(({ type, status, reason }) => `${type}=${status} ${reason}`);
}

function finalizers(world: WidgetWorld, name = "w"): readonly string[] {
  return world.server.read(WIDGET, inShop(name))?.metadata.finalizers ?? [];
}

function maps(server: FakeApiServer): readonly string[] {
  return server
    .readAll(KINDS.ConfigMap)
    .map(({ metadata }) => `${metadata.namespace}/${metadata.name}`);
}

const CHILDREN = [{ kind: KINDS.ConfigMap }, { kind: KINDS.PersistentVolume }];

describe("children that the garbage collector cannot reach", () => {
  const far = (): Rendered => [map("shop", "near"), map("depot", "far"), volume("w-disk")];

  it("are created after the finalizer is set, and deleted before their parent", async () => {
    const world = widgetWorld();
    running = world.start({}, { children: CHILDREN, render: far });
    await world.clock.advance(1_000);
    world.server.userApply(WIDGET, widget("w", { text: "a" }));
    await world.clock.advance(1_000);
    const writes = world.server.log.filter((one) => one.method === "PATCH").map((one) => one.path);
    expect(writes[0]).toMatch(/widgets\/w$/);
    expect(finalizers(world)).toEqual([FINALIZER]);
    expect(maps(world.server)).toEqual(["depot/far", "shop/near"]);
    expect(world.server.readAll(KINDS.PersistentVolume)).toHaveLength(1);
    world.server.userDelete(WIDGET, inShop("w"));
    await world.clock.advance(20_000);
    expect(world.server.readAll(WIDGET)).toEqual([]);
    expect(maps(world.server)).toEqual([]);
    expect(world.server.readAll(KINDS.PersistentVolume)).toEqual([]);
  });

  it("block the deletion of their parent while they terminate", async () => {
    const world = widgetWorld();
    world.server.userApply(WIDGET, widget("w", { text: "a" }));
    running = world.start({}, { children: CHILDREN, render: far });
    await world.clock.advance(1_000);
    const key = { namespace: "depot", name: "far" };
    world.server.userPatch(KINDS.ConfigMap, key, { metadata: { finalizers: ["other.io/x"] } });
    world.server.userDelete(WIDGET, inShop("w"));
    await world.clock.advance(30_000);
    expect(conditions(world)).toEqual(["Ready=False Deleting", "Reconciling=True Deleting"]);
    world.server.userPatch(KINDS.ConfigMap, key, { metadata: { finalizers: null } });
    await world.clock.advance(30_000);
    expect(world.server.readAll(WIDGET)).toEqual([]);
  });

  it("block the deletion of their parent even if their create was never answered", async () => {
    const world = widgetWorld();
    running = world.start({}, { children: CHILDREN, render: far });
    await world.clock.advance(1_000);
    world.server.holdWatches(KINDS.PersistentVolume);
    world.server.userApply(WIDGET, widget("w", { text: "a" }));
    world.server.intercept = (request) => {
      if (request.method !== "PATCH" || !request.path.includes("/persistentvolumes/")) return;
      world.server.intercept = () => undefined;
      world.server.userDelete(WIDGET, inShop("w"));
      return { kind: "lost-answer" };
    };
    await world.clock.advance(15_000);
    expect(conditions(world)).toEqual(["Ready=False Deleting", "Reconciling=True Deleting"]);
    world.server.releaseWatches();
    await world.clock.advance(1_000);
    expect(world.server.readAll(KINDS.PersistentVolume)).toEqual([]);
    expect(world.server.readAll(WIDGET)).toEqual([]);
  });

  it("are deleted with their parent even if a restore brought them back unnoticed", async () => {
    const world = widgetWorld();
    world.server.userApply(WIDGET, widget("w", { text: "a" }));
    running = world.start({}, { children: CHILDREN, render: far });
    await world.clock.advance(1_000);
    const backup = world.server.storage.backup();
    world.server.intercept = (request) =>
      request.path.includes("/persistentvolumes/") ? { kind: "lost-request" } : undefined;
    world.server.userDelete(KINDS.PersistentVolume, { namespace: "", name: "w-disk" });
    await world.clock.advance(1_000);
    world.server.restore(backup, { rewinds: true });
    // Let the server reach the resource versions seen earlier before any watch reconnects.
    for (let index = 0; index < 10; index += 1) {
      world.server.userApply(KINDS.ConfigMap, map("depot", `more-${index}`));
    }
    world.server.intercept = () => undefined;
    await world.clock.advance(20_000);
    world.server.userDelete(WIDGET, inShop("w"));
    await world.clock.advance(20_000);
    expect(world.server.readAll(KINDS.PersistentVolume)).toEqual([]);
    expect(world.server.readAll(WIDGET)).toEqual([]);
  });

  it("are pruned when no longer rendered; the last prune removes the finalizer", async () => {
    const world = widgetWorld();
    const isFar = (): boolean => world.server.read(WIDGET, inShop("w"))?.spec.text === "far";
    world.server.userApply(WIDGET, widget("w", { text: "far" }));
    running = world.start(
      {},
      { children: CHILDREN, render: () => (isFar() ? far() : [map("shop", "near")]) },
    );
    await world.clock.advance(1_000);
    expect(finalizers(world)).toEqual([FINALIZER]);
    world.server.userApply(WIDGET, widget("w", { text: "near" }));
    await world.clock.advance(5_000);
    expect(maps(world.server)).toEqual(["shop/near"]);
    expect(world.server.readAll(KINDS.PersistentVolume)).toEqual([]);
    expect(finalizers(world)).toEqual([]);
  });

  it("survive if they are kept, only labelled, or orphaned", async () => {
    const world = widgetWorld();
    const children: readonly Child[] = [
      { object: map("depot", "kept"), prune: "Keep" },
      { object: map("depot", "labelled"), ownership: "Label" },
      map("depot", "far"),
    ];
    world.server.userApply(WIDGET, widget("w", { text: "a" }));
    world.server.userApply(WIDGET, widget("v", { text: "a" }));
    const render = ({ widget: { metadata } }: { readonly widget: KubeObject }): Rendered =>
      metadata.name === "w" ? children : [map("depot", "orphan")];
    running = world.start({}, { children: CHILDREN, render });
    await world.clock.advance(1_000);
    world.server.userDelete(WIDGET, inShop("w"));
    world.server.userDelete(WIDGET, inShop("v"), "Orphan");
    await world.clock.advance(20_000);
    expect(world.server.readAll(WIDGET)).toEqual([]);
    expect(maps(world.server)).toEqual(["depot/kept", "depot/labelled", "depot/orphan"]);
  });

  it("are deleted where possible before an escape annotation releases the parent", async () => {
    const world = widgetWorld();
    const finalizer = {
      name: "example.io/widget",
      timeoutMs: 300_000,
      escapeAnnotation: "example.io/abandon",
      finalize: () => ({ kind: "waiting", reason: "Draining", message: "3 left" }) as const,
    };
    const labelled = [{ object: map("shop", "labelled"), ownership: "Label" }] as const;
    world.server.userApply(WIDGET, widget("w", { text: "a" }));
    running = world.start({}, { children: CHILDREN, render: () => labelled, finalizer });
    await world.clock.advance(1_000);
    world.server.userDelete(WIDGET, inShop("w"));
    await world.clock.advance(5_000);
    expect(maps(world.server)).toEqual(["shop/labelled"]);
    const annotations = { "example.io/abandon": "true" };
    world.server.userPatch(WIDGET, inShop("w"), { metadata: { annotations } });
    await world.clock.advance(1_000);
    expect(world.server.readAll(WIDGET)).toEqual([]);
    expect(maps(world.server)).toEqual([]);
    expect(world.server.readAll(KINDS.Event).map((one) => one.reason)).toContain("Abandoned");
  });
});

describe("children in another cluster", () => {
  const remote = (name: string, text = "a"): PolicyChild => ({
    object: map("edge", name, text),
    cluster: "edge",
  });
  const overrides = {
    children: [{ kind: KINDS.ConfigMap, clusters: "Any" as const }],
    render: ({
      widget: { metadata, spec },
    }: {
      readonly widget: ReturnType<typeof widget>;
    }): Rendered =>
      metadata.name === "near"
        ? [map("shop", "near")]
        : [
            map("shop", `${metadata.name}-here`, spec.text),
            remote(`${metadata.name}-there`, spec.text),
          ],
  };
  const open = () => {
    const world = widgetWorld();
    const edge = new FakeApiServer({ clock: world.clock });
    return { world, edge };
  };

  it("are applied, reverted, pruned and deleted there", async () => {
    const { world, edge } = open();
    world.server.userApply(WIDGET, widget("w", { text: "a" }));
    running = world.start({ clusters: { edge } }, overrides);
    await world.clock.advance(15_000);
    expect(maps(edge)).toEqual(["edge/w-there"]);
    const key = { namespace: "edge", name: "w-there" };
    const uid = world.server.read(WIDGET, inShop("w"))?.metadata.uid;
    expect(edge.read(KINDS.ConfigMap, key)?.metadata.ownerReferences).toBeUndefined();
    expect(edge.read(KINDS.ConfigMap, key)?.metadata.labels).toEqual({
      "example.io/owner-uid": uid,
    });
    edge.userPatch(KINDS.ConfigMap, key, { data: { text: "hacked" } });
    await world.clock.advance(1_000);
    expect(edge.read(KINDS.ConfigMap, key)?.data).toEqual({ text: "a" });
    expect(finalizers(world)).toEqual([FINALIZER]);
    world.server.userDelete(WIDGET, inShop("w"));
    await world.clock.advance(20_000);
    expect(maps(edge)).toEqual([]);
    expect(world.server.readAll(WIDGET)).toEqual([]);
  });

  it("set a condition if it is unreachable, prune nothing and block no other parent", async () => {
    const { world, edge } = open();
    world.server.userApply(WIDGET, widget("w", { text: "a" }));
    running = world.start({ clusters: { edge } }, overrides);
    await world.clock.advance(15_000);
    edge.intercept = () => ({ kind: "lost-request" });
    edge.breakWatches();
    world.server.userApply(WIDGET, widget("w", { text: "b" }));
    for (let index = 0; index < 5; index++) {
      world.server.userApply(WIDGET, widget(`far-${index}`, { text: "a" }));
    }
    world.server.userApply(WIDGET, widget("near", { text: "a" }));
    await world.clock.advance(1_000);
    expect(maps(world.server)).toContain("shop/near");
    expect(world.server.read(KINDS.ConfigMap, inShop("w-here"))?.data).toEqual({ text: "b" });
    await world.clock.advance(60_000);
    expect(conditions(world)).toContain("Reconciling=True Unreachable");
    world.server.log.length = 0;
    await world.clock.advance(60_000);
    const writes = world.server.log.filter(
      (one) => one.method !== "GET" && !one.path.includes("events"),
    );
    expect(writes).toEqual([]);
    // Deletion waits for the cluster: children that cannot be seen are not assumed to be gone.
    world.server.userDelete(WIDGET, inShop("w"));
    await world.clock.advance(60_000);
    expect(conditions(world)).toEqual(["Ready=False Deleting", "Reconciling=True Unreachable"]);
    edge.intercept = () => undefined;
    await world.clock.advance(120_000);
    expect(world.server.read(WIDGET, inShop("w"))).toBeUndefined();
    expect(maps(edge)).toEqual([
      "edge/far-0-there",
      "edge/far-1-there",
      "edge/far-2-there",
      "edge/far-3-there",
      "edge/far-4-there",
    ]);
  });

  it("set a condition until that cluster is added", async () => {
    const { world, edge } = open();
    world.server.userApply(WIDGET, widget("w", { text: "a" }));
    running = world.start({}, overrides);
    await world.clock.advance(1_000);
    expect(conditions(world)).toContain("Reconciling=True Unreachable");
    running.manager.clusters.add("edge", edge);
    await world.clock.advance(30_000);
    expect(maps(edge)).toEqual(["edge/w-there"]);
    expect(conditions(world)).not.toContain("Reconciling=True Unreachable");
  });
});

it("a changed child is reverted even if a restored server reuses its version", async () => {
  const world = widgetWorld();
  const { server, clock } = world;
  const key = inShop("near");
  const version = (): number =>
    Number(server.read(KINDS.ConfigMap, key)?.metadata.resourceVersion ?? 0);
  const text = (): string | undefined => server.read(KINDS.ConfigMap, key)?.data?.["text"];
  server.userApply(WIDGET, widget("w", { text: "a" }));
  running = world.start({}, { children: CHILDREN, render: () => [map("shop", "near")] });
  await clock.advance(10_000);
  const backup = server.storage.backup();
  server.userPatch(KINDS.ConfigMap, key, { data: { text: "wrong" } });
  await clock.advance(10_000);
  expect(text()).toBe("a");
  const known = version();
  server.restore(backup, { rewinds: true });
  while (server.storage.version < known - 1) {
    server.userApply(KINDS.ConfigMap, map("depot", "other", String(server.storage.version)));
  }
  server.userPatch(KINDS.ConfigMap, key, { data: { text: "wrong" } });
  expect([version(), text()]).toEqual([known, "wrong"]);
  await clock.advance(2 * 3_600_000);
  expect(text()).toBe("a");
});

describe("a child that changes owner", () => {
  it("moves from one parent to another without being recreated", async () => {
    const world = widgetWorld();
    let owner = "a";
    const render = ({ widget: { metadata } }: { readonly widget: KubeObject }): Rendered => {
      if (metadata.name === owner) return [map("shop", "treasure")];
      const handOver = { kind: "Widget", namespace: "shop", name: owner };
      return metadata.name === "a" ? [{ object: map("shop", "treasure"), handOver }] : [];
    };
    world.server.userApply(WIDGET, widget("a", { text: "a" }));
    running = world.start({}, { render });
    await world.clock.advance(1_000);
    const key = inShop("treasure");
    const before = world.server.read(KINDS.ConfigMap, key)?.metadata;
    owner = "b";
    world.server.userApply(WIDGET, widget("b", { text: "b" }));
    world.server.userApply(WIDGET, widget("a", { text: "c" }));
    await world.clock.advance(60_000);
    const after = world.server.read(KINDS.ConfigMap, key)?.metadata;
    const uid = world.server.read(WIDGET, inShop("b"))?.metadata.uid;
    expect(after?.uid).toBe(before?.uid);
    expect(after?.ownerReferences?.map((one) => one.uid)).toEqual([uid]);
    expect(after?.labels).toEqual({ "example.io/owner-uid": uid });
    expect(conditions(world, "a").join()).not.toContain("NameConflict");
    expect(conditions(world, "b").join()).not.toContain("NameConflict");
    // Deleting the former owner does not affect the child.
    world.server.userDelete(WIDGET, inShop("a"));
    await world.clock.advance(20_000);
    expect(world.server.read(KINDS.ConfigMap, key)?.metadata.uid).toBe(before?.uid);
  });

  it("is adopted from a foreign manager where the controller asks for it", async () => {
    const world = widgetWorld();
    world.server.userApply(KINDS.ConfigMap, map("shop", "w-map", "theirs"));
    world.server.userApply(WIDGET, widget("w", { text: "a" }));
    const render = (): Rendered => [{ object: map("shop", "w-map"), adopt: true }];
    running = world.start({}, { render });
    await world.clock.advance(15_000);
    const found = world.server.read(KINDS.ConfigMap, inShop("w-map"));
    expect(found?.data).toEqual({ text: "a" });
    expect(found?.metadata.ownerReferences).toHaveLength(1);
  });
});

describe("a controller whose children are of its own kind", () => {
  it("has them reconciled as well", async () => {
    const world = widgetWorld();
    world.server.userApply(WIDGET, widget("w", { text: "ab" }));
    running = world.start(
      {},
      {
        children: [{ kind: WIDGET }],
        observe: (key, reader) => {
          const found = reader.get(WIDGET, key);
          return found === undefined ? undefined : { widget: found, texts: [] };
        },
        render: ({ widget: { metadata, spec } }) =>
          spec.text === "" ? [] : [widget(`${metadata.name}-x`, { text: spec.text.slice(1) })],
      },
    );
    await world.clock.advance(5_000);
    expect(world.server.readAll(WIDGET).map((one) => one.metadata.name)).toEqual([
      "w",
      "w-x",
      "w-x-x",
    ]);
  });
});
