// Functions with `provision.knative` and `scale.concurrency`, on a fake API server. The test plays
// the controllers of Knative and of Deployments.

import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";

import { LABELS } from "#api/meta/index.ts";
import type { ClassRuntimeSpec, KnativeProvision } from "#api/oaas/v1alpha1/index.ts";
import { CLASS_RUNTIME, ENVIRONMENT, ODGM_COLLECTION } from "#api/oaas/v1alpha1/index.ts";
import { keyOf, KINDS, Manager, type Kind, type KubeObject } from "#controllers/runtime/index.ts";
import {
  FakeApiServer,
  fakeWorld,
  memoryLogger,
  seededRng,
  settle,
} from "#controllers/runtime/testing/index.ts";

import { COLLECTIONS, ENVIRONMENTS, KNATIVE_SERVICES, RUNTIMES } from "./observe.ts";
import { classRuntimeController } from "./reconcile.ts";
import { rollOut } from "./testing/bundles.ts";

const KEY = { namespace: "default", name: "cart" };
/** A time longer than a former workload is kept. */
const DRAINED_MS = 120_000;

let server: FakeApiServer;
let advance: (ms?: number) => Promise<void>;
let stop: () => Promise<void>;

beforeEach(() => {
  const { clock } = fakeWorld();
  const kinds = [CLASS_RUNTIME, ODGM_COLLECTION, ENVIRONMENT, KNATIVE_SERVICES];
  server = new FakeApiServer({ clock, kinds });
  const parts = {
    cluster: server,
    logger: memoryLogger(),
    clock,
    timers: clock,
    rng: seededRng(1),
  };
  const manager = new Manager({ name: "operator", identity: "0", freezeObjects: true, ...parts });
  manager.add(classRuntimeController({ systemNamespace: "oaas-system" }));
  const stopping = new AbortController();
  const running = manager.run(stopping.signal);
  advance = (ms = 5_000) => clock.advance(ms);
  stop = async () => {
    stopping.abort();
    for (let turn = 0; turn < 10; turn += 1) await settle().then(() => clock.advance(5_000));
    await running;
  };
});
afterEach(() => stop());

async function deploy(
  knative: Partial<KnativeProvision> = {},
  more: Partial<ClassRuntimeSpec> = {},
): Promise<void> {
  const functions = [{ name: "f", provision: { knative: { image: "f:1", ...knative } } }];
  const spec = { class: "shop.Cart", templateHint: "Knative", addons: [], functions, ...more };
  const runtime = { apiVersion: "oaas.io/v1alpha1", kind: "ClassRuntime", metadata: KEY, spec };
  server.userApply(RUNTIMES, runtime);
  await advance();
}

/** Writes the conditions of the only object of this kind, as its controller would. */
async function report(kind: Kind, ...conditions: readonly object[]): Promise<void> {
  const [object] = server.readAll(kind);
  const status = { observedGeneration: object?.metadata.generation, conditions };
  server.userPatch(kind, keyOf(object ?? {}), { status }, "status", "controller");
  await advance();
}

const READY = { type: "Ready", status: "True", reason: "Available", message: "" };
const status = () => server.read(RUNTIMES, KEY)?.status;
const fn = () => status()?.functions?.[0];
const condition = (type: string) => status()?.conditions?.find((one) => one.type === type);
const service = () => server.readAll(KNATIVE_SERVICES)[0];
const deployment = () => server.readAll(KINDS.Deployment)[0];
const urlOf = (object: KubeObject | undefined) => `http://${object?.metadata.name}.default.svc:80`;
const route = () => server.readAll(COLLECTIONS)[0]?.spec.routes?.[0];

