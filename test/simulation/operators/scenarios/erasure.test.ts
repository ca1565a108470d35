// What a deletion or a removal does to data. The invariant `retention` watches every script too.
import { describe, expect, it } from "@jest/globals";

import { isCondemned, stampsOf } from "#controllers/objects/index.ts";
import { keyOf, KINDS, type Kind, type KubeObject } from "#controllers/runtime/index.ts";
import { simulate } from "#controllers/runtime/testing/index.ts";

import { oaasSimulation } from "../oaas.ts";
import { COLLECTIONS, ENVIRONMENTS, NAMESPACE, PACKAGES, RUNTIMES } from "../world/kinds.ts";
import { all } from "../world/look.ts";
import { becomeReleased } from "../world/released.ts";
import { Repository, type Entry } from "../world/repository.ts";
import { placeOf, SHOP, told } from "../world/shop.ts";
import type { World } from "../world/world.ts";

const DELETE: Entry = { name: "a", policy: "Delete" };
const HOLD = { metadata: { finalizers: ["example.com/hold"] } };
const LET_GO = { metadata: { finalizers: null } };

class Scene {
  readonly world: World;
  readonly git: Repository;

  constructor(world: World, git: Repository) {
    this.world = world;
    this.git = git;
  }

  get server() {
    return this.world.sim.server;
  }

  pass(ms = 40_000): Promise<void> {
    return this.world.sim.clock.advance(ms);
  }

  names(kind: Kind): readonly string[] {
    return all(this.server, kind).map(({ metadata }) => metadata.name);
  }

  get volumes(): readonly string[] {
    return this.names(KINDS.PersistentVolume);
  }

  get records() {
    return all(this.server, KINDS.ConfigMap).filter(({ data }) => data?.["identity"]);
  }

  /** The volumes on which pods run. */
  get used(): readonly string[] {
    return [...this.world.claimedVolumes()];
  }

  get keptEvents(): readonly (string | undefined)[] {
    const events = this.server.readAll(KINDS.Event);
    return events.filter(({ reason }) => reason === "DataKept").map(({ note }) => note);
  }

  patchAll(kind: Kind, patch: object): void {
    for (const live of all(this.server, kind)) this.server.userPatch(kind, keyOf(live), patch);
  }

  stopOperators(): void {
    for (const process of this.world.sim.alive) process.kill();
  }

  async startOperator(): Promise<void> {
    this.world.sim.startProcess();
    await this.pass();
  }

  /** Deletes the root, and ends the operator and the root right after the mark. */
  async dieAtTheMark(): Promise<void> {
    let isArmed = true;
    this.server.storage.subscribe(({ stored }) => {
      if (!isArmed || !isCondemned(stored.object as never)) return;
      isArmed = false;
      this.stopOperators();
    });
    this.git.delete();
    await this.pass();
    this.git.loseFinalizer();
    expect(this.records.map(isCondemned)).toEqual([true]);
  }

  expectNoData(): void {
    const claims = this.names(KINDS.PersistentVolumeClaim);
    expect([this.volumes, claims, this.records]).toEqual([[], [], []]);
  }

  /** Applies the root again, and expects it to run on its first volume. */
  async expectDataBack(entry: Entry = DELETE): Promise<void> {
    Object.assign(this.git, { isSuspended: false, isMistaken: false, isDisabled: false });
    this.git.entries.set("A", { ...entry });
    this.git.apply();
    await this.pass();
    expect(this.used).toEqual(["pv-1"]);
  }
}

/** Brings a root to rest, and runs the script. */
async function run(
  kind: Kind,
  entries: Readonly<Record<string, Entry>>,
  script: (scene: Scene) => Promise<void>,
): Promise<void> {
  const { violations } = await simulate(
    oaasSimulation({
      seed: 1,
      processes: 1,
      ends: ["rest"],
      async script(world) {
        const scene = new Scene(world, new Repository(world, kind, structuredClone(entries)));
        if (scene.git.entries.size > 0) scene.git.apply();
        await scene.pass();
        await script(scene);
      },
    }),
  );
  expect(violations).toEqual([]);
}

