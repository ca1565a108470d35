import { createHash } from "node:crypto";
import { cp, readFile } from "node:fs/promises";
import { join } from "node:path";

import { hostRunner } from "#hack/cluster/run-host.ts";
import { check } from "#hack/cluster/run.ts";

import { ensureCachedFolder } from "./cached-folder.ts";

const INSTALL_MS = 240_000;
const INSTALL = ["npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund"];

/**
 * Installs the npm packages of the lock file in `source` into the caches folder, once for each
 * version of that file. Returns the folder that has their `node_modules`.
 */
export async function ensureLockedPackages(name: string, source: string): Promise<string> {
  const lock = await readFile(join(source, "package-lock.json"));
  const digest = createHash("sha256").update(lock).digest("hex").slice(0, 12);
  return ensureCachedFolder(`${name}-${digest}`, async (scratch) => {
    await cp(source, scratch, { recursive: true });
    const options = { cwd: scratch, timeoutMs: INSTALL_MS };
    await check(hostRunner, [...INSTALL, "--prefix", scratch], options);
  });
}
