// The settings of a project's tsconfig.json that a build follows: aliases and JSX. The others would
// make a class compile differently in a bundle and in a pod, which has no tsconfig.json.
//
// Both are fallbacks. An alias applies only to an import that resolves in no other way, and the JSX
// settings only to a file that does not choose its own. So a faulty tsconfig.json matters only to a
// class that needs it.
import { readFileSync } from "node:fs";
import { relative } from "node:path";

import { transformSync } from "esbuild";
import { createPathsMatcher, findTsconfig, parseTsconfig } from "get-tsconfig";
import type { TsConfigJson } from "get-tsconfig";
import JSON5 from "json5";

import { errorMessage } from "#api/base/index.ts";

const UNBOUND = "__oaasUnboundFactory";
const JSX_FIELDS = ["jsxFactory", "jsxFragmentFactory", "jsxImportSource"] as const;

/** The options of a tsconfig.json, merged with those that it extends. */
export interface Tsconfig {
  readonly path: string;
  /** Empty if the file has a problem. */
  readonly options: TsConfigJson.CompilerOptions;
  readonly problem?: string;
}

/** Reads the nearest tsconfig.json in or above a folder; undefined if there is none. */
export function readTsconfig(folder: string): Tsconfig | undefined {
  const path = findTsconfig(folder);
  if (path === undefined) return undefined;
  try {
    const text = readFileSync(path, "utf8");
    // get-tsconfig checks neither syntax nor types. TypeScript accepts a file without a value.
    if (text.includes("{")) assertOptions(JSON5.parse<TsConfigJson>(text).compilerOptions ?? {});
    const { compilerOptions: options = {} } = parseTsconfig(path);
    assertOptions(options);
    // This throws for a faulty pattern.
    createPathsMatcher({ path, config: { compilerOptions: options } });
    return { path, options };
  } catch (cause: unknown) {
    return { path, options: {}, problem: errorMessage(cause).replace(/^JSON5: /, "") };
  }
}

/** The problem of a tsconfig.json with its path from `root`; undefined if it has none. */
export function tsconfigProblem(tsconfig: Tsconfig | undefined, root: string): string | undefined {
  if (tsconfig?.problem === undefined) return undefined;
  return `correct ${relative(root, tsconfig.path)}: ${tsconfig.problem}`;
}

/** The absolute paths that `paths` and `baseUrl` give an import, in order and without endings. */
export function aliasTargets(tsconfig: Tsconfig | undefined, specifier: string): readonly string[] {
  if (tsconfig === undefined) return [];
  const { path, options: compilerOptions } = tsconfig;
  const targets = createPathsMatcher({ path, config: { compilerOptions } })?.(specifier) ?? [];
  return targets.filter((target) => !/\.d\.[cm]?ts$/.test(target));
}

/** Whether an entry of `paths` other than "*" is meant for this import. */
export function isAlias(tsconfig: Tsconfig | undefined, specifier: string): boolean {
  return Object.keys(tsconfig?.options.paths ?? {}).some((pattern) => {
    const [start = "", end] = pattern.split("*");
    if (end === undefined) return specifier === pattern;
    return pattern !== "*" && specifier.startsWith(start) && specifier.endsWith(end);
  });
}

/** Whether this file has JSX that follows tsconfig.json: it has no pragma and no value `React`. */
export function needsJsxSettings(path: string, text: string): boolean {
  if (!/\.[jt]sx$/.test(path) || !/<\/|\/>/.test(text)) return false;
  try {
    const { code } = transformSync(text, { loader: path.endsWith(".tsx") ? "tsx" : "jsx" });
    // The types are gone now, and `define` replaces only names that have no binding.
    const define = { "React.createElement": UNBOUND };
    return transformSync(code, { define }).code.includes(UNBOUND);
  } catch (cause: unknown) {
    // The caller compiles the same text, and reports a syntax error with its file.
    if ((cause as { readonly errors?: unknown }).errors === undefined) throw cause;
    return false;
  }
}

/**
 * The text with the JSX settings as pragmas in a last line, so that no position changes. The
 * automatic runtime is the default, also for "preserve": no later tool would transform the JSX.
 */
export function withJsxSettings(text: string, tsconfig: Tsconfig | undefined): string {
  const { jsx = "", jsxFactory, jsxFragmentFactory, jsxImportSource } = tsconfig?.options ?? {};
  const isClassic = jsxFactory !== undefined && !jsx.toLowerCase().startsWith("react-jsx");
  const pragmas = isClassic
    ? { jsx: jsxFactory, jsxFrag: jsxFragmentFactory }
    : { jsxRuntime: "automatic", jsxImportSource };
  const words = Object.entries(pragmas).flatMap(([name, value]) =>
    value === undefined || text.includes(`@${name} `) ? [] : `@${name} ${value}`,
  );
  return `${text}\n// ${words.join(" ")}\n`;
}

/** The file is untyped JSON, so this checks the fields that are used. */
function assertOptions(options: TsConfigJson.CompilerOptions): void {
  for (const [pattern, targets] of Object.entries<unknown>(options.paths ?? {})) {
    if (Array.isArray(targets) && targets.every((target) => typeof target === "string")) continue;
    throw new Error(`compilerOptions.paths["${pattern}"] must be a list, such as ["./src/*"]`);
  }
  for (const field of JSX_FIELDS) {
    const value: unknown = options[field];
    if (value === undefined || (typeof value === "string" && /^\S+$/.test(value))) continue;
    throw new Error(`compilerOptions.${field} must be a name without spaces`);
  }
}
