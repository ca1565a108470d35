// Adds the fix to an error of esbuild.
import { dirname, relative, resolve } from "node:path";

import type { Message } from "esbuild";

import { isInstalled } from "./inputs.ts";
import { packageNameIn } from "./packages.ts";
import { aliasTargets, isAlias, readTsconfig, tsconfigProblem } from "./tsconfig.ts";

const PACKAGE_NAME = /^(@\w[\w.-]*\/)?\w[\w.-]*$/;
const ASSET_ADVICE = 'import it with { type: "text" } or with { type: "bytes" }';
const WASM_ADVICE = "the default export of a .wasm file is its WebAssembly.Module";

/** The text to append to an error in the project `root`; empty if there is no advice. */
export function adviceOn({ text, notes, location }: Message, root: string): string {
  if (text.startsWith("No loader is configured")) return `: ${ASSET_ADVICE}`;
  if (/^No matching export in ".*\.wasm"/.test(text)) return `: ${WASM_ADVICE}`;
  const specifier = /^Could not resolve "([^./].*)"$/.exec(text)?.[1];
  if (specifier === undefined) return "";
  const importer = resolve(root, location?.file ?? "");
  const tsconfig = isInstalled(importer) ? undefined : readTsconfig(dirname(importer));
  if (isAlias(tsconfig, specifier)) {
    const targets = aliasTargets(tsconfig, specifier).map((target) => relative(root, target));
    const tried = targets.length === 0 ? "no module" : targets.join(" or ");
    return `: compilerOptions.paths of tsconfig.json leads to ${tried}: correct it or the import`;
  }
  // A note other than the "mark as external" hint explains a package's `exports` or `imports`.
  const reason = notes.find((note) => !note.text.includes("as external"))?.text;
  const advice = reason?.replace(/:$/, "") ?? missingAdvice(specifier);
  const problem = tsconfigProblem(tsconfig, root);
  return problem === undefined ? `: ${advice}` : `: ${advice}; if it is an alias, ${problem}`;
}

function missingAdvice(specifier: string): string {
  if (specifier.startsWith("#")) return 'define it under "imports" in package.json';
  const name = packageNameIn(specifier);
  if (PACKAGE_NAME.test(name)) return `check the path, or run "npm install ${name}"`;
  return "define the alias under compilerOptions.paths in tsconfig.json";
}
