// Tests the controller on a fake API server, with a scripted ost program: the creation of a target,
// its API requests while nothing changes, and its deletion.
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";
import type { StatefulSet } from "kubernetes-types/apps/v1.js";
import type { PersistentVolume } from "kubernetes-types/core/v1.js";
import { parse } from "yaml";

import type { Condition } from "#api/meta/index.ts";
import { OST_TARGET, RAWSTOR_MAP, type OstTarget } from "#api/rawstor/v1alpha1/index.ts";
import { ostExitCodes, type OstStatus } from "#api/workload/rawstor/ost.ts";
import { defineKind, KINDS, Manager, type KubeObject } from "#controllers/runtime/index.ts";
import { computeKstatus } from "#controllers/runtime/conditions/kstatus.ts";
import { FakeApiServer } from "#controllers/runtime/testing/fake-api-server.ts";
import { fakeWorld, settle } from "#controllers/runtime/testing/fake-clock.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { memoryLogger } from "#controllers/runtime/testing/memory-logger.ts";

import { ACCEPT_DATA_LOSS } from "./plan/finalize.ts";
import type { CloseDisk, OpenDisk, ProtectPod, RestartPod, TargetDefaults } from "./plan/plan.ts";
import type { TargetPort } from "./port.ts";
import { ostTargetController } from "./reconcile.ts";
import { targetNames } from "./render.ts";

const TARGETS = defineKind<OstTarget>(OST_TARGET);
const KEY = { namespace: "", name: "disk-a" };
const SYSTEM = "rawstor-system";
const names = targetNames(KEY.name);
const inSystem = (name: string) => ({ namespace: SYSTEM, name });

function read<T>(name: string): T {
  return parse(readFileSync(join(import.meta.dirname, "testdata", name), "utf8")) as T;
}

const { defaults, observed } = read<{
  readonly defaults: TargetDefaults;
  readonly observed: { readonly seen: { readonly status: OstStatus } };
}>("serving.yaml");
const folder = read<OstTarget>("folder.yaml");

function targetWith(spec: Partial<OstTarget["spec"]> = {}): KubeObject {
  const { apiVersion, kind } = folder;
  return {
    apiVersion,
    kind,
    metadata: { name: KEY.name },
    spec: { ...folder.spec, ...spec },
  } as KubeObject;
}

/** A port whose program reports the status that the test sets, and which only records restarts. */
class FakePort implements TargetPort {
  status: OstStatus | undefined;
  readonly restarts: RestartPod[] = [];
  readonly orders: (CloseDisk | OpenDisk)[] = [];
  #wake: ((name: string) => void) | undefined;

  seen(): ReturnType<TargetPort["seen"]> {
    return this.status === undefined ? { kind: "absent" } : { kind: "known", status: this.status };
  }

  mountFailure: TargetPort["mountFailure"] = () => Promise.resolve(undefined);

  start(wake: (name: string) => void): () => void {
    this.#wake = wake;
    return () => {
      this.#wake = undefined;
    };
  }

  say(status: OstStatus | undefined): void {
    this.status = status;
    this.#wake?.(KEY.name);
  }

  dropClaim({ namespace, name }: { namespace: string; name: string }): Promise<void> {
    world.server.userDelete(KINDS.PersistentVolumeClaim, { namespace, name });
    return Promise.resolve();
  }

  restarted(pod: { uid: string }): boolean {
    return this.restarts.some((call) => call.uid === pod.uid);
  }

  restartPod(pod: Omit<RestartPod, "kind">): Promise<void> {
    this.restarts.push({ kind: "restart-pod", ...pod });
    return Promise.resolve();
  }

  protectPod({ namespace, name, isProtected, isVacated, vacatedPods }: ProtectPod): Promise<void> {
    const labels = {
      "rawstor.io/last-copy": String(isProtected),
      "rawstor.io/vacated": String(isVacated),
    };
    const annotations = { "rawstor.io/vacated-pods": vacatedPods };
    world.server.userPatch(KINDS.Pod, { namespace, name }, { metadata: { labels, annotations } });
    return Promise.resolve();
  }

