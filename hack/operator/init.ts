// Scaffolds a project, and further kinds in it, from the files of `templates/`.

import { existsSync } from "node:fs";
import { appendFile, readdir, readFile } from "node:fs/promises";
import { findPackageJSON } from "node:module";
import { basename, dirname, join } from "node:path";

import { assert } from "#api/base/index.ts";

import { parseOperatorName, ScaffoldError, type KindNames } from "./names.ts";
import { CONTROLLERS_FILE, writeNewFiles, type Files } from "./project.ts";

const OWN_MANIFEST = findPackageJSON(import.meta.url);
assert(OWN_MANIFEST !== undefined, "the scaffold is not part of a package");

/** The folder of the installed package, or of the clone. */
export const OWN_ROOT = dirname(OWN_MANIFEST);

/** Writes the framework's packed package into a folder, and returns the file's path. */
export type PackFramework = (out: string) => Promise<string>;

/**
 * Creates a project with one kind in a new or empty folder. The framework is on no registry, so the
 * project gets its own copy of the package, which also reaches image builds and other checkouts.
 */
export async function initProject(
  folder: string,
  names: KindNames,
  packFramework: PackFramework,
): Promise<void> {
  const name = parseOperatorName(basename(folder));
  if (existsSync(folder) && (await readdir(folder)).some((entry) => entry !== ".git")) {
    throw new ScaffoldError(`${folder} is not empty; name a new or empty folder`);
  }
  const packed = basename(await packFramework(join(folder, "vendor")));
  // The JSON is our own package.json, so the cast is safe.
  const { dependencies } = JSON.parse(await readFile(join(OWN_ROOT, "package.json"), "utf8")) as {
    readonly dependencies: Readonly<Record<string, string>>;
  };
  const values = { ...dependencies, ...names, name, packed };
  await writeNewFiles(folder, await readTemplates("project", values));
  await addKind(folder, name, names);
}

/** Adds a kind's types, controller, test and sample to a project, and returns their paths. */
export async function addKind(
  folder: string,
  name: string,
  names: KindNames,
): Promise<readonly string[]> {
  const files = await readTemplates("kind", { ...names, name });
  const list = join(folder, CONTROLLERS_FILE);
  const gap = (await readFile(list, "utf8")).endsWith("\n") ? "" : "\n";
  await writeNewFiles(folder, files);
  const line = `export { controller as ${names.camel} } from "./${names.dashed}/controller.ts";`;
  await appendFile(list, `${gap}${line}\n`);
  return [...files.keys()];
}

/** Reads a set of templates, and replaces each `__key__` in their paths and texts. */
async function readTemplates(
  set: string,
  values: Readonly<Record<string, string>>,
): Promise<Files> {
  const fill = (text: string): string =>
    text.replaceAll(/__([a-z-]+)__/g, (_, key: string) => {
      const value = values[key];
      assert(value !== undefined, `a template has the unknown key ${key}`);
      return value;
    });
  const folder = join(OWN_ROOT, "hack/operator/templates", set);
  const files = new Map<string, string>();
  for (const path of (await readdir(folder, { recursive: true })).sort()) {
    if (!path.endsWith(".tmpl")) continue;
    files.set(fill(path.replace(/\.tmpl$/, "")), fill(await readFile(join(folder, path), "utf8")));
  }
  return files;
}
