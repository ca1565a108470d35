// The CSI driver on the shared cluster.
import { expect } from "@jest/globals";

import type { Cluster } from "#hack/cluster/index.ts";
import { buildImages } from "#hack/images/index.ts";
import type { Say } from "#hack/scripts/deploy/deploy.ts";
import { deployStorage } from "#hack/scripts/deploy/storage.ts";

import { thisSuite } from "./images.ts";

/** Installs the driver, unless an earlier suite has. Fails if this suite does not declare it. */
export async function installDriver(cluster: Cluster, say: Say): Promise<void> {
  expect(thisSuite().images).toContain("csi-driver");
  await deployStorage(cluster, await buildImages(["csi-driver"]), say);
}
