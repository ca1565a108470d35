// The controller on a fake API server, with scripted members and a kubelet of the test: bring-up,
// restarts, changes and ends, as they look from outside.
import { create } from "@bufbuild/protobuf";
import { afterEach, beforeEach, describe, expect, it, jest } from "@jest/globals";

import type { CollectionSpec, MemberStatus } from "#api/gen/oaas-admin_pb.ts";
import { MemberStatusSchema, ShardState, StoreState } from "#api/gen/oaas-admin_pb.ts";
import { LABELS } from "#api/meta/index.ts";
import { CLASS_RUNTIME, ODGM_COLLECTION, type OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { encodeClassAddress } from "#api/workload/oaas/classes/class-address.ts";
import { collectionNames } from "#api/workload/oaas/programs/odgm-names.ts";
import { KINDS, type KubeObject } from "#controllers/runtime/index.ts";
import { Manager } from "#controllers/runtime/lifecycle/operator-process.ts";
import { FakeApiServer } from "#controllers/runtime/testing/fake-api-server.ts";
import { fakeWorld, settle } from "#controllers/runtime/testing/fake-clock.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { KubeErasurePort } from "#controllers/erasure/port.ts";
import { memoryLogger } from "#controllers/runtime/testing/memory-logger.ts";

import { COLLECTION } from "./observe.ts";
import type {
  CertificateRequest,
  CollectionKey,
  CollectionPort,
  MemberTarget,
  MemberView,
  PodReferenceKind,
  PodRefusal,
  Trust,
} from "./port.ts";
import { CERTIFICATE_ANNOTATIONS } from "./port.ts";
import { odgmCollectionController } from "./reconcile.ts";
import type { CollectionDefaults } from "./render.ts";

const KEY = { namespace: "shop", name: "cart" };
const NAMES = collectionNames(KEY.namespace, KEY.name);
const DEFAULTS = { image: "odgm:1", systemNamespace: "oaas-system" };

interface Store {
  state: StoreState;
  identity: string;
  incarnation: string;
  spec?: CollectionSpec;
}

/** A fake of the CA and of members whose stores outlive pods and operators. */
class FakePort implements CollectionPort {
  readonly stores = new Map<number, Store>();
  /** Every call that changed something, oldest first. */
  readonly calls: string[] = [];
  committed: CollectionSpec | undefined;
  refusal: PodRefusal | undefined;
  /**
   * How many mutating calls this operator may still make before it behaves as if it had crashed.
   */
  budget = Number.POSITIVE_INFINITY;
  readonly #server: FakeApiServer;
  #wakes = new Set<(key: CollectionKey) => void>();

  constructor(server: FakeApiServer) {
    this.#server = server;
  }

  members(
    _key: CollectionKey,
    targets: readonly MemberTarget[],
  ): Promise<ReadonlyMap<number, MemberView>> {
    return Promise.resolve(
      new Map(
        targets.map(({ ordinal }) => [ordinal, { kind: "known", status: this.#status(ordinal) }]),
      ),
    );
  }

  forget(): void {
    // The fake keeps no state per collection.
  }

  trust(): Trust {
    return { clusterUid: "uid", bundle: "b", issuer: "i" };
  }

  podRefusal(): Promise<PodRefusal | undefined> {
    return Promise.resolve(this.refusal);
  }

  exists(kind: PodReferenceKind, key: CollectionKey): Promise<boolean> {
    return Promise.resolve(this.#server.read<object>(KINDS[kind], key) !== undefined);
  }

  start(wake: (key: CollectionKey) => void): () => void {
    this.#wakes.add(wake);
    return () => this.#wakes.delete(wake);
  }

  status({ ordinal }: MemberTarget): Promise<MemberStatus> {
    return Promise.resolve(this.#status(ordinal));
  }

  format(target: MemberTarget, collection: string, identity: string): Promise<void> {
    return this.#change(`format ${target.ordinal} ${collection}`, () => {
      const store = this.store(target.ordinal);
      if (store.state !== StoreState.EMPTY) throw new Error("formatted twice");
      const incarnation = `inc-${target.ordinal}`;
      this.stores.set(target.ordinal, { state: StoreState.READY, identity, incarnation });
    });
  }

  propose(_target: MemberTarget, expected: bigint, wanted: CollectionSpec): Promise<void> {
    return this.#change(`propose ${wanted.generation}`, () => {
      if ((this.committed?.generation ?? 0n) !== expected) throw new Error("GENERATION_CONFLICT");
      this.committed = wanted;
    });
  }

  apply(target: MemberTarget, spec: CollectionSpec): Promise<void> {
    return this.#change(`apply ${target.ordinal} ${spec.generation}`, () => {
      this.store(target.ordinal).spec = spec;
    });
  }

  adoptGeneration(from: MemberTarget): Promise<void> {
    return this.#change(`adopt from ${from.ordinal}`, () => {
      this.committed = this.store(from.ordinal).spec;
    });
  }

  resign(target: MemberTarget): Promise<void> {
    return this.#change(`resign ${target.ordinal}`, () => undefined);
  }

  deleteClaim(claim: { readonly namespace: string; readonly name: string }): Promise<void> {
    return this.#change(`delete ${claim.name}`, () =>
      this.#server.userDelete(KINDS.PersistentVolumeClaim, claim),
    );
  }

  deleteSet(): Promise<void> {
    return Promise.reject(new Error("no StatefulSet of these tests may be replaced"));
  }

  growClaim(claim: {
    readonly namespace: string;
    readonly name: string;
    readonly size: string;
  }): Promise<void> {
    const { namespace, name, size } = claim;
    const spec = { resources: { requests: { storage: size } } };
    return this.#change(`grow ${name} ${size}`, () =>
      this.#server.userPatch(KINDS.PersistentVolumeClaim, { namespace, name }, { spec }),
    );
  }

  issueCertificate(request: CertificateRequest): Promise<void> {
    return this.#change("issue-certificate", () => {
      this.#server.userApply(KINDS.Secret, {
        apiVersion: "v1",
        kind: "Secret",
        metadata: {
          namespace: request.namespace,
          name: request.secretName,
          labels: request.labels,
          annotations: {
            [CERTIFICATE_ANNOTATIONS.bundle]: "b",
            [CERTIFICATE_ANNOTATIONS.issuer]: "i",
            [CERTIFICATE_ANNOTATIONS.renewAt]: "2030-06-01T00:00:00Z",
            "oaas.io/certificate-expiry": "2030-09-01T00:00:00Z",
          },
        },
      });
    });
  }

  restartPod(pod: { readonly namespace: string; readonly name: string }): Promise<void> {
    return this.#change(`restart ${pod.name.slice(-1)}`, () =>
      this.#server.userDelete(KINDS.Pod, { namespace: pod.namespace, name: pod.name }),
    );
  }

  store(ordinal: number): Store {
    const found = this.stores.get(ordinal);
    if (found !== undefined) return found;
    const fresh = { state: StoreState.EMPTY, identity: "", incarnation: "" };
    this.stores.set(ordinal, fresh);
    return fresh;
  }

  #status(ordinal: number): MemberStatus {
    const { state, identity, incarnation, spec } = this.store(ordinal);
    const id = spec?.members.find((member) => member.ordinal === ordinal)?.id;
    const own = spec?.partitions.filter((entry) => entry.members.some((one) => one === id)) ?? [];
    return create(MemberStatusSchema, {
      storeState: state,
      ordinal,
      identity,
      incarnation,
      generation: spec?.generation ?? 0n,
      shards: own.map(({ partition }) => ({ partition, state: ShardState.READY })),
      ...(ordinal === 0 && this.committed !== undefined
        ? { metaGeneration: this.committed.generation, committed: this.committed }
        : {}),
    });
  }

  async #change(call: string, run: () => void): Promise<void> {
    await Promise.resolve();
    if (this.budget <= 0) throw new Error("this operator is dead");
    this.budget -= 1;
    run();
    this.calls.push(call);
    for (const wake of this.#wakes) wake(KEY);
  }
}

