// Loaded before each test file of `oaas test`. Node strips types but cannot run decorators, so
// TypeScript files are compiled with esbuild, like the classes in a cluster. The project's imports
// are resolved as in a bundle: a file extension may be omitted, JSON needs no import attribute, and
// tsconfig.json gives aliases and JSX settings.
import { existsSync, readFileSync, statSync } from "node:fs";
import { registerHooks } from "node:module";
import { fileURLToPath, pathToFileURL } from "node:url";

import { transformSync } from "esbuild";

import { endProcess } from "#api/node/exit.ts";

import { candidatesOf } from "../../bundle/endings.ts";
import { aliasTargets, needsJsxSettings, readTsconfig } from "../../bundle/tsconfig.ts";
import { tsconfigProblem, withJsxSettings, type Tsconfig } from "../../bundle/tsconfig.ts";
import { wasmModuleText } from "../../bundle/wasm-import.ts";

function isOwn(url: string): boolean {
  return url.startsWith("file:") && !url.includes("/node_modules/");
}

function isFile(url: URL): boolean {
  return existsSync(url) && statSync(url).isFile();
}

function loaderOf(url: string, isImported: boolean): "ts" | "tsx" | "json" | undefined {
  if (!isOwn(url)) return undefined;
  if (/\.m?ts$/.test(url)) return "ts";
  if (/\.[jt]sx$/.test(url)) return "tsx";
  return isImported && url.endsWith(".json") ? "json" : undefined;
}

/** `oaas dev` brings its own SDK, so a project can get this far without the package. */
function installed<T>(resolve: () => T): T {
  try {
    return resolve();
  } catch (cause: unknown) {
    if ((cause as NodeJS.ErrnoException).code !== "ERR_MODULE_NOT_FOUND") throw cause;
    process.stderr.write('error: tests need the package "oaas": install it in this project\n');
    endProcess(1);
  }
}

/** The tsconfig.json that applies to a module. Throws if it has a problem. */
function tsconfigOf(url: string, cause?: unknown): Tsconfig | undefined {
  const tsconfig = readTsconfig(fileURLToPath(new URL(".", url)));
  const problem = tsconfigProblem(tsconfig, process.cwd());
  if (problem !== undefined) throw new Error(problem, { cause });
  return tsconfig;
}

function textOf(url: string): string {
  const text = readFileSync(new URL(url), "utf8");
  return needsJsxSettings(url, text) ? withJsxSettings(text, tsconfigOf(url)) : text;
}

registerHooks({
  resolve(specifier, context, nextResolve) {
    const { parentURL = "" } = context;
    if (specifier.split("/")[0] === "oaas") return installed(() => nextResolve(specifier, context));
    if (!isOwn(parentURL)) return nextResolve(specifier, context);
    if (specifier.startsWith(".")) {
      const found = candidatesOf(specifier).find((path) => isFile(new URL(path, parentURL)));
      return nextResolve(found ?? specifier, context);
    }
    try {
      return nextResolve(specifier, context);
    } catch (cause: unknown) {
      const paths = aliasTargets(tsconfigOf(parentURL, cause), specifier).flatMap(candidatesOf);
      const found = paths.map((path) => pathToFileURL(path)).find(isFile);
      if (found === undefined) throw cause;
      return { url: found.href, shortCircuit: true };
    }
  },
  load(url, context, nextLoad) {
    if (isOwn(url) && url.endsWith(".wasm")) {
      const source = wasmModuleText(readFileSync(new URL(url)));
      return { format: "module", source, shortCircuit: true };
    }
    const loader = loaderOf(url, [...context.conditions].includes("import"));
    if (loader === undefined) return nextLoad(url, context);
    const { code } = transformSync(textOf(url), {
      loader,
      format: "esm",
      target: "node26",
      sourcefile: url,
      sourcemap: "inline",
    });
    return { format: "module", source: code, shortCircuit: true };
  },
});
