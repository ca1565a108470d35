// The package controller as a hub, on a fake API server with fake other clusters. The tests play
// the OdgmGroup controller and the operators of the sites.

import { afterEach, describe, expect, it } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { LABELS } from "#api/meta/index.ts";
import type {
  ClassRuntime,
  GroupSiteStatus,
  OPackageDeployment,
  OPackageSpec,
} from "#api/oaas/v1alpha1/index.ts";
import { collectionNameOf, GIVE_UP_ANNOTATION } from "#api/oaas/v1alpha1/index.ts";
import { renderBundlePart } from "#api/workload/oaas/classes/bundle.ts";
import { KubeErasurePort } from "#controllers/erasure/port.ts";
import { keyOf, KINDS, Manager, type KubeObject } from "#controllers/runtime/index.ts";
import { FakeApiServer } from "#controllers/runtime/testing/fake-api-server.ts";
import { fakeWorld, settle } from "#controllers/runtime/testing/fake-clock.ts";
import { FakeRemotes } from "#controllers/runtime/testing/fake-remotes.ts";
import { memoryLogger } from "#controllers/runtime/testing/memory-logger.ts";

import { GROUPS } from "./observe-sites.ts";
import { COLLECTIONS, ENVIRONMENTS, PACKAGES, RUNTIMES } from "./observe.ts";
import { opackageController } from "./reconcile.ts";

const KEY = { namespace: "shop", name: "shop" };
const AWAY = { reason: "Unreachable", message: "no answer" };
const READY = { type: "Ready", status: "True", reason: "Available", message: "" };
const SERVING = [READY, { ...READY, type: "DataReady" }];
const failing = (reason: string) => SERVING.map((one) => ({ ...one, status: "False", reason }));
const THREE = { environments: ["hub", "a", "b"], shardType: "Raft" } as const;

const stops: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const stop of stops.splice(0)) await stop();
});

/** A hub with the local Environment `hub`. Each of `others` is the cluster of its name. */
class Hub {
  readonly remotes: FakeRemotes;
  readonly server: FakeApiServer;
  readonly #clock = fakeWorld().clock;
  readonly #uid: string;
  readonly #numbers = new Map<string, number>();
  #stop: () => Promise<void> = () => Promise.resolve();

