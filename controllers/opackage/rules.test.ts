// Rules from the package down to collections and function pods, and their status back up: the
// package and runtime controllers on a fake API server. The test plays members, pods and gateways.

import { readFileSync } from "node:fs";
import { join } from "node:path";

import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";
import { parse } from "yaml";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type { Condition } from "#api/meta/index.ts";
import type { OPackage, OPackageClass, OPackageSpec } from "#api/oaas/v1alpha1/index.ts";
import {
  CLASS_RUNTIME,
  ENVIRONMENT,
  ODGM_COLLECTION,
  ODGM_GROUP,
  OPACKAGE,
} from "#api/oaas/v1alpha1/index.ts";
import { accessOf, rulesDigest } from "#api/workload/oaas/access/class-access.ts";
import { parseFunctionEnv } from "#api/workload/oaas/programs/function.ts";
import { COLLECTIONS, RUNTIMES } from "#controllers/class-runtime/observe.ts";
import type { SeenGateway } from "#controllers/class-runtime/plan/observed.ts";
import { classRuntimeController } from "#controllers/class-runtime/reconcile.ts";
import { computeKstatus } from "#controllers/runtime/conditions/kstatus.ts";
import { KINDS, Manager, type KubeObject, type ObjectKey } from "#controllers/runtime/index.ts";
import { FakeApiServer } from "#controllers/runtime/testing/fake-api-server.ts";
import { fakeWorld, settle } from "#controllers/runtime/testing/fake-clock.ts";
import { memoryLogger } from "#controllers/runtime/testing/memory-logger.ts";

import { PACKAGES } from "./observe.ts";
import { opackageController } from "./reconcile.ts";

const bank = parse(
  readFileSync(join(import.meta.dirname, "testdata", "rules.yaml"), "utf8"),
) as OPackage;
const { functions = [], deployments = [] } = bank.spec;
const ACCOUNT: OPackageClass = { ...bank.spec.classes?.[0], name: "Account" };
const OPEN_ACCOUNT = { name: "Account", functions: [{ name: "refund" }, { name: "rate" }] };
const OPEN: OPackageSpec = { functions, deployments, classes: [OPEN_ACCOUNT] };
const TYPO: OPackageSpec = {
  ...bank.spec,
  classes: [{ ...ACCOUNT, allow: { call: "caler.id == object.id" } }],
};
const REVOKED: OPackageSpec = { ...bank.spec, apiKeys: [] };

let server: FakeApiServer;
let clock: ReturnType<typeof fakeWorld>["clock"];
let stop: () => Promise<void>;
let outside: { bundle: string | undefined; gateways: readonly SeenGateway[] };
let wake: (key: ObjectKey) => void;

beforeEach(() => {
  ({ clock } = fakeWorld());
  const kinds = [OPACKAGE, CLASS_RUNTIME, ODGM_COLLECTION, ODGM_GROUP, ENVIRONMENT];
  server = new FakeApiServer({ clock, kinds });
  outside = { bundle: "first CA", gateways: [{ name: "g", digests: new Set() }] };
  const manager = new Manager({
    name: "oaas-operator",
    identity: "pod-0",
    cluster: server,
    logger: memoryLogger(),
    clock,
    timers: clock,
    rng: seededRng(1),
    freezeObjects: true,
  });
  manager.add(opackageController({ clusterUid: "uid", client: manager.client }));
  manager.add(
    classRuntimeController({ systemNamespace: "oaas-system" }, undefined, {
      clusterUid: "uid",
      caBundle: () => outside.bundle,
      gateways: () => outside.gateways,
      start: (given) => {
        wake = given;
        return () => undefined;
      },
    }),
  );
  const stopping = new AbortController();
  const running = manager.run(stopping.signal);
  stop = async () => {
    stopping.abort();
    for (let turn = 0; turn < 40; turn += 1) {
      await settle();
      await clock.advance(1_000);
    }
    await running;
  };
});

afterEach(() => stop());

const keyOf = ({ name }: { readonly name: string }): ObjectKey => ({ namespace: "default", name });

