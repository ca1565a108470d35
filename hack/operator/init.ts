// Scaffolds a new operator from the files of docs/guides/first-operator.md, with the kind renamed.
// Users therefore start from the same files that a test checks line by line. Pure.

import { filesOf, readBlocks } from "./guide.ts";

/** The inputs of a scaffold. */
export interface Scaffold {
  /** Text of the guide. */
  readonly guide: string;
  /** The name of the new kind: one capitalised word, such as `Site`. */
  readonly kind: string;
  /** The package name, which is the name of the new folder. */
  readonly name: string;
  /** The path from the new folder to this repository, as npm's `file:` takes it. */
  readonly clone: string;
}

/** The command was called with an invalid kind or folder. */
export class ScaffoldError extends Error {
  override readonly name = "ScaffoldError";
}

/** The spellings in which the name of the guide's example kind occurs in the guide. */
const FORMS: readonly ((kind: string) => string)[] = [
  (kind) => kind,
  (kind) => kind.toLowerCase(),
  (kind) => kind.toUpperCase(),
];
const KIND = "Page";

/**
 * Returns the new files by name. Throws {@link ScaffoldError} for an invalid kind or folder name.
 */
export function scaffold({ guide, kind, name, clone }: Scaffold): ReadonlyMap<string, string> {
  if (!/^[A-Z][a-z0-9]{1,40}$/.test(kind)) {
    throw new ScaffoldError(`${kind}: a kind is one capitalised word here, such as Site`);
  }
  if (!/^[a-z0-9][-a-z0-9_.]{0,200}$/.test(name)) {
    throw new ScaffoldError(`${name}: npm wants small letters, digits, dashes, and no more`);
  }
  const renamed = (text: string): string =>
    FORMS.reduce((sum, form) => sum.replaceAll(form(KIND), form(kind)), text);
  const files = [...filesOf(readBlocks(guide))].map(([file, text]): [string, string] => {
    if (file !== "package.json") return [renamed(file), renamed(text)];
    const manifest = JSON.parse(text) as {
      readonly dependencies: Readonly<Record<string, string>>;
    };
    const dependencies = { ...manifest.dependencies, "oaas-operator": `file:${clone}` };
    return [file, `${JSON.stringify({ ...manifest, name, dependencies }, null, 2)}\n`];
  });
  return new Map(files);
}
