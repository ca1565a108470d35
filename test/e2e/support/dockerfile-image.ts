// Stands in for `docker build` and `docker push` of a user's project, because the tests have no
// container engine. Each stage runs in a folder, and this machine's Node replaces the base.
import { cp, mkdtemp, readdir, readFile } from "node:fs/promises";
import { join, relative } from "node:path";

import type { Cluster } from "#hack/cluster/index.ts";
import { check } from "#hack/cluster/run.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { parseLdd } from "#hack/images/base-layer.ts";

import { loadToolImage } from "./tool-image.ts";

const WORKDIR = "/app";

/** A folder with a Dockerfile, and the means to build it. */
export interface ImageProject {
  readonly project: string;
  /** A temporary folder for the stages and the archive. */
  readonly home: string;
  /** The image needs the system libraries of its native packages. */
  readonly hasAddons?: boolean;
  /** Runs a command line in a folder, and throws if it fails. */
  shell(text: string, cwd: string): Promise<unknown>;
}

/** Builds the project's Dockerfile, loads the image on every node, and returns its reference. */
export async function loadProjectImage(
  cluster: Cluster,
  name: string,
  source: ImageProject,
): Promise<string> {
  const { hasAddons = false } = source;
  const dockerfile = await readFile(join(source.project, "Dockerfile"), "utf8");
  const declared: { user?: string; entrypoint?: readonly string[] } = {};
  const stages = new Map<string, string>();
  let appFolder = "";
  for (const line of dockerfile.trim().split(/\n+/)) {
    const [instruction, ...words] = line.split(" ");
    const rest = words.join(" ");
    if (/^FROM node:26(-slim)?( AS \w+)?$/.test(line)) {
      appFolder = await mkdtemp(join(source.home, "stage-"));
      stages.set(`--from=${words[2]}`, appFolder);
    } else if (instruction === "COPY") await copy(source.project, stages, appFolder, words);
    else if (instruction === "RUN") await source.shell(rest, appFolder);
    else if (instruction === "USER") declared.user = rest;
    else if (instruction === "ENTRYPOINT") declared.entrypoint = JSON.parse(rest);
    else if (line !== `WORKDIR ${WORKDIR}`) {
      throw new Error(`the test cannot follow this line of the Dockerfile: ${line}`);
    }
  }
  const programs = [process.execPath];
  const links = { "bin/node": process.execPath };
  const files = hasAddons ? await systemLibrariesOf(appFolder) : [];
  const image = { name, programs, files, links, appFolder, ...declared };
  // The image differs with every change of the project, so its archive is not kept.
  return await loadToolImage(cluster, image, source.home);
}

/** The libraries of this machine that the addons in a folder need, which Debian's base has too. */
async function systemLibrariesOf(folder: string): Promise<readonly string[]> {
  const names = await readdir(folder, { recursive: true });
  const addons = names.filter((name) => name.endsWith(".node")).map((name) => join(folder, name));
  const { stdout } = await check(hostRunner, ["ldd", ...addons]);
  return parseLdd(stdout).filter((library) => !library.startsWith(folder));
}

async function copy(
  project: string,
  stages: ReadonlyMap<string, string>,
  to: string,
  words: readonly string[],
): Promise<void> {
  const stage = stages.get(words[0] ?? "");
  const target = words.at(-1) ?? "";
  for (const source of words.slice(stage === undefined ? 0 : 1, -1)) {
    const from =
      stage === undefined ? join(project, source) : join(stage, relative(WORKDIR, source));
    await cp(from, join(to, target, target.endsWith("/") ? source : ""), { recursive: true });
  }
}