/**
 * Imitates Kubernetes: creates the StatefulSet's pods, claims and volumes, and writes its status.
 */
function kubelet(server: FakeApiServer): void {
  const set = server.read(KINDS.StatefulSet, { ...KEY, name: NAMES.statefulSet });
  const labels = { [LABELS.component]: "odgm", [LABELS.instance]: KEY.name };
  const wanted = set?.spec?.replicas ?? 0;
  const image = set?.spec?.template.spec?.containers[0]?.image ?? "";
  for (const { metadata } of server.readAll(KINDS.Pod)) {
    const ordinal = Number(metadata.name.split("-").at(-1));
    if (ordinal >= wanted) server.userDelete(KINDS.Pod, { ...KEY, name: metadata.name });
  }
  if (set === undefined) return;
  const status = {
    observedGeneration: set.metadata.generation,
    updateRevision: image.replace(":", "-"),
    replicas: wanted,
  };
  server.userPatch(
    KINDS.StatefulSet,
    { ...KEY, name: NAMES.statefulSet },
    { status },
    "status",
    "kcm",
  );
  for (let ordinal = 0; ordinal < wanted; ordinal += 1) {
    const name = `${NAMES.statefulSet}-${ordinal}`;
    if (server.read(KINDS.Pod, { ...KEY, name }) !== undefined) continue;
    server.userApply(KINDS.Pod, {
      apiVersion: "v1",
      kind: "Pod",
      metadata: {
        ...KEY,
        name,
        labels: { ...labels, "controller-revision-hash": image.replace(":", "-") },
      },
    });
    const running = {
      phase: "Running",
      podIP: `10.0.0.${ordinal + 1}`,
      conditions: [{ type: "Ready", status: "True" }],
    };
    server.userPatch(KINDS.Pod, { ...KEY, name }, { status: running }, "status", "kubelet");
    bindClaim(server, ordinal, labels);
  }
}

