// Tests which resources are removed and which stay when a package is deleted, for every way of
// deleting it.
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { eventually, waitCondition, type AnyObject } from "./support/kube.ts";
import { classOf, packageYaml } from "./support/package.ts";
import { openRunbook } from "./support/runbook.ts";
import { openWorld, scaleOperator, type World } from "./support/world.ts";

const ready = { type: "Ready", status: "True" };
const CHILDREN =
  "classruntimes,odgmcollections,statefulsets,deployments,replicasets,services,pods," +
  "poddisruptionbudgets,horizontalpodautoscalers,networkpolicies,secrets";
let world: World;

beforeAll(async () => {
  world = await openWorld("e2e-deletion");
}, 600_000);

afterAll(async () => {
  await scaleOperator(world, 2);
  await world.dispose();
}, 300_000);

async function deploy(
  name: string,
  deletionPolicy: "Retain" | "Delete",
  kube = world.kube,
): Promise<void> {
  await kube.apply(packageYaml({ name, deletionPolicy }));
  await waitCondition(kube, { kind: "opackage", name }, ready, 180_000);
}

/** Deploys a package without functions, and stores its name in the object `kept`. */
async function fill(name: string, kube = world.kube): Promise<void> {
  await kube.apply(packageYaml({ name, deletionPolicy: "Delete", functions: [] }));
  await waitCondition(kube, { kind: "opackage", name }, ready, 180_000);
  await store(classOf(name), "kept", { x: name });
}

async function edit(name: string, patch: readonly object[], kube = world.kube): Promise<void> {
  await kube.run("patch", "opackage", name, "--type=json", "-p", JSON.stringify(patch));
}

async function erased(bound: readonly AnyObject[], kube = world.kube): Promise<void> {
  expect(bound.length).toBeGreaterThan(0);
  await eventually("claims gone and volumes wiped", 60_000, async () => {
    const found = [...(await claims(kube)), ...(await volumesClaimedBy(bound))];
    return found.length === 0 ? true : undefined;
  });
}

async function left(name: string): Promise<readonly AnyObject[]> {
  return await world.kube.list(CHILDREN, `oaas.io/package=${name}`);
}

async function claims(kube = world.kube): Promise<readonly AnyObject[]> {
  return await kube.list("persistentvolumeclaims");
}

async function gone(name: string): Promise<void> {
  await eventually(
    `no child of ${name}`,
    120_000,
    async () => ((await left(name)).length === 0 ? true : undefined),
    async () => (await left(name)).map((o) => `${o.kind}/${o.metadata.name}`).join(" "),
  );
}

async function volumesOf(list: readonly AnyObject[]): Promise<readonly string[]> {
  await Promise.resolve();
  return list.map((claim) => String(claim.spec?.["volumeName"]));
}

/** A claim that asks for one volume by name. */
function claimFor(name: string, volumeName: string) {
  return {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name },
    spec: {
      accessModes: ["ReadWriteOnce"],
      resources: { requests: { storage: "1Mi" } },
      volumeName,
    },
  };
}

/**
 * A volume refers to its claim until it is wiped. Its phase cannot show the wipe, because another
 * suite on the same cluster may bind the empty volume at once.
 */
async function volumesClaimedBy(list: readonly AnyObject[]): Promise<readonly AnyObject[]> {
  const uids = list.map(({ metadata }) => metadata.uid);
  return (await world.kube.list("persistentvolumes")).filter(({ spec }) => {
    const claimRef = spec?.["claimRef"] as { readonly uid?: string } | undefined;
    return uids.some((uid) => uid === claimRef?.uid);
  });
}

async function phases(volumes: readonly string[]): Promise<readonly string[]> {
  const all = await world.kube.list("persistentvolumes");
  return volumes.map((name) => {
    const found = all.find((volume) => volume.metadata.name === name);
    return String(found?.status?.["phase"] ?? "gone");
  });
}