  turnDisk(order: CloseDisk | OpenDisk): Promise<void> {
    this.orders.push(order);
    if (this.status === undefined) return Promise.reject(new Error("connection refused"));
    const { closedFor: _, ...open } = this.status;
    this.say(order.kind === "open-disk" ? open : { ...open, closedFor: order.holder });
    return Promise.resolve();
  }
}

function start() {
  const world = fakeWorld();
  const server = new FakeApiServer({ clock: world.clock, kinds: [OST_TARGET, RAWSTOR_MAP] });
  const port = new FakePort();
  const manager = new Manager({
    name: "rawstor-operator",
    identity: "pod-0",
    cluster: server,
    logger: memoryLogger(),
    clock: world.clock,
    timers: world.clock,
    rng: seededRng(1),
    freezeObjects: true,
  });
  manager.add(ostTargetController(defaults, port));
  const stopping = new AbortController();
  const running = manager.run(stopping.signal);
  return {
    server,
    port,
    settled: async () => world.clock.advance(20_000),
    stop: async () => {
      stopping.abort();
      for (let turn = 0; turn < 40; turn += 1) {
        await settle();
        await world.clock.advance(1_000);
      }
      await running;
    },
  };
}

let world: ReturnType<typeof start>;

beforeEach(() => {
  world = start();
  const node = { apiVersion: "v1", kind: "Node", metadata: { name: "node-1" } };
  world.server.userApply(KINDS.Node, node);
});

afterEach(async () => {
  await world.stop();
});

function target() {
  const found = world.server.read(TARGETS, KEY);
  if (found === undefined) throw new Error("the target is gone");
  return found;
}

function conditionOf(type: string): Condition | undefined {
  return target().status?.conditions?.find((condition) => condition.type === type);
}

function statefulSet() {
  return world.server.read<StatefulSet>(KINDS.StatefulSet, inSystem(names.statefulSet));
}

function record(): Readonly<Record<string, string>> | undefined {
  return world.server.read(KINDS.ConfigMap, inSystem(names.identity))?.data;
}

/** The pod as the StatefulSet controller and the kubelet would make it from the present template. */
function runPod(): void {
  const template = statefulSet()?.spec?.template;
  if (template === undefined) throw new Error("there is no template");
  const key = inSystem(`${names.statefulSet}-0`);
  const pod = { apiVersion: "v1", kind: "Pod", ...template };
  const metadata = { ...template.metadata, ...key };
  world.server.userApply(KINDS.Pod, { ...pod, metadata });
  const conditions = [{ type: "Ready", status: "True" }];
  world.server.userPatch(KINDS.Pod, key, { status: { conditions } }, "status", "kubelet");
}

function replacePod(): void {
  world.server.userDelete(KINDS.Pod, inSystem(`${names.statefulSet}-0`));
  runPod();
}

/** Takes a new target to Ready through the same steps as in a cluster. */
async function becomeReady(): Promise<void> {
  const { server, port, settled } = world;
  server.userApply(OST_TARGET, targetWith());
  await settled();
  const clusterIP = "10.96.0.7";
  server.userPatch(KINDS.Service, inSystem(names.service), { spec: { clusterIP } });
  runPod();
  port.say({ ...observed.seen.status, target: target().metadata.uid });
  await settled();
  replacePod();
  await settled();
}

describe("a new target", () => {
  it("records the intent, lets one pod format, records the disk, and replaces that pod", async () => {
    const { server, port, settled } = world;
    server.userApply(OST_TARGET, targetWith());
    await settled();
    expect(record()).toEqual({ target: target().metadata.uid, incarnation: "intent" });
    expect(JSON.stringify(statefulSet()?.spec)).toContain("IfBlank");
    runPod();
    port.say({ ...observed.seen.status, target: target().metadata.uid });
    await settled();
    expect(record()?.["incarnation"]).toBe(observed.seen.status.incarnation);
    expect(JSON.stringify(statefulSet()?.spec)).not.toContain("IfBlank");
    expect(port.restarts).toHaveLength(1);
    expect(conditionOf("Ready")?.status).toBe("False");
  });

  it("is Ready then, and the API server is not asked for anything more", async () => {
    await becomeReady();
    expect(conditionOf("Ready")).toMatchObject({ status: "True", reason: "Available" });
    expect(computeKstatus(target())).toBe("Current");
    await world.settled();
    world.server.log.length = 0;
    await world.settled();
    await world.settled();
    expect(world.server.log).toEqual([]);
  });
});

