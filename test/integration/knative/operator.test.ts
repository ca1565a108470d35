// The ClassRuntime controller and the scaler on a real API server, to which Knative's real CRD is
// added and from which it is removed. No other controller runs: the test writes their status.
import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";
import { Registry } from "prom-client";

import { LABELS } from "#api/meta/index.ts";
import type { FunctionStatus } from "#api/oaas/v1alpha1/index.ts";
import { GATEWAY_PORTS } from "#api/workload/oaas/programs/gateway.ts";
import { KNATIVE_SERVICES, RUNTIMES } from "#controllers/class-runtime/observe.ts";
import { classRuntimeController } from "#controllers/class-runtime/reconcile.ts";
import { KINDS, Manager } from "#controllers/runtime/index.ts";
import { memoryLogger } from "#controllers/runtime/testing/index.ts";
import { zeroScaler } from "#operators/oaas/zero/scaler.ts";
import { ApiServer } from "#test/conformance/kinds/api-server.ts";
import { waitUntil } from "#test/support/wait.ts";
import { FunctionUse } from "#workloads/platform/functions/use.ts";
import { startHealthServer } from "#workloads/platform/http/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { FULL, PLAIN, runtimeOf } from "./functions.ts";
import { serviceCrdPath } from "./serving.ts";

jest.setTimeout(180_000);

const namespace = "default";
const logger = memoryLogger();
const stopping = new AbortController();
let api: ApiServer;
let crdPath: string;
let manager: Manager;
let running: Promise<void> | undefined;

beforeAll(async () => {
  [api, crdPath] = await Promise.all([ApiServer.open("knative"), serviceCrdPath()]);
  const cluster = { kind: "kubeconfig", path: api.cluster.kubeconfigPath } as const;
  manager = new Manager({ name: "operator", identity: "0", cluster, logger });
  manager.add(classRuntimeController({ systemNamespace: namespace }));
  manager.addRunnable(zeroScaler(manager, namespace, logger));
  running = manager.run(stopping.signal);
});

afterAll(async () => {
  stopping.abort();
  await running;
  await api?.close();
});

async function apply(object: object): Promise<void> {
  await api.cluster.kubectl(["apply", "-f", "-"], { input: JSON.stringify(object) });
}

async function setStatus(resource: string, status: object): Promise<void> {
  const patch = ["--subresource=status", "--type=merge", "-p", JSON.stringify({ status })];
  await api.cluster.kubectl(["patch", resource, "-n", namespace, ...patch]);
}

const soon = (what: string) => ({ what, deadlineMs: 90_000, intervalMs: 200 });

/** Waits until the status of every function of the runtime passes the check. */
function functionsOf(name: string, what: string, holds: (fn: FunctionStatus) => boolean) {
  return waitUntil(async () => {
    const runtime = await manager.client.get(RUNTIMES, { namespace, name });
    const { functions } = runtime?.status ?? {};
    return functions?.every(holds) === true ? functions : undefined;
  }, soon(what));
}

it("functions move to Knative when it is installed, and back when it is removed", async () => {
  const lacksApi = (fn: FunctionStatus): boolean =>
    fn.workload === "Deployment" && fn.workloadReason?.includes("does not serve the API") === true;
  await apply(runtimeOf("cart", { functions: [PLAIN, FULL] }));
  const before = await functionsOf("cart", "Deployments", lacksApi);
  expect(logger.lines.filter(({ level }) => level === "warn")).toEqual([]);

  await api.cluster.kubectl(["apply", "--server-side", "-f", crdPath]);
  await functionsOf("cart", "Knative Services", (fn) => /not reported yet/.test(fn.message ?? ""));
  // The API server refuses a server-side apply with a field that the CRD does not have.
  const services = await manager.client.list(KNATIVE_SERVICES, {});
  expect(services).toHaveLength(2);
  for (const { metadata } of services) {
    const conditions = [{ type: "Ready", status: "True" }];
    const status = { observedGeneration: metadata.generation, conditions };
    await setStatus(`services.serving.knative.dev/${metadata.name}`, status);
  }
  const moved = await functionsOf("cart", "calls to Knative", (fn) => fn.workload === "Knative");
  const urls = services.map(({ metadata }) => `http://${metadata.name}.${namespace}.svc:80`);
  expect(new Set(moved.map(({ url }) => url))).toEqual(new Set(urls));

  await api.cluster.kubectl(["delete", "-f", crdPath]);
  const after = await functionsOf("cart", "Deployments again", lacksApi);
  expect(after.map(({ url }) => url)).toEqual(before.map(({ url }) => url));
});

it("scale.concurrency adds pods for the calls that a gateway reports", async () => {
  const host = "127.0.35.1";
  const use = new FunctionUse();
  const options = {
    listen: { host, port: GATEWAY_PORTS.health },
    registry: new Registry(),
    log: silentLogger,
  };
  const health = await startHealthServer({ ...options, functionUse: use });
  try {
    await apply({ apiVersion: "v1", kind: "ServiceAccount", metadata: { name: "default" } });
    const metadata = { name: "gateway", labels: { [LABELS.name]: "gateway" } };
    const spec = { containers: [{ name: "gateway", image: "gateway" }] };
    await apply({ apiVersion: "v1", kind: "Pod", metadata, spec });
    await setStatus("pod/gateway", { phase: "Running", podIP: host });
    const provision = { deployment: { image: "busy:1" } };
    const functions = [{ name: "f", provision, scale: { min: 1, concurrency: 5 } }];
    await apply(runtimeOf("busy", { functions }));
    const [fn] = await functionsOf("busy", "one pod", ({ replicas }) => replicas === 1);
    for (let call = 0; call < 13; call += 1) use.begin(fn?.url ?? "");
    await functionsOf("busy", "three pods", ({ replicas }) => replicas === 3);
    expect(await manager.client.list(KINDS.HorizontalPodAutoscaler, {})).toEqual([]);
  } finally {
    await health.close();
  }
});