function bindClaim(
  server: FakeApiServer,
  ordinal: number,
  labels: Readonly<Record<string, string>>,
): void {
  const name = `data-${NAMES.statefulSet}-${ordinal}`;
  if (server.read(KINDS.PersistentVolumeClaim, { ...KEY, name }) !== undefined) return;
  server.userApply(KINDS.PersistentVolume, {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: `pv-${ordinal}` },
    spec: {
      persistentVolumeReclaimPolicy: "Delete",
      claimRef: { namespace: KEY.namespace, name },
    },
  } as KubeObject);
  server.userApply(KINDS.PersistentVolumeClaim, {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { ...KEY, name, labels },
    spec: { volumeName: `pv-${ordinal}`, resources: { requests: { storage: "1Gi" } } },
  } as KubeObject);
}

const world = fakeWorld();
let server: FakeApiServer;
let port: FakePort;
let stopOperator: () => Promise<void>;

/** Starts an operator process. Returns a function that stops it. */
function operator(settings: Partial<CollectionDefaults> = {}): () => Promise<void> {
  const manager = new Manager({
    name: "oaas-operator",
    identity: "pod-0",
    cluster: server,
    logger: memoryLogger(),
    clock: world.clock,
    timers: world.clock,
    rng: seededRng(1),
    freezeObjects: true,
  });
  manager.add(
    odgmCollectionController(
      { ...DEFAULTS, ...settings },
      port,
      new KubeErasurePort(manager.client),
    ),
  );
  const stopping = new AbortController();
  const running = manager.run(stopping.signal);
  return async () => {
    stopping.abort();
    for (let turn = 0; turn < 40; turn += 1) {
      await settle();
      await world.clock.advance(1_000);
    }
    await running;
  };
}

async function settled(): Promise<void> {
  for (let turn = 0; turn < 6; turn += 1) {
    kubelet(server);
    await world.clock.advance(5_000);
  }
}

function apply(spec: Partial<OdgmCollection["spec"]> = {}): void {
  server.userApply(ODGM_COLLECTION, {
    apiVersion: "oaas.io/v1alpha1",
    kind: "OdgmCollection",
    metadata: KEY,
    spec: { collection: "shop.Cart", partitions: 4, nodes: 2, ...spec },
  } as KubeObject);
}

function told(type: string): string {
  const conditions = server.read(COLLECTION, KEY)?.status?.conditions;
  const found = conditions?.find((condition) => condition.type === type);
  return found === undefined ? "absent" : `${found.status} ${found.reason}`;
}

const record = () => server.read(KINDS.ConfigMap, { ...KEY, name: NAMES.identity })?.data;

