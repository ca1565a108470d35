// The cluster of the benchmark. It is its own, because Knative, a metrics API and a Prometheus for
// the default Environment would change what the end-to-end tests see.
import { knativeImages } from "#hack/cluster/build/knative.ts";
import { startMetricsServer } from "#hack/cluster/index.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { deploySystem, shipImages } from "#hack/scripts/deploy/deploy.ts";
import { prepareClusterPrograms } from "#hack/scripts/deploy/e2e-cluster.ts";
import { deployMonitoring } from "#hack/scripts/deploy/monitoring.ts";
import { installIngress } from "#test/e2e/support/knative/ingress.ts";
import { installServing } from "#test/e2e/support/knative/serving.ts";
import { waitCondition } from "#test/e2e/support/kube.ts";
import { openOwnCluster, orLogs } from "#test/e2e/support/own-cluster.ts";
import { openWorld, type World } from "#test/e2e/support/world.ts";

/** The Environment of all packages. Its Prometheus scrapes our pods and cadvisor. */
export const ENVIRONMENT = "default";

/** Room for the CPU requests of two functions with ten pods each, on two cores. */
const NODES = 3;
const IMAGES = ["operator-oaas", "operator-rawstor", "mds", "gateway", "odgm", "runner", "fn-echo"];

/** Prints progress. */
export function say(line: string): void {
  console.error(`goals: ${line}`);
}

/** Runs `act` on a new cluster, and removes that. After an error, its logs are kept. */
export async function onCluster<T>(hasKnative: boolean, act: (world: World) => Promise<T>) {
  await prepareClusterPrograms();
  const knative = hasKnative ? await knativeImages(hostRunner, say) : undefined;
  const cluster = await openOwnCluster("goals", NODES);
  try {
    return await orLogs(cluster, async () => {
      // The operator looks for both APIs when it starts.
      await startMetricsServer(cluster, { runner: hostRunner, say });
      if (knative !== undefined) {
        await cluster.loadImages([knative]);
        await installServing(cluster, {});
        await installIngress(cluster);
      }
      await deploySystem(cluster, await shipImages(cluster, say, IMAGES), say);
      await deployMonitoring(cluster, say);
      const world = await openWorld("bench-goals", cluster);
      // The class of a Knative function takes the template of its data from the Environment.
      await world.kube.patch("environment", ENVIRONMENT, { spec: { defaultTemplate: "Dev" } });
      return await act(world);
    });
  } finally {
    await cluster.down();
  }
}

/** Applies the manifest of a package, and waits until it is Ready. */
export async function deploy({ kube }: World, name: string, manifest: string): Promise<void> {
  await kube.apply(manifest);
  await waitCondition(kube, { kind: "opackage", name }, { type: "Ready", status: "True" }, 300_000);
}
