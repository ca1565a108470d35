// Reads the manifests of npm packages, to locate a package and to detect native code.
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";

import type { Inputs } from "./inputs.ts";

/** Packages that build or load an addon for the package that depends on them. */
const ADDON_TOOL =
  /^(bindings|nan|node-addon-api|node-gyp-build.*|prebuild-install|cmake-js|.*node-pre-gyp)$/;
/** A package with the binary for one platform, such as @img/sharp-linux-x64. */
const PLATFORM_PACKAGE = /(linux|linuxmusl|darwin|win32)-(x64|arm64)/;
/** A path, tarball, URL, git repository or workspace in place of a version. */
const NO_REGISTRY = /^(?!npm:|catalog:|\$)(\.|.*([:/\\]|\.(tgz|tar|tar\.gz)$))/;
const SPECIFIER_FIELDS = [
  "dependencies",
  "devDependencies",
  "optionalDependencies",
  "overrides",
  "resolutions",
] as const;

/** The fields of a package.json that are read here. */
interface Manifest {
  readonly name?: string;
  readonly version?: string;
  readonly private?: boolean;
  readonly oaas?: { readonly assets?: unknown };
  readonly gypfile?: boolean;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
  readonly overrides?: Readonly<Record<string, unknown>>;
  readonly resolutions?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
  readonly peerDependenciesMeta?: Readonly<Record<string, { readonly optional?: boolean }>>;
}

/** A folder with a package.json. */
export interface Package {
  readonly folder: string;
  readonly manifest: Manifest;
}

/** The package of an import such as "zod/mini" or "@scope/name/file". */
export function packageNameIn(specifier: string): string {
  return /^(@[^/]+\/)?[^/]*/.exec(specifier)?.[0] ?? specifier;
}

/** The installed package that code in `from` gets under this name. */
export async function findPackage(
  name: string,
  from: string,
  inputs: Inputs,
): Promise<Package | undefined> {
  for (const parent of parentsOf(from)) {
    const found = await readPackage(join(parent, "node_modules", name), inputs);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** The package to which a folder belongs. A package.json without a name only sets a module type. */
export async function findOwner(folder: string, inputs: Inputs): Promise<Package | undefined> {
  for (const parent of parentsOf(folder)) {
    const found = await readPackage(parent, inputs);
    if (found?.manifest.name !== undefined) return found;
  }
  return undefined;
}

/** Whether a package needs a binary that is built for one platform. */
export function isNative({ folder, manifest }: Package): boolean {
  return (
    manifest.gypfile === true ||
    Object.keys(manifest.dependencies ?? {}).some((name) => ADDON_TOOL.test(name)) ||
    Object.keys(manifest.optionalDependencies ?? {}).some((name) => PLATFORM_PACKAGE.test(name)) ||
    existsSync(join(folder, "binding.gyp"))
  );
}

/** Whether a package.json in or above `from` takes this package from elsewhere than a registry. */
export async function bypassesRegistry(
  name: string,
  from: string,
  inputs: Inputs,
): Promise<boolean> {
  const owners = await Promise.all(parentsOf(from).map((parent) => readPackage(parent, inputs)));
  return owners
    .flatMap((owner) => SPECIFIER_FIELDS.map((field) => owner?.manifest[field]?.[name]))
    .some((specifier) => typeof specifier === "string" && NO_REGISTRY.test(specifier));
}

/** Whether a package declares that it works without another. */
export function worksWithout({ manifest }: Package, name: string): boolean {
  return (
    manifest.optionalDependencies?.[name] !== undefined ||
    manifest.peerDependenciesMeta?.[name]?.optional === true
  );
}

/** The package in this folder; undefined if it has no package.json. */
export async function readPackage(folder: string, inputs: Inputs): Promise<Package | undefined> {
  const text = await inputs.read(join(folder, "package.json"));
  if (text === undefined) return undefined;
  try {
    return { folder, manifest: { ...(JSON.parse(text.replace(/^\uFEFF/, "")) as Manifest) } };
  } catch {
    // esbuild reads the same file and reports the fault with its line.
    return { folder, manifest: {} };
  }
}

/** The folder and all above it, nearest first. */
export function parentsOf(folder: string): readonly string[] {
  const parent = dirname(folder);
  return parent === folder ? [folder] : [folder, ...parentsOf(parent)];
}