/** The Zenoh routers in the data pods' environment. */
function routers(): string | undefined {
  const set = server.read(KINDS.StatefulSet, { ...KEY, name: NAMES.statefulSet });
  const env = set?.spec?.template.spec?.containers[0]?.env;
  return env?.find(({ name }) => name === "OPRC_ZENOH_PEERS")?.value;
}

beforeEach(() => {
  server = new FakeApiServer({ clock: world.clock, kinds: [ODGM_COLLECTION, CLASS_RUNTIME] });
  port = new FakePort(server);
  stopOperator = operator();
});

afterEach(async () => {
  await stopOperator();
});

describe("bring-up", () => {
  it("formats each store once, proposes once, and is Ready", async () => {
    apply();
    await settled();
    expect(told("Ready")).toBe("True Available");
    expect(port.calls.filter((call) => !call.startsWith("reclaim"))).toEqual([
      "issue-certificate",
      "format 0 shop.Cart",
      "format 1 shop.Cart",
      "propose 1",
      "apply 0 1",
      "apply 1 1",
    ]);
    expect(record()).toMatchObject({ "member-0": "inc-0", "member-1": "inc-1" });
  });

  it("ends the same with an operator that dies after every single step", async () => {
    await stopOperator();
    apply();
    let lives = 0;
    for (let before = -1; before !== port.calls.length || lives < 4; lives += 1) {
      before = port.calls.length;
      port.budget = 1;
      stopOperator = operator();
      await settled();
      await stopOperator();
    }
    expect(lives).toBeGreaterThan(6);
    port.budget = Number.POSITIVE_INFINITY;
    stopOperator = operator();
    await settled();
    expect(told("Ready")).toBe("True Available");
    for (const once of ["format 0 shop.Cart", "format 1 shop.Cart", "propose 1"]) {
      expect(port.calls.filter((call) => call === once)).toHaveLength(1);
    }
    expect(record()).toMatchObject({ "member-0": "inc-0", "member-1": "inc-1" });
  });

  it("writes nothing more once it is Ready", async () => {
    apply();
    await settled();
    server.log.length = 0;
    port.calls.length = 0;
    await world.clock.advance(60_000);
    expect(server.log.filter((request) => request.method !== "GET")).toEqual([]);
    expect(port.calls).toEqual([]);
  });
});

describe("the failure that two Mst replicas survive", () => {
  const DISK = "disks.example.com/node";
  const podKey = (ordinal: number) => ({ ...KEY, name: `${NAMES.statefulSet}-${ordinal}` });
  const status = () => server.read(COLLECTION, KEY)?.status;

  function putNode(name: string, zone: string): void {
    const labels = { [DISK]: `id-${name}`, "topology.kubernetes.io/zone": zone };
    server.userApply(KINDS.Node, { apiVersion: "v1", kind: "Node", metadata: { name, labels } });
  }

  async function schedule(...nodes: readonly string[]): Promise<void> {
    for (const name of ["a", "b"]) putNode(name, "west");
    apply({ shardType: "Mst", replicas: 2 });
    await settled();
    for (const [ordinal, nodeName] of nodes.entries()) {
      server.userPatch(KINDS.Pod, podKey(ordinal), { spec: { nodeName } });
    }
    await settled();
  }

  it("is that of a pod on one node, where they are Ready and FullyReplicated", async () => {
    await schedule("a", "a");
    expect([status()?.survives, told("ReplicasApart")]).toEqual(["Pod", "False SharedNode"]);
    expect(told("Ready")).toBe("True Available");
    expect(status()?.conditions?.find(({ type }) => type === "FullyReplicated")).toMatchObject({
      status: "True",
      message: expect.stringContaining("but they are not apart"),
    });
  });

  it("follows the labels of their nodes, but no heartbeat and no other node", async () => {
    await schedule("a", "b");
    expect(status()?.survives).toBe("Node");
    const passes = jest.spyOn(port, "members");
    putNode("c", "east");
    const beat = { conditions: [{ type: "DiskPressure", status: "False" }] };
    server.userPatch(KINDS.Node, { namespace: "", name: "a" }, { status: beat }, "status");
    await world.clock.advance(1_000);
    expect(passes).not.toHaveBeenCalled();
    putNode("b", "east");
    await world.clock.advance(1_000);
    expect(status()?.survives).toBe("Zone");
  });

  it("is judged by the volume of a pod that has no node", async () => {
    await schedule("a");
    for (const [values, apart] of [
      [["id-a"], "False SharedNode"],
      [["id-a", "id-b"], "Unknown WaitingForPods"],
      [["id-b"], "True Available"],
    ] as const) {
      const nodeSelectorTerms = [{ matchExpressions: [{ key: DISK, operator: "In", values }] }];
      const spec = { nodeAffinity: { required: { nodeSelectorTerms } } };
      server.userPatch(KINDS.PersistentVolume, { namespace: "", name: "pv-1" }, { spec });
      await settled();
      expect(told("ReplicasApart")).toBe(apart);
    }
  });
});

