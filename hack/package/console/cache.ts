// The console's web application, built once for each state of its sources.
import { createHash } from "node:crypto";
import { existsSync, globSync, readFileSync } from "node:fs";
import { mkdir, mkdtemp, readdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";

const INPUTS = [
  "{api,cli/calls/bulk,console,docs/runbooks,hack/console}/**/*",
  "cli/console/protocol.ts",
  "package-lock.json",
];
const UNFINISHED = "building-";

/** The folder with the current build. Several processes may ask at the same time. */
export async function builtConsole(root: string): Promise<string> {
  const cache = join(root, ".build/console-builds");
  const digest = digestOfInputs(root);
  const folder = join(cache, digest);
  if (existsSync(folder)) return folder;
  await mkdir(cache, { recursive: true });
  for (const name of await readdir(cache)) {
    const isOutdated = name !== digest && !name.startsWith(UNFINISHED);
    if (isOutdated) await rm(join(cache, name), { recursive: true, force: true });
  }
  const { buildConsole } = await import("../../console/build.ts");
  const scratch = await mkdtemp(join(cache, UNFINISHED));
  try {
    await buildConsole(scratch);
    await rename(scratch, folder).catch((cause: unknown) => {
      if (!existsSync(folder)) throw cause;
    });
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
  return folder;
}

function digestOfInputs(root: string): string {
  const files = globSync(INPUTS, { cwd: root, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));
  const digest = createHash("sha256");
  for (const file of files.sort()) digest.update(`\0${file}\0`).update(readFileSync(file));
  return digest.digest("hex").slice(0, 16);
}
