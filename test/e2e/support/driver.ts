// The CSI driver on the shared cluster.
import { expect } from "@jest/globals";

import type { Cluster } from "#hack/cluster/index.ts";
import { shipImages, type Say } from "#hack/scripts/deploy/deploy.ts";
import { deployStorage } from "#hack/scripts/deploy/storage.ts";

import { thisSuite } from "./images.ts";

/** Installs the driver, unless an earlier suite has. Fails if this suite does not declare it. */
export async function installDriver(cluster: Cluster, say: Say): Promise<void> {
  expect(thisSuite().images).toContain("csi-driver");
  // The image may differ from the one that the cluster got at its start: a test that installs a
  // package of the host changes the base layer.
  await deployStorage(cluster, await shipImages(cluster, say, ["csi-driver"]), say);
}
