// Images for test pods: programs of this machine with their libraries and busybox, without a
// distribution around them.
import { existsSync } from "node:fs";
import { mkdir, readdir, readFile } from "node:fs/promises";
import { basename, join, relative } from "node:path";

import type { Cluster } from "#hack/cluster/index.ts";
import { check } from "#hack/cluster/run.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { LINKER_CACHE, parseLdd, writeAtomic } from "#hack/images/base-layer.ts";
import { digestOf, packLayer, type LayerEntry } from "#hack/images/layer.ts";

const FOLDER = join(import.meta.dirname, "..", "..", "..", ".build", "images");
const BUSYBOX = "/usr/bin/busybox";
/** The user of test pods needs a name. */
const PASSWD = "root:x:0:0:root:/:/bin/sh\nuser:x:65532:65532:user:/tmp:/bin/sh\n";

/** The files that an image holds besides busybox, each at its path on this machine. */
export interface ToolImage {
  readonly name: string;
  /** Programs and libraries that others load by name. */
  readonly programs: readonly string[];
  /** The files that the programs read. */
  readonly files?: readonly string[];
  /** Folders that the programs read, with all their contents. */
  readonly folders?: readonly string[];
  /** Files for `/app`. The checkout may lie below `/tmp`, which a pod's own folder hides. */
  readonly appFiles?: readonly string[];
  /** A folder whose contents go to `/app`. */
  readonly appFolder?: string;
  /** The targets of symbolic links, by their path without the leading slash. */
  readonly links?: Readonly<Record<string, string>>;
  /** The user of a container that names none. */
  readonly user?: string;
  /** The command of a container that names none. */
  readonly entrypoint?: readonly string[];
}

/** Builds the image in the folder `archives`, loads it on every node, and returns its reference. */
export async function loadToolImage(
  cluster: Cluster,
  image: ToolImage,
  archives = FOLDER,
): Promise<string> {
  const files = new Set([BUSYBOX, ...image.programs, ...(image.files ?? [])]);
  if (image.programs.length > 0) {
    const { stdout } = await check(hostRunner, ["ldd", ...image.programs]);
    for (const library of parseLdd(stdout)) files.add(library);
    if (existsSync(LINKER_CACHE)) files.add(LINKER_CACHE);
  }
  for (const folder of image.folders ?? []) {
    for (const file of await filesBelow(folder)) files.add(file);
  }
  const entries = await Promise.all([
    ...[...files].map((file) => fileEntry(file)),
    ...(image.appFiles ?? []).map((file) => fileEntry(file, `/app/${basename(file)}`)),
  ]);
  const { stdout } = await check(hostRunner, [BUSYBOX, "--list"]);
  const layer = await packLayer([
    ...entries,
    ...(image.appFolder === undefined ? [] : await appEntries(image.appFolder)),
    ...Object.entries(image.links ?? {}).map(([path, target]): LayerEntry => ({
      kind: "link",
      path,
      target,
    })),
    ...stdout.trim().split("\n").map(appletEntry),
    { kind: "file", path: "etc/passwd", mode: 0o644, data: Buffer.from(PASSWD) },
    { kind: "folder", path: "tmp", mode: 0o1777 },
  ]);
  const digest = digestOf(layer);
  const reference = `oaas-operator.local/${image.name}:${digest.slice(7, 19)}`;
  const path = join(archives, `tool-${image.name}-${digest.slice(7, 19)}.tar`);
  if (!existsSync(path)) {
    await mkdir(archives, { recursive: true });
    await writeAtomic(path, await archiveOf(reference, layer, digest, image));
  }
  await cluster.loadImages([path]);
  return reference;
}

async function filesBelow(folder: string): Promise<readonly string[]> {
  const inside = await readdir(folder, { recursive: true, withFileTypes: true });
  return inside.filter((one) => one.isFile()).map((one) => join(one.parentPath, one.name));
}

async function appEntries(folder: string): Promise<readonly LayerEntry[]> {
  const entries: LayerEntry[] = [];
  for (const file of await filesBelow(folder)) {
    entries.push(await fileEntry(file, join("/app", relative(folder, file))));
  }
  return entries;
}

async function fileEntry(source: string, path = source): Promise<LayerEntry> {
  return { kind: "file", path: path.slice(1), mode: 0o755, data: await readFile(source) };
}

function appletEntry(name: string): LayerEntry {
  return { kind: "link", path: `bin/${name}`, target: BUSYBOX };
}

/** A docker archive of one image with one layer. */
async function archiveOf(
  reference: string,
  layer: Buffer,
  digest: string,
  { entrypoint, user }: ToolImage,
): Promise<Buffer> {
  const config = Buffer.from(
    JSON.stringify({
      architecture: process.arch === "arm64" ? "arm64" : "amd64",
      os: "linux",
      config: { Env: ["PATH=/bin:/usr/bin"], Entrypoint: entrypoint, User: user },
      rootfs: { type: "layers", diff_ids: [digest] },
    }),
  );
  const [configName, layerName] = [`${digestOf(config).slice(7)}.json`, `${digest.slice(7)}.tar`];
  const manifest = [{ Config: configName, RepoTags: [reference], Layers: [layerName] }];
  const entry = (path: string, data: Buffer): LayerEntry => {
    return { kind: "file", path, mode: 0o644, data };
  };
  return await packLayer([
    entry(configName, config),
    entry(layerName, layer),
    entry("manifest.json", Buffer.from(JSON.stringify(manifest))),
  ]);
}
