// Which files of a project import which, read from their text so that it also works for files that
// do not compile. It separates the classes of a project from the files that they import.
import { posix } from "node:path";

import { candidatesOf } from "./bundle/endings.ts";
import type { ClassFile } from "./project.ts";

const RELATIVE_IMPORT = /^\s*(?:import|export)\b([\w\s{},*$]*)\bfrom\s*["'](\.[^"']*)["']/gm;
const PARENT = /\bclass\s+[\w$]+(?:<[^{]*>)?\s+extends\s+([\w$]+)/g;

/** The relative imports among some files. */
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

/** Reads the imports of these files. */
export function importGraphOf(files: readonly ClassFile[]): ImportGraph {
  const byPath = new Map(files.map((file) => [file.file, file]));
  const importsOf = ({ file, source }: ClassFile): readonly Import[] =>
    [...source.matchAll(RELATIVE_IMPORT)].flatMap(([, clause = "", specifier = ""]) => {
      const paths = candidatesOf(posix.join(posix.dirname(file), specifier));
      const [target] = paths.flatMap((path) => byPath.get(path) ?? []);
      return target === undefined ? [] : [{ names: clause.split(/[^\w$]+/), target }];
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
