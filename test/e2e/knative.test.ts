// Functions as Knative Services under Knative's real controllers, with enforced NetworkPolicies.
// A call passes the gateway, perhaps a data pod, Traefik, the activator and the sidecar.
import { randomBytes } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { LABELS } from "#api/meta/index.ts";
import type { FunctionStatus } from "#api/oaas/v1alpha1/index.ts";
import { knativeImages } from "#hack/cluster/build/knative.ts";
import type { Cluster } from "#hack/cluster/index.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { deploySystem, shipImages } from "#hack/scripts/deploy/deploy.ts";

import { GatewayClient, type Answer } from "./support/gateway.ts";
import { thisSuite } from "./support/images.ts";
import { installIngress, scaleIngress } from "./support/knative/ingress.ts";
import { CLASS, CONCURRENCY, packageOf, TIMEOUT_MS } from "./support/knative/package.ts";
import { installServing } from "./support/knative/serving.ts";
import { condition, eventually, waitCondition, type Kube } from "./support/kube.ts";
import { openOwnCluster, orLogs } from "./support/own-cluster.ts";
import { openWorld } from "./support/world.ts";

const PACKAGE = { kind: "opackage", name: "served" };
const READY = { type: "Ready", status: "True" };
const WAIT_MS = 300_000;
const CALLERS = Array.from({ length: 20 }, (_, i) => i + 1);

let cluster: Cluster;
let kube: Kube;
let gateway: GatewayClient;

const say = (line: string): void => void process.stderr.write(`knative: ${line}\n`);

beforeAll(async () => {
  const archive = await knativeImages(hostRunner, say);
  cluster = await openOwnCluster("knative", 2);
  await orLogs(cluster, async () => {
    await cluster.loadImages([archive]);
    await installServing(cluster);
    await installIngress(cluster);
    await deploySystem(cluster, await shipImages(cluster, say, thisSuite().images), say);
    const world = await openWorld("e2e-knative", cluster);
    kube = world.kube;
    gateway = new GatewayClient(world.gateway.url, undefined, TIMEOUT_MS);
    await kube.apply(packageOf());
    await waitCondition(kube, PACKAGE, READY, WAIT_MS);
  });
}, 3_600_000);
afterAll(async () => await cluster?.down(), 300_000);

/** A test that keeps the cluster's logs if it fails. */
function step(name: string, act: () => Promise<void>): void {
  it(name, () => orLogs(cluster, act), 3 * WAIT_MS);
}

function textOf({ status, text }: Answer): string {
  if (status !== 200) throw new Error(`${status} ${text}`);
  return text;
}

async function call(fn: string, body = "{}"): Promise<string> {
  return textOf(await gateway.invoke(CLASS, fn, body));
}

async function count(): Promise<number> {
  const text = textOf(await gateway.invokeOn(CLASS, "home", "counter", "{}"));
  return (JSON.parse(text) as { readonly count: number }).count;
}

async function functions(): Promise<readonly FunctionStatus[]> {
  const [runtime] = await kube.list("classruntimes");
  return runtime?.status?.["functions"] as readonly FunctionStatus[];
}

async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  const seen = (): Promise<string> => kube.run("get", "classruntimes,ksvc,revisions,pods");
  // Each poll starts kubectl, which competes with the pods for the cores.
  await eventually(what, WAIT_MS, async () => (await holds()) || delay(750, undefined), seen);
}

function atZero(): Promise<void> {
  return until("no pod of a function, also in status", async () => {
    const pods = await kube.list("pods", LABELS.knativeFunction);
    return pods.length === 0 && (await functions()).every(({ replicas }) => replicas === 0);
  });
}

step("functions run as Knative Services, and are ready without a pod", async () => {
  await atZero();
  const idle = { workload: "Knative", condition: "Running", ready: true, readyReplicas: 0 };
  expect(await functions()).toMatchObject([idle, idle, idle]);
  expect(await kube.list("deployments", LABELS.function)).toEqual([]);
});

step("a call starts a pod, which goes again, and the class stays Ready", async () => {
  const ready = async () => condition((await kube.list("classruntimes"))[0], "Ready");
  const { lastTransitionTime } = (await ready()) ?? {};
  const startedMs = performance.now();
  expect(await call("echo", "hello")).toBe("hello");
  say(`cold start: ${Math.round(performance.now() - startedMs)} ms`);
  expect(await kube.list("pods", `${LABELS.knativeFunction}=counter`)).toEqual([]);
  expect(await count()).toBe(1);
  await until("the counter's pod in status", async () =>
    (await functions()).some(
      ({ name, readyReplicas }) => name === "counter" && readyReplicas === 1,
    ),
  );
  await atZero();
  expect(await ready()).toMatchObject({ status: "True", lastTransitionTime });
});

step("twenty callers from zero pods go on from the stored count, and none is lost", async () => {
  const counts = await Promise.all(CALLERS.map(count));
  expect(counts.toSorted((a, b) => a - b)).toEqual(CALLERS.map((caller) => caller + 1));
  expect(await gateway.entries(CLASS, "home")).toMatchObject({ count: "21" });
  const texts = CALLERS.map(String);
  expect(await Promise.all(texts.map((text) => call("echo", text)))).toEqual(texts);
});

step("twenty callers of an HTTP function get a second pod, and keep to concurrency", async () => {
  const pods = new Set<string>();
  const endsAtMs = performance.now() + WAIT_MS;
  const caller = async (): Promise<void> => {
    while (pods.size < 2 && performance.now() < endsAtMs) {
      const { pod, running } = JSON.parse(await call("plain")) as { pod: string; running: number };
      expect(running).toBeLessThanOrEqual(CONCURRENCY);
      pods.add(pod);
    }
  };
  await Promise.all(CALLERS.map(caller));
  expect(pods.size).toBe(2);
});

step("the operator has not undone the defaults that Knative's webhook adds", async () => {
  expect((await kube.list("ksvc")).map(({ metadata }) => metadata.generation)).toEqual([1, 1, 1]);
});

step("status and calls say so while the ingress is away", async () => {
  try {
    await scaleIngress(cluster, 0);
    const failed = { type: "Ready", status: "False", reason: "ConnectionFailed" };
    await waitCondition(kube, PACKAGE, failed, WAIT_MS);
    const fails = (fn: string) => expect(call(fn)).rejects.toThrow("FUNCTION_UNAVAILABLE");
    await Promise.all([fails("echo"), fails("plain")]);
  } finally {
    await scaleIngress(cluster, 1);
  }
  await waitCondition(kube, PACKAGE, READY, WAIT_MS);
});

step("with rules, the credential of a call reaches the function and its data", async () => {
  const key = `oaas_${randomBytes(32).toString("base64url")}`;
  await kube.apply(packageOf(key));
  await waitCondition(kube, PACKAGE, { type: "Protected", status: "True" }, WAIT_MS);
  await waitCondition(kube, PACKAGE, READY, WAIT_MS);
  const headers = { authorization: `Bearer ${key}` };
  const post = async (path: string): Promise<unknown> =>
    JSON.parse(textOf(await gateway.request("POST", `/api/class/${CLASS}/${path}`, "{}", headers)));
  await expect(count()).rejects.toThrow(/^401 /);
  expect(await post("invokes/echo")).toEqual({});
  expect(await post("objects/home/invokes/counter")).toEqual({ count: 22 });
});