describe.each([
  { name: "a package", kind: PACKAGES as Kind, entry: DELETE },
  { name: "a package with a grid", kind: PACKAGES, entry: { ...DELETE, isInGrid: true } },
  { name: "a ClassRuntime", kind: RUNTIMES, entry: DELETE },
  { name: "an OdgmCollection", kind: COLLECTIONS, entry: DELETE },
])("$name", ({ kind, entry }) => {
  const test = (name: string, script: (scene: Scene) => Promise<void>): void =>
    it(name, () => run(kind, { A: entry }, script));

  for (const state of ["", "isSuspended", "isMistaken"] as const) {
    test(`keeps its data if Retain comes just before the deletion ${state}`.trim(), async (s) => {
      if (state !== "") s.git[state] = true;
      s.git.setPolicy("Retain");
      s.git.delete();
      await s.pass();
      expect(s.git.live).toBeUndefined();
      await s.expectDataBack(entry);
    });

    test(`erases its data under Delete ${state}`.trim(), async (s) => {
      if (state !== "") s.git[state] = true;
      s.git.apply();
      s.git.delete("Foreground");
      await s.pass();
      s.expectNoData();
    });
  }

  test("waits for the operator under Delete, and heeds a Retain until then", async (s) => {
    s.stopOperators();
    s.git.delete();
    await s.pass();
    s.git.setPolicy("Retain");
    await s.startOperator();
    await s.expectDataBack(entry);
  });

  test("heeds a Retain that its cache does not show", async (s) => {
    s.patchAll(KINDS.StatefulSet, HOLD);
    s.git.delete();
    await s.pass();
    s.server.holdWatches(kind);
    s.git.setPolicy("Retain");
    s.patchAll(KINDS.StatefulSet, LET_GO);
    await s.pass();
    s.server.releaseWatches();
    await s.pass();
    await s.expectDataBack(entry);
  });

  test("keeps its data if it is deleted with orphans", async (s) => {
    s.stopOperators();
    s.git.delete("Orphan");
    await s.startOperator();
    expect([s.git.live, s.used]).toEqual([undefined, ["pv-1"]]);
    await s.expectDataBack(entry);
  });

  test("keeps its data while the garbage collector has yet to orphan its children", async (s) => {
    s.world.sim.faults.collectorMsMax = 600_000;
    s.git.delete("Orphan");
    await s.pass(5_000);
    s.world.sim.faults.end();
    await s.pass();
    expect(s.used).toEqual(["pv-1"]);
    await s.expectDataBack(entry);
  });

  test("keeps its data if it is abandoned", async (s) => {
    s.patchAll(kind, { metadata: { annotations: { "oaas.io/abandon": "true" } } });
    s.git.delete();
    await s.pass();
    await s.expectDataBack(entry);
  });

  test("releases its volumes when its namespace is deleted", async (s) => {
    s.git.deleteNamespace(s.world.sim.dice);
    await s.pass();
    s.expectNoData();
  });

  test("retains its volumes if Retain comes just before the namespace is deleted", async (s) => {
    s.git.setPolicy("Retain");
    s.git.deleteNamespace(s.world.sim.dice);
    await s.pass();
    expect([s.git.live, s.volumes]).toEqual([undefined, ["pv-1"]]);
  });

  test("is safe after an upgrade, although it is suspended and has no pods", async (s) => {
    s.git.isDisabled = true;
    s.git.apply();
    await s.pass();
    becomeReleased(s.world);
    s.git.isSuspended = true;
    s.git.apply();
    s.patchAll(RUNTIMES, { spec: { suspend: true } });
    s.patchAll(COLLECTIONS, { spec: { suspend: true } });
    await s.startOperator();
    const children = [...all(s.server, RUNTIMES), ...all(s.server, COLLECTIONS)].filter(
      ({ metadata }) => metadata.name !== SHOP.name,
    );
    expect(children.filter(({ spec }) => spec.deletionPolicy === "Delete")).toEqual([]);
    const [set] = all(s.server, KINDS.StatefulSet);
    expect(set?.spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted).toBe("Retain");
    s.git.setPolicy("Retain");
    s.git.delete();
    await s.pass();
    await s.expectDataBack(entry);
  });

  test("starts empty if it returns during its erasure", async (s) => {
    await s.dieAtTheMark();
    s.git.setPolicy("Retain");
    await s.startOperator();
    expect([s.used, s.volumes]).toEqual([["pv-2"], ["pv-2"]]);
  });

  test("keeps marked data that an older operator has served again", async (s) => {
    await s.dieAtTheMark();
    s.patchAll(KINDS.ConfigMap, { metadata: { labels: { "oaas.io/owner-uid": "successor" } } });
    await s.startOperator();
    await s.expectDataBack(entry);
  });
});

