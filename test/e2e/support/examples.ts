// Deploys an example into a world's namespace as its README says, and kills its pods.
import { assert } from "#api/base/index.ts";
import type { Example } from "#test/guides/examples/project.ts";
import { runProgram } from "#test/integration/cli/project-folder.ts";
import { waitUntil } from "#test/support/wait.ts";

import { killProcess } from "./faults.ts";
import { condition, waitCondition, type AnyObject } from "./kube.ts";
import type { World } from "./world.ts";

/** The selector of data pods. */
export const DATA_PODS = "app.kubernetes.io/component=odgm";
/** The deadline for recovering from a fault on a busy machine. */
export const RECOVERY_MS = 240_000;

const ISSUER = { kind: "issuers.oaas.io", name: "login" };

/** Declares the Issuer "login". Returns a function that deletes it. */
export async function declareLogin(
  { kube }: World,
  url: string,
  audience: string,
): Promise<() => Promise<unknown>> {
  const spec = { url, allowHttp: true, audiences: [audience], namespaces: [kube.namespace] };
  const metadata = { name: ISSUER.name };
  await kube.apply(
    JSON.stringify({ apiVersion: "oaas.io/v1alpha1", kind: "Issuer", metadata, spec }),
  );
  await waitCondition(kube, ISSUER, { type: "Ready", status: "True" }, 60_000);
  return () => kube.run("delete", ISSUER.kind, ISSUER.name);
}

/** Runs `oaas deploy`, and waits for all replicas. */
export async function deployExample(world: World, { folder }: Example): Promise<void> {
  const options = { cwd: folder, env: { KUBECONFIG: world.cluster.kubeconfigPath } };
  const ran = await runProgram("bin/oaas.mjs", ["deploy", "-n", world.kube.namespace], options);
  if (ran.code !== 0) throw new Error(`oaas deploy has failed:\n${ran.stdout}${ran.stderr}`);
  await untilReplicated(world);
}

/** Deletes all packages, and waits until their pods have ended. */
export async function deletePackages({ kube }: World): Promise<void> {
  await kube.run("delete", "opackages", "--all", "--timeout=180s");
  const isGone = async (): Promise<boolean> => (await kube.list("pods")).length === 0;
  await waitUntil(isGone, { what: "the pods to end", deadlineMs: RECOVERY_MS });
}

/** Waits until every collection has all its replicas. */
export async function untilReplicated({ kube }: World): Promise<void> {
  const isReplicated = async (): Promise<boolean> => {
    const collections = await kube.list("odgmcollections");
    const told = collections.flatMap((one) => condition(one, "FullyReplicated") ?? []);
    return told.length > 0 && told.every(({ status }) => status === "True");
  };
  await waitUntil(isReplicated, { what: "all replicas", deadlineMs: RECOVERY_MS, intervalMs: 500 });
}

/** Sends SIGKILL to pods of `world.kube`. Returns a function that waits until they are ready. */
export async function killPods(
  world: World,
  pods: readonly AnyObject[],
): Promise<() => Promise<void>> {
  assert(pods.length > 0, "there is a pod to kill");
  for (const { metadata, spec } of pods) {
    await killProcess(world, { pod: metadata.name, node: String(spec?.["nodeName"]) });
  }
  return async () => {
    for (const pod of pods) {
      const { name } = pod.metadata;
      const isBack = async (): Promise<boolean> => {
        const now = containerOf(await world.kube.get("pod", name));
        return now.ready && now.restartCount > containerOf(pod).restartCount;
      };
      await waitUntil(isBack, { what: `${name} again`, deadlineMs: RECOVERY_MS, intervalMs: 500 });
    }
  };
}

/** Like {@link killPods}, but the returned function also waits for all replicas. */
export async function killAndReplicate(
  world: World,
  pods: readonly AnyObject[],
): Promise<() => Promise<void>> {
  const untilBack = await killPods(world, pods);
  return () => untilBack().then(() => untilReplicated(world));
}

/** One of the three data pods. Killing each in turn replaces the leader at least once. */
export async function dataPod({ kube }: World, ordinal: number): Promise<readonly AnyObject[]> {
  const pods = await kube.list("pods", DATA_PODS);
  assert(pods.length === 3, "there are three data pods");
  return pods.filter(({ metadata }) => metadata.name.endsWith(`-${ordinal}`));
}

function containerOf(pod: AnyObject | undefined): { restartCount: number; ready: boolean } {
  const statuses = pod?.status?.["containerStatuses"] as
    | readonly { restartCount: number; ready: boolean }[]
    | undefined;
  return statuses?.[0] ?? { restartCount: 0, ready: false };
}
