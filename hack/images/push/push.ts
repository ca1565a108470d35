// Images for a registry: the same programs as those of a local build, but with Node, libraries and
// programs from published packages, so that every architecture can be made on any machine.
import { readdir, readFile, rm } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";

import { hostRunner } from "#hack/cluster/run-host.ts";
import { withLock } from "#hack/cluster/lock.ts";
import type { CommandRunner, Say } from "#hack/cluster/run.ts";

import type { ArchivedImage } from "../archive.ts";
import { ensureBaseLayer, type StoredLayer } from "../base-layer.ts";
import { discoverImages, selectImages } from "../discover.ts";
import { packagesOf, packImage, readDeclaration, readProgram, type Platform } from "../image.ts";
import { releaseAddon } from "../lmdb-addon.ts";
import type { ImageSource } from "../model.ts";
import { ARCHITECTURE_NAMES, ARCHITECTURES, isOwn, type Architecture } from "./architecture.ts";
import { ensureDebianRoot } from "./debian.ts";
import { checkTag, parseDestination, referenceOf } from "./destination.ts";
import { starterFor, unpackedSystem } from "./foreign-system.ts";
import { ensureNpmPackage, lockedPackage } from "./npm-package.ts";
import { writeLayout, type ImageDigests, type LayoutImage } from "./oci-layout.ts";
import type { PushedImages } from "./pushed-images.ts";
import { checkAccess, copyImage, ensureSkopeo, type RegistryAccess } from "./skopeo.ts";
import { StartCheck } from "./start-check.ts";

/** What to push, and where. */
export interface PushOptions {
  /** `REGISTRY/PREFIX`. */
  readonly destination: string;
  /** The tag for all images. */
  readonly tag: string;
  /** Default: all images. */
  readonly names?: readonly string[];
  /** Default: all architectures. */
  readonly architectures?: readonly Architecture[];
  /** Set if the registry has no TLS, or a certificate that cannot be verified. */
  readonly plainHttp?: boolean;
  /** File with apt sources, in place of those of this machine. */
  readonly aptSources?: string;
  /** Repository root; default: this repository. */
  readonly root?: string;
  /** Folder of layers; default: `<root>/.build/images`. */
  readonly output?: string;
  /** Progress, one line at a time. */
  readonly say?: Say;
}

interface Workshop {
  readonly root: string;
  readonly output: string;
  readonly aptSources: string | undefined;
  readonly runner: CommandRunner;
  readonly say: Say;
}

interface ReadyPlatform {
  readonly architecture: Architecture;
  readonly platform: Platform;
  readonly startCheck: StartCheck;
}

const REPOSITORY_ROOT = join(import.meta.dirname, "..", "..", "..");
const LOCK_DEADLINE_MS = 60 * 60_000;

/**
 * Builds the images for each architecture, starts each once, and uploads them under one tag; what
 * the registry has already is not uploaded again. Equal sources and packages give equal digests.
 * Throws {@link ImageError}; images that were pushed by then stay in the registry.
 */
export async function pushImages(options: PushOptions): Promise<PushedImages> {
  const { registry, prefix } = parseDestination(options.destination);
  const { tag } = options;
  checkTag(tag);
  const root = resolve(options.root ?? REPOSITORY_ROOT);
  const sources = selectImages(await discoverImages(root), options.names);
  const workshop: Workshop = {
    root,
    output: resolve(options.output ?? join(root, ".build", "images")),
    aptSources: options.aptSources,
    runner: hostRunner,
    say: options.say ?? ((): void => undefined),
  };
  const { runner, say } = workshop;
  await ensureSkopeo(runner, say);
  const access = { registry, plainHttp: options.plainHttp === true, runner };
  const [first] = sources;
  if (first !== undefined) await checkAccess(access, referenceOf(prefix, first.name, tag));

  const onWait = (): void => say("waiting for another push from this folder");
  const lock = { deadlineMs: LOCK_DEADLINE_MS, onWait };
  return await withLock(`images/push/${workshop.output}`, lock, async () => {
    const architectures = options.architectures ?? ARCHITECTURE_NAMES;
    const digests = await buildLayout(workshop, sources, architectures);
    const images = digests.map(({ name, digest, platforms }) => {
      return { name, reference: `${prefix}/${name}@${digest}`, digest, platforms };
    });
    await upload(workshop, access, { prefix, tag, images });
    return { prefix, tag, images };
  });
}

function layoutFolder({ output }: Workshop): string {
  return join(output, "oci");
}

