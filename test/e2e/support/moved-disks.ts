// Carries the first raw disk of each node from one local cluster into another. Nothing else of the
// first cluster survives.
import { dirname, join } from "node:path";

import type { Cluster } from "#hack/cluster/index.ts";
import { check } from "#hack/cluster/run.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";

/** Where the nodes mount that disk. */
export const MOVED_DISK = "/var/lib/rawstor/disks/disk-1";

/** Moves the disks of a cluster whose nodes are powered off into `shelf`, a folder. */
export async function takeDisksOut(cluster: Cluster, shelf: string): Promise<void> {
  for (const node of cluster.nodes) {
    await check(hostRunner, ["mv", imageOf(cluster, node), join(shelf, node)]);
  }
}

/** Restarts each node with the disk from `shelf` in place of its own. */
export async function putDisksIn(cluster: Cluster, shelf: string): Promise<void> {
  for (const node of cluster.nodes) {
    await cluster.node(node).stop();
    await check(hostRunner, ["mv", "-f", join(shelf, node), imageOf(cluster, node)]);
    await cluster.node(node).start();
  }
}

function imageOf({ engine, kubeconfigPath }: Cluster, node: string): string {
  if (engine !== "local") throw new Error(`disks move only with the engine local, not ${engine}`);
  return join(dirname(kubeconfigPath), node, "lib", "oaas-node", "images", "raw-disk-1.img");
}
