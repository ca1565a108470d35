// `npm run lint [-- OPTION... PATH...]`: oxlint with the rules of .oxlintrc.json.
// oxlint takes the types of a file from the nearest tsconfig.json. That of an example expects an
// installed package "oaas", and without it no rule would see a promise of the SDK. So the examples
// are linted as a copy that has only examples/tsconfig.json, which points to the sources.
import { spawnSync } from "node:child_process";
import { cpSync, globSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { basename, join, relative, resolve, sep } from "node:path";

const NOT_COPIED = ["tsconfig.json", "node_modules"];

/** Copies the examples into `folder`. */
function copyExamples(folder: string): void {
  const filter = (path: string): boolean => !NOT_COPIED.includes(basename(path));
  cpSync("examples", join(folder, "examples"), { recursive: true, filter });
  const project = { extends: resolve("examples/tsconfig.json"), include: ["**/*.ts", "**/*.tsx"] };
  writeFileSync(join(folder, "tsconfig.json"), JSON.stringify(project));
}

/** The paths that oxlint gets for one argument. */
function redirect(argument: string, folder: string): readonly string[] {
  const path = relative(".", argument);
  if (path === "") return [".", ...redirect("examples", folder)];
  if (path.split(sep)[0] !== "examples") return [argument];
  // oxlint skips a folder that git ignores, but not a file.
  return globSync(join(folder, path, path.endsWith(".ts") ? "" : "**/*.ts"));
}

const given = process.argv.slice(2);
const args = given.every((one) => one.startsWith("-")) ? [...given, "."] : given;
mkdirSync(".build", { recursive: true });
const copy = mkdtempSync(join(".build", "lint-"));
try {
  copyExamples(copy);
  const oxlint = ["node_modules/oxlint/bin/oxlint", ...args.flatMap((one) => redirect(one, copy))];
  process.exitCode = spawnSync(process.execPath, oxlint, { stdio: "inherit" }).status ?? 1;
} finally {
  rmSync(copy, { recursive: true });
}