it("one pass after an upgrade protects a claim without a pod", () =>
  run(COLLECTIONS, { A: DELETE }, async (s) => {
    s.git.isDisabled = true;
    s.git.apply();
    await s.pass();
    becomeReleased(s.world);
    // An apply removes the record's owner, but not one that `becomeReleased` has patched in.
    s.patchAll(KINDS.ConfigMap, { metadata: { ownerReferences: null } });
    s.git.setPolicy("Retain");
    // The pass ends with the status for that edit.
    const statusOf = () => JSON.stringify(all(s.server, COLLECTIONS)[0]?.status);
    let before: string | undefined = statusOf();
    s.server.storage.subscribe(() => {
      if (before === undefined || statusOf() === before) return;
      before = undefined;
      s.stopOperators();
    });
    await s.startOperator();
    expect(before).toBeUndefined();
    expect(all(s.server, KINDS.PersistentVolume)).toMatchObject([
      { spec: { persistentVolumeReclaimPolicy: "Retain" } },
    ]);
    s.git.delete();
    await s.pass();
    expect(s.names(KINDS.PersistentVolumeClaim)).toHaveLength(1);
    await s.startOperator();
    await s.expectDataBack();
  }));

describe("a removed deployment", () => {
  const test = (name: string, script: (scene: Scene) => Promise<void>): void =>
    it(name, () => run(PACKAGES, { A: DELETE }, script));

  test("is erased if the preceding spec said Delete", async (s) => {
    s.git.remove("A");
    await s.pass();
    s.expectNoData();
    expect(s.keptEvents).toEqual([]);
  });

  test("is kept, and named in an Event, if Retain came just before", async (s) => {
    s.git.setPolicy("Retain");
    s.git.remove("A");
    await s.pass();
    expect(s.keptEvents).toEqual([expect.stringContaining("the objects of shop.A are kept")]);
    await s.expectDataBack();
  });

  test("is reported if its class comes back under another deployment", async (s) => {
    s.git.setPolicy("Retain");
    s.git.remove("A");
    await s.pass();
    s.git.entries.set("A", { name: "other", policy: "Delete" });
    s.git.apply();
    await s.pass();
    expect(told(s.world, "RetainedData")).toMatch(/^True .* pv-1 .* again as deployment a\./);
    s.git.remove("A");
    await s.pass();
    await s.expectDataBack();
    expect(told(s.world, "RetainedData")).toMatch(/^absent/);
  });

  test("is kept, and named in an Event, if another edit comes before the mark", async (s) => {
    s.patchAll(KINDS.StatefulSet, HOLD);
    s.git.remove("A");
    await s.pass();
    s.git.isDisabled = true;
    s.git.apply();
    s.patchAll(KINDS.StatefulSet, LET_GO);
    await s.pass();
    expect(s.keptEvents).toHaveLength(1);
    await s.expectDataBack();
  });

  test("is kept if its commit is refused", async (s) => {
    s.git.isMistaken = true;
    s.git.remove("A");
    await s.pass();
    expect(s.used).toEqual(["pv-1"]);
    await s.expectDataBack();
  });

  test("stays retained through a refused commit with Delete, and its revert", async (s) => {
    s.git.setPolicy("Retain");
    s.git.remove("A");
    await s.pass();
    s.git.entries.set("A", { ...DELETE });
    s.git.isMistaken = true;
    s.git.apply();
    await s.pass();
    s.git.isMistaken = false;
    s.git.remove("A");
    await s.pass();
    await s.expectDataBack();
  });

  test("is named in an Event if the package is deleted right after", async (s) => {
    s.stopOperators();
    s.git.remove("A");
    s.git.delete();
    await s.startOperator();
    expect(s.keptEvents).toEqual([expect.stringContaining("stay, with the data of shop.A")]);
  });

  test("takes no other collection of the package with it", async (s) => {
    const { name, uid } = s.git.live?.metadata ?? {};
    const type = { apiVersion: "oaas.io/v1alpha1", kind: "OdgmCollection" };
    const ownerReferences = [{ ...type, kind: "OPackage", name, uid, controller: true }];
    const metadata = { namespace: NAMESPACE, name: "mine", ownerReferences };
    s.server.userApply(COLLECTIONS, {
      ...type,
      metadata,
      spec: { collection: "shop.Mine" },
    } as KubeObject);
    await s.pass();
    s.git.remove("A");
    await s.pass();
    expect([s.names(COLLECTIONS), s.volumes]).toEqual([["mine"], ["pv-2"]]);
  });

  test("is kept if the same commit retains its class under another name", async (s) => {
    s.git.entries.set("A", { name: "a2", policy: "Retain" });
    s.git.apply();
    await s.pass();
    await s.expectDataBack();
  });

  test("is kept if its name passes to another class before the package is deleted", async (s) => {
    s.git.entries.clear();
    s.git.entries.set("B", { ...DELETE });
    s.git.apply();
    s.git.delete();
    await s.pass();
    s.git.entries.clear();
    await s.expectDataBack();
  });

  test("is erased in the environment that it leaves", async (s) => {
    const metadata = { name: "other" };
    const other = { apiVersion: "oaas.io/v1alpha1", kind: "Environment", metadata };
    s.server.userApply(ENVIRONMENTS, { ...other, spec: { availability: "0.99" } } as KubeObject);
    s.git.entries.set("A", { ...DELETE, environments: ["other"] });
    s.git.apply();
    await s.pass(90_000);
    expect(s.volumes).toEqual(["pv-2"]);
  });

  it("is erased although an earlier removal has not ended", () =>
    run(PACKAGES, { A: DELETE, B: { name: "b", policy: "Delete" } }, async (s) => {
      s.patchAll(KINDS.StatefulSet, HOLD);
      for (const cls of ["A", "B"]) {
        s.git.remove(cls);
        await s.pass();
      }
      s.patchAll(KINDS.StatefulSet, LET_GO);
      await s.pass();
      expect(s.records.map(({ data }) => data?.["collection"])).toEqual(["shop.A"]);
    }));

  it("keeps its data in a grid under a new name", () =>
    run(PACKAGES, { A: { ...DELETE, isInGrid: true } }, async (s) => {
      s.patchAll(RUNTIMES, HOLD);
      s.git.entries.set("A", { name: "a2", policy: "Delete", isInGrid: true });
      s.git.apply();
      await s.pass();
      s.patchAll(RUNTIMES, LET_GO);
      await s.pass();
      expect(placeOf(s.world, "A")).toBe("0");
    }));
});

