import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";

import { cachesFolder } from "#hack/cluster/build/binaries.ts";
import { withLock } from "#hack/cluster/lock.ts";

const DEADLINE_MS = 300_000;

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
