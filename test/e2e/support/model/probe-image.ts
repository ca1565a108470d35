// The image of ./probe. Upstream's schema cannot set a container's command, so the program needs an
// image of its own.
import { mkdir } from "node:fs/promises";
import { join } from "node:path";

import type { Cluster } from "#hack/cluster/index.ts";
import { writeArchive } from "#hack/images/archive.ts";
import { ensureBaseLayer } from "#hack/images/base-layer.ts";
import { packImage, readProgram } from "#hack/images/image.ts";
import { thisMachine } from "#hack/images/system.ts";

/** Root of the repository. */
export const ROOT = join(import.meta.dirname, "..", "..", "..", "..");

/** Builds `oaas-operator.local/model-probe:dev` and loads it on every node. */
export async function loadProbeImage(cluster: Cluster): Promise<void> {
  const folder = join(ROOT, ".build", "images");
  await mkdir(folder, { recursive: true });
  const system = thisMachine(process.execPath);
  const base = await ensureBaseLayer({ system, folder });
  const source = { name: "model-probe", folder: "test/e2e/support/model/probe" };
  const image = await packImage(await readProgram(ROOT, source), { system, base });
  const path = join(folder, "model-probe.tar");
  await writeArchive({ path, base, images: [image] });
  await cluster.loadImages([path]);
}
