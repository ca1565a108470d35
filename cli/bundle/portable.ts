// Removes the paths of this machine from a bundle. esbuild names each file by its real path, in a
// comment, in the wrapper of a CommonJS module and in the source map. That path depends on where
// the package manager has put a package, or where `npm link` points.
import { dirname, isAbsolute, posix, relative, resolve, sep } from "node:path";

import type { Inputs } from "./inputs.ts";
import { findOwner } from "./packages.ts";

/** Both forms stand on a line of their own, so replacing them shifts no mapped code. */
const FILE_NAME = /(?<=^\/\/ ).+$|(?<=^ {2}(?:async )?").+(?="\([\w, ]*\) \{$)/gm;

/** The portable name of each file of a build, by its path from `root`. */
export async function portableNames(
  root: string,
  paths: readonly string[],
  inputs: Inputs,
): Promise<ReadonlyMap<string, string>> {
  const names = new Map<string, string>();
  for (const path of paths) {
    names.set(path, installedName(path) ?? (await linkedName(root, path, inputs)) ?? path);
  }
  return names;
}

/** The code with its source map inline, both with portable names only. */
export function portableModule(
  code: string,
  sourceMap: string,
  names: ReadonlyMap<string, string>,
): string {
  const map = JSON.parse(sourceMap) as { readonly sources: readonly string[] };
  // Sources that are no inputs come from the source maps of packages.
  const sources = map.sources.map(
    (path) =>
      names.get(path) ?? installedName(path) ?? (isOutside(path) ? posix.basename(path) : path),
  );
  const encoded = Buffer.from(JSON.stringify({ ...map, sources })).toString("base64");
  const renamed = code.replace(FILE_NAME, (path) => names.get(path) ?? path);
  return `${renamed}//# sourceMappingURL=data:application/json;base64,${encoded}\n`;
}

function installedName(path: string): string | undefined {
  const at = path.lastIndexOf("node_modules/");
  return at === -1 ? undefined : path.slice(at);
}

/** A file of a linked package is named as if the package were installed. */
async function linkedName(root: string, path: string, inputs: Inputs): Promise<string | undefined> {
  if (!isOutside(path)) return undefined;
  const file = resolve(root, path);
  const owner = await findOwner(dirname(file), inputs);
  if (owner === undefined || root.startsWith(owner.folder + sep)) return undefined;
  return `node_modules/${owner.manifest.name}/${relative(owner.folder, file).replaceAll(sep, "/")}`;
}

function isOutside(path: string): boolean {
  return path.startsWith("../") || isAbsolute(path);
}