describe("a target with the last current copy of a volume", () => {
  async function otherCopiesAre(...states: readonly string[]): Promise<void> {
    const others = states.map((state, index) => ({ target: `other-${index}`, state }));
    const copies = [{ target: KEY.name, state: "Current" }, ...others];
    const policy = { copies: copies.length, minCopies: 1 };
    world.server.userApply(RAWSTOR_MAP, {
      apiVersion: "rawstor.io/v1alpha1",
      kind: "RawstorMap",
      metadata: { name: "id" },
      spec: { epoch: 2, policy, copies, volume: { namespace: "shop", name: "data" } },
    } as KubeObject);
    await world.settled();
  }
  const label = () =>
    world.server.read(KINDS.Pod, inSystem(`${names.statefulSet}-0`))?.metadata.labels?.[
      "rawstor.io/last-copy"
    ];

  it("names it, and is neither evicted nor restarted until another copy is current", async () => {
    await becomeReady();
    await otherCopiesAre("Syncing");
    world.server.userApply(OST_TARGET, targetWith({ image: "ost:next" }));
    await world.settled();
    expect(conditionOf("LastCopy")?.message).toContain("shop/data");
    expect([label(), world.port.restarts.length]).toEqual(["true", 1]);
    await otherCopiesAre("Current");
    expect(conditionOf("LastCopy")).toBeUndefined();
    expect([label(), world.port.restarts.length]).toEqual(["false", 2]);
  });

  it("is not held by a volume that wants one copy only", async () => {
    await becomeReady();
    await otherCopiesAre();
    expect([label(), conditionOf("LastCopy")]).toEqual([undefined, undefined]);
  });
});

it("a drain names the volumes that it waits for, until their copies have left", async () => {
  async function copiesAreOn(name: string, ...targets: readonly string[]): Promise<void> {
    const copies = targets.map((target) => ({ target, state: "Out" }));
    const owner = name === "retained" ? {} : { volume: { namespace: "shop", name } };
    world.server.userApply(RAWSTOR_MAP, {
      apiVersion: "rawstor.io/v1alpha1",
      kind: "RawstorMap",
      metadata: { name },
      spec: { epoch: 2, policy: { copies: 1, minCopies: 1 }, copies, ...owner },
    } as KubeObject);
    await world.settled();
  }
  const waits = () => conditionOf("Drained")?.message.split("; ")[1];
  await becomeReady();
  world.port.say({ ...observed.seen.status, ...world.port.status, objects: 4 });
  for (const name of ["a", "b", "c", "retained"]) await copiesAreOn(name, KEY.name, "other");
  expect(waits()).toBeUndefined();
  world.server.userApply(OST_TARGET, targetWith({ maintenance: "Drain" }));
  await world.settled();
  expect(waits()).toBe("the drain waits for retained, shop/a, shop/b and 1 more");
  for (const name of ["a", "b", "retained"]) await copiesAreOn(name, "other");
  expect(waits()).toBe("the drain waits for shop/c");
  await copiesAreOn("c", "other");
  expect(conditionOf("Drained")?.message).toBe("4 objects are on it");
});

it("a target shows the snapshots of its current copies, also of deleted volumes", async () => {
  await becomeReady();
  const owned = { volume: { namespace: "shop", name: "data" } };
  const maps = { used: ["Current", owned], deleted: ["Current", {}], stale: ["Out", {}] } as const;
  for (const [name, [state, owner]] of Object.entries(maps)) {
    const snapshots = [{ id: "s", name: "s", state: "Ready" }];
    const copies = [{ target: KEY.name, state }];
    world.server.userApply(RAWSTOR_MAP, {
      apiVersion: "rawstor.io/v1alpha1",
      kind: "RawstorMap",
      metadata: { name },
      spec: { epoch: 2, policy: { copies: 1, minCopies: 1 }, copies, snapshots, ...owner },
    } as KubeObject);
    const status = { snapshots: [{ id: "s", usedBytes: 4096 }] };
    world.server.userPatch(RAWSTOR_MAP, { namespace: "", name }, { status }, "status", "mds");
  }
  await world.settled();
  const { status } = world.server.read(defineKind<OstTarget>(OST_TARGET), KEY) ?? {};
  expect(status?.snapshots).toEqual({ count: 2, orphans: 1, usedBytes: 8192, used: "8Ki" });
});