describe("with the template Knative", () => {
  it("status follows the Knative Service", async () => {
    await deploy({ minScale: 1, maxScale: 9, concurrency: 4 }, { constraints: { maxReplicas: 5 } });
    expect(deployment()).toBeUndefined();
    expect(service()?.metadata.labels?.["networking.knative.dev/visibility"]).toBe("cluster-local");
    expect(service()?.spec?.template).toMatchObject({
      metadata: {
        annotations: {
          "autoscaling.knative.dev/min-scale": "1",
          "autoscaling.knative.dev/max-scale": "5",
        },
      },
      spec: { containerConcurrency: 4, containers: [{ ports: [{ name: "h2c" }] }] },
    });
    expect(fn()).toMatchObject({ workload: "Knative", ready: false, url: urlOf(service()) });
    await report(KNATIVE_SERVICES, READY);
    expect([status()?.template, condition("Ready")?.status]).toEqual(["Knative", "True"]);

    await deploy({ image: "f:2" });
    expect(fn()?.message).toMatch(/has not reported yet$/);
    const failed = { status: "False", reason: "RevisionFailed", message: "no such image" };
    const types = ["Ready", "ConfigurationsReady"];
    await report(KNATIVE_SERVICES, ...types.map((type) => ({ ...failed, type })));
    expect(condition("Stalled")).toMatchObject({
      reason: "KnativeFailed",
      message: expect.stringContaining("RevisionFailed: no such image"),
    });
  });

  it("scratch volumes are listed for Cluster Autoscaler, but cause no revision", async () => {
    const safe = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes";
    const listed = () => service()?.spec?.template.metadata?.annotations?.[safe];
    await deploy();
    const older = { spec: { template: { metadata: { annotations: { [safe]: null } } } } };
    server.userPatch(KNATIVE_SERVICES, keyOf(service() ?? {}), older);
    await advance();
    expect(listed()).toBeUndefined();
    await deploy({ image: "f:2" });
    expect(listed()).toBe("oaas-tmp");
  });

  it("a function without pods is down while data pods cannot reach Knative's ingress", async () => {
    const fail = async (failingConnections: readonly object[]): Promise<void> => {
      const key = keyOf(server.readAll(COLLECTIONS)[0] ?? {});
      const patch = { status: { failingConnections } };
      server.userPatch(COLLECTIONS, key, patch, "status", "controller");
      await advance();
    };
    await deploy({}, { addons: ["Odgm"] });
    const address = urlOf(service()).replace("http://", "");
    await fail([{ target: "Function", address, lasting: true, message: "ENOTFOUND" }]);
    const lastTransitionTime = service()?.metadata.creationTimestamp;
    await report(KNATIVE_SERVICES, { ...READY, lastTransitionTime });
    // The failure may be older than the Service's name.
    expect(fn()).toMatchObject({ ready: false, reason: "Progressing" });
    await advance(45_000);
    expect(fn()).toMatchObject({ condition: "Down", reason: "ConnectionFailed" });
    await fail([]);
    expect(fn()).toMatchObject({ condition: "Running", ready: true, replicas: 0 });
  });

  it("a Frozen function keeps its revision and protocol, and starts as a Deployment", async () => {
    const frozen = (name: string) => {
      const knative = { image: "f:2", protocol: "Http" } as const;
      return { name, state: "Frozen", provision: { knative } } as const;
    };
    await deploy({}, { addons: ["Odgm"] });
    const { spec } = service() ?? {};
    await deploy({}, { addons: ["Odgm"], functions: [frozen("f"), frozen("g")] });
    expect([service()?.spec, route()?.protocol]).toEqual([spec, undefined]);
    expect(status()?.functions).toMatchObject([
      { workload: "Knative", frozenProtocol: "Grpc" },
      { workload: "Deployment", workloadReason: "the function is Frozen" },
    ]);
  });

  it("data pods keep the template that they would have without Knative", async () => {
    await deploy({}, { addons: ["Odgm"], collection: { partitions: 8 } });
    expect(server.readAll(COLLECTIONS)[0]?.spec.nodes).toBe(3);
    expect(status()?.templateReason).toMatch(/data pods follow Cloud$/);
  });

  it("the core Service to which Knative copies our labels and annotations stays", async () => {
    await deploy();
    const { name = "", labels = {}, annotations = {} } = service()?.metadata ?? {};
    const account = server.readAll(KINDS.ServiceAccount)[0]?.metadata;
    const owner = { apiVersion: "v1", kind: "ServiceAccount", name: account?.name ?? "" };
    const ownerReferences = [{ ...owner, uid: account?.uid ?? "", controller: true }];
    const metadata = { name, namespace: "default", labels, annotations, ownerReferences };
    server.userApply(KINDS.Service, { apiVersion: "v1", kind: "Service", metadata }, "knative");
    await advance();
    expect(server.readAll(KINDS.Service)).toHaveLength(1);
  });

  it("a class with rules gives the pods its CA, and warns of Knative's ingress", async () => {
    await deploy({}, { resolvedClass: { allow: { call: "true" }, functions: [{ name: "f" }] } });
    const env = service()?.spec?.template.spec?.containers[0]?.env?.map(({ name }) => name);
    expect(env).toContain("OAAS_CALLER_CA_FILE");
    expect(server.readAll(KINDS.ConfigMap)).toHaveLength(1);
    expect(condition("Protected")?.message).toMatch(/^Knative Service .* is not ready/);
    expect(condition("RulesWarning")?.reason).toBe("KnativeIngress");
  });
});