async function apply(spec: OPackageSpec, name = "bank"): Promise<void> {
  const object = { ...bank, metadata: { namespace: "default", name }, spec };
  server.userApply(OPACKAGE, object);
  await clock.advance(20_000);
}

async function applyEnvironment(spec: object): Promise<void> {
  const { apiVersion } = bank;
  const object = { apiVersion, kind: "Environment", metadata: { name: "default" }, spec };
  server.userApply(ENVIRONMENT, object);
  await clock.advance(20_000);
}

function condition(type: string, name = "bank"): Condition | undefined {
  const found = server.read(PACKAGES, keyOf({ name }));
  return found?.status?.conditions?.find((one) => one.type === type);
}

/** Deployments and collections report that they serve; `members` is the state of their rules. */
async function run(members: "Pending" | "Protected" = "Protected"): Promise<void> {
  for (const { metadata } of server.readAll(KINDS.Deployment)) {
    const count = server.read(KINDS.Deployment, keyOf(metadata))?.spec?.replicas;
    const counts = { replicas: count, readyReplicas: count, availableReplicas: count };
    const status = { observedGeneration: metadata.generation, updatedReplicas: count, ...counts };
    server.userPatch(KINDS.Deployment, keyOf(metadata), { status }, "status", "kcm");
  }
  for (const { metadata } of server.readAll(COLLECTIONS)) {
    const common = { message: "member 0", lastTransitionTime: "2030-01-01T00:00:00Z" };
    const rules = members === "Protected" ? "True" : "False";
    const conditions = [
      { ...common, type: "DataReady", status: "True", reason: "Available" },
      { ...common, type: "Protected", status: rules, reason: members },
    ];
    const status = { observedGeneration: metadata.generation, conditions, objectIds: "Folded" };
    server.userPatch(COLLECTIONS, keyOf(metadata), { status }, "status", "odgm");
  }
  await clock.advance(20_000);
}

async function tell(news: Partial<typeof outside>): Promise<void> {
  outside = { ...outside, ...news };
  for (const { metadata } of server.readAll(RUNTIMES)) wake(keyOf(metadata));
  await clock.advance(20_000);
}

/** Gives the fake gateway the rules that the collections have. */
async function route(): Promise<void> {
  const digests = server
    .readAll(COLLECTIONS)
    .flatMap(
      ({ spec }) => rulesDigest("default", spec.collection, accessOf(spec.resolvedClass)) ?? [],
    );
  await tell({ gateways: [{ name: "g", digests: new Set(digests) }] });
}

async function protect(): Promise<void> {
  await apply(bank.spec);
  await run();
  await route();
}

const collectionClass = () => server.readAll(COLLECTIONS)[0]?.spec.resolvedClass;
const template = () => server.readAll(KINDS.Deployment)[0]?.spec?.template;
const bundles = () => server.readAll(KINDS.ConfigMap).map(({ data }) => data);
const kstatus = () => computeKstatus(server.readAll(PACKAGES)[0] ?? { metadata: {} });

describe("an open package", () => {
  it("is Ready, and says that it is open and how to close it", async () => {
    await apply(OPEN);
    await run();
    expect(condition("Ready")?.status).toBe("True");
    expect(kstatus()).toBe("Current");
    expect(condition("Protected")).toMatchObject({ status: "False", reason: "Open" });
    expect(condition("Protected")?.message).toMatch(/everyone who reaches.*write.*add allow/);
    expect(collectionClass()).not.toHaveProperty("callers");
    expect(bundles()).toEqual([]);
  });

  it("stays Open if its first rules have a typo, and says so", async () => {
    await apply(OPEN);
    await apply(TYPO);
    expect(condition("Ready")?.message).toMatch(/^spec.classes\[0\].allow.call: .*caler/);
    expect(condition("Protected")?.reason).toBe("Open");
    expect(condition("Protected")?.message).toMatch(/not in force.*bank.Account is still open/);
  });
});

