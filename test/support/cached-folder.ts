import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";

import { cachesFolder } from "#hack/cluster/build/binaries.ts";
import { withLock } from "#hack/cluster/lock.ts";

const DEADLINE_MS = 300_000;

/** Returns a cache folder that `fill` fills once. The folder is either complete or absent. */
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
