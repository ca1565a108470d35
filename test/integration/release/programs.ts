// Helm and Lua for tests: from PATH, or from conda-forge into the caches folder.
import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";

import { cachesFolder } from "#hack/cluster/build/binaries.ts";
import { fetchReadyBuilt, readyBuiltPorts } from "#hack/cluster/build/ready-built.ts";
import { findInPath } from "#hack/cluster/in-path.ts";
import { withLock } from "#hack/cluster/lock.ts";
import { check } from "#hack/cluster/run.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { HELM_VERSION } from "#hack/cluster/versions.ts";

const DEADLINE_MS = 300_000;

/** Absolute path of Helm. Throws with what was tried. */
export async function ensureHelm(): Promise<string> {
  const folder = await ensureFolder(`helm-${HELM_VERSION}`, async (scratch) => {
    const said: string[] = [];
    const wanted = { name: "helm", version: HELM_VERSION } as const;
    const ports = readyBuiltPorts(hostRunner, findInPath);
    const found = await fetchReadyBuilt(wanted, scratch, ports, (line) => said.push(line));
    if (found === undefined) throw new Error(`no Helm:\n${said.join("\n")}`);
  });
  return join(folder, "helm");
}

/** Path of Lua 5.1, the language of Argo CD's health scripts. */
export async function ensureLua(): Promise<string> {
  const own = findInPath("lua5.1");
  if (own !== undefined) return own;
  const micromamba = findInPath("micromamba");
  if (micromamba === undefined) throw new Error("install lua5.1 or micromamba");
  const folder = await ensureFolder("lua-5.1", async (scratch) => {
    const channel = ["--override-channels", "--channel", "conda-forge"];
    const create = [micromamba, "create", "--yes", "--quiet", "--prefix", join(scratch, "conda")];
    await check(hostRunner, [...create, ...channel, "lua=5.1"], { timeoutMs: DEADLINE_MS });
  });
  return join(folder, "conda", "bin", "lua");
}

/** A folder of the caches that `fill` has filled once; it is complete or not there. */
async function ensureFolder(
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
