// Velero and its plugin for S3 from their published Go modules: the command, and two images under
// the names that Velero publishes.
import { existsSync } from "node:fs";
import { mkdir, readFile } from "node:fs/promises";
import { join } from "node:path";

import { writeAtomic } from "#hack/images/base-layer.ts";

import { archiveOf } from "../engines/local/base-images.ts";
import { withLock } from "../lock.ts";
import type { CommandRunner, Say } from "../run.ts";
import { VELERO_PLUGIN_VERSION, VELERO_VERSION } from "../versions.ts";
import { cachesFolder } from "./binaries.ts";
import { compilePackages } from "./compile.ts";
import { downloadModule } from "./sidecars.ts";

const VELERO = "github.com/vmware-tanzu/velero";
const PLUGIN_NAME = "velero-plugin-for-aws";
const PLUGIN = `github.com/vmware-tanzu/${PLUGIN_NAME}`;
/** Velero names the patch release before this one, which some module proxies do not serve. */
const CLI_RUNTIME = "k8s.io/cli-runtime v0.33.13";
const BUILD_DEADLINE_MS = 40 * 60_000;

/** The image for `velero install --plugins`. */
export const VELERO_PLUGIN_IMAGE = `docker.io/velero/${PLUGIN_NAME}:${VELERO_PLUGIN_VERSION}`;

/** Compiles Velero once. Returns the folder of the command `velero`, and the archive of images. */
export async function buildVelero(
  runner: CommandRunner,
  say: Say,
): Promise<{ readonly folder: string; readonly archive: string }> {
  const stem = `velero-${VELERO_VERSION}-${VELERO_PLUGIN_VERSION}-linux-${process.arch}`;
  const folder = join(cachesFolder(), "bin", stem);
  const archive = join(folder, "images.tar");
  const onWait = (): void => say("waiting for another process that builds Velero");
  await withLock(`build/${archive}`, { deadlineMs: BUILD_DEADLINE_MS, onWait }, async () => {
    if (existsSync(archive)) return;
    await mkdir(folder, { recursive: true });
    await compile(runner, say, folder);
    const file = async (below: string, name: string) => {
      return { name: `${below}/${name}`, data: await readFile(join(folder, name)) };
    };
    const server = {
      reference: `docker.io/velero/velero:${VELERO_VERSION}`,
      entrypoint: ["/velero"],
      files: [await file("bin", "velero")],
      links: [{ name: "velero", target: "bin/velero" }],
    };
    const plugin = {
      reference: VELERO_PLUGIN_IMAGE,
      entrypoint: ["cp-plugin", `/plugins/${PLUGIN_NAME}`, `/target/${PLUGIN_NAME}`],
      files: [await file("bin", "cp-plugin"), await file("plugins", PLUGIN_NAME)],
      links: [],
    };
    await writeAtomic(archive, await archiveOf([server, plugin]));
  });
  return { folder, archive };
}

/** Velero's replace lines are copied, because Go ignores those of a dependency. */
async function compile(runner: CommandRunner, say: Say, folder: string): Promise<void> {
  const source = await downloadModule(runner, VELERO, VELERO_VERSION);
  const upstream = (await readFile(join(source, "go.mod"), "utf8")).split("\n");
  const modules = [
    `${VELERO} ${VELERO_VERSION}`,
    `${PLUGIN} ${VELERO_PLUGIN_VERSION}`,
    CLI_RUNTIME,
  ];
  const build = {
    title: `Velero ${VELERO_VERSION}`,
    goModLines: [
      ...modules.map((module) => `require ${module}`),
      ...upstream.filter((line) => line.startsWith("replace ")),
    ],
    packages: [`${VELERO}/cmd/velero`, `${PLUGIN}/${PLUGIN_NAME}`, `${PLUGIN}/hack/cp-plugin`],
    // The version is also the tag of the image that `velero install` names.
    ldflags: `-s -w -X ${VELERO}/pkg/buildinfo.Version=${VELERO_VERSION}`,
  };
  await compilePackages(runner, say, build, folder);
}
