// Installs a release on a fresh cluster: first the chart with Helm, and then the manifests with
// kubectl, over the data that Helm's uninstall has left.
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { check } from "#hack/cluster/run.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";

import { ensureHelm } from "#test/integration/release/programs.ts";

import { orLogs } from "./support/own-cluster.ts";
import { ReleaseCluster, SYSTEM, VERSION } from "./support/release-cluster.ts";

let world: ReleaseCluster;

beforeAll(async () => {
  world = await ReleaseCluster.open("release");
}, 900_000);

afterAll(async () => {
  await world?.close();
}, 300_000);

async function helm(...args: readonly string[]): Promise<void> {
  const { kubeconfigPath } = world.cluster;
  const env = { KUBECONFIG: kubeconfigPath, HELM_CACHE_HOME: join(world.folder, "cache") };
  const argv = [await ensureHelm(), ...args, SYSTEM, "--wait", "--timeout=300s"];
  await check(hostRunner, argv, { env, timeoutMs: 310_000 });
}

const apply = async (name: string): Promise<unknown> =>
  await world.kubectl("apply", "--server-side", "-f", world.path(name));

/** Describes the gateway's ready pods and the CPU that each requests. */
async function gateway(): Promise<string> {
  const cpu = "{.spec.template.spec.containers[0].resources.requests.cpu}";
  const fields = `jsonpath={.status.readyReplicas} ${cpu}`;
  return await world.kubectl("get", "deployment", "gateway", SYSTEM, "-o", fields);
}

it("is installed by Helm, and the quickstart answers", async () => {
  await orLogs(world.cluster, async () => {
    await helm("install", "oaas", world.path(`oaas-operator-${VERSION}.tgz`), "--create-namespace");
    await apply("quickstart.yaml");
    const ready = ["--for=condition=Ready", "--timeout=300s"];
    await world.kubectl("wait", "opackage/quickstart", ...ready);
    expect(await world.count(5)).toEqual({ status: 200, count: 5 });
  });
}, 900_000);

it("takes other values by an upgrade, and the former ones by a rollback", async () => {
  await orLogs(world.cluster, async () => {
    const former = await gateway();
    const values = ["--set=gateway.replicas=1", "--set=gateway.resources.requests.cpu=60m"];
    const chart = world.path(`oaas-operator-${VERSION}.tgz`);
    await helm("upgrade", "oaas", chart, "--reset-then-reuse-values", ...values);
    expect(await gateway()).toBe("1 60m");
    expect(await world.count(1)).toEqual({ status: 200, count: 6 });
    await helm("rollback", "oaas", "1");
    expect(await gateway()).toBe(former);
    expect(former).not.toBe("1 60m");
    expect(await world.count(1)).toEqual({ status: 200, count: 7 });
  });
}, 900_000);

it("is uninstalled and installed again by kubectl, and the data is there", async () => {
  await orLogs(world.cluster, async () => {
    await helm("uninstall", "oaas");
    await apply("crds.yaml");
    await apply("install.yaml");
    for (const name of ["oaas-operator", "gateway"]) {
      await world.kubectl("rollout", "status", `deployment/${name}`, SYSTEM, "--timeout=300s");
    }
    expect(await world.count(1)).toEqual({ status: 200, count: 8 });
  });
}, 900_000);
