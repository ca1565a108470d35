// Provides another release of this repository: its files from the git history, and its images built
// by its own scripts. Both are cached in .build, so that a second run starts at once.
import { existsSync } from "node:fs";
import { copyFile, mkdir, rename, rm } from "node:fs/promises";
import { machine } from "node:os";
import { join } from "node:path";

import { withProgress } from "#hack/cluster/progress.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { check } from "#hack/cluster/run.ts";
import type { BuiltImage } from "#hack/images/index.ts";

import type { Release } from "./releases.ts";

const ROOT = join(import.meta.dirname, "..", "..");
/** Packages of a lock file may have to be installed first. */
const BUILD_MS = 900_000;

/** The revision that the upgrade test begins with: the latest release by default. */
export const UPGRADE_FROM = process.env["OAAS_UPGRADE_FROM"] ?? ("e8df070d" satisfies Release);

/** Files and images of one commit. */
export interface ReleaseAt {
  /** The root of the release's repository. */
  readonly root: string;
  readonly images: readonly BuiltImage[];
}

/** The release at this revision, with images. Throws if the clone does not have it. */
export async function releaseAt(revision: string): Promise<ReleaseAt> {
  const root = await sourcesAt(revision);
  const build = [process.execPath, "hack/bootstrap.mjs", "hack/images/main.ts", "--json"];
  // Their images lack the linker's cache, so they must take the libraries of the default folder.
  const env = { LD_LIBRARY_PATH: `/usr/lib/${machine()}-linux-gnu` };
  const say = (line: string): void => void process.stderr.write(`${line}\n`);
  const { stdout } = await withProgress(say, `building the images of ${revision}`, () =>
    check(hostRunner, build, { cwd: root, env, timeoutMs: BUILD_MS }),
  );
  return { root, images: JSON.parse(stdout) as readonly BuiltImage[] };
}

/** The repository root of this revision. Throws if the clone does not have it. */
export async function sourcesAt(revision: string): Promise<string> {
  const commit = await commitOf(revision);
  const root = join(ROOT, ".build", "releases", commit.slice(0, 12));
  if (!existsSync(root)) await checkOut(commit, root);
  return root;
}

/** The texts of the files with this ending below a folder of a revision. */
export async function filesAt(
  revision: string,
  folder: string,
  ending: string,
): Promise<readonly string[]> {
  const commit = await commitOf(revision);
  const git = async (...args: readonly string[]): Promise<string> =>
    (await check(hostRunner, ["git", ...args], { cwd: ROOT })).stdout;
  const paths = (await git("ls-tree", "-r", "--name-only", commit, folder)).split("\n");
  const wanted = paths.filter((path) => path.endsWith(ending));
  return await Promise.all(wanted.map((path) => git("show", `${commit}:${path}`)));
}

async function commitOf(revision: string): Promise<string> {
  const name = ["git", "rev-parse", "--verify", "--quiet", `${revision}^{commit}`];
  const { code, stdout } = await hostRunner.run(name, { cwd: ROOT });
  if (code === 0) return stdout.trim();
  const advice = "fetch the history (git fetch --unshallow), or name another in OAAS_UPGRADE_FROM";
  throw new Error(`this clone has no commit ${revision}: ${advice}`);
}

/** Checks out a commit atomically: the folder is either complete or absent. */
async function checkOut(commit: string, root: string): Promise<void> {
  const scratch = `${root}.part`;
  await rm(scratch, { recursive: true, force: true });
  await mkdir(scratch, { recursive: true });
  const archive = `${scratch}.tar`;
  await check(hostRunner, ["git", "archive", `--output=${archive}`, commit], { cwd: ROOT });
  await check(hostRunner, ["tar", "-xf", archive, "-C", scratch]);
  await rm(archive);
  await lendPackages(scratch);
  await rename(scratch, root);
}

/**
 * Hard-links our packages. The release's bootstrap replaces them if its lock file differs.
 * @NOTE Its sources also run without that bootstrap, so package.json keeps `opossum` for them.
 */
async function lendPackages(root: string): Promise<void> {
  const packages = join(root, "node_modules");
  await check(hostRunner, ["cp", "-al", join(ROOT, "node_modules"), packages]);
  // These files are written in place, and those writes must not change our own copies.
  for (const name of [".oaas-stamp", ".package-lock.json"]) {
    const path = join(packages, name);
    await copyFile(path, `${path}.own`);
    await rename(`${path}.own`, path);
  }
}
