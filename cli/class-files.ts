// Finds the classes of a project: default exports of the TypeScript files in its folder, and of
// those below src/ that import "oaas". A file that looks like a class but is not served gets a
// warning, unless another file imports it.
import { readdir, readFile } from "node:fs/promises";
import { join, posix } from "node:path";

import { importGraphOf } from "./import-graph.ts";
import { plainTextOf } from "./plain-text.ts";
import type { ClassFile } from "./project.ts";

const SOURCE_FOLDER = "src";
const IGNORED_FOLDER = /^(\..*|node_modules|tests?|__tests__)$/;
const IGNORED_FILE = /\.(d|test|spec|config)\.ts$/;
const DEFAULT_EXPORT = /^\s*export\s+(default\b|\{[^}]*\bas\s+default\b)/m;
const ABSTRACT_EXPORT = /^\s*export\s+default\s+abstract\b/m;
const IMPORTS_SDK = /\bfrom\s*["']oaas["']/;
const DECORATED = /^[^/*\n]*@(\w+\.)?method\b/m;

/** The class files and folders found in a project, with warnings. */
export interface FoundClasses {
  /** Sorted by path. */
  readonly files: readonly ClassFile[];
  /** The folders in which a class can appear. */
  readonly folders: readonly string[];
  readonly warnings: readonly string[];
}

interface Listing {
  readonly path: string;
  readonly files: readonly ClassFile[];
  readonly folders: readonly string[];
}

/** Reads the project in this folder. */
export async function findClasses(root: string): Promise<FoundClasses> {
  const top = await list(root, ".");
  const below = top.folders.includes(SOURCE_FOLDER) ? await listTree(root, SOURCE_FOLDER) : [];
  const others = top.folders.filter((path) => path !== SOURCE_FOLDER);
  const outside = await Promise.all(others.map((path) => list(root, path)));
  const inSource = below.flatMap(({ files }) => files);
  const elsewhere = outside.flatMap(({ files }) => files);
  const { isImported, lineageOf } = importGraphOf(root, [...top.files, ...inSource, ...elsewhere]);
  const isClass = (file: ClassFile): boolean => lineageOf(file).some(hasMethods);
  const isServed = (file: ClassFile): boolean =>
    DEFAULT_EXPORT.test(file.source) && !(isImported(file) && ABSTRACT_EXPORT.test(file.source));
  const candidates = [
    ...top.files.filter((file) => isClass(file) || !isImported(file)),
    ...inSource.filter(isClass),
  ];
  const checked = candidates.filter((file) => hasMethods(file) && !isImported(file));
  const misplaced = elsewhere.filter((file) => hasMethods(file) && !isImported(file));
  return {
    files: candidates.filter(isServed),
    folders: [top, ...below].map(({ path }) => join(root, path)),
    warnings: [
      ...checked.flatMap(exportWarnings),
      ...misplaced.map(({ file }) => `${file} is not served: move it to ${SOURCE_FOLDER}/`),
    ],
  };
}

function hasMethods({ source }: ClassFile): boolean {
  return (
    IMPORTS_SDK.test(source) && (DECORATED.test(source) || /extends\s+OaaSObject/.test(source))
  );
}

function exportWarnings({ file, source }: ClassFile): readonly string[] {
  const advice = 'a file serves one class, written "export default class"';
  if (!DEFAULT_EXPORT.test(source)) return [`${file} is not served: ${advice}`];
  const named = source.match(/(?<=^\s*export\s+class\s+)\w+(?=\s+extends\s+OaaSObject\b)/gm) ?? [];
  const isUsed = (name: string): boolean =>
    new RegExp(`\\b(extends|default)\\s+${name}\\b|\\b${name}\\s+as\\s+default\\b`).test(source);
  return named
    .filter((name) => !isUsed(name))
    .map((name) => `${file}: class ${name} is not served: ${advice}`);
}

async function listTree(root: string, path: string): Promise<readonly Listing[]> {
  const listing = await list(root, path);
  const below = await Promise.all(listing.folders.map((folder) => listTree(root, folder)));
  return [listing, ...below.flat()];
}

async function list(root: string, path: string): Promise<Listing> {
  const entries = await readdir(join(root, path), { withFileTypes: true }).catch(
    (cause: NodeJS.ErrnoException) => {
      // Folders that are only searched for misplaced classes may belong to another user.
      const isServed = path === "." || path.split("/")[0] === SOURCE_FOLDER;
      if (cause.code === "ENOENT" || !isServed) return [];
      throw cause;
    },
  );
  const pathsOf = (chosen: typeof entries): readonly string[] =>
    chosen.map(({ name }) => posix.join(path, name)).sort();
  const files = pathsOf(
    entries.filter(({ name }) => name.endsWith(".ts") && !IGNORED_FILE.test(name)),
  );
  return {
    path,
    files: await Promise.all(
      files.map(async (file) => ({ file, source: await readSource(join(root, file)) })),
    ),
    folders: pathsOf(entries.filter((one) => one.isDirectory() && !IGNORED_FOLDER.test(one.name))),
  };
}

/** Returns empty text for a folder, or for a file that an editor is just replacing. */
async function readSource(path: string): Promise<string> {
  return plainTextOf(await readFile(path, "utf8").catch(() => ""));
}