describe("changes", () => {
  beforeEach(async () => {
    apply();
    await settled();
    port.calls.length = 0;
  });

  it("of routes are one more generation and restart nobody", async () => {
    const routes = [{ name: "add", url: "http://add.shop.svc:80" }];
    apply({ routes });
    await settled();
    expect(port.calls).toEqual(["propose 2", "apply 0 2", "apply 1 2"]);
    expect(port.store(1).spec?.functions).toMatchObject([{ name: "add" }]);
    expect(told("Ready")).toBe("True Available");
  });

  it("of the image restart one pod at a time, the last one first", async () => {
    apply({ image: "odgm:2" });
    await world.clock.advance(5_000);
    kubelet(server);
    // The restarted pod is not back yet, so the other one stays however much time passes.
    await world.clock.advance(60_000);
    expect(port.calls).toEqual(["restart 1"]);
    await settled();
    expect(port.calls).toEqual(["restart 1", "restart 0"]);
    expect(told("Reconciling")).toBe("absent");
  });

  it("to nodes 0 rest, and wake with the same data under the same generation", async () => {
    const before = record();
    apply({ nodes: 0 });
    await settled();
    expect(server.readAll(KINDS.Pod)).toEqual([]);
    expect([told("Ready"), told("DataReady"), told("Reconciling")]).toEqual([
      "True Disabled",
      "False Disabled",
      "absent",
    ]);
    expect(record()).toEqual(before);
    expect(server.readAll(KINDS.PersistentVolumeClaim)).toHaveLength(2);
    apply();
    await settled();
    expect(told("Ready")).toBe("True Available");
    expect(port.calls).toEqual([]);
  });

  it("to fewer nodes than there are owners are refused by path, and no pod goes", async () => {
    apply({ nodes: 1 });
    await settled();
    expect(told("Stalled")).toBe("True Unsupported");
    expect(server.read(COLLECTION, KEY)?.status?.conditions).toContainEqual(
      expect.objectContaining({ type: "Stalled", message: expect.stringContaining("spec.nodes") }),
    );
    expect(server.readAll(KINDS.Pod)).toHaveLength(2);
    expect(
      server.read(KINDS.StatefulSet, { ...KEY, name: NAMES.statefulSet })?.spec?.replicas,
    ).toBe(2);
  });
});

describe("the end", () => {
  const reclaimPolicies = () =>
    new Set(
      server.readAll(KINDS.PersistentVolume).map(({ spec }) => spec?.persistentVolumeReclaimPolicy),
    );

  it("leaves the committed partitions on the volumes, not those of a refused spec", async () => {
    for (const partitions of [4, 2]) {
      apply({ partitions });
      await settled();
      const counts = server
        .readAll(KINDS.PersistentVolume)
        .map(({ metadata }) => metadata.annotations?.["oaas.io/partitions"]);
      expect(new Set(counts)).toEqual(new Set(["4"]));
    }
  });

  it("under Retain keeps record and volumes, and the data is found again", async () => {
    apply({ deletionPolicy: "Retain" });
    await settled();
    const before = record();
    expect(reclaimPolicies()).toEqual(new Set(["Retain"]));
    server.userDelete(ODGM_COLLECTION, KEY);
    await settled();
    expect(server.readAll(KINDS.StatefulSet)).toEqual([]);
    expect(record()).toEqual(before);
    port.calls.length = 0;
    apply({ deletionPolicy: "Retain" });
    await settled();
    expect(told("Ready")).toBe("True Available");
    expect(record()).toEqual(before);
    expect(port.calls.filter((call) => call.startsWith("format"))).toEqual([]);
  });

  it("under Delete leaves nothing of ours", async () => {
    apply({ deletionPolicy: "Delete" });
    await settled();
    expect(reclaimPolicies()).toEqual(new Set(["Retain"]));
    server.userDelete(ODGM_COLLECTION, KEY);
    await settled();
    expect(reclaimPolicies()).toEqual(new Set(["Delete"]));
    expect(record()).toBeUndefined();
    for (const kind of [KINDS.StatefulSet, KINDS.Service, KINDS.ServiceAccount]) {
      expect(server.readAll<object>(kind)).toEqual([]);
    }
  });
});