async function upload(
  workshop: Workshop,
  access: RegistryAccess,
  { prefix, tag, images }: PushedImages,
): Promise<void> {
  // Upload one image at a time, so that the others reuse the base that the first one uploads.
  for (const { name, digest } of images) {
    const reference = referenceOf(prefix, name, tag);
    await copyImage(access, { folder: layoutFolder(workshop), name, reference });
    workshop.say(`${reference} ${digest}`);
  }
}

async function buildLayout(
  workshop: Workshop,
  sources: readonly ImageSource[],
  architectures: readonly Architecture[],
): Promise<readonly ImageDigests[]> {
  const platforms: ReadyPlatform[] = [];
  for (const architecture of ARCHITECTURE_NAMES) {
    if (!architectures.includes(architecture)) continue;
    platforms.push(await preparePlatform(workshop, architecture));
  }
  const images: LayoutImage[] = [];
  try {
    for (const source of sources) images.push(await buildImage(workshop, source, platforms));
  } finally {
    for (const { startCheck } of platforms) await startCheck.close();
  }
  const bases = new Map<Architecture, StoredLayer>();
  for (const { architecture, platform } of platforms) bases.set(architecture, platform.base);
  return await writeLayout({ folder: layoutFolder(workshop), bases, images });
}

async function buildImage(
  { root, say }: Workshop,
  source: ImageSource,
  platforms: readonly ReadyPlatform[],
): Promise<LayoutImage> {
  const read = await readProgram(root, source);
  const images = new Map<Architecture, ArchivedImage>();
  for (const { architecture, platform, startCheck } of platforms) {
    const image = await packImage(read, platform);
    await startCheck.check(image, read);
    images.set(architecture, image);
  }
  say(`built ${source.name} for ${[...images.keys()].join(" and ")}`);
  return { name: source.name, platforms: images };
}

/** The packages with the libraries that Node needs, and with the name of the Debian release. */
const BASE_PACKAGES = ["base-files", "libatomic1", "libc6", "libgcc-s1", "libstdc++6"];
/** Files that no program of an image reads. ./usr/share/doc stays, because it has the licences. */
const UNUSED_FILES = ["./usr/share/[!d]*", "./usr/lib/python3*", "./usr/lib/systemd/*"];

/** Fetches what the images of one architecture are made of, and builds their base layer. */
export async function preparePlatform(
  workshop: Workshop,
  architecture: Architecture,
): Promise<ReadyPlatform> {
  const { root, output, aptSources, runner } = workshop;
  const packages = new Set(BASE_PACKAGES);
  // Include the packages of all images even if only one is pushed, so that all share one base.
  for (const source of await discoverImages(root)) {
    for (const name of packagesOf(await readDeclaration(root, source))) packages.add(name);
  }
  const starter = await starterFor(architecture, workshop);
  const request = { architecture, packages: [...packages].sort(), sources: aptSources };
  const unpacked = await ensureDebianRoot({ ...request, exclude: UNUSED_FILES }, workshop);
  const nodePath = await nodeFor(architecture, workshop);
  const system = unpackedSystem({ architecture, root: unpacked, nodePath, starter, runner });
  const base = await ensureBaseLayer({ system, folder: join(output, "bases", architecture) });
  await removeOtherBases(base);
  const lock = await readFile(join(REPOSITORY_ROOT, "package-lock.json"), "utf8");
  const otherPackage = (name: string): Promise<string> =>
    ensureNpmPackage(lockedPackage(lock, name), workshop);
  return {
    architecture,
    platform: { system, base, otherPackage, lmdbAddon: () => releaseAddon(architecture, workshop) },
    startCheck: new StartCheck({
      folder: join(output, "started"),
      name: architecture,
      base,
      starter,
      runner,
    }),
  };
}

/** Removes outdated base layers. Debian's updates create new ones, each of more than 100 MB. */
async function removeOtherBases({ path }: StoredLayer): Promise<void> {
  const folder = dirname(path);
  const others = (await readdir(folder)).filter((name) => !name.startsWith(basename(path)));
  await Promise.all(others.map((name) => rm(join(folder, name))));
}

/** Fetches the running version of Node for this architecture. npm has a package for each. */
async function nodeFor(architecture: Architecture, workshop: Workshop): Promise<string> {
  if (isOwn(architecture)) return process.execPath;
  const name = `node-linux-${ARCHITECTURES[architecture].node}`;
  const folder = await ensureNpmPackage({ name, version: process.versions.node }, workshop);
  return join(folder, "bin", "node");
}