describe("a package with rules", () => {
  it("gives them to its collection, and the CA and signers to its function pods", async () => {
    await apply(bank.spec);
    const [collection] = server.readAll(COLLECTIONS);
    const { origins, apiKeys, rateLimit, audit } = bank.spec;
    const callers = { origins, apiKeys, rateLimit, audit };
    expect(collectionClass()).toMatchObject({ allow: ACCOUNT.allow, callers });
    expect(collection?.spec.routes?.map(({ external }) => external)).toEqual([undefined, true]);
    const env = template()?.spec?.containers[0]?.env ?? [];
    const parsed = parseFunctionEnv(Object.fromEntries(env.map((one) => [one.name, one.value])));
    const signers = [
      "spiffe://uid/ns/oaas-system/gateway",
      `spiffe://uid/ns/default/odgm/${collection?.metadata.name}`,
    ];
    const trust = { namespace: "default", caFile: "/var/run/oaas/caller-ca/ca.crt", signers };
    expect(parsed).toMatchObject({ config: { trust } });
    const [map] = server.readAll(KINDS.ConfigMap);
    expect(template()?.spec?.volumes?.at(-1)?.configMap?.name).toBe(map?.metadata.name);
    const [policy] = server.readAll(KINDS.NetworkPolicy);
    expect(policy?.spec?.ingress?.[0]?.from?.[0]?.podSelector?.matchLabels).toEqual({
      "app.kubernetes.io/component": "odgm",
      "app.kubernetes.io/instance": collection?.metadata.name,
    });
  });

  it("restarts no pod for a new CA, rule or key", async () => {
    await protect();
    const before = template();
    await tell({ bundle: undefined });
    expect(bundles()).toEqual([{ "ca.crt": "first CA" }]);
    await tell({ bundle: "second CA" });
    await apply({ ...REVOKED, classes: [{ ...ACCOUNT, allow: { call: "false" } }] });
    expect(collectionClass()?.allow).toEqual({ call: "false" });
    expect(bundles()).toEqual([{ "ca.crt": "second CA" }]);
    expect(template()).toEqual(before);
  });

  it("is Protected and Ready only once members, function pods and gateways have them", async () => {
    await apply(OPEN);
    const metadata = { namespace: "default", name: "old", labels: template()?.metadata?.labels };
    const pod = { apiVersion: "v1", kind: "Pod", metadata, spec: template()?.spec };
    server.userApply(KINDS.Pod, pod as KubeObject);
    await apply(bank.spec);
    const expectPending = (message: string): void => {
      expect(condition("Protected")).toMatchObject({ status: "False", reason: "Pending" });
      expect(condition("Protected")?.message).toContain(message);
      expect(condition("Ready")?.message).toContain(message);
      expect(kstatus()).toBe("InProgress");
    };
    await run("Pending");
    expectPending("member 0");
    await run();
    expectPending("pod old does not verify its callers");
    server.userDelete(KINDS.Pod, keyOf(metadata));
    await clock.advance(20_000);
    expectPending("gateway g does not have the present rules");
    await tell({ gateways: [{ name: "g", digests: undefined }] });
    expectPending("gateway g does not report");
    await route();
    expect(condition("Protected")).toMatchObject({ status: "True", reason: "Protected" });
    expect(kstatus()).toBe("Current");
  });

  it("stays Protected while a gateway starts, but not once one reports other rules", async () => {
    await protect();
    await tell({ gateways: [{ name: "new", digests: undefined }] });
    expect(condition("Protected")?.reason).toBe("Protected");
    await tell({ gateways: [{ name: "new", digests: new Set() }] });
    expect(condition("Protected")?.reason).toBe("Pending");
  });

  it("is Pending until the gateways have dropped a revoked key", async () => {
    await protect();
    await apply(REVOKED);
    await run();
    expect([condition("Protected")?.reason, condition("Ready")?.status]).toEqual([
      "Pending",
      "False",
    ]);
    await route();
    expect(condition("Protected")?.reason).toBe("Protected");
  });

  it("keeps its last accepted rules after an invalid edit", async () => {
    await protect();
    await apply(TYPO);
    expect(collectionClass()?.allow).toEqual(ACCOUNT.allow);
    expect(condition("Protected")?.reason).toBe("Pending");
    expect(condition("Protected")?.message).toContain("keeps its last accepted rules");
  });

  it("is not Ready while it is suspended with a key that gateways still accept", async () => {
    await protect();
    await apply({ ...bank.spec, suspend: true });
    expect(condition("Ready")).toMatchObject({ status: "True", reason: "Suspended" });
    await apply({ ...REVOKED, suspend: true });
    expect(condition("Ready")).toMatchObject({ status: "False", reason: "Suspended" });
    expect(condition("Ready")?.message).toContain("keeps its last accepted rules and keys");
  });

  it("is not Ready while it is suspended with its first rules", async () => {
    await apply(OPEN);
    await run();
    await apply({ ...bank.spec, suspend: true });
    expect(condition("Ready")?.status).toBe("False");
  });

  it("is not Protected while another package runs its class without the present rules", async () => {
    const library = { ...bank.spec, deployments: [] };
    const own = [{ name: "account", class: "bank.Account" }];
    const shop = { dependencies: [{ name: "bank" }], deployments: own };
    const state = () => [condition("Protected")?.reason, condition("Ready")?.status];
    await apply({ ...OPEN, deployments: [] });
    // The open class Cart makes shop invalid as soon as bank.Account has rules.
    await apply({ ...shop, classes: [{ name: "Cart" }] }, "shop");
    await apply(library);
    expect(collectionClass()?.allow).toBeUndefined();
    expect(state()).toEqual(["Pending", "False"]);
    expect(condition("Protected")?.message).toMatch(/^OPackage shop: bank.Account is still open/);
    await apply(shop, "shop");
    await run();
    await route();
    expect(state()).toEqual(["Protected", "True"]);
    await apply({ ...shop, suspend: true }, "shop");
    await apply({ ...library, classes: [{ ...ACCOUNT, allow: {} }] });
    expect(state()).toEqual(["Pending", "False"]);
  });

  it("warns of Folded ids and of Zenoh", async () => {
    await protect();
    expect(condition("RulesWarning")).toMatchObject({ status: "True", reason: "FoldedIds" });
    await applyEnvironment({ zenohRouters: ["zenoh:7447"] });
    await apply({ ...bank.spec, classes: [{ ...ACCOUNT, allow: { call: "true" } }] });
    expect(condition("RulesWarning")?.reason).toBe("ZenohNotServed");
  });

  it("passes them on to a subclass in another package, also for an overridden function", async () => {
    await apply({ ...bank.spec, deployments: [] });
    const override = { name: "refund", function: "bank/rate" };
    const classes = [{ name: "Savings", parents: ["bank.Account"], functions: [override] }];
    const own = [{ name: "savings", class: "Savings" }];
    await apply({ dependencies: [{ name: "bank" }], classes, deployments: own }, "shop");
    expect(collectionClass()?.allow).toEqual(ACCOUNT.allow);
    expect(collectionClass()?.functions?.[0]?.allow).toBe('caller.id == "key:billing"');
    expect(collectionClass()).not.toHaveProperty("callers");
  });

  it("is not Protected beside an open runtime of the same package, which is refused", async () => {
    await protect();
    const metadata = { namespace: "default", name: "back" };
    const { apiVersion } = bank;
    const back = { apiVersion, kind: "ClassRuntime", metadata, spec: { class: "bank.Back" } };
    server.userApply(CLASS_RUNTIME, back);
    await clock.advance(20_000);
    const problems = server.read(RUNTIMES, metadata)?.status?.problems;
    expect(problems).toMatchObject([{ path: "spec.resolvedClass.allow" }]);
    expect(server.readAll(COLLECTIONS)).toHaveLength(1);
    expect(condition("Protected")?.message).toContain("ClassRuntime back of the same package");
    server.userDelete(RUNTIMES, metadata);
    await clock.advance(20_000);
    expect(condition("Protected")?.reason).toBe("Protected");
  });

  it("can be opened again", async () => {
    await apply(OPEN);
    const before = template();
    await protect();
    await apply(OPEN);
    await run();
    expect([template(), bundles(), kstatus()]).toEqual([before, [], "Current"]);
  });
});

