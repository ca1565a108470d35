// Loaded before each test file of `oaas test`. Node strips types but cannot run decorators, so
// TypeScript files are compiled with esbuild, like the classes in a cluster. The project's imports
// are resolved as in a bundle: a file extension may be omitted, and JSON needs no import attribute.
import { existsSync, readFileSync, statSync } from "node:fs";
import { registerHooks } from "node:module";

import { transformSync } from "esbuild";

import { candidatesOf } from "../../bundle/endings.ts";

function isOwn(url: string): boolean {
  return url.startsWith("file:") && !url.includes("/node_modules/");
}

function isFile(url: URL): boolean {
  return existsSync(url) && statSync(url).isFile();
}

function loaderOf(url: string, isImported: boolean): "ts" | "json" | undefined {
  if (!isOwn(url)) return undefined;
  if (/\.m?ts$/.test(url)) return "ts";
  return isImported && url.endsWith(".json") ? "json" : undefined;
}

/** `oaas dev` brings its own SDK, so a project can get this far without the package. */
function installed<T>(resolve: () => T): T {
  try {
    return resolve();
  } catch (cause: unknown) {
    if ((cause as NodeJS.ErrnoException).code !== "ERR_MODULE_NOT_FOUND") throw cause;
    process.stderr.write('error: tests need the package "oaas": install it in this project\n');
    process.exit(1);
  }
}

registerHooks({
  resolve(specifier, context, nextResolve) {
    const { parentURL = "" } = context;
    if (specifier.split("/")[0] === "oaas") return installed(() => nextResolve(specifier, context));
    if (!specifier.startsWith(".") || !isOwn(parentURL)) return nextResolve(specifier, context);
    const found = candidatesOf(specifier).find((path) => isFile(new URL(path, parentURL)));
    return nextResolve(found ?? specifier, context);
  },
  load(url, context, nextLoad) {
    const loader = loaderOf(url, [...context.conditions].includes("import"));
    if (loader === undefined) return nextLoad(url, context);
    const { code } = transformSync(readFileSync(new URL(url), "utf8"), {
      loader,
      format: "esm",
      target: "node24",
      sourcefile: url,
      sourcemap: "inline",
    });
    return { format: "module", source: code, shortCircuit: true };
  },
});