  constructor(remotes = new FakeRemotes(["a", "b"]), own = "hub", others = ["a", "b"]) {
    this.remotes = remotes;
    this.#uid = `uid-${own}`;
    const kinds = [PACKAGES, RUNTIMES, COLLECTIONS, ENVIRONMENTS, GROUPS];
    this.server = new FakeApiServer({ clock: this.#clock, kinds });
    this.server.userApply(ENVIRONMENTS, objectOf("Environment", { name: own }, {}));
    for (const name of others) {
      const spec = { kubeconfigSecretRef: { name }, gatewayAddress: `${name}.example:80` };
      this.server.userApply(ENVIRONMENTS, objectOf("Environment", { name }, spec));
      const status = { site: { uid: `uid-${name}` } };
      this.server.userPatch(ENVIRONMENTS, { namespace: "", name }, { status }, "status");
    }
    stops.push(() => this.#stop());
  }

  async start(servesSites = true): Promise<this> {
    await this.#stop();
    const clock = this.#clock;
    const manager = new Manager({
      name: "oaas-operator",
      identity: "pod-0",
      cluster: this.server,
      logger: memoryLogger(),
      clock,
      timers: clock,
      rng: seededRng(1),
      freezeObjects: true,
    });
    const sites = {
      clusterUid: this.#uid,
      remotes: this.remotes,
      client: manager.client,
      erasure: new KubeErasurePort(manager.client),
    };
    manager.add(opackageController(servesSites ? sites : { ...sites, remotes: undefined }));
    const stopping = new AbortController();
    const running = manager.run(stopping.signal);
    this.#stop = async () => {
      stopping.abort();
      for (let turn = 0; turn < 5; turn += 1) {
        await settle();
        await clock.advance(1_000);
      }
      await running;
    };
    await this.settled();
    return this;
  }

  settled(): Promise<void> {
    return this.#clock.advance(3_000);
  }

  async apply(deployment: Partial<OPackageDeployment>, more: OPackageSpec = {}): Promise<void> {
    const deployments = [{ name: "cart", class: "Cart", ...deployment }];
    const spec = { classes: [{ name: "Cart" }], deployments, ...more };
    this.server.userApply(PACKAGES, objectOf("OPackage", KEY, spec));
    await this.settled();
  }

  /** Writes the group's status: numbers its sites and reports them as ready, except for `rows`. */
  async answer(rows: Readonly<Record<string, Partial<GroupSiteStatus>>> = {}): Promise<void> {
    const { group } = this;
    if (group === undefined) throw new Error("there is no OdgmGroup");
    const sites = group.spec.sites.map(({ environment, cluster = this.#uid }) => {
      const number = this.#numbers.get(environment) ?? this.#numbers.size;
      this.#numbers.set(environment, number);
      const placed = rows[environment]?.state === "Removed" ? {} : { number, nodes: 1 };
      return { environment, cluster, state: "Ready", ...placed, ...rows[environment] };
    });
    const status = { observedGeneration: group.metadata.generation, sites, conditions: [READY] };
    this.server.userPatch(GROUPS, keyOf(group), { status }, "status");
    await this.settled();
  }

  /** Makes every runtime report that it is running. */
  async run(): Promise<void> {
    const statusOf = ({ metadata }: ClassRuntime) => {
      return { observedGeneration: metadata.generation, conditions: [READY] };
    };
    for (const one of this.server.readAll(RUNTIMES)) {
      this.server.userPatch(RUNTIMES, keyOf(one), { status: statusOf(one) }, "status");
    }
    for (const cluster of ["a", "b"]) {
      for (const one of this.remotes.list(cluster, RUNTIMES)) {
        this.remotes.put(cluster, { ...one, status: statusOf(one) });
      }
    }
    await this.settled();
  }

  /** Replaces the conditions of the group, and of the runtimes of the named environments. */
  async report({ group, hub, ...others }: Record<string, readonly object[]>): Promise<void> {
    for (const one of group ? this.server.readAll(GROUPS) : []) {
      this.server.userPatch(GROUPS, keyOf(one), { status: { conditions: group } }, "status");
    }
    for (const one of hub ? this.server.readAll(RUNTIMES) : []) {
      this.server.userPatch(RUNTIMES, keyOf(one), { status: { conditions: hub } }, "status");
    }
    for (const [cluster, conditions] of Object.entries(others)) {
      for (const one of this.remotes.list(cluster, RUNTIMES)) {
        this.remotes.put(cluster, { ...one, status: { ...one.status, conditions } });
      }
    }
    await this.settled();
  }

  async deploy(deployment: Partial<OPackageDeployment>, more?: OPackageSpec): Promise<this> {
    await this.apply(deployment, more);
    if (this.group !== undefined) await this.answer();
    await this.run();
    return this;
  }

  async giveUp(name: string): Promise<void> {
    const key = { namespace: "", name };
    const annotations = { [GIVE_UP_ANNOTATION]: this.server.read(ENVIRONMENTS, key)?.metadata.uid };
    this.server.userPatch(ENVIRONMENTS, key, { metadata: { annotations } });
    await this.settled();
  }

  get group() {
    return this.server.readAll(GROUPS)[0];
  }

  /** The sites of the group, as "environment state". */
  get sites(): readonly string[] {
    return (this.group?.spec.sites ?? []).map(
      (one) => `${one.environment} ${one.state ?? "Active"}`,
    );
  }

  /** The environments of all runtimes in all clusters. */
  get runtimes(): readonly (string | undefined)[] {
    const remote = ["a", "b"].flatMap((cluster) => this.remotes.list(cluster, RUNTIMES));
    return [...this.server.readAll(RUNTIMES), ...remote].map(({ spec }) => spec.environment);
  }

  get status() {
    return this.server.read(PACKAGES, KEY)?.status;
  }

  condition(type: string) {
    return this.status?.conditions?.find((one) => one.type === type);
  }
}

function objectOf(kind: string, metadata: KubeObject["metadata"], spec: object): KubeObject {
  const object = { apiVersion: "oaas.io/v1alpha1", kind, metadata, spec };
  return object;
}

const start = (): Promise<Hub> => new Hub().start();
const deployed = async (given: Partial<OPackageDeployment>) => (await start()).deploy(given);

describe("a deployment with three sites", () => {
  it("gets a group first, then a runtime per site, and a row for each", async () => {
    const hub = await start();
    await hub.apply(THREE);
    expect(hub.group?.spec).toMatchObject({
      collection: "shop.Cart",
      replicas: 3,
      sites: [{ environment: "hub" }, { cluster: "uid-a" }, { cluster: "uid-b" }],
    });
    expect(hub.runtimes).toEqual([]);
    await hub.answer({ hub: { ifLost: "Data" }, a: { ifLost: "Nothing", replicas: 1 } });
    expect(hub.runtimes).toEqual(["hub", "a", "b"]);
    const [remote] = hub.remotes.list("a", RUNTIMES);
    expect(remote?.spec.collection).toMatchObject({ nodes: 1, replicas: 3, group: { site: 1 } });
    expect(hub.condition("Ready")?.status).toBe("False");
    await hub.run();
    expect(hub.condition("Ready")?.status).toBe("True");
    expect(hub.status?.deployments?.[0]).toMatchObject({
      fatalLosses: ["hub"],
      sites: [
        { environment: "hub", number: 0, state: "Ready", condition: "Running" },
        { environment: "a", replicas: 1, ifLost: "Nothing", gatewayAddress: "a.example:80" },
        { environment: "b", number: 2 },
      ],
    });
  });

  it("writes nothing after a restart or a new order, and reverts an edit at a site", async () => {
    const hub = await deployed(THREE);
    const writes = hub.remotes.writes.length;
    await hub.start();
    await hub.apply({ ...THREE, environments: ["b", "a", "hub"] });
    expect(hub.remotes.writes).toHaveLength(writes);
    for (const one of hub.remotes.list("a", RUNTIMES)) {
      hub.remotes.put("a", { ...one, spec: { ...one.spec, deletionPolicy: "Delete" } });
    }
    await hub.settled();
    expect(hub.remotes.list("a", RUNTIMES)[0]?.spec.deletionPolicy).toBe("Retain");
  });

  it("keeps a site that cannot be reached, edits the others, and says what it keeps", async () => {
    const hub = await deployed(THREE);
    hub.remotes.setProblem("b", AWAY);
    hub.server.userDelete(ENVIRONMENTS, { namespace: "", name: "b" });
    await hub.apply({ ...THREE, partitions: 2 });
    expect(hub.sites).toEqual(["hub Active", "a Active", "b Active"]);
    expect(hub.group?.spec.sites[2]?.cluster).toBe("uid-b");
    const partitions = (at: string) =>
      hub.remotes.list(at, RUNTIMES)[0]?.spec.collection?.partitions;
    expect([partitions("a"), partitions("b")]).toEqual([2, 1]);
    expect(hub.status?.deployments?.[0]?.sites?.[2]).toMatchObject({
      state: "Unreachable",
      message: expect.stringContaining("keeps the code, rules and API keys"),
    });
    expect(hub.condition("Stalled")).toBeUndefined();
  });

  it("is not Ready while the data pods of a site do not answer", async () => {
    const hub = await deployed(THREE);
    await hub.answer({ b: { state: "Unreachable", message: "member 512 is silent" } });
    expect(hub.condition("Ready")).toMatchObject({
      status: "False",
      message: "cart in b: member 512 is silent",
    });
  });

  it.each([
    ["Deploying", "True", "Running"],
    ["Down", "False", "Running"],
    ["Down", "True", "Down"],
  ])("is %s without a site if DataReady is %s and a function is %s", async (wanted, data, fn) => {
    const hub = await deployed(THREE);
    await hub.answer({ b: { state: "Unreachable" } });
    const conditions = [READY, { ...READY, type: "DataReady", status: data }];
    for (const one of hub.server.readAll(GROUPS)) {
      hub.server.userPatch(GROUPS, keyOf(one), { status: { conditions } }, "status");
    }
    const functions = [{ name: "code", condition: fn }];
    for (const one of hub.server.readAll(RUNTIMES)) {
      hub.server.userPatch(RUNTIMES, keyOf(one), { status: { functions } }, "status");
    }
    await hub.settled();
    expect(hub.status?.deploymentConditions).toBe(wanted);
    expect(hub.status?.deployments?.[0]?.sites?.[2]?.condition).toBe("Down");
    expect(hub.condition("Ready")?.status).toBe("False");
  });

  it("is Down while a site is unconfirmed, and names that before other outages", async () => {
    const hub = await deployed(THREE);
    await hub.report({ group: SERVING, hub: failing("Draining"), a: failing("Unconfirmed") });
    expect(hub.status?.deploymentConditions).toBe("Down");
    expect(hub.condition("Ready")?.reason).toBe("Unconfirmed");
  });

  it("is Down while an unconfirmed site is also unreachable for the others", async () => {
    const hub = await deployed(THREE);
    await hub.answer({ a: { state: "Unreachable", confirmed: false } });
    await hub.report({ group: SERVING, a: failing("Unconfirmed") });
    expect(hub.status?.deploymentConditions).toBe("Down");
    hub.remotes.setProblem("a", AWAY);
    await hub.settled();
    expect(hub.status?.deploymentConditions).toBe("Down");
  });

  it.each([
    ["group", "Unconfirmed"],
    ["b", "Unconfirmed"],
    ["hub", "CrashLooping"],
  ])("is Stalled by %s while another site is %s", async (child, reason) => {
    const hub = await deployed(THREE);
    const stalled = { type: "Stalled", status: "True", reason: "Invalid", message: "edit it" };
    await hub.report({ [child]: [stalled], a: failing(reason) });
    expect(hub.condition("Ready")?.reason).toBe(reason);
    expect(hub.condition("Stalled")?.message).toContain("edit it");
  });

  it("is not Ready while the operator of a site is silent", async () => {
    const hub = await deployed(THREE);
    const report = async (status: string): Promise<void> => {
      const condition = { type: "OperatorReady", status, reason: "OperatorMissing", message: "x" };
      const patch = { status: { conditions: [condition] } };
      hub.server.userPatch(ENVIRONMENTS, { namespace: "", name: "b" }, patch, "status");
      await hub.settled();
    };
    await report("False");
    expect(hub.condition("Ready")).toMatchObject({
      status: "False",
      reason: "OperatorMissing",
      message: expect.stringContaining("cart in b: x, so its state is unknown"),
    });
    await report("True");
    expect(hub.condition("Ready")?.status).toBe("True");
  });

  it("drains an unlisted site, and deletes it only when the group has removed it", async () => {
    const hub = await deployed(THREE);
    await hub.apply({ ...THREE, environments: ["hub", "a"] });
    await hub.answer({ b: { state: "Draining" } });
    expect(hub.sites).toEqual(["hub Active", "a Active", "b Draining"]);
    hub.remotes.setProblem("b", AWAY);
    await hub.answer({ b: { state: "Removed" } });
    expect(hub.runtimes).toEqual(["hub", "a", "b"]);
    expect(hub.sites).toHaveLength(3);
    hub.remotes.setProblem("b", undefined);
    await hub.settled();
    expect(hub.runtimes).toEqual(["hub", "a"]);
    expect(hub.sites).toEqual(["hub Active", "a Active"]);
    expect(hub.status?.remoteRuntimes).toEqual([{ deployment: "cart", environment: "a" }]);
  });

  it("gives up a site by its annotation, and writes nothing there if it returns", async () => {
    const hub = await deployed(THREE);
    await hub.giveUp("b");
    expect(hub.sites).toEqual(["hub Active", "a Active", "b Lost"]);
    const writes = hub.remotes.writes.length;
    await hub.apply({ ...THREE, environments: ["hub", "a"] });
    await hub.answer({ b: { state: "Removed" } });
    expect(hub.sites).toEqual(["hub Active", "a Active"]);
    expect(hub.remotes.writes.slice(writes).map(({ cluster }) => cluster)).toEqual(["a"]);
  });

  it.each<Partial<GroupSiteStatus>>([
    { state: "Draining", ifLost: "Nothing" },
    { state: "Removed" },
  ])("keeps a local site that is given up until the group reports %j", async (row) => {
    const hub = await deployed(THREE);
    await hub.answer({ hub: { state: "Draining", ifLost: "Nothing" } });
    const before = hub.server.readAll(RUNTIMES);
    await hub.giveUp("hub");
    expect(hub.sites).toEqual(["hub Lost", "a Active", "b Active"]);
    await hub.answer({ hub: { state: "Draining", message: "the generation is not known" } });
    await hub.answer({ hub: { state: "Refused", ifLost: "Data", nodes: 2 } });
    expect(hub.server.readAll(RUNTIMES)).toEqual(before);
    await hub.answer({ hub: row });
    expect(hub.runtimes).toEqual(["a", "b"]);
  });

  it("reports the group's refusal at the field of the package", async () => {
    const members = ["a", "b"].map((environment, i) => ({ id: i + 1, environment, maxShards: 1 }));
    const hub = await deployed({ members: members.toReversed(), partitions: 4 });
    const problems = [{ reason: "Invalid", path: "spec.sites[1].maxShards", message: "too low" }];
    const status = { problems, conditions: [{ ...READY, type: "Stalled", reason: "Invalid" }] };
    for (const one of hub.server.readAll(GROUPS)) {
      hub.server.userPatch(GROUPS, keyOf(one), { status }, "status");
    }
    await hub.settled();
    expect(hub.condition("Stalled")?.message).toBe(
      "cart: Invalid: spec.deployments[0].members[1].maxShards: too low",
    );
  });

  it("says how to reach retained data of another shard type", async () => {
    const hub = await deployed({ environments: THREE.environments });
    const problems = [{ reason: "Unsupported", path: "spec.shardType", message: "it is Basic" }];
    const status = { problems, conditions: [{ ...READY, type: "Stalled", reason: "Unsupported" }] };
    for (const one of hub.server.readAll(GROUPS)) {
      hub.server.userPatch(GROUPS, keyOf(one), { status }, "status");
    }
    await hub.settled();
    expect(hub.condition("Stalled")?.message).toContain("it is Basic; set deletionPolicy Retain");
  });

  it("is left as it is by an operator without the flag", async () => {
    const hub = await deployed(THREE);
    await hub.start(false);
    await hub.apply({ ...THREE, environments: ["hub"] });
    expect(hub.condition("Stalled")?.message).toContain("--sites");
    expect(hub.server.readAll(RUNTIMES)[0]?.spec.collection?.group?.members).toHaveLength(3);
    expect(hub.status?.remoteRuntimes).toHaveLength(2);
  });
});

describe("a deployment with one site", () => {
  it("has the same runtime with and without the flag, and no group or finalizer", async () => {
    const hub = await new Hub().start(false);
    await hub.apply({ environments: ["hub"] });
    const before = hub.server.readAll(RUNTIMES);
    await hub.start();
    expect(hub.server.readAll(RUNTIMES)).toEqual(before);
    expect([before.length, hub.group]).toEqual([1, undefined]);
    expect(hub.server.read(PACKAGES, KEY)?.metadata.finalizers).toBeUndefined();
  });

  it.each([false, true])(
    "keeps its runtime when its Environment comes to name another cluster (flag: %s)",
    async (servesSites) => {
      const hub = await new Hub().start(servesSites);
      await hub.apply({});
      const before = hub.server.readAll(RUNTIMES);
      expect(before.map(({ spec }) => spec.environment)).toEqual(["default"]);
      const spec = { kubeconfigSecretRef: { name: "a" } };
      hub.server.userApply(ENVIRONMENTS, objectOf("Environment", { name: "default" }, spec));
      await hub.settled();
      expect(hub.server.readAll(RUNTIMES)).toEqual(before);
      expect(hub.condition("Stalled")?.message).toContain("Environment default names another");
    },
  );

  it.each([false, true])(
    "keeps its runtime when the Environment that was chosen for it is deleted (flag: %s)",
    async (servesSites) => {
      const hub = await new Hub().start(servesSites);
      const spec = { availability: "0.99999" };
      hub.server.userApply(ENVIRONMENTS, objectOf("Environment", { name: "best" }, spec));
      await hub.apply({});
      const before = hub.server.readAll(RUNTIMES);
      expect(before.map(({ spec }) => spec.environment)).toEqual(["best"]);
      hub.server.userDelete(ENVIRONMENTS, { namespace: "", name: "best" });
      await hub.settled();
      expect(hub.server.readAll(RUNTIMES)).toEqual(before);
      expect(hub.condition("Stalled")?.message).toContain("Environment best, which is gone");
    },
  );

  it("gains a second once that answers, and keeps its runtime and shard type", async () => {
    const hub = await deployed({ environments: ["hub"] });
    const before = hub.server.readAll(RUNTIMES);
    hub.remotes.setProblem("a", AWAY);
    await hub.apply({ environments: ["a", "hub"] });
    expect(hub.group).toBeUndefined();
    expect(hub.condition("Planned")?.message).toBe("cart: waiting for environment a: no answer");
    hub.remotes.setProblem("a", undefined);
    await hub.settled();
    expect(hub.group?.spec).toMatchObject({ shardType: "Basic", replicas: 1 });
    expect(hub.server.readAll(RUNTIMES)).toEqual(before);
    await hub.answer();
    expect(hub.runtimes).toEqual(["hub", "a"]);
    expect(hub.server.readAll(RUNTIMES)[0]?.metadata.uid).toBe(before[0]?.metadata.uid);
  });

  it.each([
    { environments: ["hub"], replicas: 1 },
    { environments: ["hub", "a"], replicas: 3 },
  ])("keeps $replicas replicas in $environments until a new site answers", async (given) => {
    const hub = await deployed({ ...THREE, ...given });
    const replicas = () => hub.server.readAll(RUNTIMES)[0]?.spec.collection?.replicas;
    hub.remotes.setProblem("b", AWAY);
    await hub.apply({ ...THREE, replicas: 5 });
    expect(replicas()).toBe(given.replicas);
    hub.remotes.setProblem("b", undefined);
    await hub.settled();
    await hub.answer();
    expect([replicas(), hub.group?.spec.replicas]).toEqual([5, 5]);
  });

  it("is told to name its shard type once new data would get another", async () => {
    const hub = await deployed({ environments: ["hub"] });
    expect(hub.condition("SpecWarning")).toBeUndefined();
    await hub.deploy({ environments: ["hub", "a"] });
    expect(hub.condition("SpecWarning")?.message).toMatch(/shardType: .*set shardType Basic$/);
    await hub.deploy({ environments: ["hub", "a"], shardType: "Basic" });
    expect(hub.condition("SpecWarning")).toBeUndefined();
  });

  it("in another cluster does not begin anew elsewhere while that is away", async () => {
    const hub = await deployed({ environments: ["a"], shardType: "Raft" });
    expect([hub.group, hub.condition("Ready")?.status]).toEqual([undefined, "True"]);
    hub.remotes.setProblem("a", AWAY);
    await hub.apply({ environments: ["hub"], shardType: "Raft" });
    expect(hub.runtimes).toEqual(["a"]);
    hub.remotes.setProblem("a", undefined);
    await hub.settled();
    expect(hub.sites).toEqual(["hub Active", "a Draining"]);
  });

  it.each([
    ["a", "comes back as a local one"],
    ["default", "is deleted"],
  ])("in another cluster does not begin anew here when Environment %s %s", async (name) => {
    const hub = await new Hub(new FakeRemotes([name]), "hub", [name]).start();
    await hub.apply({ environments: [name] });
    hub.remotes.setProblem(name, AWAY);
    hub.server.userDelete(ENVIRONMENTS, { namespace: "", name });
    if (name === "a") hub.server.userApply(ENVIRONMENTS, objectOf("Environment", { name }, {}));
    await hub.start();
    expect(hub.server.readAll(RUNTIMES)).toEqual([]);
    expect(hub.condition("Ready")).toMatchObject({
      status: "False",
      message: expect.stringContaining(`give Environment ${name} its kubeconfigSecretRef again`),
    });
  });

  describe("whose runtime in another cluster has data", () => {
    const ONLY = { environments: ["a"] };
    async function withData(): Promise<Hub> {
      const hub = await deployed(ONLY);
      for (const one of hub.remotes.list("a", RUNTIMES)) {
        hub.remotes.put("a", { ...one, status: { ...one.status, collection: { name: "cart" } } });
      }
      await hub.settled();
      return hub;
    }

    it("is refused when that vanishes, until the loss is accepted by its UID", async () => {
      const hub = await withData();
      const annotate = async (value: string): Promise<void> => {
        const annotations = { [GIVE_UP_ANNOTATION]: value };
        hub.server.userPatch(PACKAGES, KEY, { metadata: { annotations } });
        await hub.settled();
      };
      const before = hub.remotes.list("a", RUNTIMES);
      const uid = before[0]?.metadata.uid ?? "";
      hub.remotes.setProblem("a", AWAY);
      await hub.settled();
      for (const one of before) hub.remotes.remove("a", one);
      hub.remotes.setProblem("a", undefined);
      await hub.start();
      await annotate("true");
      expect(hub.runtimes).toEqual([]);
      expect(hub.condition("Stalled")?.message).toContain(`${GIVE_UP_ANNOTATION}=${uid}`);
      await annotate(uid);
      expect([hub.runtimes, hub.condition("Stalled")]).toEqual([["a"], undefined]);
    });

    it("can be deleted after that has vanished", async () => {
      const hub = await withData();
      for (const one of hub.remotes.list("a", RUNTIMES)) hub.remotes.remove("a", one);
      await hub.settled();
      hub.server.userDelete(PACKAGES, KEY);
      await hub.settled();
      expect(hub.server.readAll(PACKAGES)).toEqual([]);
    });

    it("can be removed from the package and added again", async () => {
      const hub = await withData();
      await hub.apply(ONLY, { deployments: [] });
      await hub.apply(ONLY);
      expect([hub.runtimes, hub.condition("Stalled")]).toEqual([["a"], undefined]);
    });
  });

  it.each(["a", "a b"])("does not move to %s once its Environment is deleted", async (names) => {
    const hub = await deployed({ environments: ["hub"], shardType: "Raft" });
    hub.server.userDelete(ENVIRONMENTS, { namespace: "", name: "hub" });
    await hub.apply({ environments: names.split(" "), shardType: "Raft" });
    expect([hub.group, hub.runtimes]).toEqual([undefined, ["hub"]]);
    expect(hub.condition("Stalled")?.message).toContain("Environment hub, which is gone");
    hub.server.userApply(ENVIRONMENTS, objectOf("Environment", { name: "hub" }, {}));
    await hub.settled();
    expect(hub.sites.at(-1)).toBe("hub Draining");
  });

  it("is not started again in an environment of this cluster that was given up", async () => {
    const hub = await deployed({ environments: ["hub"] });
    await hub.giveUp("hub");
    expect(hub.runtimes).toEqual(["hub"]);
    hub.server.userDelete(PACKAGES, KEY);
    await hub.settled();
    await hub.apply({ environments: ["hub"] });
    expect(hub.runtimes).toEqual([]);
    expect(hub.condition("Planned")?.message).toContain("were given up; list another one");
  });

  it("refuses to move Basic data to another cluster", async () => {
    const hub = await deployed({ environments: ["hub"] });
    await hub.apply({ environments: ["a"] });
    expect(hub.condition("Stalled")?.message).toContain("the Basic data is in hub and cannot move");
    expect([hub.group, hub.runtimes]).toEqual([undefined, ["hub"]]);
  });
});

describe("code in ConfigMaps", () => {
  it("is copied before the runtime, follows edits, and goes when no runtime names it", async () => {
    const hub = await start();
    const owner = { package: "shop", class: "Cart" };
    const put = (base64: string): string => {
      const part = renderBundlePart(owner, "f".repeat(64), 0, base64);
      const metadata = { ...part.metadata, namespace: "shop" };
      hub.server.userApply(KINDS.ConfigMap, { ...part, metadata });
      return metadata.name;
    };
    const bundle = { sha256: "f".repeat(64), parts: [put("AAAA")] };
    await hub.apply({ environments: ["a"] }, { classes: [{ name: "Cart", code: { bundle } }] });
    expect(hub.remotes.writes.map(({ object }) => object.kind)).toEqual([
      "ConfigMap",
      "ClassRuntime",
    ]);
    const [copy] = hub.remotes.list("a", KINDS.ConfigMap);
    expect(copy?.metadata.labels?.[LABELS.bundleOf]).toBe("shop.Cart");
    const code = hub.remotes.list("a", RUNTIMES)[0]?.spec.functions?.[0]?.provision?.code;
    expect(code?.bundle?.parts).toEqual([copy?.metadata.name]);
    put("BBBB");
    await hub.settled();
    expect(hub.remotes.list("a", KINDS.ConfigMap)[0]?.binaryData).toEqual({ part: "BBBB" });
    await hub.apply(
      { environments: ["a"] },
      { classes: [{ name: "Cart", code: { source: "x" } }] },
    );
    expect(hub.remotes.list("a", KINDS.ConfigMap)).toEqual([]);
  });
});

describe("deletion", () => {
  it.each(["answers", "is given up"])("waits for a site by name until it %s", async (how) => {
    const hub = await deployed(THREE);
    hub.remotes.setProblem("b", AWAY);
    hub.server.userDelete(PACKAGES, KEY);
    await hub.settled();
    expect(hub.runtimes).toEqual(["hub", "b"]);
    expect(hub.condition("Ready")?.message).toContain("its objects in b (no answer)");
    if (how === "answers") hub.remotes.setProblem("b", undefined);
    else await hub.giveUp("b");
    await hub.settled();
    expect(hub.server.readAll(PACKAGES)).toEqual([]);
    expect(hub.remotes.list("b", RUNTIMES)).toHaveLength(how === "answers" ? 0 : 1);
  });

  it.each(["package", "deployment"])("of a %s waits until a site has Retain", async (what) => {
    const hub = await deployed({ ...THREE, deletionPolicy: "Delete" });
    const policies = () => hub.remotes.list("b", RUNTIMES).map(({ spec }) => spec.deletionPolicy);
    const name = collectionNameOf("shop", hub.remotes.list("b", RUNTIMES)[0]?.metadata.name ?? "");
    const report = async (deletionPolicy: string, observedGeneration: number, more = {}) => {
      const collection = objectOf("OdgmCollection", { ...KEY, name }, { deletionPolicy });
      hub.remotes.put("b", { ...collection, status: { observedGeneration, ...more } });
      await hub.settled();
    };
    await report("Delete", 1);
    hub.remotes.setProblem("b", AWAY);
    await hub.apply({ ...THREE, deletionPolicy: "Retain" });
    if (what === "package") hub.server.userDelete(PACKAGES, KEY);
    else await hub.apply(THREE, { deployments: [] });
    await hub.start();
    hub.remotes.setProblem("b", undefined);
    await hub.settled();
    expect(policies()).toEqual(["Retain"]);
    await report("Retain", 1);
    expect(policies()).toEqual(["Retain"]);
    expect(hub.condition("Ready")?.message).toContain(
      what === "package" ? "b (its operator has not confirmed" : "removed from the package",
    );
    // A refused or failed pass raises only observedGeneration.
    await report("Retain", 2, { acceptedGeneration: 1 });
    expect(policies()).toEqual(["Retain"]);
    await report("Retain", 2, { acceptedGeneration: 2 });
    expect(policies()).toEqual([]);
  });

  it.each([
    ["is younger than its unedited runtime", "2999-01-01T00:00:00Z", 0],
    ["may have had another policy", "1999-01-01T00:00:00Z", 1],
  ])("of a site whose refused collection %s", async (_name, creationTimestamp, left) => {
    const hub = await deployed(THREE);
    const [runtime] = hub.remotes.list("b", RUNTIMES);
    if (runtime === undefined) throw new Error("b has no runtime");
    const created = { ...runtime.metadata, creationTimestamp: "2030-01-01T00:00:00Z" };
    hub.remotes.put("b", { ...runtime, metadata: created });
    const name = collectionNameOf("shop", runtime.metadata.name);
    const collection = objectOf("OdgmCollection", { ...KEY, name }, { deletionPolicy: "Retain" });
    const conditions = [{ type: "Stalled", status: "True", message: "delete the claims" }];
    for (const nodes of [1, 2]) {
      const metadata = { ...collection.metadata, creationTimestamp };
      hub.remotes.put("b", { ...collection, metadata, spec: { nodes }, status: { conditions } });
    }
    hub.server.userDelete(PACKAGES, KEY);
    await hub.settled();
    expect(hub.remotes.list("b", RUNTIMES)).toHaveLength(left);
    if (left === 0) return;
    expect(hub.condition("Ready")?.message).toContain("delete the claims); otherwise leave");
  });

  it("does not wait for a refused site that reports its data as retained", async () => {
    const hub = await deployed(THREE);
    await hub.deploy({ ...THREE, partitions: 2 });
    const name = collectionNameOf("shop", hub.remotes.list("b", RUNTIMES)[0]?.metadata.name ?? "");
    const report = async (nodes: number, retainedGeneration: number): Promise<void> => {
      const collection = objectOf("OdgmCollection", { ...KEY, name }, { nodes });
      hub.remotes.put("b", { ...collection, status: { retainedGeneration } });
      await hub.settled();
    };
    await report(1, 1);
    await report(2, 1);
    hub.server.userDelete(PACKAGES, KEY);
    await hub.settled();
    expect(hub.runtimes).toContain("b");
    await report(2, 2);
    expect([hub.server.readAll(PACKAGES), hub.runtimes]).toEqual([[], []]);
  });

  describe("under Delete", () => {
    const DELETE = { ...THREE, deletionPolicy: "Delete" } as const;
    const policies = (hub: Hub) =>
      hub.remotes.list("b", RUNTIMES).map(({ spec }) => spec.deletionPolicy);

    it.each(["package", "deployment"])(
      "of a %s waits until a site that was away has it",
      async (what) => {
        const hub = await deployed(DELETE);
        expect(policies(hub)).toEqual(["Retain"]);
        hub.remotes.setProblem("b", AWAY);
        if (what === "package") hub.server.userDelete(PACKAGES, KEY);
        else await hub.apply(THREE, { deployments: [] });
        await hub.start();
        hub.remotes.setProblem("b", undefined);
        await hub.settled();
        expect(policies(hub)).toEqual(["Delete"]);
        await hub.run();
        expect(policies(hub)).toEqual([]);
      },
    );

    it("erases nothing at a site if another edit has followed the removal", async () => {
      const hub = await deployed(DELETE);
      hub.remotes.setProblem("b", AWAY);
      await hub.apply(THREE, { deployments: [] });
      await hub.apply(THREE, { deployments: [], version: "2" });
      const writes = hub.remotes.writes.length;
      hub.remotes.setProblem("b", undefined);
      await hub.settled();
      expect(hub.remotes.writes.slice(writes).map(({ op }) => op)).toEqual(["Delete"]);
    });

    it("heeds a Retain that the hub's cache does not show", async () => {
      const hub = await deployed({ ...DELETE, environments: ["b"] });
      hub.remotes.setProblem("b", AWAY);
      hub.server.userDelete(PACKAGES, KEY);
      await hub.settled();
      hub.server.holdWatches(PACKAGES);
      await hub.apply({ environments: ["b"], deletionPolicy: "Retain" });
      const writes = hub.remotes.writes.length;
      hub.remotes.setProblem("b", undefined);
      await hub.settled();
      expect(JSON.stringify(hub.remotes.writes.slice(writes))).not.toContain(
        '"deletionPolicy":"Delete"',
      );
    });

    it("erases a site only once it has left its group, however many edits later", async () => {
      const hub = await deployed(DELETE);
      for (const version of ["1", "2", "3"]) {
        await hub.apply({ ...DELETE, environments: ["hub", "a"] }, { version });
        await hub.answer({ b: { state: "Draining" } });
      }
      expect(policies(hub)).toEqual(["Retain"]);
      await hub.answer({ b: { state: "Removed" } });
      expect(policies(hub)).toEqual(["Delete"]);
    });

    it("takes back the copy of an older hub, also while the package is suspended", async () => {
      const hub = await deployed(DELETE);
      await hub.apply(DELETE, { suspend: true });
      for (const one of hub.remotes.list("b", RUNTIMES)) {
        hub.remotes.put("b", { ...one, spec: { ...one.spec, deletionPolicy: "Delete" } });
      }
      await hub.settled();
      expect(policies(hub)).toEqual(["Retain"]);
    });
  });

  it("with orphans keeps the runtimes of all clusters", async () => {
    const hub = await deployed(THREE);
    hub.server.userDelete(PACKAGES, KEY, "Orphan");
    await hub.settled();
    expect(hub.server.readAll(PACKAGES)).toEqual([]);
    expect([hub.sites.length, hub.runtimes]).toEqual([3, ["hub", "a", "b"]]);
  });

  it.each([
    ["Orphan", ["a"]],
    ["Background", []],
    ["Foreground", []],
  ] as const)("%s of a package whose only site is remote leaves %j", async (policy, left) => {
    const hub = await deployed({ environments: ["a"], deletionPolicy: "Delete" });
    hub.server.userDelete(PACKAGES, KEY, policy);
    await hub.settled();
    await hub.run();
    expect([hub.server.readAll(PACKAGES), hub.runtimes]).toEqual([[], left]);
  });

  it("with orphans keeps the runtimes while the caches of the children lag", async () => {
    const hub = await deployed(THREE);
    for (const kind of [RUNTIMES, GROUPS, KINDS.ConfigMap]) hub.server.holdWatches(kind);
    hub.server.userDelete(PACKAGES, KEY, "Orphan");
    await hub.settled();
    expect([hub.server.readAll(PACKAGES), hub.runtimes]).toEqual([[], ["hub", "a", "b"]]);
  });

  it("takes orphans back when the package returns, and then deletes them", async () => {
    const hub = await deployed({ environments: ["a"] });
    const before = hub.remotes.list("a", RUNTIMES);
    hub.server.userDelete(PACKAGES, KEY, "Orphan");
    await hub.settled();
    await hub.apply({ environments: ["a"] });
    expect(hub.remotes.list("a", RUNTIMES)).toEqual(before);
    hub.server.userDelete(PACKAGES, KEY);
    await hub.settled();
    expect([hub.runtimes, hub.server.readAll(KINDS.ConfigMap)]).toEqual([[], []]);
  });

  it("of a package that a new hub has never applied keeps the runtimes", async () => {
    const old = await deployed({ environments: ["a"] });
    await stops.pop()?.();
    const hub = await new Hub(old.remotes, "new").start();
    await hub.apply({ environments: ["a"] }, { suspend: true });
    hub.server.userDelete(PACKAGES, KEY, "Orphan");
    await hub.settled();
    expect([hub.server.readAll(PACKAGES), hub.runtimes]).toEqual([[], ["a"]]);
  });

  it("of a deployment reaches a site that was away", async () => {
    const hub = await deployed(THREE);
    hub.remotes.setProblem("b", AWAY);
    await hub.apply(THREE, { deployments: [] });
    expect([hub.group, hub.runtimes]).toEqual([undefined, ["b"]]);
    await hub.start();
    hub.remotes.setProblem("b", undefined);
    await hub.settled();
    expect(hub.runtimes).toEqual([]);
    expect(hub.server.read(PACKAGES, KEY)?.metadata.finalizers ?? []).toEqual([]);
  });
});

describe("a new hub", () => {
  async function replaced(own: string, others: string[]): Promise<Hub> {
    const old = await deployed({ environments: ["hub", "a", "b"] });
    await stops.pop()?.();
    old.remotes.writes.length = 0;
    return new Hub(old.remotes, own, others).start();
  }

  it("takes over the runtimes and their shape, and keeps a listed site that is away", async () => {
    const hub = await replaced("new", ["hub", "a", "b"]);
    await hub.apply({ environments: ["hub", "a", "b"] });
    expect(hub.group?.spec).toMatchObject({ shardType: "Mst", replicas: 3 });
    expect(hub.sites).toEqual(["hub Active", "a Active", "b Active"]);
    await hub.answer();
    expect(hub.remotes.writes).toEqual([]);
  });

  it("leaves an unlisted site to the group until it is given up", async () => {
    const hub = await replaced("new", ["hub", "a", "b"]);
    await hub.apply({ environments: ["a", "b"] });
    expect(hub.sites).toEqual(["a Active", "b Active"]);
    await hub.giveUp("hub");
    expect(hub.sites).toEqual(["a Active", "b Active", "hub Lost"]);
    expect(hub.group?.spec.sites[2]?.cluster).toBe("uid-hub");
  });

  it("that was a site adopts its own runtime", async () => {
    const hub = await replaced("a", ["hub", "b"]);
    for (const { apiVersion, kind, metadata, spec } of hub.remotes.list("a", RUNTIMES)) {
      const { name, namespace = "", labels = {} } = metadata;
      const runtime = { apiVersion, kind, metadata: { name, namespace, labels }, spec };
      hub.server.userApply(RUNTIMES, runtime, "oaas-opackage");
    }
    await hub.apply({ environments: ["hub", "a", "b"] });
    const [own, ...others] = hub.server.readAll(RUNTIMES);
    expect(others).toEqual([]);
    expect(own?.metadata.ownerReferences).toMatchObject([{ kind: "OPackage" }]);
    expect(own?.spec.collection?.group?.site).toBe(1);
  });
});