describe("validation", () => {
  const key = { name: "a", sha256: "0".repeat(64) };
  const withRule = { name: "Account", functions: [{ name: "refund", allow: "true" }] };
  const foreign = {
    dependencies: [{ name: "base" }],
    deployments: [...deployments, { name: "log", class: "base.Log" }],
  };

  it.each<[string, OPackageSpec]>([
    [
      "spec.classes[1].allow: bank.Account has rules",
      { ...bank.spec, classes: [ACCOUNT, { name: "Log" }] },
    ],
    ["spec.deployments[1].class: bank.Account has rules", { ...bank.spec, ...foreign }],
    [
      "spec.classes[0].functions[0].allow: a function's rule needs",
      { ...OPEN, classes: [withRule] },
    ],
    [
      "spec.classes[0].allow.read: its type is string",
      { ...OPEN, classes: [{ name: "Account", allow: { read: "caller.id" } }] },
    ],
    ["spec.apiKeys: has no effect without rules", { ...OPEN, apiKeys: [key] }],
    ["spec.audit: has no effect without rules", { ...OPEN, audit: "All" }],
    ["spec.apiKeys[1].sha256: key a has", { ...bank.spec, apiKeys: [key, { ...key, name: "b" }] }],
    [
      "spec.origins[1]: browsers omit the default port; write https://a",
      { ...OPEN, origins: ["https://a:80", "https://a:443"] },
    ],
  ])("%s", async (message, spec) => {
    await apply({ classes: [{ name: "Log" }] }, "base");
    await apply(spec);
    expect(condition("Valid")?.message.slice(0, message.length)).toBe(message);
    expect(server.readAll(RUNTIMES)).toEqual([]);
  });
});