describe("keys of Zenoh, which have no room for a namespace", () => {
  const zenohRouters = ["zenoh.messaging.svc:7447"];
  const WANTED = "tcp/zenoh.messaging.svc:7447";

  it("are those of the oldest collection of a class, until there is a record", async () => {
    const metadata = { namespace: "first", name: "cart" };
    const other = { apiVersion: "oaas.io/v1alpha1", kind: "OdgmCollection", metadata };
    const spec = { collection: "shop.Cart", nodes: 0 };
    server.userApply(ODGM_COLLECTION, { ...other, spec } as KubeObject);
    await world.clock.advance(2_000);
    apply({ zenohRouters });
    await settled();
    expect([told("Ready"), routers()]).toEqual(["True Available", undefined]);
  });

  it("are those of the namespace that the record names", async () => {
    apply({ zenohRouters });
    await settled();
    expect(routers()).toBe(WANTED);
    for (const owner of ["other", KEY.namespace]) {
      const { name, ...rest } = encodeClassAddress({ cls: "shop.Cart", owner, others: [] });
      const metadata = { namespace: DEFAULTS.systemNamespace, name, labels: rest.labels };
      const record = { apiVersion: "v1", kind: "ConfigMap", metadata, data: rest.data };
      server.userApply(KINDS.ConfigMap, record);
      await settled();
      expect(routers()).toBe(owner === KEY.namespace ? WANTED : undefined);
    }
  });
});

it("with restricted function URLs, routes that leave the namespace are external", async () => {
  const routes = [
    { name: "hook", url: "http://hooks.test" },
    { name: "neighbor", url: "http://f.bank.svc:80" },
    { name: "own", url: "http://f.shop.svc:80" },
    { name: "trusted", url: "http://hooks.test", external: false },
  ];
  const external = () => port.committed?.functions.filter((fn) => fn.external).map((fn) => fn.name);
  apply({ routes });
  await settled();
  expect(external()).toEqual([]);
  await stopOperator();
  stopOperator = operator({ restrictFunctionUrls: true });
  await settled();
  expect(external()).toEqual(["hook", "neighbor"]);
});

describe("with requireCollectionRules", () => {
  beforeEach(async () => {
    apply();
    await settled();
    await stopOperator();
    stopOperator = operator({ requireCollectionRules: true });
    await settled();
  });

  it("an open collection that was written by hand says that it is not served", () => {
    expect([told("Ready"), told("Stalled")]).toEqual(["False Invalid", "True Invalid"]);
    expect(server.read(COLLECTION, KEY)?.status?.problems).toMatchObject([
      { path: "spec.resolvedClass.allow", message: expect.stringContaining("do not serve") },
    ]);
  });

  it.each([{ resolvedClass: { allow: { call: "true" } } }, { nodes: 0 }])(
    "the edit %j is accepted",
    async (spec) => {
      apply(spec);
      await settled();
      expect(told("Stalled")).toBe("absent");
    },
  );

  it("a ClassRuntime of its class ends the refusal", async () => {
    const head = { apiVersion: "oaas.io/v1alpha1", kind: "ClassRuntime", metadata: KEY };
    server.userApply(CLASS_RUNTIME, { ...head, spec: { class: "shop.Cart" } } as KubeObject);
    await settled();
    expect(told("Ready")).toBe("True Available");
  });
});