describe("a target on a lost node", () => {
  const POD = inSystem(`${names.statefulSet}-0`);
  const label = () => world.server.read(KINDS.Pod, POD)?.metadata.labels?.["rawstor.io/vacated"];
  async function currentCopiesAreOn(...targets: readonly string[]): Promise<void> {
    const current = targets.map((name) => ({ target: name, state: "Current" }));
    const copies = [{ target: KEY.name, state: "Out" }, ...current];
    world.server.userApply(RAWSTOR_MAP, {
      apiVersion: "rawstor.io/v1alpha1",
      kind: "RawstorMap",
      metadata: { name: "id" },
      spec: { epoch: 2, policy: { copies: 2, minCopies: 1 }, copies },
    } as KubeObject);
    await world.settled();
  }
  function readinessIs(ready: string): void {
    const status = { conditions: [{ type: "Ready", status: ready }] };
    world.server.userPatch(KINDS.Node, { namespace: "", name: "node-1" }, { status }, "status");
    world.server.userPatch(KINDS.Pod, POD, { status }, "status", "kubelet");
  }

  it("changes the pods that stay in the budget, so that Kubernetes recomputes it", async () => {
    await becomeReady();
    const labels = {
      "app.kubernetes.io/component": "ost",
      "rawstor.io/target": "other",
      "rawstor.io/vacated": "true",
    };
    const metadata = { ...inSystem("other-0"), labels };
    const spec = { containers: [{ name: "ost", image: "ost" }] };
    world.server.userApply(KINDS.Pod, {
      apiVersion: "v1",
      kind: "Pod",
      metadata,
      spec,
    } as KubeObject);
    await world.settled();
    const { annotations } = world.server.read(KINDS.Pod, POD)?.metadata ?? {};
    expect(annotations?.["rawstor.io/vacated-pods"]).toBe("other-0");
  });

  it("leaves the disruption budget once its volumes have healed, though Terminating", async () => {
    await becomeReady();
    await currentCopiesAreOn("b");
    readinessIs("Unknown");
    world.server.userPatch(KINDS.Pod, POD, { metadata: { finalizers: ["test/kubelet"] } });
    world.server.userDelete(KINDS.Pod, POD);
    await world.settled();
    expect([label(), conditionOf("Vacated")]).toEqual([undefined, undefined]);
    await currentCopiesAreOn("b", "c");
    expect([label(), conditionOf("Vacated")?.status]).toEqual(["true", "True"]);
    readinessIs("True");
    await world.settled();
    expect([label(), conditionOf("Vacated")]).toEqual(["false", undefined]);
  });
});

it("a full disk is a condition and a warning, and the target goes on serving", async () => {
  await becomeReady();
  const status = { ...observed.seen.status, target: target().metadata.uid };
  world.port.say({ ...status, availableBytes: 0 });
  await world.settled();
  expect(conditionOf("DiskFull")?.status).toBe("True");
  expect(conditionOf("Ready")).toMatchObject({ status: "True", reason: "StorageFull" });
  const warnings = world.server.readAll(KINDS.Event).filter(({ type }) => type === "Warning");
  expect(warnings.map(({ reason }) => reason)).toContain("StorageFull");
  world.port.say({ ...status, usedBytes: status.capacityBytes });
  await world.settled();
  expect(conditionOf("DiskFull")).toBeUndefined();
});

describe("a target that is refused", () => {
  it.each([["Invalid", "spec.path", { path: "/etc/disk" }]])(
    "as %s at %s has no child",
    async (reason, path, spec) => {
      world.server.userApply(OST_TARGET, targetWith(spec));
      await world.settled();
      const stalled = conditionOf("Stalled");
      expect(stalled).toMatchObject({ status: "True", reason });
      expect(stalled?.message).toContain(`${path}: `);
      expect(computeKstatus(target())).toBe("Failed");
      for (const kind of [KINDS.ConfigMap, KINDS.StatefulSet, KINDS.PersistentVolume]) {
        expect(world.server.readAll<object>(kind)).toEqual([]);
      }
    },
  );

  it("after it served goes on as it was", async () => {
    await becomeReady();
    const before = statefulSet()?.spec;
    world.server.userApply(OST_TARGET, targetWith({ path: "/etc/disk", image: "new:1" }));
    await world.settled();
    expect(conditionOf("Stalled")?.reason).toBe("Invalid");
    expect(statefulSet()?.spec).toEqual(before);
  });
});