describe("an Environment that requires rules", () => {
  it("refuses an open package and its runtime, and leaves running what runs", async () => {
    await apply(OPEN);
    await applyEnvironment({ requireRules: true });
    expect(condition("Stalled")?.message).toMatch(
      /^spec.classes\[0\].allow: Environment default requires rules.*already runs/,
    );
    const [runtime] = server.readAll(RUNTIMES);
    expect(runtime?.status?.problems).toMatchObject([{ path: "spec.resolvedClass.allow" }]);
    expect(server.readAll(KINDS.Deployment)).toHaveLength(1);
    await apply({ ...OPEN, state: "Disabled" });
    expect(server.readAll(KINDS.Deployment)).toEqual([]);
    await protect();
    expect(kstatus()).toBe("Current");
  });

  it("does not let a package drop its rules", async () => {
    await applyEnvironment({ requireRules: true });
    await protect();
    await apply(OPEN);
    expect(collectionClass()?.allow).toEqual(ACCOUNT.allow);
    expect(condition("Protected")?.message).toContain("keeps its last accepted rules");
  });
});

describe("the column DEPLOYMENTS of a refused package", () => {
  const column = () => server.readAll(PACKAGES)[0]?.status?.deploymentConditions;

  it.each<[string, OPackageSpec]>([
    ["loses its class", { ...OPEN, classes: [] }],
    ["is disabled", { ...TYPO, state: "Disabled" }],
    ["drops its deployment", { ...TYPO, deployments: [] }],
  ])("is Running after an invalid edit in which it %s", async (_name, spec) => {
    await apply(OPEN);
    await run();
    await apply(spec);
    expect([condition("Valid")?.status, column()]).toEqual(["False", "Running"]);
  });

  it("is Running under requireRules, and Down once it is disabled", async () => {
    await apply(OPEN);
    await run();
    await applyEnvironment({ requireRules: true });
    expect([condition("Ready")?.status, column()]).toEqual(["False", "Running"]);
    await apply({ ...OPEN, state: "Disabled" });
    await apply(OPEN);
    expect([condition("Ready")?.status, column()]).toEqual(["False", "Down"]);
  });
});
