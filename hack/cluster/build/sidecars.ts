// The sidecars of CSI drivers that Kubernetes publishes as images and as Go modules. A cluster on
// this machine reaches no registry, so that they are compiled once and packed under the images' own
// names: manifests are the same everywhere.
import { existsSync, mkdirSync, readFileSync, renameSync } from "node:fs";
import { join } from "node:path";

import { writeAtomic } from "#hack/images/base-layer.ts";

import { archiveOf } from "../engines/local/base-images.ts";
import { withLock } from "../lock.ts";
import { check, type CommandRunner } from "../run.ts";
import { cachesFolder, type Say } from "./binaries.ts";
import { compilePublished } from "./compile.ts";
import { SIDECARS, type PublishedProgram } from "./published.ts";

const BUILD_DEADLINE_MS = 40 * 60_000;

/** Returns the image name under which Kubernetes publishes a sidecar. */
export function sidecarImage({ name, version }: PublishedProgram): string {
  return `registry.k8s.io/sig-storage/${name}:${version}`;
}

/** Packs the sidecars once into an archive for `ctr images import`, and returns its path. */
export async function sidecarImages(
  runner: CommandRunner,
  say: Say,
  programs: readonly PublishedProgram[] = SIDECARS,
): Promise<string> {
  const versions = programs.map(({ name, version }) => `${name}-${version}`).join("-");
  const archive = join(cachesFolder(), "images", `${versions}-${process.arch}.tar`);
  if (existsSync(archive)) return archive;
  const onWait = (): void => say("waiting for another process that builds the CSI sidecars");
  await withLock(`build/${archive}`, { deadlineMs: BUILD_DEADLINE_MS, onWait }, async () => {
    const images = [];
    for (const sidecar of programs) {
      const data = readFileSync(await buildPublished(runner, say, sidecar));
      const files = [{ name: sidecar.name, data }];
      const entrypoint = [`/${sidecar.name}`];
      images.push({ reference: sidecarImage(sidecar), entrypoint, files, links: [] });
    }
    mkdirSync(join(cachesFolder(), "images"), { recursive: true });
    await writeAtomic(archive, await archiveOf(images));
  });
  return archive;
}

/** The read-only folder of a published module in Go's cache; downloaded once. */
export async function downloadModule(
  runner: CommandRunner,
  module: string,
  version: string,
): Promise<string> {
  const wanted = ["go", "mod", "download", "-json", `${module}@${version}`];
  const { stdout } = await check(runner, wanted, { env: { GOFLAGS: "" } });
  return (JSON.parse(stdout) as { readonly Dir: string }).Dir;
}

/** Builds the program once, and returns its path. */
export async function buildPublished(
  runner: CommandRunner,
  say: Say,
  published: PublishedProgram,
): Promise<string> {
  const { name, version } = published;
  const folder = join(cachesFolder(), "bin", `${name}-${version}-linux-${process.arch}`);
  const program = join(folder, name);
  if (existsSync(program)) return program;
  mkdirSync(folder, { recursive: true });
  await compilePublished(runner, say, published, `${program}.part`);
  renameSync(`${program}.part`, program);
  return program;
}