describe("a record that is deleted", () => {
  it("is written again while the disk is served", async () => {
    await becomeReady();
    const before = record();
    world.server.userDelete(KINDS.ConfigMap, inSystem(names.identity));
    await world.settled();
    expect(record()).toEqual(before);
  });

  it("stalls the target otherwise, and nothing may format", async () => {
    await becomeReady();
    world.port.say(undefined);
    await world.settled();
    world.server.userDelete(KINDS.ConfigMap, inSystem(names.identity));
    await world.settled();
    expect(conditionOf("Stalled")?.reason).toBe("IdentityLost");
    expect(record()).toBeUndefined();
    expect(JSON.stringify(statefulSet()?.spec)).not.toContain("IfBlank");
  });

  it("is taken as a person writes it, see docs/runbooks/identity-lost.md", async () => {
    await becomeReady();
    const before = record();
    const said = world.port.status;
    world.port.say(undefined);
    world.server.userDelete(KINDS.ConfigMap, inSystem(names.identity));
    await world.settled();
    const labels = { "rawstor.io/owner-uid": target().metadata.uid };
    const metadata = { ...inSystem(names.identity), labels };
    const configMap = { apiVersion: "v1", kind: "ConfigMap", metadata, data: before };
    world.server.userApply(KINDS.ConfigMap, configMap);
    await world.settled();
    expect(conditionOf("Stalled")).toBeUndefined();
    world.port.say(said);
    await world.settled();
    expect(conditionOf("Ready")?.status).toBe("True");
    expect(record()).toEqual(before);
  });
});

const CHILDREN = [
  KINDS.PersistentVolume,
  KINDS.PersistentVolumeClaim,
  KINDS.Service,
  KINDS.ServiceAccount,
  KINDS.StatefulSet,
];

function children(): readonly unknown[] {
  return CHILDREN.flatMap((kind) => world.server.readAll<object>(kind));
}

describe("a claim that was deleted", () => {
  const claim = () => world.server.read(KINDS.PersistentVolumeClaim, inSystem(names.claim));
  const volumeKey = { namespace: "", name: names.volume };
  const claimRef = () =>
    world.server.read<PersistentVolume>(KINDS.PersistentVolume, volumeKey)?.spec?.claimRef;

  it("is made again, and the volume is for the new one and no other", async () => {
    await becomeReady();
    const first = claim()?.metadata.uid;
    // Bind the volume as Kubernetes' volume controller does.
    const bound = { spec: { claimRef: { ...claimRef(), uid: first } } };
    world.server.userPatch(KINDS.PersistentVolume, volumeKey, bound, "", "kube-controller-manager");
    await world.settled();
    world.server.userDelete(KINDS.PersistentVolumeClaim, inSystem(names.claim));
    await world.settled();
    expect(claim()?.metadata.uid).not.toBe(first);
    expect(claimRef()).toMatchObject({ ...inSystem(names.claim), uid: claim()?.metadata.uid });
  });
});