describe("deletionPolicy Delete", () => {
  it.each(["background", "foreground"])(
    "leaves no child, no claim and no data (%s)",
    async (cascade) => {
      const name = `delete-${cascade}`;
      await deploy(name, "Delete");
      const bound = await claims();
      expect((await volumesClaimedBy(bound)).length).toBeGreaterThan(0);
      await store(classOf(name), "a", { x: "1" });
      await world.kube.run("delete", "opackage", name, `--cascade=${cascade}`, "--wait=true");
      await gone(name);
      await erased(bound);
      // A new package of the same name starts empty, without any of the old data.
      await deploy(name, "Delete");
      expect(await world.gateway.entries(classOf(name), "a")).toBeUndefined();
      await world.kube.run("delete", "opackage", name, "--wait=true");
      await gone(name);
    },
    420_000,
  );

  it("erases a removed deployment, and a grid with its namespace", async () => {
    const kube = world.kube.in("e2e-deletion-grid");
    await world.kube.run("create", "namespace", kube.namespace);
    const deployments = ["a", "b"].map((name) => {
      return { name, class: name.toUpperCase(), grid: "main", deletionPolicy: "Delete" };
    });
    const classes = ["A", "B"].map((name) => ({ name, storage: { size: "128Mi" } }));
    const type = { apiVersion: "oaas.io/v1alpha1", kind: "OPackage" };
    await kube.apply(
      JSON.stringify({ ...type, metadata: { name: "grid" }, spec: { classes, deployments } }),
    );
    await fill("removed");
    await waitCondition(kube, { kind: "opackage", name: "grid" }, ready, 180_000);
    const [own, shared] = [await claims(), await claims(kube)];
    await edit("removed", [{ op: "remove", path: "/spec/deployments/0" }]);
    await world.kube.run("delete", "namespace", kube.namespace, "--timeout=180s");
    await erased(own);
    await erased(shared, kube);
    await world.kube.run("delete", "opackage", "removed");
  }, 420_000);

  it("leaves a volume that was provided with the reclaim policy Retain", async () => {
    const all = await world.kube.list("persistentvolumes");
    const free = all.filter(({ status }) => status?.["phase"] === "Available");
    const provide = async (policy: string): Promise<void> => {
      const spec = { persistentVolumeReclaimPolicy: policy };
      const names = free.map(({ metadata }) => metadata.name);
      await world.kube.run("patch", "pv", ...names, "--type=merge", "-p", JSON.stringify({ spec }));
    };
    await provide("Retain");
    try {
      await fill("provided");
      const volumes = await volumesOf(await claims());
      await world.kube.run("delete", "opackage", "provided");
      await eventually("the volume to be released", 60_000, async () =>
        (await phases(volumes)).join() === "Released" ? true : undefined,
      );
      const volume = await world.kube.get("pv", String(volumes[0]));
      expect([await claims(), volume?.spec?.["persistentVolumeReclaimPolicy"]]).toEqual([
        [],
        "Retain",
      ]);
    } finally {
      await provide("Delete");
    }
  }, 420_000);
});

