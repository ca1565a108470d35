// Installs third-party programs for tests from conda-forge, once, into the cache folder.
import { join } from "node:path";

import { findInPath } from "#hack/cluster/in-path.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { check } from "#hack/cluster/run.ts";

import { ensureCachedFolder } from "./cached-folder.ts";

const DEADLINE_MS = 300_000;

/** Path of a program of the package `NAME=VERSION`; without micromamba, the one in PATH. */
export async function ensureCondaProgram(program: string, spec: string): Promise<string> {
  const micromamba = findInPath("micromamba");
  if (micromamba === undefined) {
    const own = findInPath(program);
    if (own === undefined) throw new Error(`install ${program} (${spec}) or micromamba`);
    return own;
  }
  const folder = await ensureCachedFolder(spec.replace("=", "-"), async (scratch) => {
    const channel = ["--override-channels", "--channel", "conda-forge"];
    const create = [micromamba, "create", "--yes", "--quiet", "--prefix", join(scratch, "conda")];
    await check(hostRunner, [...create, ...channel, spec], { timeoutMs: DEADLINE_MS });
  });
  return join(folder, "conda", "bin", program);
}