describe("a target that is deleted", () => {
  it("waits while objects are on it; without them it goes and only the record stays", async () => {
    await becomeReady();
    world.server.userDelete(OST_TARGET, KEY);
    await world.settled();
    const { uid, deletionTimestamp = "" } = target().metadata;
    const holder = `${uid}@${deletionTimestamp}`;
    expect(world.port.orders).toEqual([{ kind: "close-disk", target: KEY.name, holder }]);
    const status = { ...observed.seen.status, target: uid, closedFor: holder };
    expect(conditionOf("Reconciling")?.reason).toBe("InUse");
    expect(children()).toHaveLength(CHILDREN.length);
    // As in a cluster, the claim stays until its pod, which no longer reports, is gone.
    const finalizers = ["kubernetes.io/pvc-protection"];
    const claim = inSystem(names.claim);
    world.server.userPatch(KINDS.PersistentVolumeClaim, claim, { metadata: { finalizers } });
    world.port.say({ ...status, objects: 0 });
    await world.settled();
    world.port.say(undefined);
    await world.settled();
    expect(statefulSet()).toBeUndefined();
    const unprotected = { metadata: { finalizers: [] } };
    world.server.userPatch(KINDS.PersistentVolumeClaim, claim, unprotected);
    await world.settled();
    expect(world.server.read(TARGETS, KEY)).toBeUndefined();
    expect(children()).toEqual([]);
    expect(record()?.["incarnation"]).toBe(observed.seen.status.incarnation);
  });

  it("waits until its program has taken the order to take nothing new, and is counted after", async () => {
    await becomeReady();
    const { uid } = target().metadata;
    world.port.say({ ...observed.seen.status, target: uid, objects: 0 });
    await world.settled();
    // A client stores an object just before the disk is closed.
    world.port.turnDisk = ({ holder }) => {
      world.port.say({ ...observed.seen.status, target: uid, objects: 1, closedFor: holder });
      return Promise.resolve();
    };
    world.server.userDelete(OST_TARGET, KEY);
    await world.settled();
    expect(conditionOf("Reconciling")?.reason).toBe("InUse");
    expect(children()).toHaveLength(CHILDREN.length);
  });

  it("stays while the order does not reach its program", async () => {
    await becomeReady();
    const { uid } = target().metadata;
    world.port.say({ ...observed.seen.status, target: uid, objects: 0 });
    await world.settled();
    world.port.turnDisk = () => Promise.reject(new Error("connection refused"));
    world.server.userDelete(OST_TARGET, KEY);
    await world.settled();
    const reconciling = conditionOf("Reconciling");
    expect(reconciling).toMatchObject({ reason: "Unreachable", message: "connection refused" });
    expect(children()).toHaveLength(CHILDREN.length);
  });

  it("leaves a disk that the next target of its name opens again", async () => {
    await becomeReady();
    const { uid } = target().metadata;
    const closedFor = "11111111-1111-4111-8111-111111111111@2030-01-01T00:00:00Z";
    world.port.say({ ...observed.seen.status, target: uid, closedFor });
    await world.settled();
    const [order] = world.port.orders;
    expect(order).toEqual({ kind: "open-disk", target: KEY.name, holder: closedFor });
    expect(conditionOf("Ready")?.status).toBe("True");
  });

  it("goes with its children once the loss of its disk is accepted by name", async () => {
    await becomeReady();
    world.port.say(undefined);
    world.server.userDelete(OST_TARGET, KEY);
    await world.settled();
    const annotations = { [ACCEPT_DATA_LOSS]: observed.seen.status.incarnation };
    world.server.userPatch(OST_TARGET, KEY, { metadata: { annotations } });
    await world.settled();
    expect(world.server.read(TARGETS, KEY)).toBeUndefined();
    expect(children()).toEqual([]);
  });
});

describe("a device", () => {
  const device = "/dev/disk/by-id/a";
  const podKey = inSystem(`${names.statefulSet}-0`);
  const volumeKey = { namespace: "", name: names.volume };
  const options = () => world.server.read(KINDS.PersistentVolume, volumeKey)?.spec?.mountOptions;

  async function podIn(state: object): Promise<void> {
    replacePod();
    const status = {
      conditions: [{ type: "Ready", status: "False" }],
      containerStatuses: [{ name: "ost", state }],
    };
    world.server.userPatch(KINDS.Pod, podKey, { status }, "status", "kubelet");
    await world.settled();
  }

  beforeEach(async () => {
    const manifest = { ...targetWith(), spec: { nodeName: "node-1", device } };
    world.server.userApply(OST_TARGET, manifest);
    await world.settled();
    runPod();
  });

  it("stays protected from formatting after the pod that saw its data has gone", async () => {
    expect(options()).toEqual(["noatime"]);
    await podIn({ terminated: { exitCode: ostExitCodes.WrongDisk } });
    await podIn({ waiting: { reason: "ContainerCreating" } });
    expect(options()).toEqual(["noatime", "ro", "rw"]);
  });

  it.each([
    [`cannot mount unformatted disk ${device} as we are manipulating it`, "superblock is damaged"],
    [`path "${device}" does not exist`, "does not exist"],
  ])("is Stalled when the kubelet reports: %s", async (report, text) => {
    await podIn({ waiting: { reason: "ContainerCreating" } });
    expect(conditionOf("Stalled")).toBeUndefined();
    world.port.mountFailure = () => Promise.resolve(report);
    await world.settled();
    const message = expect.stringContaining(text);
    expect(conditionOf("Stalled")).toMatchObject({ reason: "DeviceNotMounted", message });
    expect(conditionOf("Vacated")?.status).toBe("True");
  });
});

