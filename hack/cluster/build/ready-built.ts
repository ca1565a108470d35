// Finds prebuilt programs in PATH, in the projects' release files, or on conda-forge. Each source
// has a short timeout, so that the next one is tried soon.
import { copyFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { errorMessage } from "#api/base/index.ts";
import { download } from "#controllers/runtime/testing/api-server/download.ts";
import type { ReleaseFile } from "#controllers/runtime/testing/api-server/releases.ts";
import { withProgress } from "../progress.ts";
import { check, ClusterError, tail, type CommandRunner, type Say } from "../run.ts";
import { releaseOf, type Published, type Release } from "./releases.ts";

const VERSION_DEADLINE_MS = 5_000;
const CONDA_DEADLINE_MS = 180_000;

/** The dependencies of the sources, which tests replace. */
export interface ReadyBuiltPorts {
  readonly runner: CommandRunner;
  /** Absolute path of a program in PATH. */
  readonly find: (program: string) => string | undefined;
  readonly download: (file: ReleaseFile, path: string) => Promise<void>;
}

interface Source {
  readonly name: string;
  readonly fill: (release: Release, folder: string, ports: ReadyBuiltPorts) => Promise<void>;
}

const SOURCES: readonly Source[] = [
  { name: "PATH", fill: copyFromPath },
  { name: "the official release", fill: downloadFiles },
  { name: "conda-forge", fill: installPackages },
];

/** Returns the ports that use this machine's programs and make real downloads. */
export function readyBuiltPorts(
  runner: CommandRunner,
  find: ReadyBuiltPorts["find"],
): ReadyBuiltPorts {
  return { runner, find, download };
}

/**
 * Fills an existing, empty folder with the prebuilt programs of a recipe. Returns the name of the
 * source that had them. If no source had them, it returns undefined and the folder stays empty.
 */
export async function fetchReadyBuilt(
  recipe: Published,
  folder: string,
  ports: ReadyBuiltPorts,
  say: Say,
): Promise<string | undefined> {
  const arch = process.arch === "x64" ? "amd64" : process.arch;
  const release = releaseOf(recipe.name, arch);
  if (release === undefined) return undefined;
  for (const { name, fill } of SOURCES) {
    try {
      await withProgress(say, `fetching ${recipe.name} from ${name}`, () =>
        fill(release, folder, ports),
      );
      return name;
    } catch (cause) {
      const why = tail(errorMessage(cause), 3).replaceAll("\n", "; ");
      say(`${recipe.name} ${recipe.version}: not from ${name}: ${why}`);
      const left = release.programs.flatMap((program) => [program, `${program}.tar.gz`]);
      for (const path of [...left, "conda"]) rmSync(join(folder, path), FORCE);
    }
  }
  return undefined;
}

const FORCE = { recursive: true, force: true } as const;

async function copyFromPath(
  release: Release,
  folder: string,
  { runner, find }: ReadyBuiltPorts,
): Promise<void> {
  const { args, matches } = release.inPath;
  for (const program of release.programs) {
    const path = find(program);
    if (path === undefined) throw new ClusterError("CLUSTER_HOST", `no ${program} there`);
    // Only kubectl prints its version with a subcommand instead of a flag.
    const call = program === "kubectl" ? ["version", "--client"] : args;
    const seen = await runner.run([path, ...call], { timeoutMs: VERSION_DEADLINE_MS });
    if (!matches.test(`${seen.stdout}${seen.stderr}`)) {
      const said = tail(seen.stdout.trim() === "" ? seen.stderr : seen.stdout, 1);
      throw new ClusterError("CLUSTER_HOST", `${path} is another version: ${said}`);
    }
    copyFileSync(path, join(folder, program));
  }
}

async function downloadFiles(
  release: Release,
  folder: string,
  ports: ReadyBuiltPorts,
): Promise<void> {
  if (release.files.length === 0) throw new ClusterError("CLUSTER_HOST", "no file of it is used");
  const all = release.files.map((file) => ports.download(file, join(folder, file.program)));
  const results = await Promise.allSettled(all);
  for (const result of results) if (result.status === "rejected") throw result.reason;
}

async function installPackages(
  release: Release,
  folder: string,
  { runner, find }: ReadyBuiltPorts,
): Promise<void> {
  if (release.condaPackages.length === 0) {
    throw new ClusterError("CLUSTER_HOST", "it has no such version");
  }
  const micromamba = find("micromamba");
  if (micromamba === undefined) throw new ClusterError("CLUSTER_HOST", "no micromamba in PATH");
  const prefix = join(folder, "conda");
  const channel = ["--override-channels", "--channel", "conda-forge"];
  await check(
    runner,
    [micromamba, "create", "--yes", "--quiet", "--prefix", prefix, ...channel].concat(
      release.condaPackages,
    ),
    { timeoutMs: CONDA_DEADLINE_MS },
  );
  // The programs need only the system's libraries, so the rest of the conda prefix is not kept.
  for (const program of release.programs) {
    renameSync(join(prefix, "bin", program), join(folder, program));
  }
  rmSync(prefix, FORCE);
}