describe("a package that is set to Retain just before it goes keeps its objects", () => {
  const RETAIN = { op: "replace", path: "/spec/deployments/0/deletionPolicy", value: "Retain" };
  /** What else the commit with Retain has, by the name of the package. */
  const COMMITS = {
    plain: [],
    suspended: [{ op: "add", path: "/spec/suspend", value: true }],
    mistaken: [{ op: "add", path: "/spec/classes/0/parents", value: ["Nowhere"] }],
  };
  /** Each namespace has packages of its own, because a short address stays with its first owner. */
  const namesIn = (kube: World["kube"]): string[] =>
    Object.keys(COMMITS).map((name) => (kube === world.kube ? name : `${name}2`));

  /** Sets Retain on each package, and calls `end` right after that. */
  async function retainAnd(
    end: (name: string) => Promise<unknown>,
    kube = world.kube,
  ): Promise<void> {
    await Promise.all(
      namesIn(kube).map(async (name, index) => {
        await edit(name, [RETAIN, ...(Object.values(COMMITS)[index] ?? [])], kube);
        await end(name);
      }),
    );
  }

  async function applyAgain(name: string, kube = world.kube): Promise<void> {
    await kube.apply(packageYaml({ name, deletionPolicy: "Delete", functions: [] }));
  }

  async function expectObject(name: string, kube = world.kube): Promise<void> {
    await waitCondition(kube, { kind: "opackage", name }, ready, 180_000);
    const found = await eventually("the object", 60_000, () =>
      world.gateway.entries(classOf(name), "kept"),
    );
    expect(found).toEqual({ x: name });
  }

  async function expectAllBack(): Promise<void> {
    await Promise.all(
      namesIn(world.kube).map(async (name) => {
        await gone(name);
        await applyAgain(name);
        await expectObject(name);
      }),
    );
  }

  const remove = (name: string) => world.kube.run("delete", "opackage", name, "--wait=false");
  const untilGone = () =>
    world.kube.run("wait", "--for=delete", "opackages", "--all", "--timeout=120s");

  it("with the operator running", async () => {
    await Promise.all(namesIn(world.kube).map((name) => fill(name)));
    await retainAnd(remove);
    await untilGone();
    await expectAllBack();
  }, 420_000);

  it("with the operator stopped, also if only its deployment is removed", async () => {
    await scaleOperator(world, 0);
    const removal = [{ op: "remove", path: "/spec/deployments/0" }];
    await retainAnd((name) => (name === "plain" ? edit(name, removal) : remove(name)));
    await scaleOperator(world, 2);
    await eventually("an Event that names the kept data", 120_000, async () => {
      const events = await world.kube.run("get", "events", "--field-selector=reason=DataKept");
      return events.includes(`the objects of ${classOf("plain")} are kept`) ? true : undefined;
    });
    await world.kube.run("delete", "opackages", "--all");
    await expectAllBack();
    const bound = await claims();
    await world.kube.run("delete", "opackages", "--all");
    await erased(bound);
  }, 420_000);

  it("with its namespace deleted", async () => {
    const NS = "e2e-deletion-burst";
    const kube = world.kube.in(NS);
    await world.kube.run("create", "namespace", NS);
    await Promise.all(namesIn(kube).map((name) => fill(name, kube)));
    const kept = await claims(kube);
    await retainAnd(() => Promise.resolve(), kube);
    await world.kube.run("delete", "namespace", NS, "--timeout=180s");

    const page = await openRunbook("restore-after-namespace-deletion", world.cluster);
    await page.run("kubectl create namespace", { NS });
    for (const { metadata, spec = {} } of kept) {
      const [VOLUME, CLASS] = [String(spec["volumeName"]), String(spec["storageClassName"])];
      const COLLECTION = String(metadata.labels?.["app.kubernetes.io/instance"]);
      const PACKAGE = COLLECTION.slice(0, COLLECTION.indexOf("-"));
      await page.run("kubectl patch pv", { VOLUME });
      await page.run("kubectl apply", {
        NS,
        VOLUME,
        CLAIM: metadata.name,
        COLLECTION,
        CLASS,
        SIZE: "128Mi",
      });
      await applyAgain(PACKAGE, kube);
      const stalled = { type: "Stalled", status: "True", reason: "IdentityLost" };
      await waitCondition(kube, { kind: "odgmcollection", name: COLLECTION }, stalled, 60_000);
      await page.run("kubectl annotate odgmcollection", { NS, COLLECTION, PACKAGE });
    }
    await Promise.all(namesIn(kube).map((name) => expectObject(name, kube)));
    const bound = await claims(kube);
    await world.kube.run("delete", "namespace", NS, "--timeout=180s");
    await erased(bound, kube);
  }, 600_000);
});

/** Resolves once the object is acknowledged: a gateway may hear of a new class a moment later. */
async function store(cls: string, id: string, entries: Record<string, string>): Promise<void> {
  await eventually(`${cls} to take ${id}`, 60_000, async () => {
    const { status, text } = await world.gateway.put(cls, id, entries);
    if (status !== 200) throw new Error(`${status} ${text}`);
    return true;
  });
}

/** Deploys a package with one object, deletes its namespace, and returns the claims that it had. */
async function loseNamespace(kube: World["kube"], name: string): Promise<readonly AnyObject[]> {
  await world.kube.run("create", "namespace", kube.namespace);
  await deploy(name, "Retain", kube);
  await store(classOf(name), "treasure", { x: "gold" });
  const kept = await claims(kube);
  const volumes = await volumesOf(kept);
  await untilRetained(volumes);
  await world.kube.run("delete", "namespace", kube.namespace, "--wait=true", "--timeout=180s");
  expect(new Set(await phases(volumes))).toEqual(new Set(["Released"]));
  return kept;
}

async function untilRetained(volumes: readonly string[]): Promise<void> {
  await eventually("volumes to be retained", 60_000, async () => {
    const all = await world.kube.list("persistentvolumes");
    const mine = all.filter((volume) => volumes.includes(volume.metadata.name));
    const policies = mine.map((volume) => volume.spec?.["persistentVolumeReclaimPolicy"]);
    return policies.every((policy) => policy === "Retain") ? true : undefined;
  });
}

/** The message of the package's condition RetainedData; empty without the condition. */
async function retainedMessage(kube: World["kube"], name: string): Promise<string> {
  const path = '{.status.conditions[?(@.type=="RetainedData")].message}';
  return (await kube.run("get", "opackage", name, "-o", `jsonpath=${path}`)).trim();
}

