// Three sites, each with its own operator and API server. The test plays the hub: it commits the
// generations. Only the sites' controllers run, as during an outage of the hub.
import { create } from "@bufbuild/protobuf";
import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";

import { CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";
import type { OdgmCollectionSpec, ShardType } from "#api/oaas/v1alpha1/index.ts";
import { KINDS } from "#controllers/runtime/index.ts";
import { FakeClock } from "#controllers/runtime/testing/fake-clock.ts";

import { COLLECTION } from "./observe.ts";
import { CERTIFICATE_ANNOTATIONS } from "./port.ts";
import { KEY, NAMES, SiteCluster } from "./testing/site-cluster.ts";
import { SiteMembers } from "./testing/site-members.ts";

const NUMBERS = [0, 1, 2];
const TICK_MS = 1_000;

const clock = new FakeClock({ settleTurns: 1 });
let members: SiteMembers;
let sites: readonly [SiteCluster, SiteCluster, SiteCluster];
let operators: Map<
  SiteCluster,
  { readonly stopping: AbortController; readonly done: Promise<void> }
>;
let shardType: ShardType;
/** The most members that were stopped or behind at one time since the group was founded. */
let mostMissing: number;

function specOf(site: number, fields: Partial<OdgmCollectionSpec> = {}): OdgmCollectionSpec {
  const listed = NUMBERS.map((n) => ({
    id: n + 1,
    environment: `env-${n}`,
    cluster: `cluster-${n}`,
  }));
  const replicas = shardType === "Basic" ? 1 : 3;
  const group = { site, members: listed };
  return { collection: "shop.Cart", shardType, replicas, nodes: 1, group, ...fields };
}

function applyAll(fields: Partial<OdgmCollectionSpec> = {}): void {
  for (const site of sites) site.apply(specOf(site.number, fields));
}

/** Commits a generation of the published stores. */
function commit(
  holders = shardType === "Basic" ? [0] : [0, 256, 512],
  voters = [0, 256, 512],
): void {
  const stores = sites.flatMap(({ status }) => status?.site?.stores ?? []);
  const spec = create(CollectionSpecSchema, {
    collection: "shop.Cart",
    generation: (members.committed?.generation ?? 0n) + 1n,
    shardType,
    founder: "history",
    sites: NUMBERS.map((number) => ({ number })),
    members: stores.flatMap(({ ordinal, incarnation }) =>
      incarnation === undefined
        ? []
        : [{ id: BigInt(ordinal + 1), ordinal, incarnation, environment: `env-${ordinal >> 8}` }],
    ),
    metaVoters: voters.map((ordinal) => BigInt(ordinal + 1)),
    partitions: [{ partition: 0, members: holders.map((ordinal) => BigInt(ordinal + 1)) }],
  });
  members.committed = spec;
  const founder = members.stores.get(0);
  if (founder !== undefined) founder.served ??= spec;
}

/** Advances time until `isOver` is true, for at most this many seconds. */
async function pass(seconds: number, isOver = (): boolean => false): Promise<void> {
  for (let ms = 0; ms < seconds * 1000 && !isOver(); ms += TICK_MS) {
    for (const site of sites) site.tick();
    await clock.advance(TICK_MS);
    const missing = members.committed?.members.filter((one) => !members.isCaughtUp(one.ordinal));
    mostMissing = Math.max(mostMissing, missing?.length ?? 0);
  }
}

function startOperator(site: SiteCluster): void {
  const stopping = new AbortController();
  operators.set(site, { stopping, done: site.operate(stopping.signal) });
}

async function stopOperators(some: readonly SiteCluster[]): Promise<void> {
  const running = some.flatMap((site) => operators.get(site) ?? []);
  let left = running.length;
  const ended = running.map(({ stopping, done }) => {
    stopping.abort();
    return done.finally(() => (left -= 1));
  });
  await pass(60, () => left === 0);
  await Promise.all(ended);
}

async function found(type: ShardType, fields: Partial<OdgmCollectionSpec> = {}): Promise<void> {
  shardType = type;
  applyAll(fields);
  await pass(8);
  commit();
  await pass(6);
  for (const site of sites) {
    expect(site.told("Ready")).toMatch(/^True Available/);
    site.calls.length = 0;
  }
  mostMissing = 0;
}

const callsOf = (...verbs: readonly string[]): readonly string[] =>
  sites.flatMap(({ calls }) => calls.filter((call) => verbs.some((verb) => call.startsWith(verb))));

beforeEach(() => {
  members = new SiteMembers(() => clock.nowMs());
  const site = (number: number) => new SiteCluster(number, members, clock);
  sites = [site(0), site(1), site(2)];
  operators = new Map();
  shardType = "Raft";
  mostMissing = 0;
  for (const one of sites) startOperator(one);
});

afterEach(async () => {
  await stopOperators(sites);
});

describe("a new site", () => {
  it("needs no other site to confirm the stores that it has formatted", async () => {
    const [, edge] = sites;
    edge.apply(specOf(1, { nodes: 2, zenohRouters: ["tcp/router:7447"] }));
    await pass(8, () => edge.server.readAll(KINDS.StatefulSet).length > 0);
    expect(JSON.stringify(edge.server.readAll(KINDS.StatefulSet))).toContain(":7447");
    await pass(8);
    expect(edge.status?.siteConfirmed).toBe(true);
  });

  it("formats and publishes its stores, and leaves the proposal to the hub", async () => {
    applyAll({ nodes: 2 });
    await pass(8);
    const [, edge] = sites;
    expect(edge.pods).toEqual([256, 257]);
    expect(edge.server.readAll(KINDS.PersistentVolumeClaim)).toHaveLength(2);
    expect(edge.status).toMatchObject({ storeCount: 2, site: { number: 1 } });
    expect(edge.status?.site?.stores).toEqual(
      [256, 257].map((ordinal) => {
        return {
          ordinal,
          state: "Formatted",
          incarnation: members.stores.get(ordinal)?.incarnation,
        };
      }),
    );
    expect(edge.told("Ready")).toMatch(/^False WaitingForDependency: .*OdgmGroup at the hub/);
    commit([1, 257, 513]);
    await pass(6);
    expect(edge.told("FullyReplicated")).toMatch(/^True/);
    expect(edge.watched).toContain(
      `${NAMES.statefulSet}-513.${NAMES.peers}.shop.svc:8082 spiffe://cluster-2/ns/shop/odgm/cart`,
    );
    expect(callsOf("propose", "adopt")).toEqual([]);
  });

  it("admits the relay to the link and admin ports only", async () => {
    applyAll();
    await pass(2);
    const policy = sites[1].server.read(KINDS.NetworkPolicy, { ...KEY, name: NAMES.networkPolicy });
    const open = policy?.spec?.ingress?.filter(({ from }) =>
      JSON.stringify(from ?? []).includes("relay"),
    );
    expect(open?.flatMap(({ ports = [] }) => ports.map(({ port }) => port))).toEqual([8081, 8082]);
  });
});

describe("stores that belong to a group", () => {
  it("are not served alone, whether or not a member answers", async () => {
    await found("Raft");
    const [first] = sites;
    const { group: _group, ...alone } = specOf(0, { replicas: 1 });
    first.apply(alone);
    await pass(3);
    expect(first.told("Stalled")).toMatch(/^True Invalid: spec.group: .*site 0 of a group/);
    members.startedAtMs.delete(0);
    await pass(3);
    expect(first.told("Stalled")).toMatch(/^True Invalid: spec.group:/);
    expect(first.calls).toEqual([]);
  });

  it("keep their number", async () => {
    await found("Raft");
    const [, edge] = sites;
    edge.apply(specOf(1, { group: { site: 5, members: [{ id: 6, environment: "env-1" }] } }));
    await pass(3);
    expect(edge.told("Stalled")).toMatch(/spec.group.site: the existing stores belong to site 1/);
    expect(edge.told("Stalled")).toContain(`then ConfigMap ${NAMES.identity}, in this site's`);
    expect(edge.told("DataReady")).not.toContain("ordinals.start");
    expect(edge.status?.site?.number).toBe(1);
    expect(edge.pods).toEqual([256]);
  });

  it("make room for a new number once their claims and record are deleted", async () => {
    await found("Raft");
    const [, edge] = sites;
    edge.server.userDelete(COLLECTION, KEY);
    await pass(3);
    edge.stop(256);
    edge.apply(specOf(1, { group: { site: 5, members: [{ id: 6, environment: "env-1" }] } }));
    await pass(3);
    const claim = { ...KEY, name: `data-${NAMES.statefulSet}-256` };
    edge.server.userDelete(KINDS.PersistentVolumeClaim, claim);
    await pass(3);
    expect(edge.told("Stalled")).toMatch(/^True NameConflict/);
    edge.server.userDelete(KINDS.ConfigMap, { ...KEY, name: NAMES.identity });
    await pass(8);
    expect([edge.pods, edge.status?.site?.number]).toEqual([[5 * 256], 5]);
  });
});

describe("a site that is cut off", () => {
  it("formats no lost store until the others show that nothing was lost with it", async () => {
    await found("Raft");
    const [, edge] = sites;
    members.cut.add(1);
    members.stores.delete(256);
    await pass(10);
    expect(edge.told("Stalled")).toMatch(/^True EmptyDisk/);
    expect(edge.calls).toEqual([]);
    members.cut.clear();
    await pass(5);
    expect(new Set(edge.calls)).toEqual(new Set(["format 256"]));
  });

  it("removes a pod and its claim only when the generation has let go of them", async () => {
    await found("Raft", { nodes: 2 });
    const [, edge] = sites;
    members.cut.add(1);
    await pass(1);
    edge.apply(specOf(1));
    await pass(10);
    expect(edge.pods).toEqual([256, 257]);
    commit([0, 257, 512]);
    members.cut.clear();
    await pass(5);
    expect(edge.pods).toEqual([256, 257]);
    commit();
    await pass(5);
    expect(edge.pods).toEqual([256]);
    expect(callsOf("delete")).toEqual([]);
    commit();
    await pass(5);
    expect(callsOf("delete")).toEqual(["delete claim 257"]);
    expect(edge.status?.site?.stores).toMatchObject([{ ordinal: 256 }]);
  });

  it("reports that Raft does not serve there, and that it serves in the other sites", async () => {
    await found("Raft");
    members.cut.add(2);
    await pass(3);
    expect(sites[2].told("DataReady")).toMatch(
      /^False Unreachable: .*no contact with env-0, env-1/,
    );
    expect(sites[0].told("DataReady")).toMatch(/^True Available: .*no contact with env-2$/);
    expect(sites[0].told("FullyReplicated")).toMatch(/^False/);
  });

  it("serves Mst without a voter, but does not vouch for the other replicas", async () => {
    await found("Mst");
    commit(undefined, [0]);
    await pass(2);
    members.cut.add(1);
    await pass(3);
    expect(sites[1].told("DataReady")).toMatch(/^True Available/);
    expect(sites[1].told("FullyReplicated")).toMatch(/^Unknown Unreachable: no voter/);
  });

  it.each(["Mst", "Basic"] as const)("%s: blocks no restart or eviction", async (type) => {
    await found(type, { nodes: 2 });
    members.cut.add(0);
    await pass(1);
    applyAll({ nodes: 2, image: "odgm:2" });
    await pass(15);
    expect(new Set(callsOf("restart")).size).toBe(6);
    expect(sites.map((site) => site.isBudgetOpen)).toEqual([true, true, true]);
    expect(sites[0].told("DataReady")).toMatch(/^True Available: .*keeps its old class, rules/);
  });
});

describe("turns of Raft sites", () => {
  it("stop one member at a time when all sites roll out at once", async () => {
    await found("Raft", { nodes: 2 });
    commit([1, 257, 513]);
    await pass(3);
    applyAll({ nodes: 2, image: "odgm:2" });
    await pass(120, () => new Set(callsOf("restart")).size === 6);
    expect(new Set(callsOf("restart")).size).toBe(6);
    expect(callsOf("resign")).toContain("resign 513 0");
    expect(mostMissing).toBe(1);
  });

  it("wait for a site that does not answer, and say so", async () => {
    await found("Raft");
    members.cut.add(2);
    await pass(1);
    applyAll({ image: "odgm:2" });
    await pass(15);
    expect(callsOf("restart", "resign")).toEqual([]);
    expect(sites[0].told("Reconciling")).toMatch(
      /-0 waits for its turn to restart: member 512 of environment env-2 does not answer/,
    );
  });

  it("wait until the followers reach each other", async () => {
    await found("Raft");
    members.unlinked.add("1>2");
    await pass(1);
    applyAll({ image: "odgm:2" });
    await pass(8);
    expect(callsOf("restart", "resign")).toEqual([]);
    expect(sites[0].told("Reconciling")).toMatch(/member 256 does not reach environment env-2$/);
    members.unlinked.clear();
    await pass(20, () => callsOf("restart").length > 0);
    expect(callsOf("restart")).toHaveLength(1);
  });

  it("wait for a replica that the generation does not have yet", async () => {
    await found("Raft");
    commit([0, 256]);
    await pass(2);
    applyAll({ image: "odgm:2" });
    await pass(8);
    expect(callsOf("restart", "resign")).toEqual([]);
    expect(sites[0].told("Reconciling")).toMatch(/partition 0 lacks a replica$/);
    commit();
    await pass(20, () => callsOf("restart").length > 0);
    expect(callsOf("restart")).toHaveLength(1);
  });
});

describe("evictions at Raft sites", () => {
  const budgets = (): readonly boolean[] => sites.map((site) => site.isBudgetOpen);
  const podSpec = ({ server }: SiteCluster) =>
    server.read(KINDS.StatefulSet, { ...KEY, name: NAMES.statefulSet })?.spec?.template.spec;

  it("are allowed everywhere without a cordon, and again when an evicted pod is back", async () => {
    await found("Raft");
    expect(budgets()).toEqual([true, true, true]);
    sites[1].stop(256);
    await pass(2);
    expect(budgets()).toEqual([false, false, false]);
    await pass(6);
    expect(budgets()).toEqual([true, true, true]);
    expect(callsOf("resign", "restart")).toEqual([]);
  });

  it.each<[string, () => unknown]>([
    ["a site is cut off", () => members.cut.add(2)],
    ["a member is about to stop", () => members.resignedUntilMs.set(256, Infinity)],
    ["a partition lacks a replica", () => commit([0, 256])],
  ])("are refused everywhere while %s", async (_what, cause) => {
    await found("Raft");
    cause();
    await pass(3);
    expect(budgets()).toEqual([false, false, false]);
  });

  it("give the pods of a new site time to wait for each other", async () => {
    applyAll();
    await pass(3);
    const spec = podSpec(sites[1]);
    const [odgm] = spec?.containers ?? [];
    expect(odgm?.env).toContainEqual({ name: "ODGM_STOP_WAIT_SECONDS", value: "270" });
    expect(spec?.terminationGracePeriodSeconds).toBe(300);
    expect(odgm?.livenessProbe?.terminationGracePeriodSeconds).toBe(30);
  });

  it("change running pods only once the generation has sites, and then for good", async () => {
    const grace = () => podSpec(sites[0])?.terminationGracePeriodSeconds;
    applyAll({ replicas: 1 });
    await pass(8);
    applyAll();
    await pass(2);
    expect(grace()).toBe(30);
    commit();
    await pass(3);
    expect(grace()).toBe(300);
    members.startedAtMs.clear();
    await pass(2);
    expect(grace()).toBe(300);
  });
});

describe("a revocation", () => {
  it.each<[string, Partial<OdgmCollectionSpec>, string, RegExp]>([
    ["suspended", { suspend: true }, "Ready", /Suspended/],
    ["refused by its plan", { collection: "shop.Order" }, "Stalled", /^True/],
    ["refused for a field", { assignments: [{ owners: [1] }] }, "Stalled", /^True Unsupported/],
  ])("reaches the Secret of a site that is %s", async (_how, fields, type, told) => {
    const [site] = sites;
    const secret = () => site.server.read(KINDS.Secret, { ...KEY, name: NAMES.tlsSecret });
    const bundle = () => secret()?.metadata.annotations?.[CERTIFICATE_ANNOTATIONS.bundle];
    await found("Mst");
    site.apply(specOf(0, fields));
    await pass(30, () => told.test(site.told(type)));
    const calls = [...site.calls];
    expect(bundle()).toBe("b");
    site.trust("revoked");
    await pass(30, () => bundle() === "revoked");
    expect(bundle()).toBe("revoked");
    expect(site.told(type)).toMatch(told);
    expect(site.calls).toEqual(calls);
  });
});

describe("a site over the stores of a deleted OdgmCollection", () => {
  async function deleted(type: ShardType = "Mst"): Promise<SiteCluster> {
    await found(type);
    const [, edge] = sites;
    edge.server.userDelete(COLLECTION, KEY);
    edge.stop(256);
    await pass(3);
    return edge;
  }

  it("serves once all other sites have confirmed it, and then also without them", async () => {
    const edge = await deleted();
    const hasZenoh = () => JSON.stringify(edge.server.readAll(KINDS.StatefulSet)).includes(":7447");
    members.cut.add(2);
    edge.apply(specOf(1, { zenohRouters: ["tcp/router:7447"] }));
    await pass(10);
    expect(edge.told("Ready")).toMatch(/^False Unconfirmed: .*confirmed by env-2/);
    expect([edge.status?.siteConfirmed, hasZenoh()]).toEqual([false, false]);
    members.cut.clear();
    await pass(5);
    members.cut.add(1);
    await pass(5);
    expect([edge.status?.siteConfirmed, hasZenoh()]).toEqual([true, true]);
  });

  it("names the missing confirmation while partitions do not serve", async () => {
    const edge = await deleted("Raft");
    members.cut.add(1);
    edge.apply(specOf(1));
    await pass(10);
    expect(edge.status?.partitions?.serving).toBe(0);
    expect(edge.told("DataReady")).toMatch(/^False Unconfirmed: .*confirmed by env-0, env-2/);
  });

  it.each([
    "claim record",
    "record claim",
    "silence claim record",
    "silence claim finalizer record",
    "record pod claim",
    "claim finalizer pod record",
  ])("stays unconfirmed while the old store exists, after: %s", async (order) => {
    const edge = await deleted();
    const { server } = edge;
    members.cut.add(1);
    edge.apply(specOf(1));
    await pass(5);
    const claim = { ...KEY, name: `data-${NAMES.statefulSet}-256` };
    const protect = (finalizers: readonly string[]) =>
      server.userPatch(KINDS.PersistentVolumeClaim, claim, { metadata: { finalizers } });
    protect(["kubernetes.io/pvc-protection"]);
    for (const step of order.split(" ")) {
      if (step === "claim") server.userDelete(KINDS.PersistentVolumeClaim, claim);
      if (step === "record") server.userDelete(KINDS.ConfigMap, { ...KEY, name: NAMES.identity });
      if (step === "finalizer") protect([]);
      if (step === "pod") edge.stop(256);
      if (step === "silence") members.startedAtMs.delete(256);
      await pass(3);
      expect([step, edge.status?.siteConfirmed]).toEqual([step, false]);
    }
  });

  it("reports that it retains them while it refuses its new number", async () => {
    const edge = await deleted();
    const group = { site: 3, members: [{ id: 4, environment: "env-1" }] };
    for (const partitions of [1, 2]) edge.apply(specOf(1, { group, partitions }));
    await pass(3);
    expect(edge.told("Stalled")).toMatch(/belong to site 1, which has left/);
    expect(edge.status?.retainedGeneration).toBe(2);
  });
});

it.each(["Retain", "Delete"] as const)(
  "a site that was suspended under %s reports its data as retained",
  async (policy) => {
    await found("Mst", { deletionPolicy: policy });
    sites[0].apply(specOf(0, { deletionPolicy: "Retain", suspend: true }));
    await pass(3);
    expect(sites[0].status?.retainedGeneration).toBe(2);
  },
);