describe("a typo in the disk", () => {
  const volumeKey = { namespace: "", name: names.volume };
  const volume = () => world.server.read(KINDS.PersistentVolume, volumeKey);
  const claim = () => world.server.read(KINDS.PersistentVolumeClaim, inSystem(names.claim));
  const other = "/var/lib/rawstor/disks/other";

  async function claimOf(storageClassName: string, size = "1Gi"): Promise<void> {
    const spec = { nodeName: "node-1", volumeClaimTemplate: { storageClassName, size } };
    world.server.userApply(OST_TARGET, { ...targetWith(), spec } as KubeObject);
    await world.settled();
  }

  it("is named if the folder does not exist, and the next commit gets a new volume", async () => {
    world.server.userApply(OST_TARGET, targetWith({ path: other }));
    await world.settled();
    runPod();
    const podKey = inSystem(`${names.statefulSet}-0`);
    const containerStatuses = [
      { name: "ost", state: { waiting: { reason: "ContainerCreating" } } },
    ];
    const status = { conditions: [], containerStatuses };
    world.server.userPatch(KINDS.Pod, podKey, { status }, "status", "kubelet");
    world.port.mountFailure = () => Promise.resolve(`path "${other}" does not exist`);
    await world.settled();
    expect(conditionOf("Stalled")?.message).toContain("does not exist");
    expect(target().status?.incarnation).toBeUndefined();

    const before = volume()?.metadata.uid;
    world.server.userApply(OST_TARGET, targetWith());
    await world.settled();
    expect([volume(), statefulSet()]).toEqual([undefined, undefined]);
    world.server.userDelete(KINDS.Pod, podKey);
    await world.settled();
    expect(volume()?.spec?.local?.path).toBe(folder.spec.path);
    expect(volume()?.metadata.uid).not.toBe(before);
  });

  it("replaces a claim until it is bound, and is refused afterwards", async () => {
    const uids = new Set<string | undefined>();
    for (const [name, size] of [
      ["fats", "1Ti"],
      ["fast", "1Ti"],
      ["fast", "1Gi"],
    ] as const) {
      await claimOf(name, size);
      uids.add(claim()?.metadata.uid);
    }
    expect([uids.size, uids.has(undefined)]).toEqual([3, false]);
    const spec = { volumeName: "pv-1" };
    world.server.userPatch(KINDS.PersistentVolumeClaim, inSystem(names.claim), { spec });
    await claimOf("slow");
    expect(claim()?.spec).toMatchObject({ storageClassName: "fast", ...spec });
    expect(conditionOf("Stalled")?.message).toContain("a claim of StorageClass fast");
  });

  async function addAgainAt(path: string): Promise<void> {
    await becomeReady();
    const annotations = { [ACCEPT_DATA_LOSS]: observed.seen.status.incarnation };
    world.server.userPatch(OST_TARGET, KEY, { metadata: { annotations } });
    world.server.userDelete(OST_TARGET, KEY);
    await world.settled();
    world.server.userDelete(KINDS.Pod, inSystem(`${names.statefulSet}-0`));
    world.port.say(undefined);
    await world.settled();
    world.server.userApply(OST_TARGET, targetWith({ path }));
    await world.settled();
  }

  it("is corrected in a target that is added again, which keeps its record", async () => {
    await addAgainAt(other);
    const { incarnation } = observed.seen.status;
    expect(target().status?.incarnation).toBeUndefined();
    world.server.userApply(OST_TARGET, targetWith());
    await world.settled();
    expect(volume()?.spec?.local?.path).toBe(folder.spec.path);
    expect([record()?.["incarnation"], target().status?.incarnation]).toEqual([
      incarnation,
      incarnation,
    ]);
  });

  it("is none if the disk has moved there: the new place is then held", async () => {
    await addAgainAt(other);
    runPod();
    world.port.say({ ...observed.seen.status, target: record()?.["target"] ?? "" });
    await world.settled();
    expect(target().status?.incarnation).toBe(observed.seen.status.incarnation);
    world.server.userApply(OST_TARGET, targetWith());
    await world.settled();
    expect(conditionOf("Stalled")?.message).toContain(`its disk is ${other}`);
  });

  function dropDiskAnnotations(): void {
    const patch = { metadata: { annotations: { "rawstor.io/disk": null } } };
    world.server.userPatch(KINDS.PersistentVolumeClaim, inSystem(names.claim), patch);
    if (volume() !== undefined) world.server.userPatch(KINDS.PersistentVolume, volumeKey, patch);
  }

  it.each([
    { nodeName: "node-1", path: other },
    { nodeName: "node-2", path: folder.spec.path },
    { nodeName: "node-1", volumeClaimTemplate: { storageClassName: "fats", size: "1Gi" } },
  ])("is corrected although the children have no annotation: %j", async (spec) => {
    const node = { apiVersion: "v1", kind: "Node", metadata: { name: "node-2" } };
    world.server.userApply(KINDS.Node, node);
    world.server.userApply(OST_TARGET, { ...targetWith(), spec } as KubeObject);
    await world.settled();
    const before = claim()?.metadata.uid;
    dropDiskAnnotations();
    world.server.userApply(OST_TARGET, targetWith());
    await world.settled();
    expect(volume()?.spec?.local?.path).toBe(folder.spec.path);
    expect(claim()?.metadata.uid).not.toBe(before);
  });

  it("is refused once the disk is on record, and leaves the spec open to be set back", async () => {
    await becomeReady();
    const before = volume();
    world.server.userApply(OST_TARGET, targetWith({ path: other }));
    await world.settled();
    expect(conditionOf("Stalled")?.message).toContain(`its disk is ${folder.spec.path ?? ""}`);
    expect([volume(), target().status?.incarnation]).toEqual([before, undefined]);
  });
});