describe("deletionPolicy Retain", () => {
  it.each(["background", "foreground"])(
    "keeps the claims, and applying again finds the objects (%s)",
    async (cascade) => {
      const name = `retain-${cascade}`;
      await deploy(name, "Retain");
      await store(classOf(name), "kept", { x: cascade });
      await world.kube.run("delete", "opackage", name, `--cascade=${cascade}`, "--wait=true");
      await gone(name);
      expect((await claims()).length).toBeGreaterThan(0);
      await deploy(name, "Retain");
      const entries = await eventually("the object", 60_000, () =>
        world.gateway.entries(classOf(name), "kept"),
      );
      expect(entries).toEqual({ x: cascade });
      await deploy(name, "Delete");
      await world.kube.run("delete", "opackage", name, "--wait=true");
      await gone(name);
      await eventually("claims gone", 60_000, async () =>
        (await claims()).length === 0 ? true : undefined,
      );
    },
    420_000,
  );

  it("outlives its namespace: the volume is Released with its data, and the runbook brings it back", async () => {
    const namespace = "e2e-deletion-ns";
    const kube = world.kube.in(namespace);
    const kept = await loseNamespace(kube, "lost");
    const volumes = await volumesOf(kept);

    const page = await openRunbook("restore-after-namespace-deletion", world.cluster);
    const claimOf = (index: number): string => String(kept[index]?.metadata.name);
    const found = await page.run("kubectl get pv", { NS: namespace });
    for (const [index, volume] of volumes.entries()) {
      expect(found).toMatch(new RegExp(`^${volume} .* ${namespace}/${claimOf(index)} `, "m"));
    }
    await page.run("kubectl create namespace", { NS: namespace });
    for (const VOLUME of volumes) await page.run("kubectl patch pv", { VOLUME });
    // Another tenant claims the same volumes before their owner does.
    const greedy = volumes.map((volumeName, index) => claimFor(`greedy-${index}`, volumeName));
    for (const claim of greedy) await world.kube.apply(JSON.stringify(claim));
    for (const [index, VOLUME] of volumes.entries()) {
      const COLLECTION = String(kept[index]?.metadata.labels?.["app.kubernetes.io/instance"]);
      const CLASS = String(kept[index]?.spec?.["storageClassName"]);
      const values = { NS: namespace, VOLUME, CLAIM: claimOf(index), COLLECTION, CLASS };
      await page.run("kubectl apply", { ...values, SIZE: "128Mi" });
    }
    await eventually("the volumes to be bound to their owner's claims", 60_000, async () => {
      const bound = (await claims(kube)).filter(({ status }) => status?.["phase"] === "Bound");
      return bound.length === volumes.length ? true : undefined;
    });
    expect((await claims()).map(({ status }) => status?.["phase"])).not.toContain("Bound");
    for (const { metadata } of greedy) await world.kube.run("delete", "pvc", metadata.name);
    await kube.apply(packageYaml({ name: "lost", deletionPolicy: "Retain" }));
    const [collection] = await eventually("the collection", 60_000, async () => {
      const list = await kube.list("odgmcollections");
      return list.length > 0 ? list : undefined;
    });
    const name = String(collection?.metadata.name);
    const stalled = { type: "Stalled", status: "True", reason: "IdentityLost" };
    await waitCondition(kube, { kind: "odgmcollection", name }, stalled, 60_000);
    const ours = { NS: namespace, COLLECTION: name, PACKAGE: "lost" };
    await page.run("kubectl annotate odgmcollection", ours);
    const entries = await eventually("the object", 60_000, () =>
      world.gateway.entries(classOf("lost"), "treasure"),
    );
    expect(entries).toEqual({ x: "gold" });
    await deploy("lost", "Delete", kube);
    await kube.run("delete", "opackage", "lost", "--wait=true");
    await world.kube.run("delete", "namespace", namespace, "--wait=true", "--timeout=180s");
  }, 600_000);

  it("names the volume when the package is applied again, and the runbook replaces the new claim", async () => {
    const [NS, PACKAGE] = ["e2e-deletion-again", "again"];
    const kube = world.kube.in(NS);
    const [claim] = await loseNamespace(kube, PACKAGE);
    const CLAIM = String(claim?.metadata.name);
    const VOLUME = String(claim?.spec?.["volumeName"]);
    const CLASS = String(claim?.spec?.["storageClassName"]);
    const COLLECTION = String(claim?.metadata.labels?.["app.kubernetes.io/instance"]);
    await world.kube.run("create", "namespace", NS);
    await deploy(PACKAGE, "Retain", kube);
    const message = await retainedMessage(kube, PACKAGE);
    expect(message).toContain(`${VOLUME} (claim ${CLAIM})`);
    expect(message).toContain("docs/runbooks/restore-after-namespace-deletion.md");
    await eventually(
      "an Event on the package, its runtime and its collection",
      60_000,
      async () => {
        const path = "jsonpath={.items[*].involvedObject.kind}";
        const kinds = await kube.run(
          "get",
          "events",
          "--field-selector=reason=RetainedData",
          "-o",
          path,
        );
        const wanted = ["OPackage", "ClassRuntime", "OdgmCollection"];
        return wanted.every((kind) => kinds.includes(kind)) ? true : undefined;
      },
    );
    await store(classOf(PACKAGE), "treasure", { x: "lead" });
    const fresh = String((await kube.get("pvc", CLAIM))?.spec?.["volumeName"]);
    await untilRetained([fresh]);

    const page = await openRunbook("restore-after-namespace-deletion", world.cluster);
    await page.run("kubectl delete opackage", { NS, PACKAGE, COLLECTION });
    await page.run("kubectl patch pv", { VOLUME });
    await page.run("kubectl apply", { NS, VOLUME, CLAIM, COLLECTION, CLASS, SIZE: "128Mi" });
    await kube.apply(packageYaml({ name: PACKAGE, deletionPolicy: "Retain" }));
    const stalled = { type: "Stalled", status: "True", reason: "IdentityLost" };
    await waitCondition(kube, { kind: "odgmcollection", name: COLLECTION }, stalled, 60_000);
    await page.run("kubectl annotate odgmcollection", { NS, COLLECTION, PACKAGE });
    const entries = await eventually("the object", 60_000, () =>
      world.gateway.entries(classOf(PACKAGE), "treasure"),
    );
    expect(entries).toEqual({ x: "gold" });

    expect(await retainedMessage(kube, PACKAGE)).toContain(`${fresh} (claim ${CLAIM})`);
    await page.run("kubectl -n NS annotate", { NS, COLLECTION });
    await eventually("the condition to end", 60_000, async () =>
      (await retainedMessage(kube, PACKAGE)) === "" ? true : undefined,
    );
    await page.run("kubectl patch persistentvolume", { VOLUME: fresh });
    await deploy(PACKAGE, "Delete", kube);
    await kube.run("delete", "opackage", PACKAGE, "--wait=true");
    await world.kube.run("delete", "namespace", NS, "--wait=true", "--timeout=180s");
  }, 900_000);

  it("brings the old volume of a member back by the runbook", async () => {
    const { kube } = world;
    await deploy("swapped", "Retain");
    await store(classOf("swapped"), "kept", { x: "silver" });
    const [claim] = await claims();
    const CLAIM = String(claim?.metadata.name);
    const COLLECTION = String(claim?.metadata.labels?.["app.kubernetes.io/instance"]);
    const VOLUME = String(claim?.spec?.["volumeName"]);
    const POD = CLAIM.slice("data-".length);
    await eventually("the volume to be retained", 60_000, async () => {
      const volume = await kube.get("persistentvolume", VOLUME);
      return volume?.spec?.["persistentVolumeReclaimPolicy"] === "Retain" ? true : undefined;
    });
    await kube.run("delete", "pvc", CLAIM, "--wait=false");
    await kube.run("delete", "pod", POD);
    const target = { kind: "odgmcollection", name: COLLECTION };
    const empty = { type: "Stalled", status: "True", reason: "EmptyDisk" };
    await waitCondition(kube, target, empty, 120_000);
    const wrong = String((await kube.get("pvc", CLAIM))?.spec?.["volumeName"]);
    expect(wrong).not.toBe(VOLUME);

    const page = await openRunbook("member-lost-its-data", world.cluster);
    await page.run("kubectl patch pv", { VOLUME, NS: kube.namespace, CLAIM, POD });
    await waitCondition(kube, { kind: "opackage", name: "swapped" }, ready, 180_000);
    const entries = await eventually("the object", 60_000, () =>
      world.gateway.entries(classOf("swapped"), "kept"),
    );
    expect(entries).toEqual({ x: "silver" });
    await kube.patch("pv", wrong, { spec: { persistentVolumeReclaimPolicy: "Delete" } });
    await deploy("swapped", "Delete");
    await kube.run("delete", "opackage", "swapped", "--wait=true");
  }, 600_000);
});
