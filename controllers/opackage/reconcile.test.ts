// Tests the OPackage, ClassRuntime and OdgmCollection controllers together on a fake API server:
// from a user's change of a package down to Deployments, and back up to the package's status.

import { readFileSync } from "node:fs";
import { join } from "node:path";

import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";
import { parse } from "yaml";

import type { Condition, KindId } from "#api/meta/index.ts";
import {
  CLASS_RUNTIME,
  ENVIRONMENT,
  ODGM_COLLECTION,
  ODGM_GROUP,
  OPACKAGE,
  type ClassRuntime,
  type Environment,
  type OdgmCollection,
  type OPackage,
} from "#api/oaas/v1alpha1/index.ts";
import { classRuntimeController } from "#controllers/class-runtime/reconcile.ts";
import { environmentController } from "#controllers/environment/reconcile.ts";
import type { KubeObject, Live } from "#controllers/runtime/index.ts";
import { defineKind, KINDS, Manager } from "#controllers/runtime/index.ts";
import { FakeApiServer } from "#controllers/runtime/testing/fake-api-server.ts";
import { fakeWorld, settle } from "#controllers/runtime/testing/fake-clock.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { memoryLogger } from "#controllers/runtime/testing/memory-logger.ts";

import { opackageController } from "./reconcile.ts";

const PACKAGES = defineKind<OPackage>(OPACKAGE);
const RUNTIMES = defineKind<ClassRuntime>(CLASS_RUNTIME);
const COLLECTIONS = defineKind<OdgmCollection>(ODGM_COLLECTION);
const ENVIRONMENTS = defineKind<Environment>(ENVIRONMENT);

const quickstart = parse(
  readFileSync(join(import.meta.dirname, "testdata", "quickstart.yaml"), "utf8"),
) as OPackage;

function packageWith(spec: Partial<OPackage["spec"]>, name = "quickstart"): KubeObject {
  const { apiVersion, kind } = quickstart;
  return {
    apiVersion,
    kind,
    metadata: { namespace: "default", name },
    spec: { ...quickstart.spec, ...spec },
  } as KubeObject;
}

const key = (name: string) => ({ namespace: "default", name });

