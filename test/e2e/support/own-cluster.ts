// Clusters that a test file brings up and removes by itself.
import { join } from "node:path";

import type { DiskSpec } from "#hack/cluster/engine.ts";
import { nameInCheckout, openCluster, type Cluster } from "#hack/cluster/index.ts";
import { FAILURE_LOGS } from "#hack/scripts/deploy/e2e-cluster.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");

/** Starts an empty cluster. `name` has at most 13 characters. */
export async function openOwnCluster(
  name: string,
  nodes: number,
  disks: DiskSpec = {},
): Promise<Cluster> {
  const spec = { name: nameInCheckout(name), nodes, disks, networkPolicies: true };
  return await openCluster({ ...spec, fresh: true });
}

/** The folder for the logs of this cluster and of programs beside it. */
export function logsOf(cluster: Cluster): string {
  return join(ROOT, FAILURE_LOGS, cluster.name);
}

/** If `act` fails, keeps objects, events and logs: the cluster is removed with its test file. */
export async function orLogs<T>(cluster: Cluster, act: () => Promise<T>): Promise<T> {
  try {
    return await act();
  } catch (cause) {
    await cluster.logs(logsOf(cluster));
    throw cause;
  }
}