describe("a retained volume of an earlier collection", () => {
  const VOLUME = { namespace: "", name: "pv-old" };
  const CLAIM = `data-${NAMES.statefulSet}-0`;

  function setPhase(phase: string): void {
    const status = { phase, lastPhaseTransitionTime: new Date(world.clock.nowMs()).toISOString() };
    server.userPatch(KINDS.PersistentVolume, VOLUME, { status }, "status", "kcm");
  }

  async function release(
    claimRef = { namespace: KEY.namespace, name: CLAIM },
    policy = "Retain",
  ): Promise<void> {
    server.userApply(KINDS.PersistentVolume, {
      apiVersion: "v1",
      kind: "PersistentVolume",
      metadata: { name: VOLUME.name },
      spec: { persistentVolumeReclaimPolicy: policy, claimRef },
    } as KubeObject);
    setPhase("Released");
    await settled();
  }

  async function protect(): Promise<void> {
    await stopOperator();
    stopOperator = operator({ protectRetainedData: true });
    await settled();
  }

  it("is named with the runbook until it is deleted, and stops no collection that runs", async () => {
    await release();
    apply();
    await settled();
    await protect();
    expect([told("Ready"), told("RetainedData")]).toEqual(["True Available", "True RetainedData"]);
    const notes = server.readAll(KINDS.Event).filter(({ reason }) => reason === "RetainedData");
    expect(notes.map(({ note }) => note)).toEqual([
      expect.stringMatching(
        /does not use .* pv-old \(claim data-.*restore-after-namespace-deletion/,
      ),
    ]);
    server.userDelete(KINDS.PersistentVolume, VOLUME);
    await settled();
    expect(told("RetainedData")).toBe("absent");
  });

  it.each([
    ["of another namespace", { namespace: "other", name: CLAIM }, "Retain"],
    ["of another collection", { namespace: KEY.namespace, name: `${CLAIM}-0` }, "Retain"],
    ["that is about to be deleted", { namespace: KEY.namespace, name: CLAIM }, "Delete"],
  ])("is not a volume %s", async (_, claimRef, policy) => {
    await release(claimRef, policy);
    apply();
    await settled();
    expect([told("Ready"), told("RetainedData")]).toEqual(["True Available", "absent"]);
  });

  it("is not a disk that was replaced later", async () => {
    apply();
    await settled();
    await release();
    expect(told("RetainedData")).toBe("absent");
  });

  describe("with --protect-retained-data", () => {
    beforeEach(async () => {
      await protect();
      await release();
      apply();
      await settled();
    });

    it("keeps the collection from starting until a user gives it up", async () => {
      expect([told("Stalled"), told("RetainedData")]).toEqual([
        "True RetainedData",
        "True RetainedData",
      ]);
      expect([record(), server.readAll(KINDS.StatefulSet), port.calls]).toEqual([
        undefined,
        [],
        [],
      ]);
      const annotations = { "oaas.io/ignore-retained-volumes": "true" };
      server.userPatch(COLLECTION, KEY, { metadata: { annotations } });
      await settled();
      expect([told("Ready"), told("RetainedData")]).toEqual(["True Available", "absent"]);
    });

    it("keeps it waiting through the steps of a restore", async () => {
      setPhase("Available");
      await settled();
      expect(told("Stalled")).toBe("True RetainedData");
      server.userApply(KINDS.PersistentVolumeClaim, {
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        metadata: {
          ...KEY,
          name: CLAIM,
          labels: { [LABELS.component]: "odgm", [LABELS.instance]: KEY.name },
        },
        spec: { volumeName: VOLUME.name, resources: { requests: { storage: "1Gi" } } },
      } as KubeObject);
      await settled();
      expect([told("Stalled"), told("RetainedData"), record()]).toEqual([
        "True IdentityLost",
        "absent",
        undefined,
      ]);
    });
  });
});

describe("an edit of the pod settings", () => {
  const TAINT = { key: "pool", value: "b", effect: "NoSchedule" } as const;
  const ON_B = { nodeSelector: { pool: "b" }, tolerations: [TAINT] };
  const ON_NEW = { nodeSelector: { pool: "new" } };
  const POD = { ...KEY, name: `${NAMES.statefulSet}-0` };
  const template = () => server.readAll(KINDS.StatefulSet)[0]?.spec?.template;

  async function edit(spec: Partial<OdgmCollection["spec"]>): Promise<void> {
    apply({ nodes: 1, ...spec });
    await settled();
  }

  async function tieVolume(key: string, value: string): Promise<void> {
    const matchExpressions = [{ key, operator: "In", values: [value] }];
    const spec = { nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } } };
    server.userPatch(KINDS.PersistentVolume, { namespace: "", name: "pv-0" }, { spec });
    await settled();
  }

  beforeEach(async () => {
    const metadata = { name: "a", labels: { pool: "b", zone: "1", host: "a" } };
    server.userApply(KINDS.Node, { apiVersion: "v1", kind: "Node", metadata });
    await edit({});
    server.userPatch(KINDS.Pod, POD, { spec: { nodeName: "a" } });
    await tieVolume("host", "a");
  });

  it.each([
    ["pods", "zone", "1"],
    ["placement", "host", "a"],
  ])("in %s may await a node, with a volume tied to a %s", async (field, key, value) => {
    await tieVolume(key, value);
    await edit({ [field]: ON_NEW });
    expect(template()?.spec).toMatchObject(ON_NEW);
  });

  it.each([{ priorityClassName: "high" }, ON_NEW])(
    "to %j stays refused while the pod is not ready",
    async (pods) => {
      const before = template();
      await edit({ pods });
      const status = { conditions: [{ type: "Ready", status: "False" }] };
      server.userPatch(KINDS.Pod, POD, { status }, "status", "kubelet");
      await settled();
      expect(template()).toEqual(before);
    },
  );

  it.each([
    ["a missing account", { serviceAccountName: "shop" }, "NotFound"],
    ["a missing priority class", { priorityClassName: "high" }, "NotFound"],
    ["nodes without its local volume", ON_NEW, "Unschedulable"],
    ["a label of ours", { labels: { [LABELS.clientOf]: "index" } }, "Invalid"],
  ])(
    "to %s leaves the only pod serving, and its revert ends the refusal",
    async (_, pods, reason) => {
      const before = template();
      await edit({ pods });
      expect([told("Stalled"), told("DataReady")]).toEqual([`True ${reason}`, "True Available"]);
      expect(template()).toEqual(before);
      await edit({});
      expect([told("Stalled"), told("Ready")]).toEqual(["absent", "True Available"]);
    },
  );

  it("is applied once its account exists", async () => {
    const pods = { ...ON_B, serviceAccountName: KEY.name };
    await edit({ pods });
    expect(told("Stalled")).toBe("True NotFound");
    server.userApply(KINDS.ServiceAccount, {
      apiVersion: "v1",
      kind: "ServiceAccount",
      metadata: KEY,
    });
    await settled();
    expect(template()?.spec).toMatchObject(pods);
  });

  it("does not keep a certificate from its renewal while it is refused", async () => {
    await edit({ pods: { priorityClassName: "high" } });
    const due = new Date(world.clock.nowMs() + 10_000).toISOString();
    const metadata = { annotations: { [CERTIFICATE_ANNOTATIONS.renewAt]: due } };
    server.userPatch(KINDS.Secret, { ...KEY, name: NAMES.tlsSecret }, { metadata });
    const before = port.calls.length;
    await settled();
    expect(port.calls.slice(before)).toEqual(["issue-certificate"]);
  });

  it("is not refused for what happens to the nodes afterwards", async () => {
    await edit({ pods: ON_B });
    const metadata = { labels: { pool: "c" } };
    server.userPatch(KINDS.Node, { namespace: "", name: "a" }, { metadata });
    await edit({ pods: ON_B, deletionPolicy: "Delete" });
    expect(told("Stalled")).toBe("absent");
  });

  it.each(["pods", "placement"])("in %s needs the administrator's allowance", async (field) => {
    await stopOperator();
    stopOperator = operator({ allowedPodSettings: ["nodeSelector"] });
    await edit({ [field]: ON_B });
    const problems = server.read(COLLECTION, KEY)?.status?.problems;
    expect(problems).toMatchObject([{ path: `spec.${field}.tolerations` }]);
    expect(template()?.spec?.tolerations).toBeUndefined();
  });
});