function start() {
  const world = fakeWorld();
  const kinds: readonly KindId[] = [
    OPACKAGE,
    CLASS_RUNTIME,
    ODGM_COLLECTION,
    ODGM_GROUP,
    ENVIRONMENT,
  ];
  const server = new FakeApiServer({ clock: world.clock, kinds });
  const logger = memoryLogger();
  const manager = new Manager({
    name: "oaas-operator",
    identity: "pod-0",
    cluster: server,
    logger,
    clock: world.clock,
    timers: world.clock,
    rng: seededRng(1),
    freezeObjects: true,
  });
  manager.add(opackageController({ clusterUid: "uid", client: manager.client }));
  manager.add(classRuntimeController({ systemNamespace: "oaas-system", runnerImage: "runner" }));
  manager.add(environmentController({ operatorVersion: "test" }));
  const stopping = new AbortController();
  const running = manager.run(stopping.signal);
  return {
    server,
    logger,
    /** Advances time until all work is done that needs no pod and no user. */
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

type World = ReturnType<typeof start>;

function conditionOf(
  object: { status?: unknown } | undefined,
  type: string,
): Condition | undefined {
  const status = object?.status as { conditions?: readonly Condition[] } | undefined;
  return status?.conditions?.find((condition) => condition.type === type);
}

function deploymentsOf(server: FakeApiServer): readonly Live<{ spec?: { replicas?: number } }>[] {
  return server.readAll(KINDS.Deployment);
}

function deploymentOf(server: FakeApiServer, fn: string) {
  const found = server
    .readAll(KINDS.Deployment)
    .find((one) => one.metadata.labels?.["oaas.io/function"] === fn);
  if (found === undefined) throw new Error(`no Deployment of ${fn}`);
  return found;
}

/** Writes the status that the kubelet and Kubernetes' own controllers would report. */
function makeReady(server: FakeApiServer): void {
  for (const { metadata, spec } of server.readAll(KINDS.Deployment)) {
    const count = spec?.replicas ?? 1;
    const status = {
      observedGeneration: metadata.generation,
      replicas: count,
      readyReplicas: count,
      availableReplicas: count,
      updatedReplicas: count,
    };
    const deploymentKey = { namespace: metadata.namespace ?? "", name: metadata.name };
    server.userPatch(KINDS.Deployment, deploymentKey, { status }, "status", "kcm");
  }
  for (const { metadata } of server.readAll(COLLECTIONS)) {
    const condition = {
      type: "DataReady",
      status: "True",
      reason: "Available",
      message: "4 of 4 partitions serve",
      lastTransitionTime: "2030-01-01T00:00:00Z",
    };
    const status = { observedGeneration: metadata.generation, conditions: [condition] };
    const collectionKey = { namespace: metadata.namespace ?? "", name: metadata.name };
    server.userPatch(COLLECTIONS, collectionKey, { status }, "status", "odgm");
  }
}

let world: World;

beforeEach(() => {
  world = start();
});

afterEach(async () => {
  await world.stop();
});

async function ready(): Promise<void> {
  world.server.userApply(OPACKAGE, packageWith({}));
  await world.settled();
  makeReady(world.server);
  await world.settled();
}

describe("quickstart", () => {
  it("becomes a runtime, its functions and a collection, and Ready only once they are", async () => {
    world.server.userApply(OPACKAGE, packageWith({}));
    await world.settled();
    const { server } = world;
    expect(server.readAll(RUNTIMES).map((r) => r.spec.class)).toEqual(["quickstart.Counter"]);
    expect(server.readAll(COLLECTIONS).map((c) => c.spec.collection)).toEqual([
      "quickstart.Counter",
    ]);
    expect(deploymentsOf(server).map((d) => d.spec?.replicas)).toEqual([2, 2, 2]);
    const waiting = conditionOf(server.read(PACKAGES, key("quickstart")), "Ready");
    expect(waiting).toMatchObject({ status: "False", reason: "WaitingForPods" });
    expect(waiting?.message).toContain("counter in default: function echo: 0 of 2 pods are ready");

    makeReady(server);
    await world.settled();
    const found = server.read(PACKAGES, key("quickstart"));
    expect(conditionOf(found, "Ready")).toMatchObject({ status: "True", reason: "Available" });
    expect(conditionOf(found, "Reconciling")).toBeUndefined();
    expect(found?.status?.deployments).toEqual([
      {
        name: "counter",
        condition: "Running",
        environments: ["default"],
        replicas: 1,
        partitions: 4,
        shardType: "Basic",
        plannedAvailability: "0.99",
        why: [
          "environments default: set in the deployment",
          "partitions 4: set in the deployment",
          "replicas 1: no requirement needs more",
          "shardType Basic: consistency None, 1 replica",
        ],
      },
    ]);
    expect(found?.status?.acceptedGeneration).toBe(found?.metadata.generation);
  });

  it("lists every class and every condition of a deployment for kubectl get", async () => {
    await ready();
    const { classes = [], deployments = [] } = quickstart.spec;
    const grown = packageWith({
      classes: [...classes, ...classes.map((one) => ({ ...one, name: "Other" }))],
      deployments: [
        ...deployments,
        ...deployments.map((one) => ({ ...one, name: "other", class: "Other" })),
      ],
    });
    world.server.userApply(OPACKAGE, grown);
    await world.settled();
    expect(world.server.read(PACKAGES, key("quickstart"))?.status).toMatchObject({
      classNames: "Counter,Other",
      deploymentConditions: "Running,Deploying",
    });
  });

  it("writes nothing more once it is ready", async () => {
    await ready();
    await world.settled();
    world.server.log.length = 0;
    await world.settled();
    expect(world.server.log.filter((request) => request.method !== "GET")).toEqual([]);
  });

  it.each(["Background", "Foreground"] as const)("goes whole when deleted: %s", async (how) => {
    await ready();
    world.server.userDelete(OPACKAGE, key("quickstart"), how);
    await world.settled();
    const { server } = world;
    expect(server.read(PACKAGES, key("quickstart"))).toBeUndefined();
    for (const kind of [RUNTIMES, COLLECTIONS, KINDS.Deployment, KINDS.Service]) {
      expect(server.readAll<object>(kind)).toEqual([]);
    }
  });
});

describe("drift", () => {
  it("of image, env and count is reverted, and a foreign label stays", async () => {
    await ready();
    const { server } = world;
    const before = deploymentOf(server, "echo");
    const deploymentKey = key(before.metadata.name);
    server.userApply(
      KINDS.Deployment,
      {
        apiVersion: "apps/v1",
        kind: "Deployment",
        metadata: { ...deploymentKey, labels: { "example.com/mine": "yes" } },
        spec: {
          replicas: 5,
          template: {
            spec: {
              containers: [
                { name: "function", image: "evil:1", env: [{ name: "OAAS_CLASS", value: "no" }] },
              ],
            },
          },
        },
      } as KubeObject,
      "someone",
    );
    await world.settled();
    const after = deploymentOf(server, "echo");
    const container = after.spec?.template.spec?.containers[0];
    expect(container?.image).toBe("oaas-operator.local/fn-echo:dev");
    expect(container?.env).toContainEqual({ name: "OAAS_CLASS", value: "quickstart.Counter" });
    expect(after.spec?.replicas).toBe(2);
    expect(after.metadata.labels?.["example.com/mine"]).toBe("yes");
  });

  it("of the count is left alone once an autoscaler is at work", async () => {
    const deployments = (quickstart.spec.deployments ?? []).map((deployment) => ({
      ...deployment,
      members: [{ id: 1, environment: "default", template: "Cloud" as const }],
    }));
    world.server.userApply(OPACKAGE, packageWith({ deployments }));
    await world.settled();
    const { name } = deploymentOf(world.server, "echo").metadata;
    world.server.userPatch(KINDS.Deployment, key(name), { spec: { replicas: 6 } }, "", "hpa");
    await world.settled();
    expect(deploymentOf(world.server, "echo").spec?.replicas).toBe(6);
  });
});

describe("edits", () => {
  it("a function removed from the package takes its objects and its route along", async () => {
    await ready();
    const keep = (one: { readonly name: string }): boolean => one.name !== "random";
    const classes = (quickstart.spec.classes ?? []).map((cls) => ({
      ...cls,
      functions: (cls.functions ?? []).filter(keep),
    }));
    const functions = (quickstart.spec.functions ?? []).filter(keep);
    world.server.userApply(OPACKAGE, packageWith({ classes, functions }));
    await world.settled();
    const { server } = world;
    const names = (kind: typeof KINDS.Deployment | typeof KINDS.Service) =>
      server.readAll<object>(kind).map((one) => one.metadata.labels?.["oaas.io/function"]);
    expect(names(KINDS.Deployment).toSorted()).toEqual(["counter", "echo"]);
    expect(names(KINDS.Service).toSorted()).toEqual(["counter", "echo"]);
    const [collection] = server.readAll(COLLECTIONS);
    expect(collection?.spec.routes?.map((route) => route.name)).toEqual(["echo", "counter"]);
  });

  it("an invalid package is Stalled with its paths, and what runs goes on", async () => {
    await ready();
    const before = world.server.readAll(KINDS.Deployment).map((d) => d.metadata.uid);
    const accepted = world.server.read(PACKAGES, key("quickstart"))?.status?.acceptedGeneration;
    world.server.userApply(OPACKAGE, packageWith({ functions: [] }));
    await world.settled();
    const found = world.server.read(PACKAGES, key("quickstart"));
    expect(conditionOf(found, "Stalled")).toMatchObject({ status: "True", reason: "Invalid" });
    expect(conditionOf(found, "Ready")?.message).toContain(
      "spec.classes[0].functions[0].name: there is no function echo in spec.functions",
    );
    expect(conditionOf(found, "Valid")).toMatchObject({ status: "False", reason: "Invalid" });
    expect(world.server.readAll(KINDS.Deployment).map((d) => d.metadata.uid)).toEqual(before);
    expect(found?.status?.acceptedGeneration).toBe(accepted);
    expect(found?.status?.observedGeneration).toBe(found?.metadata.generation);

    world.server.userApply(OPACKAGE, packageWith({}));
    await world.settled();
    const healed = world.server.read(PACKAGES, key("quickstart"));
    expect(conditionOf(healed, "Stalled")).toBeUndefined();
    expect(conditionOf(healed, "Ready")?.status).toBe("True");
  });

  it("a field that is not supported is Stalled Unsupported with its path", async () => {
    await ready();
    const assignments = [{ primary: 1, owners: [1], shardIds: [1] }];
    const deployments = (quickstart.spec.deployments ?? []).map((one) => ({ ...one, assignments }));
    world.server.userApply(OPACKAGE, packageWith({ deployments }));
    await world.settled();
    const found = world.server.read(PACKAGES, key("quickstart"));
    expect(conditionOf(found, "Stalled")).toMatchObject({
      reason: "Unsupported",
      message: expect.stringMatching(
        /^spec.deployments\[0\].assignments\[0\].shardIds: not supported/,
      ),
    });
    expect(conditionOf(found, "Planned")).toMatchObject({
      status: "False",
      reason: "Unsupported",
    });
    expect(world.server.readAll(RUNTIMES)[0]?.spec.collection).not.toHaveProperty("assignments");
  });

  it("a reference allows a subclass as long as some package declares it", async () => {
    const dependencies = [{ name: "people" }];
    const alone = { functions: [], deployments: [] };
    const references = [{ name: "owner", class: "people.Person" }];
    const classes = (quickstart.spec.classes ?? []).map((cls) => ({ ...cls, references }));
    const related = async (object: KubeObject) => {
      world.server.userApply(OPACKAGE, object);
      await world.settled();
      const [collection] = world.server.readAll(COLLECTIONS);
      return collection?.spec.resolvedClass?.relatedClasses?.map(({ name }) => name);
    };
    await related(packageWith({ ...alone, classes: [{ name: "Person" }] }, "people"));
    expect(await related(packageWith({ classes, dependencies }))).toEqual(["people.Person"]);
    const clerk = { name: "Clerk", parents: ["people.Person"] };
    const staff = packageWith({ ...alone, classes: [clerk], dependencies }, "staff");
    expect(await related(staff)).toEqual(["people.Person", "staff.Clerk"]);
    const emptied = packageWith({ ...alone, classes: [] }, "staff");
    expect(await related(emptied)).toEqual(["people.Person"]);
  });

  it.each([
    {
      child: "classruntimes",
      field: "spec.collection.partitioning",
      want: "spec.classes[0].partitioning",
    },
    { child: "odgmcollections", field: "spec.storage.size", want: "spec.classes[0].storage.size" },
  ])("what the API server refuses of $child is told at $want", async ({ child, field, want }) => {
    await ready();
    const cause = { field, message: "Invalid value: it cannot be changed" };
    world.server.intercept = (request) =>
      request.method === "PATCH" &&
      request.path.includes(`/${child}/`) &&
      !request.path.endsWith("/status")
        ? {
            kind: "answer",
            status: 422,
            body: {
              kind: "Status",
              apiVersion: "v1",
              status: "Failure",
              reason: "Invalid",
              code: 422,
              message: `${child} "x" is invalid: ${field}: ${cause.message}`,
              details: { causes: [cause] },
            },
          }
        : undefined;
    const classes = (quickstart.spec.classes ?? []).map((cls) => ({
      ...cls,
      partitioning: "Explicit" as const,
      storage: { size: "1Mi" },
    }));
    world.server.userApply(OPACKAGE, packageWith({ classes }));
    await world.settled();
    const found = world.server.read(PACKAGES, key("quickstart"));
    expect(conditionOf(found, "Stalled")?.message).toContain(`${want}: Invalid value`);
    expect(conditionOf(found, "Ready")?.status).toBe("False");
  });

  it("a suspended package is not touched, and goes on when it is resumed", async () => {
    await ready();
    const functions = (quickstart.spec.functions ?? []).map((fn) => ({ ...fn, timeoutMs: 1000 }));
    world.server.userApply(OPACKAGE, packageWith({ suspend: true, functions }));
    await world.settled();
    const found = world.server.read(PACKAGES, key("quickstart"));
    expect(conditionOf(found, "Ready")).toMatchObject({ status: "True", reason: "Suspended" });
    expect(world.server.readAll(RUNTIMES)[0]?.spec.functions?.[0]?.timeoutMs).toBeUndefined();
    world.server.userApply(OPACKAGE, packageWith({ functions }));
    await world.settled();
    expect(world.server.readAll(RUNTIMES)[0]?.spec.functions?.[0]?.timeoutMs).toBe(1000);
  });

  it("a deployment that leaves the package takes its runtime along", async () => {
    await ready();
    world.server.userApply(OPACKAGE, packageWith({ deployments: [] }));
    await world.settled();
    expect(world.server.readAll(RUNTIMES)).toEqual([]);
    expect(world.server.readAll(COLLECTIONS)).toEqual([]);
  });

  it("a disabled package keeps its collection, at rest, and no pods of functions", async () => {
    await ready();
    world.server.userApply(OPACKAGE, packageWith({ state: "Disabled" }));
    await world.settled();
    expect(world.server.readAll(KINDS.Deployment)).toEqual([]);
    expect(world.server.readAll(COLLECTIONS).map((c) => c.spec.nodes)).toEqual([0]);
    const found = world.server.read(PACKAGES, key("quickstart"));
    expect(conditionOf(found, "Ready")).toMatchObject({ status: "True", reason: "Disabled" });
  });
});

describe("trouble below", () => {
  it("code that lacks a migration stalls the package, which records the count", async () => {
    const { server } = world;
    const serve = async (migrations: number): Promise<OPackage | undefined> => {
      const classes = [{ name: "Counter", code: { source: `version ${migrations}` } }];
      server.userApply(OPACKAGE, packageWith({ classes, functions: [] }));
      await world.settled();
      const { metadata, spec } = deploymentOf(server, "Counter.code").spec?.template ?? {};
      const pod = { metadata: { ...key("code-0"), labels: metadata?.labels ?? {} }, spec };
      server.userApply(KINDS.Pod, { apiVersion: "v1", kind: "Pod", ...pod });
      const state = { terminated: { exitCode: 0, message: `methods f:::m${migrations}` } };
      const status = {
        conditions: [{ type: "Ready", status: "True" }],
        initContainerStatuses: [{ name: "check", state }],
      };
      server.userPatch(KINDS.Pod, key("code-0"), { status }, "status", "kubelet");
      await world.settled();
      makeReady(server);
      await world.settled();
      return server.read(PACKAGES, key("quickstart"));
    };
    expect(conditionOf(await serve(2), "Ready")?.status).toBe("True");
    const reverted = await serve(1);
    const reason = "MigrationsRemoved";
    const message = expect.stringMatching(/has 1 of the 2 migrations.*only append/);
    expect(conditionOf(reverted, "Ready")).toMatchObject({ status: "False", reason, message });
    expect(conditionOf(reverted, "Stalled")).toMatchObject({ reason });
    expect(reverted?.status?.classes).toMatchObject([{ name: "Counter", migrations: 2 }]);
    expect(conditionOf(await serve(2), "Ready")?.status).toBe("True");
  });

  it("an image that cannot be pulled shows in function, runtime and package", async () => {
    world.server.userApply(OPACKAGE, packageWith({}));
    await world.settled();
    const { metadata, spec } = deploymentOf(world.server, "echo");
    world.server.userApply(KINDS.Pod, {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { ...key("echo-0"), labels: spec?.template.metadata?.labels ?? {} },
      spec: spec?.template.spec,
    } as KubeObject);
    const waiting = { reason: "ImagePullBackOff", message: "Back-off pulling image" };
    const status = {
      containerStatuses: [
        {
          name: "function",
          image: "fn-echo:dev",
          imageID: "",
          ready: false,
          restartCount: 0,
          state: { waiting },
        },
      ],
    };
    world.server.userPatch(KINDS.Pod, key("echo-0"), { status }, "status", "kubelet");
    const { generation: observedGeneration } = metadata;
    const rollout = { observedGeneration, replicas: 1, updatedReplicas: 1 };
    const owner = key(metadata.name);
    world.server.userPatch(KINDS.Deployment, owner, { status: rollout }, "status", "kcm");
    await world.settled();
    const [runtime] = world.server.readAll(RUNTIMES);
    const echo = runtime?.status?.functions?.find((fn) => fn.name === "echo");
    expect(echo).toMatchObject({
      condition: "Down",
      reason: "ImagePullFailed",
      message: "image fn-echo:dev: Back-off pulling image",
    });
    expect(conditionOf(runtime, "FunctionsReady")?.reason).toBe("ImagePullFailed");
    const found = world.server.read(PACKAGES, key("quickstart"));
    expect(conditionOf(found, "Ready")).toMatchObject({
      status: "False",
      reason: "ImagePullFailed",
    });
    expect(conditionOf(found, "Stalled")).toMatchObject({ reason: "ImagePullFailed" });
    expect(found?.status?.deployments?.[0]).toMatchObject({
      condition: "Down",
      message: expect.stringContaining("function echo: image fn-echo:dev: Back-off"),
    });
    expect(metadata.name).toContain("echo");
  });

  it("an edit never writes back a count that an autoscaler has just changed", async () => {
    await ready();
    const { server } = world;
    const { name } = deploymentOf(server, "echo").metadata;
    const scaleTargetRef = { apiVersion: "apps/v1", kind: "Deployment", name };
    server.userApply(KINDS.HorizontalPodAutoscaler, {
      apiVersion: "autoscaling/v2",
      kind: "HorizontalPodAutoscaler",
      metadata: key("mine"),
      spec: { scaleTargetRef, minReplicas: 1, maxReplicas: 9 },
    } as KubeObject);
    await world.settled();
    server.holdWatches(KINDS.Deployment);
    server.userPatch(KINDS.Deployment, key(name), { spec: { replicas: 5 } }, undefined, "kcm");
    const functions = (quickstart.spec.functions ?? []).map((fn) => ({ ...fn, timeoutMs: 90_000 }));
    server.userApply(OPACKAGE, packageWith({ functions }));
    await world.settled();
    const seen = () => deploymentOf(server, "echo").spec;
    expect(seen()?.replicas).toBe(5);
    server.releaseWatches();
    await world.settled();
    expect(seen()?.replicas).toBe(5);
    expect(seen()?.template.spec?.terminationGracePeriodSeconds).toBeGreaterThan(90);
  });

  it("objects that cannot be had come before functions", async () => {
    await ready();
    const [collection] = world.server.readAll(COLLECTIONS);
    if (collection === undefined) throw new Error("no collection");
    const half = {
      type: "DataReady",
      status: "False",
      reason: "WaitingForPods",
      message: "2 of 4 partitions serve; 1 of 2 pods are ready",
      lastTransitionTime: "2030-01-01T00:00:00Z",
    };
    const status = {
      observedGeneration: collection.metadata.generation,
      assignmentGeneration: 1,
      partitions: { total: 4, serving: 2 },
      conditions: [half],
    };
    world.server.userPatch(COLLECTIONS, key(collection.metadata.name), { status }, "status", "o");
    const echo = deploymentOf(world.server, "echo");
    const fewer = { status: { ...echo.status, readyReplicas: 1, availableReplicas: 1 } };
    world.server.userPatch(KINDS.Deployment, key(echo.metadata.name), fewer, "status", "kcm");
    await world.settled();
    const found = world.server.read(PACKAGES, key("quickstart"));
    expect(conditionOf(found, "Ready")).toMatchObject({
      status: "False",
      reason: "WaitingForPods",
      message:
        "counter in default: 2 of 4 partitions serve; 1 of 2 pods are ready; " +
        "function echo: 1 of 2 pods are ready",
    });
    expect(found?.status?.deployments?.[0]?.condition).toBe("Down");
  });

  it("a package without deployments says that nothing runs", async () => {
    world.server.userApply(OPACKAGE, packageWith({ deployments: [] }));
    await world.settled();
    const found = world.server.read(PACKAGES, key("quickstart"));
    expect(conditionOf(found, "Ready")).toMatchObject({
      status: "True",
      reason: "NothingDeployed",
      message: expect.stringContaining("spec.deployments is empty: nothing runs"),
    });
  });

  it("a spec without deployments that is not in effect does not say that", async () => {
    await ready();
    world.server.userApply(OPACKAGE, packageWith({ deployments: [], suspend: true }));
    await world.settled();
    expect(conditionOf(world.server.read(PACKAGES, key("quickstart")), "Deployed")).toMatchObject({
      status: "False",
      message: "the spec is not in effect: 1 earlier deployment stayed",
    });
  });

  it("a stalled collection shows in the package, with paths of the package", async () => {
    await ready();
    const [collection] = world.server.readAll(COLLECTIONS);
    if (collection === undefined) throw new Error("no collection");
    const stalled = {
      type: "Stalled",
      status: "True",
      reason: "Unsupported",
      message: "spec.partitions: expansion is not supported yet",
      lastTransitionTime: "2030-01-01T00:00:00Z",
    };
    const problems = [
      { reason: "Unsupported", path: "spec.partitions", message: "expansion is not supported yet" },
    ];
    const status = {
      observedGeneration: collection.metadata.generation,
      conditions: [stalled],
      problems,
    };
    const collectionKey = key(collection.metadata.name);
    world.server.userPatch(COLLECTIONS, collectionKey, { status }, "status", "odgm");
    await world.settled();
    const found = world.server.read(PACKAGES, key("quickstart"));
    expect(conditionOf(found, "Stalled")?.reason).toBe("ChildStalled");
    expect(conditionOf(found, "Stalled")?.message).toContain(
      "Unsupported: spec.deployments[0].partitions: expansion is not supported yet",
    );
    expect(found?.status?.deployments?.[0]?.condition).toBe("Down");
  });

  it("a class that another runtime has claimed first is refused, and served when it is free", async () => {
    const rival: KubeObject = {
      apiVersion: "oaas.io/v1alpha1",
      kind: "ClassRuntime",
      metadata: { namespace: "default", name: "first" },
      spec: { class: "quickstart.Counter" },
    } as KubeObject;
    world.server.userApply(CLASS_RUNTIME, rival);
    await world.settled();
    world.server.userApply(OPACKAGE, packageWith({}));
    await world.settled();
    const found = world.server.read(PACKAGES, key("quickstart"));
    expect(conditionOf(found, "Stalled")?.message).toContain(
      "ClassNameConflict: spec.deployments[0].class: quickstart.Counter is claimed by " +
        "ClassRuntime default/first",
    );
    expect(deploymentsOf(world.server)).toEqual([]);
    world.server.userDelete(CLASS_RUNTIME, key("first"));
    await world.settled();
    expect(deploymentsOf(world.server)).toHaveLength(3);
  });
});

describe("packages that depend on each other", () => {
  const user = packageWith(
    {
      dependencies: [{ name: "quickstart" }],
      classes: [{ name: "Mine", parents: ["quickstart.Counter"] }],
      functions: [],
      deployments: [{ name: "mine", class: "Mine" }],
    },
    "user",
  );

  it("wait for what is missing and then go on", async () => {
    world.server.userApply(OPACKAGE, user);
    await world.settled();
    const waiting = world.server.read(PACKAGES, key("user"));
    expect(conditionOf(waiting, "Ready")).toMatchObject({
      status: "False",
      reason: "WaitingForDependency",
    });
    expect(conditionOf(waiting, "Stalled")).toBeUndefined();
    world.server.userApply(OPACKAGE, packageWith({}));
    await world.settled();
    const classes = world.server.readAll(RUNTIMES).map((r) => r.spec.class);
    expect(classes.toSorted()).toEqual(["quickstart.Counter", "user.Mine"]);
  });

  it("one that is used keeps serving until it is let go", async () => {
    await ready();
    world.server.userApply(OPACKAGE, user);
    await world.settled();
    world.server.userDelete(OPACKAGE, key("quickstart"));
    await world.settled();
    const held = world.server.read(PACKAGES, key("quickstart"));
    expect(conditionOf(held, "Ready")?.message).toContain("packages depend on it: user");
    expect(world.server.readAll(RUNTIMES).map((r) => r.spec.class)).toContain("quickstart.Counter");
    world.server.userDelete(OPACKAGE, key("user"));
    await world.settled();
    expect(world.server.readAll(PACKAGES)).toEqual([]);
    expect(world.server.readAll(RUNTIMES)).toEqual([]);
  });
});

describe("environments", () => {
  const node = (name: string, ready: "True" | "False"): KubeObject =>
    ({
      apiVersion: "v1",
      kind: "Node",
      metadata: { name, labels: { site: "one" } },
      status: {
        conditions: [{ type: "Ready", status: ready }],
        allocatable: { cpu: "2", memory: "4Gi" },
      },
    }) as KubeObject;

  it("tell their nodes and follow them", async () => {
    const { server } = world;
    server.userApply(ENVIRONMENT, {
      apiVersion: "oaas.io/v1alpha1",
      kind: "Environment",
      metadata: { name: "one" },
      spec: { nodeSelector: { site: "one" }, tier: "Edge" },
    } as KubeObject);
    server.userApply(KINDS.Node, node("n1", "True"));
    server.userPatch(KINDS.Node, { namespace: "", name: "n1" }, node("n1", "True"), "status");
    await world.settled();
    const found = server.read(ENVIRONMENTS, { namespace: "", name: "one" });
    expect(found?.status).toMatchObject({
      nodes: 1,
      readyNodes: 1,
      allocatable: { cpu: "2", memory: "4Gi" },
      availability: "0.99",
      availabilitySource: "Assumed",
      operator: { version: "test" },
      defaultTemplate: "Edge",
    });
    expect(conditionOf(found, "Ready")?.status).toBe("True");
    server.userPatch(KINDS.Node, { namespace: "", name: "n1" }, node("n1", "False"), "status");
    await world.settled();
    const down = server.read(ENVIRONMENTS, { namespace: "", name: "one" });
    expect(conditionOf(down, "Ready")).toMatchObject({
      status: "False",
      message: "none of 1 nodes is ready",
    });
  });

  it("in another cluster are refused with the path", async () => {
    world.server.userApply(ENVIRONMENT, {
      apiVersion: "oaas.io/v1alpha1",
      kind: "Environment",
      metadata: { name: "far" },
      spec: { kubeconfigSecretRef: { name: "far" } },
    } as KubeObject);
    await world.settled();
    const found = world.server.read(ENVIRONMENTS, { namespace: "", name: "far" });
    expect(conditionOf(found, "Stalled")).toMatchObject({
      reason: "Unsupported",
      message: expect.stringMatching(/^spec.kubeconfigSecretRef: not supported: .* --sites/),
    });
  });
});

describe("the copies of the data", () => {
  /** Adds to the status of the collection, and returns the package's status. */
  async function reported(copies: string, ...more: readonly Partial<Condition>[]) {
    const { server } = world;
    for (const { metadata, status } of server.readAll(COLLECTIONS)) {
      const dataReady = conditionOf({ status }, "DataReady");
      const conditions = [dataReady, ...more.map((one) => ({ ...dataReady, ...one }))];
      server.userPatch(
        COLLECTIONS,
        key(metadata.name),
        { status: { copies, conditions } },
        "status",
        "odgm",
      );
    }
    await world.settled();
    return server.read(PACKAGES, key("quickstart"));
  }

  async function convert(): Promise<void> {
    const deployments = (quickstart.spec.deployments ?? []).map((one) => ({
      ...one,
      shardType: "Raft" as const,
      replicas: 3,
    }));
    world.server.userApply(OPACKAGE, packageWith({ deployments }));
    await world.settled();
  }

  beforeEach(ready);

  it("are unknown after an edit until the collection reports on it", async () => {
    const whole = await reported("1/1", { type: "FullyReplicated" });
    expect(conditionOf(whole, "FullyReplicated")?.status).toBe("True");
    expect(whole?.status?.deployments?.[0]?.achievedAvailability).toBe("0.99");
    await convert();
    const edited = world.server.read(PACKAGES, key("quickstart"));
    expect(conditionOf(edited, "FullyReplicated")?.status).toBe("Unknown");
    expect(edited?.status?.deployments?.[0]?.achievedAvailability).toBeUndefined();
  });

  it("are reported with the cause while a quota holds up a conversion", async () => {
    await convert();
    makeReady(world.server);
    const cause = { reason: "QuotaExceeded", message: "exceeded quota: team" };
    const found = await reported(
      "1/3",
      { type: "FullyReplicated", status: "False", ...cause },
      { type: "Converting", ...cause },
    );
    expect(conditionOf(found, "Ready")).toMatchObject({
      status: "True",
      message: "1 deployment serving, with fewer copies than planned",
    });
    expect(conditionOf(found, "FullyReplicated")).toMatchObject({
      status: "False",
      reason: "QuotaExceeded",
      message: "class quickstart.Counter has 1 of 3 copies: exceeded quota: team",
    });
    expect(conditionOf(found, "Converting")).toMatchObject({
      status: "True",
      reason: "QuotaExceeded",
      message:
        "class quickstart.Counter is being converted from Basic to Raft, which cannot be undone, " +
        "and has 1 of 3 copies: exceeded quota: team",
    });
    const [deployment] = found?.status?.deployments ?? [];
    expect(deployment).toMatchObject({
      replicas: 3,
      copies: "1/3",
      plannedAvailability: "0.999702",
    });
    expect(deployment?.achievedAvailability).toBeUndefined();

    const done = await reported("3/3", { type: "FullyReplicated" }, { type: "ReplicasApart" });
    expect(conditionOf(done, "Converting")).toBeUndefined();
    expect(done?.status?.deployments?.[0]?.achievedAvailability).toBe("0.999702");
  });

  it("achieve no availability while they share a node", async () => {
    await convert();
    makeReady(world.server);
    const whole = { type: "FullyReplicated" };
    expect(conditionOf(await reported("3/3", whole), "ReplicasApart")?.status).toBe("Unknown");
    for (const { metadata } of world.server.readAll(COLLECTIONS)) {
      const status = { survives: "Pod" };
      world.server.userPatch(COLLECTIONS, key(metadata.name), { status }, "status", "odgm");
    }
    const shared = { type: "ReplicasApart", reason: "SharedNode", message: "see node a" };
    const found = await reported("3/3", whole, { ...shared, status: "False" });
    expect(conditionOf(found, "Ready")?.message).toBe("1 deployment as wanted");
    expect(conditionOf(found, "FullyReplicated")).toMatchObject({
      status: "True",
      message: expect.stringContaining("but they are not apart"),
    });
    expect(conditionOf(found, "ReplicasApart")).toMatchObject({
      status: "False",
      message: "class quickstart.Counter: see node a",
    });
    expect(found?.status).toMatchObject({ survives: "Pod", deployments: [{ survives: "Pod" }] });
    for (const one of [found, await reported("3/3", whole, shared)]) {
      expect(one?.status?.deployments?.[0]).not.toHaveProperty("achievedAvailability");
    }
  });
});

describe("an edit of a running class with code", () => {
  let world: World;
  const cart = { name: "Cart", code: { source: "export default class {}" } };
  const written = { name: "cart", class: "Cart" };
  const commit = async (spec: OPackage["spec"]) => {
    world.server.userApply(OPACKAGE, { ...packageWith({}, "shop"), spec } as KubeObject);
    await world.settled();
    return world.server.read(PACKAGES, key("shop"));
  };
  const notes = () =>
    world.server
      .readAll(KINDS.Event)
      .filter(({ reason }) => reason === "ImplicitDeployment")
      .map(({ note }) => note);

  beforeEach(() => {
    world = start();
  });
  afterEach(async () => world.stop());

  it("shows an implicit deployment, without an Event if it replaces none", async () => {
    const { status } = (await commit({ classes: [cart] })) ?? {};
    expect(status?.deployments).toMatchObject([{ name: "cart", implicit: true }]);
    expect(notes()).toEqual([]);
  });

  it("reports a removed deployment that goes on, once the removal is applied", async () => {
    await commit({ classes: [cart], deployments: [written] });
    const held = await commit({ classes: [cart], suspend: true });
    expect([held?.status?.deployments?.[0]?.implicit, notes()]).toEqual([false, []]);
    const applied = await commit({ classes: [cart] });
    expect(applied?.status?.deployments?.[0]?.implicit).toBe(true);
    expect(notes()).toEqual([
      expect.stringContaining("deployment cart was removed, but class Cart"),
    ]);
  });

  it("refuses another class under the same deployment in the package's terms", async () => {
    await commit({ classes: [cart], deployments: [written] });
    const renamed = await commit({
      classes: [{ ...cart, name: "Basket" }],
      deployments: [{ ...written, class: "Basket" }],
    });
    expect(conditionOf(renamed, "Stalled")?.message).toBe(
      "spec.deployments[0].class: deployment cart runs shop.Cart, and its class cannot change: " +
        "undo this, or deploy shop.Basket under another name, where it starts empty; removing " +
        "cart erases its objects under deletionPolicy Delete",
    );
  });
});

describe("the scratch volumes of a class", () => {
  const SAFE = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes";
  let world: World;
  const commit = async (source: string, pods?: OPackage["spec"]["pods"]) => {
    const spec = { classes: [{ name: "Cart", code: { source } }], ...(pods && { pods }) };
    world.server.userApply(OPACKAGE, { ...packageWith({}, "shop"), spec } as KubeObject);
    await world.settled();
  };
  const deployment = () => world.server.readAll(KINDS.Deployment)[0];
  const listed = () => deployment()?.spec?.template.metadata?.annotations?.[SAFE];

  beforeEach(() => {
    world = start();
  });
  afterEach(async () => world.stop());

  it("are listed for Cluster Autoscaler after the user's own", async () => {
    await commit("// 1", { annotations: { [SAFE]: "cache" } });
    expect(listed()).toBe("cache,oaas-compiled,oaas-tmp");
  });

  it("are listed in the template of an older operator only with its next change", async () => {
    await commit("// 1");
    const annotations = { [SAFE]: null };
    const older = { spec: { template: { metadata: { annotations } } } };
    world.server.userPatch(KINDS.Deployment, key(deployment()?.metadata.name ?? ""), older);
    await world.settled();
    expect(listed()).toBeUndefined();
    await commit("// 2");
    expect(listed()).toBe("oaas-compiled,oaas-tmp");
  });
});
