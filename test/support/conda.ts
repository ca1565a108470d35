// Programs of others for tests, from conda-forge, installed once into the caches folder.
import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";

import { cachesFolder } from "#hack/cluster/build/binaries.ts";
import { findInPath } from "#hack/cluster/in-path.ts";
import { withLock } from "#hack/cluster/lock.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { check } from "#hack/cluster/run.ts";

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

/** A folder of the caches that `fill` has filled once; it is complete or not there. */
export async function ensureCachedFolder(
  name: string,
  fill: (scratch: string) => Promise<void>,
): Promise<string> {
  const folder = join(cachesFolder(), "bin", `${name}-${process.arch}`);
  await withLock(`build/${folder}`, { deadlineMs: DEADLINE_MS }, async () => {
    if (existsSync(folder)) return;
    const scratch = `${folder}.part`;
    rmSync(scratch, { recursive: true, force: true });
    mkdirSync(scratch, { recursive: true });
    await fill(scratch);
    renameSync(scratch, folder);
  });
  return folder;
}
