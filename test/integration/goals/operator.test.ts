// The operator's own program on a real API server with the real controllers of Kubernetes; the test
// supplies the pods' state and the measurements.
import { afterAll, beforeAll, describe, expect, it, jest } from "@jest/globals";

import { startService, type RunningService } from "../../support/services/index.ts";
import { waitUntil } from "../../support/wait.ts";
import { World, type KubeObject, type Running } from "../rights/world.ts";
import { Exporter } from "./exporter.ts";

jest.setTimeout(240_000);

const NAMESPACE = "shop";
const exporter = new Exporter({
  namespace: NAMESPACE,
  class: "shop.Cart",
  function: "add",
  pods: [],
});
let world: World;
let operator: Running;
let prometheus: RunningService;

beforeAll(async () => {
  world = await World.open("production");
  await world.cluster.kubectl(["create", "namespace", NAMESPACE]);
  const config = Exporter.configOf(await exporter.listen());
  prometheus = await startService("prometheus", { config });
  operator = await world.run("oaas", [`--prometheus-url=${prometheus.url}`]);
  // The function's calls are too slow while the first test runs.
  exporter.load = { okRps: 80, failedRps: 0, slowShare: 0.5, inFlight: 20, cpuCores: 0 };
  const requirements = { latencyMs: 100 };
  const enforcement = { mode: "Enforce", stabilitySeconds: 1, cooldownSeconds: 0 };
  await world.apply(runtime("cart", "cart:1", { requirements, enforcement }));
  await report("cart:1", true);
});

afterAll(async () => {
  await operator?.stop();
  await prometheus?.stop();
  await exporter.close();
  await world?.close();
});

interface Seen extends KubeObject {
  readonly spec: { readonly replicas?: number; readonly template?: PodTemplate };
  readonly status?: {
    readonly nfr?: { readonly summary?: string; readonly applied?: readonly object[] };
    readonly conditions?: readonly { readonly type: string; readonly reason: string }[];
  };
}

interface PodTemplate {
  readonly spec: { readonly containers: readonly { readonly image: string }[] };
}

function runtime(name: string, image: string, more: object = {}): object {
  const provision = { deployment: { image } };
  return {
    apiVersion: "oaas.io/v1alpha1",
    kind: "ClassRuntime",
    metadata: { name, namespace: NAMESPACE },
    spec: {
      class: `shop.${name === "cart" ? "Cart" : "Shelf"}`,
      addons: [],
      templateHint: "Dev",
      functions: [{ name: "add", provision }],
      ...more,
    },
  };
}

async function seen(kind: string, name: string): Promise<Seen> {
  const { stdout } = await world.cluster.kubectl([
    ...["get", kind, "-n", NAMESPACE, "-o", "json", "-l", `oaas.io/runtime=${name}`],
  ]);
  const [first] = (JSON.parse(stdout) as { readonly items: readonly Seen[] }).items;
  if (first === undefined) throw new Error(`no ${kind} of ${name}`);
  return first;
}

async function statusOf(name: string): Promise<NonNullable<Seen["status"]>> {
  const args = ["get", "classruntime", name, "-n", NAMESPACE, "-o", "json"];
  const { stdout } = await world.cluster.kubectl(args);
  return (JSON.parse(stdout) as Seen).status ?? {};
}

/** Reports the readiness of the pod with this image, as its kubelet would. */
async function report(image: string, isReady: boolean): Promise<void> {
  const pod = await waitUntil(
    async () => {
      const args = ["get", "pods", "-n", NAMESPACE, "-o", "json"];
      const { items } = JSON.parse((await world.cluster.kubectl(args)).stdout) as {
        readonly items: readonly (KubeObject & PodTemplate)[];
      };
      return items.find(({ spec }) => spec.containers[0]?.image === image);
    },
    { what: `a pod of ${image}`, deadlineMs: 60_000, intervalMs: 500 },
  );
  const crash = { exitCode: 1, message: "no such table" };
  const container = {
    name: "function",
    image,
    imageID: image,
    ready: isReady,
    restartCount: isReady ? 0 : 3,
    ...(isReady
      ? { state: { running: {} } }
      : { state: { waiting: { reason: "CrashLoopBackOff" } }, lastState: { terminated: crash } }),
  };
  const lastTransitionTime = "2026-01-01T00:00:00Z";
  const status = isReady ? "True" : "False";
  const conditions = [{ type: "Ready", status, lastTransitionTime }];
  const patch = { status: { phase: "Running", conditions, containerStatuses: [container] } };
  await world.cluster.kubectl([
    ...["patch", "pod", pod.metadata.name, "-n", NAMESPACE, "--subresource=status"],
    ...["--type=merge", "-p", JSON.stringify(patch)],
  ]);
}

const soon = (what: string) => ({ what, deadlineMs: 90_000, intervalMs: 500 });

describe("a function", () => {
  it("goes back to its last good version when the first pod of a new one fails", async () => {
    const imageOf = async () =>
      (await seen("deployments", "shelf")).spec.template?.spec.containers[0]?.image;
    const isStalled = async () =>
      (await statusOf("shelf")).conditions?.find(({ type }) => type === "Stalled");
    await world.apply(runtime("shelf", "shelf:1"));
    await report("shelf:1", true);
    await waitUntil(async () => {
      const { conditions } = await statusOf("shelf");
      return conditions?.some(({ type, reason }) => type === "Ready" && reason === "Available");
    }, soon("the first version"));
    await world.apply(runtime("shelf", "shelf:2"));
    await report("shelf:2", false);
    await waitUntil(async () => (await imageOf()) === "shelf:1", soon("the first version again"));
    const stalled = await waitUntil(isStalled, soon("Stalled"));
    expect(stalled).toMatchObject({
      reason: "RolledBack",
      message: expect.stringMatching(/^function add: the last good version runs .*no such table/),
    });
    await world.apply(runtime("shelf", "shelf:3"));
    await waitUntil(async () => (await imageOf()) === "shelf:3", soon("the next edit"));
    await report("shelf:3", true);
    await waitUntil(async () => (await isStalled()) === undefined, soon("no trouble"));
  });

  it("gets more pods when its calls are too slow", async () => {
    await waitUntil(async () => (await seen("deployments", "cart")).spec.replicas === 2, {
      ...soon("a second pod"),
    });
    const { nfr } = await statusOf("cart");
    expect(nfr?.summary).toMatch(/^add: p95 \d+ ms, goal 100 ms, 50 % of calls late$/);
    expect(nfr?.applied).toMatchObject([{ name: "add", target: 2 }]);
    const args = ["get", "classruntime", "cart", "-n", NAMESPACE];
    expect((await world.cluster.kubectl(args)).stdout).toContain("goal 100 ms");
  });
});