describe("as a Deployment", () => {
  const claim = { name: "v", mountPath: "/v", persistentVolumeClaim: { name: "c" } };

  it.each<[string, Partial<KnativeProvision>, Partial<ClassRuntimeSpec>]>([
    ["the template is Edge, not Knative", {}, { templateHint: "Edge" }],
    ["do not allow tolerations", { tolerations: [{ key: "a" }] }, {}],
    ["do not allow the persistentVolumeClaim of volume v", { volumes: [claim] }, {}],
    ["a liveness probe on another port", { probes: { liveness: { httpGet: { port: 81 } } } }, {}],
    ["a liveness probe on another port", { probes: { liveness: { tcpSocket: { port: 81 } } } }, {}],
    ["do not allow the port 9090", { probes: { readiness: { grpc: { port: 9090 } } } }, {}],
    ["do not allow the nodeSelector of the environment", {}, { environment: "edge" }],
  ])("status says why: %s", async (reason, knative, more) => {
    const kind = { apiVersion: "oaas.io/v1alpha1", kind: "Environment" };
    const edge = { ...kind, metadata: { name: "edge" }, spec: { nodeSelector: { site: "a" } } };
    server.userApply(ENVIRONMENTS, edge);
    await deploy(knative, more);
    expect(service()).toBeUndefined();
    expect(fn()).toMatchObject({
      workload: "Deployment",
      workloadReason: expect.stringContaining(reason),
      sleep: "Awake",
    });
    const env = deployment()?.spec?.template.spec?.containers[0]?.env;
    expect(env).toContainEqual({ name: "PORT", value: "8080" });
  });

  it("the count of the operator's scaler is kept within the bounds", async () => {
    await deploy({ minScale: 2, maxScale: 6, concurrency: 4 }, { templateHint: "Cloud" });
    expect(deployment()?.metadata.labels?.[LABELS.concurrency]).toBe("4");
    expect(server.readAll(KINDS.HorizontalPodAutoscaler)).toEqual([]);
    const key = keyOf(deployment() ?? {});
    server.userPatch(KINDS.Deployment, key, { spec: { replicas: 5 } }, "", "scaler");
    await advance();
    expect(deployment()?.spec?.replicas).toBe(5);
    await deploy({ minScale: 2, maxScale: 3, concurrency: 4 }, { templateHint: "Cloud" });
    expect(deployment()?.spec?.replicas).toBe(3);
  });

  it("scale.concurrency and targetCpuUtilization exclude each other", async () => {
    const scale = { concurrency: 4, targetCpuUtilization: "0.5" };
    const provision = { deployment: { image: "f:1" } };
    await deploy({}, { functions: [{ name: "f", provision, scale }] });
    expect(status()?.problems).toMatchObject([{ path: "spec.functions[0].scale.concurrency" }]);
  });
});

describe("a switch", () => {
  const withData = { addons: ["Odgm"] } as const;

  it("to Knative moves the route to a ready Service, and then drains the Deployment", async () => {
    await deploy({}, { ...withData, templateHint: "Dev" });
    rollOut(server);
    const own = urlOf(server.readAll(KINDS.Service)[0]);
    await deploy({}, withData);
    await advance(DRAINED_MS);
    expect([route()?.url, fn()?.workload]).toEqual([own, "Deployment"]);
    const selector = Object.entries(server.readAll(KINDS.Service)[0]?.spec?.selector ?? {});
    const labels = service()?.spec?.template.metadata?.labels;
    expect(selector.every(([key, value]) => labels?.[key] === value)).toBe(false);

    await report(KNATIVE_SERVICES, READY);
    expect([route()?.url, route()?.wakeTimeoutMs]).toEqual([urlOf(service()), undefined]);
    // The data pods have not confirmed the new route.
    await advance(DRAINED_MS);
    expect(deployment()).toBeDefined();
    await report(COLLECTIONS, READY);
    expect([deployment()?.kind, typeof fn()?.drainStartTime]).toEqual(["Deployment", "string"]);
    await advance(DRAINED_MS);
    expect([deployment(), fn()?.drainStartTime]).toEqual([undefined, undefined]);
    expect(server.readAll(KINDS.ServiceAccount)).toHaveLength(1);
  });

  it("to a Deployment leaves the Knative Service unchanged until it has drained", async () => {
    await deploy();
    await report(KNATIVE_SERVICES, READY);
    const { spec } = service() ?? {};
    await deploy({ image: "f:2", tolerations: [{ key: "a" }] });
    await advance(DRAINED_MS);
    expect(service()?.spec).toEqual(spec);
    expect(fn()).toMatchObject({ workload: "Knative", url: urlOf(service()), ready: false });

    rollOut(server);
    await advance(30_000);
    expect([fn()?.url, service()?.spec]).toEqual([urlOf(server.readAll(KINDS.Service)[0]), spec]);
    await advance(DRAINED_MS);
    expect([service(), fn()?.ready]).toEqual([undefined, true]);
    expect(server.readAll(KINDS.NetworkPolicy)).toHaveLength(1);
  });
});

describe("pod settings", () => {
  it("reach a Knative Service, and our account stays for its earlier revision", async () => {
    const metadata = { labels: { team: "a" }, annotations: { note: "b" } };
    await deploy({}, { pods: { ...metadata, serviceAccountName: "shop" } });
    expect(service()?.spec?.template).toMatchObject({
      metadata,
      spec: { serviceAccountName: "shop" },
    });
    expect(server.readAll(KINDS.ServiceAccount)).toHaveLength(1);
  });

  it.each([
    { nodeSelector: { a: "b" } },
    { tolerations: [{ key: "a" }] },
    { priorityClassName: "a" },
  ])("%j need a Deployment", async (pods) => {
    await deploy({}, { pods });
    expect(service()).toBeUndefined();
    expect(deployment()?.spec?.template.spec).toMatchObject(pods);
  });
});