describe("an erasure", () => {
  const test = (name: string, script: (scene: Scene) => Promise<void>): void =>
    it(name, () => run(PACKAGES, { A: DELETE }, script));

  test("never follows from a child that is deleted by hand, whatever it says", async (s) => {
    for (const kind of [COLLECTIONS, RUNTIMES] as readonly Kind[]) {
      s.git.isSuspended = true;
      s.git.apply();
      s.stopOperators();
      s.patchAll(kind, { spec: { deletionPolicy: "Delete" }, ...finalizerOf(kind) });
      for (const live of all(s.server, kind)) s.server.userDelete(kind, keyOf(live));
      await s.startOperator();
      await s.expectDataBack();
    }
  });

  test("leaves a volume that was bound to another claim", async (s) => {
    s.stopOperators();
    s.git.delete("Foreground");
    await s.pass();
    s.patchAll(KINDS.PersistentVolume, { spec: { claimRef: { name: "rescue" } } });
    await s.startOperator();
    expect([s.git.live, s.volumes]).toEqual([undefined, ["pv-1"]]);
  });

  test("leaves a volume whose StorageClass says Retain", async (s) => {
    const annotations = { "oaas.io/original-reclaim-policy": null };
    s.patchAll(KINDS.PersistentVolume, { metadata: { annotations } });
    s.git.delete();
    await s.pass();
    expect([s.volumes, s.names(KINDS.PersistentVolumeClaim)]).toEqual([["pv-1"], []]);
  });

  test("does not wait for a claim that a pod on a dead node holds", async (s) => {
    s.patchAll(KINDS.PersistentVolumeClaim, HOLD);
    s.git.delete();
    await s.pass();
    expect([s.git.live, s.volumes]).toEqual([undefined, ["pv-1"]]);
    s.patchAll(KINDS.PersistentVolumeClaim, LET_GO);
    await s.pass();
    s.expectNoData();
  });

  test("asks less and less often while it waits", async (s) => {
    s.patchAll(KINDS.StatefulSet, HOLD);
    s.git.delete("Foreground");
    let lists = 0;
    s.world.sim.witnesses.push((_process, { path, query }) => {
      if (path.endsWith("/persistentvolumes") && query?.["labelSelector"]) lists += 1;
    });
    await s.pass(60_000);
    const first = lists;
    await s.pass(240_000);
    lists = 0;
    await s.pass(60_000);
    expect(lists).toBeLessThan(first / 5);
    s.patchAll(KINDS.StatefulSet, LET_GO);
  });

  test("says what it waits for", async (s) => {
    s.patchAll(KINDS.StatefulSet, HOLD);
    s.git.delete();
    await s.pass();
    expect(told(s.world, "Ready")).toMatch(/^False Deleting waiting for StatefulSet shop-a-/);
    s.patchAll(KINDS.StatefulSet, LET_GO);
  });

  test("misses no edit that comes while the finalizer is being removed", async (s) => {
    s.world.sim.witnesses.push((_process, { method, path }) => {
      if (method !== "PATCH" || !path.endsWith("/opackages/shop")) return;
      s.server.holdWatches(PACKAGES);
      s.git.remove("A");
    });
    s.git.setPolicy("Retain");
    await s.pass(1_000);
    s.server.releaseWatches();
    await s.pass();
    expect(s.names(RUNTIMES)).toEqual([]);
  });

  test("is not undone by a pass that was waiting for the members", async (s) => {
    s.stopOperators();
    s.git.remove("A");
    await s.startOperator();
    s.expectNoData();
  });

  it("formats no store before its volume is retained", () =>
    run(PACKAGES, {}, async (s) => {
      s.server.holdWatches(KINDS.PersistentVolume);
      s.git.entries.set("A", { name: "a", policy: "Retain" });
      s.git.apply();
      await s.pass(10_000);
      expect(s.world.fleet.storeOf("pv-1").format).toBeUndefined();
      s.server.releaseWatches();
    }));
});

