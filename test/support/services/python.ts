// Fetches third-party Python packages for tests once into the cache folder.
import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { mkdir, mkdtemp, rename, rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";

import { cachesFolder } from "#hack/cluster/build/binaries.ts";
import { check } from "#hack/cluster/run.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { ensureHostPrograms, PYTHON_PROGRAMS } from "#hack/cluster/host-packages.ts";

const FETCH_DEADLINE_MS = 180_000;

/** The path of the Python that `.python-version` selects. Outside the clone, `python3` can differ. */
export async function pythonProgram(): Promise<string> {
  const ask = ["python3", "-c", "import sys; print(sys.executable)"];
  return (await check(hostRunner, ask, { cwd: import.meta.dirname })).stdout.trim();
}

/**
 * Installs the packages of a requirements file, which lists each with its hashes. Returns their
 * folder, for PYTHONPATH.
 */
export async function pythonPackages(requirements: string): Promise<string> {
  const name = basename(dirname(requirements));
  const say = (line: string): void => void process.stderr.write(`${name}: ${line}\n`);
  await ensureHostPrograms(hostRunner, say, PYTHON_PROGRAMS);
  const inputs = `${await pythonProgram()}\n${readFileSync(requirements, "utf8")}`;
  const version = createHash("sha256").update(inputs).digest("hex");
  const folder = join(cachesFolder(), `python-${name}-${version.slice(0, 12)}-${process.arch}`);
  if (existsSync(folder)) return folder;
  say(`fetching the Python packages of ${basename(requirements)}`);
  await mkdir(cachesFolder(), { recursive: true });
  const scratch = await mkdtemp(`${folder}.part-`);
  try {
    const pinned = ["--require-hashes", "--no-deps", "--only-binary", ":all:", "-r", requirements];
    const install = ["pip3", "install", "--quiet", "--target", scratch, ...pinned];
    await check(hostRunner, install, { timeoutMs: FETCH_DEADLINE_MS });
    // Another test may have installed the packages meanwhile.
    if (!existsSync(folder)) await rename(scratch, folder);
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
  return folder;
}
