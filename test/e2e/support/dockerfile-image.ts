// Stands in for `docker build` and `docker push` of a scaffolded operator, because the tests have no
// container engine. The instructions run in a folder, and this machine's Node replaces the base.
import { cp, mkdir, readFile } from "node:fs/promises";
import { join } from "node:path";

import type { Cluster } from "#hack/cluster/index.ts";
import type { Tutorial } from "#test/support/operator-tutorial.ts";

import { loadToolImage } from "./tool-image.ts";

/** Builds the project's Dockerfile, loads the image on every node, and returns its reference. */
export async function loadProjectImage(cluster: Cluster, tutorial: Tutorial): Promise<string> {
  const appFolder = join(tutorial.home, "image");
  await mkdir(appFolder);
  const dockerfile = await readFile(join(tutorial.project, "Dockerfile"), "utf8");
  const declared: { user?: string; entrypoint?: readonly string[] } = {};
  for (const line of dockerfile.trim().split("\n")) {
    const [instruction, ...words] = line.split(" ");
    const rest = words.join(" ");
    if (instruction === "COPY") await copy(tutorial.project, appFolder, words);
    else if (instruction === "RUN") await tutorial.shell(rest, appFolder);
    else if (instruction === "USER") declared.user = rest;
    else if (instruction === "ENTRYPOINT") declared.entrypoint = JSON.parse(rest);
    else if (!["FROM node:24-slim", "WORKDIR /app"].includes(line)) {
      throw new Error(`the test cannot follow this line of the Dockerfile: ${line}`);
    }
  }
  const programs = [process.execPath];
  const links = { "bin/node": process.execPath };
  const image = { name: "scheduler", programs, links, appFolder, ...declared };
  // The image differs with every change of the framework, so its archive is not kept.
  return await loadToolImage(cluster, image, tutorial.home);
}

async function copy(from: string, to: string, words: readonly string[]): Promise<void> {
  const target = words.at(-1) ?? "";
  for (const source of words.slice(0, -1)) {
    const path = join(to, target, target.endsWith("/") ? source : "");
    await cp(join(from, source), path, { recursive: true });
  }
}