it("a renamed target names the former owner of its disk", async () => {
  await becomeReady();
  const { server, settled, port } = world;
  port.say(undefined);
  server.userApply(OST_TARGET, { ...targetWith(), metadata: { name: "renamed" } });
  await settled();
  const { statefulSet: name } = targetNames("renamed");
  const template = server.read<StatefulSet>(KINDS.StatefulSet, inSystem(name))?.spec?.template;
  const key = inSystem(`${name}-0`);
  const metadata = { ...template?.metadata, ...key };
  server.userApply(KINDS.Pod, { apiVersion: "v1", kind: "Pod", ...template, metadata });
  const state = { terminated: { exitCode: ostExitCodes.WrongDisk } };
  server.userPatch(KINDS.Pod, key, { status: { containerStatuses: [{ state }] } }, "status");
  await settled();
  const { status } = server.read(TARGETS, { namespace: "", name: "renamed" }) ?? {};
  expect(status?.conditions?.[0]?.message).toContain("belongs to OstTarget disk-a");
});

it("a target keeps autoscalers from its node, and warns that Karpenter's nodes expire", async () => {
  await becomeReady();
  expect(statefulSet()?.spec?.template.metadata?.annotations).toMatchObject({
    "karpenter.sh/do-not-disrupt": "true",
    "cluster-autoscaler.kubernetes.io/safe-to-evict": "false",
  });
  expect(conditionOf("NodeMayExpire")).toBeUndefined();
  const metadata = { labels: { "karpenter.sh/nodepool": "default" } };
  world.server.userPatch(KINDS.Node, { namespace: "", name: "node-1" }, { metadata });
  await world.settled();
  expect(conditionOf("NodeMayExpire")?.message).toMatch(/expireAfter: Never.*NodePool default/);
  const remedy = "kubectl annotate node node-1 karpenter.sh/do-not-disrupt=true";
  expect(conditionOf("NodeMayExpire")?.message).toContain(remedy);
  const kept = { metadata: { annotations: { "karpenter.sh/do-not-disrupt": "true" } } };
  world.server.userPatch(KINDS.Node, { namespace: "", name: "node-1" }, kept);
  await world.settled();
  expect(conditionOf("NodeMayExpire")?.message).not.toContain("drifts");
  expect(conditionOf("Ready")?.status).toBe("True");
});
