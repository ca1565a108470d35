// The files that a bundle carries besides code: the WASM that its modules read, and the project's
// `oaas.assets`.
import { readFile, stat } from "node:fs/promises";
import { basename, dirname, join, posix, relative, resolve, sep } from "node:path";

import { isFilePath } from "#workloads/runner/module-folder.ts";

import { isInstalled, type Inputs } from "./inputs.ts";
import { readPackage } from "./packages.ts";

/** Matches the files that are loaded as modules. */
export const MODULE_ENDING = /\.[cm]?[jt]sx?$/;

const LISTING = 'under "oaas.assets" in package.json';
/** A pod holds its whole bundle in memory while it unpacks it. */
const ASSET_BYTES_MAX = 64 * 1024 * 1024;
const FIELD = "package.json: oaas.assets";
const USES_FILES = /["'](node:)?fs(\/promises)?["']/;
const QUOTED_FILE = /(?<=["'`])[^"'`\n$]{0,200}\.\w+(?=["'`])/g;

/** Contents by their path in the folder of the module. */
export type CarriedFiles = ReadonlyMap<string, Buffer>;

/** A fault of the project that ends its build. The message names the fix. */
export class BuildError extends Error {
  override readonly name = "BuildError";
}

/** The advice for a file of the project that a class reads, but that its bundle lacks. */
export function assetAdvice(path: string): string {
  return isInstalled(path)
    ? `copy it out of node_modules, read the copy, and list that ${LISTING}`
    : `list it ${LISTING}, unless it is secret`;
}

/** The warning for a .wasm file that is named, but not carried. The class may never read it. */
export function leftOutWarning(name: string, reason: string): string {
  const fix = `put it at ${name} in the project, and list it ${LISTING}`;
  return `${name} is left out of the bundle, because ${reason}; if the class reads it, ${fix}`;
}

/**
 * The .wasm files that lie beside one of the `modules` and that this module names. A bundle has one
 * folder, so different files of one name are left out: `clashes` has their warning by that name.
 */
export async function wasmFilesOf(
  root: string,
  modules: readonly string[],
  isRead: (path: string) => boolean,
  inputs: Inputs,
): Promise<{ readonly files: CarriedFiles; readonly clashes: ReadonlyMap<string, string> }> {
  const clashes = new Map<string, string>();
  const found = new Map<string, { readonly path: string; readonly bytes: Buffer }>();
  for (const folder of new Set(modules.map((path) => dirname(path)))) {
    const names = (await inputs.list(folder, ".wasm")) ?? [];
    for (const path of names.map((name) => join(folder, name)).filter(isRead)) {
      const bytes = await (isInstalled(path) ? readFile(path) : inputs.bytes(path));
      if (bytes === undefined) continue;
      const other = found.get(basename(path));
      if (other?.bytes.equals(bytes) === false) {
        const both = `${relative(root, other.path)} and ${relative(root, path)}`;
        clashes.set(basename(path), leftOutWarning(basename(path), `${both} differ`));
      }
      found.set(basename(path), { path, bytes });
    }
  }
  for (const name of clashes.keys()) found.delete(name);
  return { files: new Map([...found].map(([name, { bytes }]) => [name, bytes])), clashes };
}

/** The files of `oaas.assets`. A folder stands for all below it but dotfiles. Throws BuildError. */
export async function assetsOf(root: string, inputs: Inputs): Promise<CarriedFiles> {
  const listed = (await readPackage(root, inputs))?.manifest.oaas?.assets ?? [];
  if (!Array.isArray(listed)) {
    throw new BuildError(`${FIELD} must be a list of files and folders, such as ["prompts"]`);
  }
  const files = new Map<string, Buffer>();
  let totalBytes = 0;
  const add = async (path: string, field: string): Promise<void> => {
    const names = await inputs.list(join(root, path));
    for (const name of names ?? []) if (!name.startsWith(".")) await add(`${path}/${name}`, field);
    if (names !== undefined || files.has(path)) return;
    const bytes = await inputs.bytes(join(root, path));
    if (bytes === undefined || !isFilePath(path)) {
      throw new BuildError(`${field}: cannot read "${path}": name a file or folder, no pattern`);
    }
    files.set(path, bytes);
    totalBytes += bytes.length;
    if (totalBytes <= ASSET_BYTES_MAX) return;
    const fix = "mount large files with code.volumes";
    throw new BuildError(`${field}: the assets exceed ${ASSET_BYTES_MAX} bytes: ${fix}`);
  };
  for (const [index, entry] of listed.entries()) {
    const field = `${FIELD}[${index}]`;
    await add(parseAssetPath(entry, field), field);
  }
  return files;
}

/**
 * Warns of the project's files that are named in one of its modules which uses Node's `fs`. `texts`
 * has these modules by path.
 */
export async function unlistedFileWarnings(
  root: string,
  texts: ReadonlyMap<string, string>,
  isCarried: (path: string) => boolean,
): Promise<readonly string[]> {
  const warnings = new Set<string>();
  for (const [module, text] of texts) {
    const quoted = USES_FILES.test(text) ? (text.match(QUOTED_FILE) ?? []) : [];
    for (const path of quoted.map((name) => resolve(root, name))) {
      if (!path.startsWith(root + sep) || MODULE_ENDING.test(path) || isCarried(path)) continue;
      // Most quoted texts are no paths.
      const found = await stat(path).catch(() => undefined);
      if (found?.isFile() !== true) continue;
      const fault = `names ${relative(root, path)}, which a pod does not have`;
      warnings.add(`${relative(root, module)} ${fault}: ${assetAdvice(relative(root, path))}`);
    }
  }
  return [...warnings].sort();
}

function parseAssetPath(entry: unknown, field: string): string {
  const path = typeof entry === "string" ? posix.normalize(entry).replace(/\/$/, "") : "";
  if (isFilePath(path)) return path;
  const wanted = 'a path with "/" below the project, other than node_modules and class.mjs';
  const fix = isInstalled(path) ? `: ${assetAdvice(path)}` : "";
  throw new BuildError(`${field}: ${JSON.stringify(entry)} must be ${wanted}${fix}`);
}
