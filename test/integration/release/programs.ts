// Helm for tests: from PATH, or from conda-forge into the caches folder.
import { join } from "node:path";

import { fetchReadyBuilt, readyBuiltPorts } from "#hack/cluster/build/ready-built.ts";
import { findInPath } from "#hack/cluster/in-path.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { HELM_VERSION } from "#hack/cluster/versions.ts";
import { ensureCachedFolder } from "#test/support/cached-folder.ts";

/**
 * Returns the absolute path of Helm. If none is found, the error lists the sources that were tried.
 */
export async function ensureHelm(): Promise<string> {
  const folder = await ensureCachedFolder(`helm-${HELM_VERSION}`, async (scratch) => {
    const said: string[] = [];
    const wanted = { name: "helm", version: HELM_VERSION } as const;
    const ports = readyBuiltPorts(hostRunner, findInPath);
    const found = await fetchReadyBuilt(wanted, scratch, ports, (line) => said.push(line));
    if (found === undefined) throw new Error(`no Helm:\n${said.join("\n")}`);
  });
  return join(folder, "helm");
}
