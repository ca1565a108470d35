// Which files of a project import which, read from their text so that it also works for files that
// do not compile. It separates the classes of a project from the files that they import.
import { dirname, join, posix, relative, sep } from "node:path";

import { candidatesOf } from "./bundle/endings.ts";
import { aliasTargets, readTsconfig } from "./bundle/tsconfig.ts";
import type { ClassFile } from "./project.ts";

const IMPORT = /^\s*(?:import|export)\b([\w\s{},*$]*)\bfrom\s*["']([^"']+)["']/gm;
const PARENT = /\bclass\s+[\w$]+(?:<[^{]*>)?\s+extends\s+([\w$]+)/g;

/** The imports among some files, by relative paths and by the aliases of tsconfig.json. */
export interface ImportGraph {
  /** Whether another of the files imports this one. */
  readonly isImported: (file: ClassFile) => boolean;
  /** The file, and those from which its classes inherit, directly or not. */
  readonly lineageOf: (file: ClassFile) => readonly ClassFile[];
}

interface Import {
  readonly names: readonly string[];
  readonly target: ClassFile;
}

/** Reads the imports of these files of the project in `root`. */
export function importGraphOf(root: string, files: readonly ClassFile[]): ImportGraph {
  const folders = new Set(files.map(({ file }) => dirname(file)));
  const tsconfigs = new Map([...folders].map((one) => [one, readTsconfig(join(root, one))]));
  const targetsOf = (file: string, specifier: string): readonly string[] =>
    specifier.startsWith(".")
      ? [posix.join(posix.dirname(file), specifier)]
      : aliasTargets(tsconfigs.get(dirname(file)), specifier).map((target) =>
          relative(root, target).replaceAll(sep, "/"),
        );
  const byPath = new Map(files.map((file) => [file.file, file]));
  const importsOf = ({ file, source }: ClassFile): readonly Import[] =>
    [...source.matchAll(IMPORT)].flatMap(([, clause = "", specifier = ""]) => {
      const paths = targetsOf(file, specifier).flatMap(candidatesOf);
      const [target] = paths.flatMap((path) => byPath.get(path) ?? []);
      // With `baseUrl`, a file may have the name of a package that it imports.
      return target === undefined || target.file === file
        ? []
        : [{ names: clause.split(/[^\w$]+/), target }];
    });
  const imported = new Set(files.flatMap(importsOf).map(({ target }) => target));
  const parentsOf = (file: ClassFile): readonly ClassFile[] => {
    const parents = [...file.source.matchAll(PARENT)].map(([, name = ""]) => name);
    return importsOf(file)
      .filter(({ names }) => parents.some((name) => names.includes(name)))
      .map(({ target }) => target);
  };
  return {
    isImported: (file) => imported.has(file),
    lineageOf: (file) => {
      const lineage = new Set([file]);
      for (const known of lineage) for (const parent of parentsOf(known)) lineage.add(parent);
      return [...lineage];
    },
  };
}