function finalizerOf(kind: Kind): object {
  return {
    metadata: { finalizers: [kind === RUNTIMES ? "oaas.io/children" : "oaas.io/odgm-collection"] },
  };
}

describe("a grid", () => {
  const A = { ...DELETE, isInGrid: true };
  const B: Entry = { name: "b", policy: "Retain", isInGrid: true };

  it.each(["package", "namespace"])("keeps a resting class when its %s is deleted", (what) =>
    run(PACKAGES, { A, B }, async (s) => {
      s.git.remove("B");
      await s.pass();
      if (what === "package") s.git.delete();
      else s.git.deleteNamespace(s.world.sim.dice);
      await s.pass();
      expect([s.git.live, s.volumes]).toEqual([undefined, ["pv-1"]]);
    }),
  );

  it.each([true, false])("keeps a resting class of the released operator (pods: %s)", (hasPods) =>
    run(PACKAGES, { A, B }, async (s) => {
      s.git.remove("B");
      await s.pass();
      s.git.isDisabled = !hasPods;
      s.git.apply();
      await s.pass();
      becomeReleased(s.world);
      for (const live of all(s.server, COLLECTIONS)) {
        s.server.userPatch(COLLECTIONS, keyOf(live), { status: { classes: null } }, "status");
      }
      await s.startOperator();
      s.git.delete();
      await s.pass();
      expect([s.git.live, s.volumes]).toEqual([undefined, ["pv-1"]]);
    }),
  );

  it("leaves the volume of an earlier record, which has a retained class", () =>
    run(PACKAGES, { A: { ...A, policy: "Retain" }, B }, async (s) => {
      s.git.entries.clear();
      s.git.apply();
      await s.pass();
      for (const kind of [KINDS.PersistentVolumeClaim, KINDS.ConfigMap] as readonly Kind[]) {
        for (const live of all(s.server, kind)) s.server.userDelete(kind, keyOf(live));
      }
      s.git.entries.set("A", A);
      s.git.apply();
      await s.pass();
      s.git.delete();
      await s.pass();
      expect(s.volumes).toEqual(["pv-1"]);
    }));

  it.each([true, false])("keeps a restored volume with other data, with stamps: %s", (hasStamps) =>
    run(PACKAGES, { A, B }, async (s) => {
      const [{ metadata, spec } = { metadata: {} }] = all(s.server, KINDS.PersistentVolumeClaim);
      s.git.deleteNamespace(s.world.sim.dice);
      await s.pass();
      if (!hasStamps)
        s.patchAll(KINDS.PersistentVolume, {
          metadata: { labels: null, annotations: { "oaas.io/stamps": null } },
        });
      s.git.remove("B");
      await s.pass(0);
      const { namespace, name, labels } = metadata as KubeObject["metadata"];
      const claim = {
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        metadata: { namespace, name, labels },
        spec,
      };
      s.server.userApply(KINDS.PersistentVolumeClaim, claim as KubeObject);
      await s.pass();
      expect(told(s.world, "Stalled")).toContain("WrongDisk");
      s.git.delete();
      await s.pass();
      expect(s.volumes).toEqual(["pv-1"]);
    }),
  );

  it("drops a class that was erased while it stood still, and forgets the mark", () =>
    run(PACKAGES, { A, B }, async (s) => {
      const before = placeOf(s.world, "A");
      s.git.delete();
      await s.pass();
      s.git.setPolicy("Retain");
      await s.pass();
      expect([before, "2"]).not.toContain(placeOf(s.world, "B"));
      expect(placeOf(s.world, "A")).toBe("2");
      expect(s.records.flatMap(stampsOf).filter(({ isMarked }) => isMarked)).toEqual([]);
    }));

  describe("that is written by hand", () => {
    const key = (name: string) => ({ namespace: NAMESPACE, name });
    const runByHand = (policy: string, script: (scene: Scene) => Promise<void>) =>
      run(PACKAGES, {}, async (s) => {
        const specs = {
          grid: { collection: "shop._grid.main", gridOf: "shop", deletionPolicy: "Delete" },
          a: { collection: "shop.A", grid: "grid", deletionPolicy: policy },
        };
        for (const [name, spec] of Object.entries(specs)) {
          const type = { apiVersion: "oaas.io/v1alpha1", kind: "OdgmCollection" };
          s.server.userApply(COLLECTIONS, { ...type, metadata: key(name), spec } as KubeObject);
        }
        await s.pass();
        await script(s);
      });

    it.each([
      ["Delete", []],
      ["Retain", ["pv-1"]],
    ])("goes with a class that says %s, and leaves the volumes %j", (policy, volumes) =>
      runByHand(policy, async (s) => {
        const record = key("a-identity");
        s.server.userPatch(KINDS.ConfigMap, record, HOLD);
        for (const name of ["grid", "a"]) s.server.userDelete(COLLECTIONS, key(name));
        await s.pass();
        s.server.userPatch(KINDS.ConfigMap, record, LET_GO);
        await s.pass();
        expect([s.names(COLLECTIONS), s.volumes]).toEqual([[], volumes]);
      }),
    );

    it("keeps a class that is deleted with orphans", () =>
      runByHand("Delete", async (s) => {
        s.stopOperators();
        s.server.userDelete(COLLECTIONS, key("a"), "Orphan");
        await s.startOperator();
        expect(placeOf(s.world, "A")).toBe("0 resting");
      }));
  });
});
