// Resolves each import of a class, and records the files that the build depends on.
import { isBuiltin } from "node:module";
import { dirname, resolve } from "node:path";

import type { OnResolveArgs, OnResolveResult, Plugin } from "esbuild";

import { plainTextOf } from "../plain-text.ts";
import { candidatesOf } from "./endings.ts";
import { isInstalled, type Inputs } from "./inputs.ts";
import { findOwner, findPackage, isNative, packageNameIn, worksWithout } from "./packages.ts";

/** The module that the runner provides. */
export const SDK_MODULE = "oaas";
/** The advice for a package that cannot be bundled. */
export const IMAGE_ADVICE = "move this work to a function with its own image";
const CODE_FILE = /\.([cm]?[jt]sx?|json)$/;

/** The plugin for one build. `entry` is the absolute path of the class and `source` its text. */
export function importsPlugin(entry: string, source: string, inputs: Inputs): Plugin {
  return {
    name: "imports",
    setup(builder) {
      builder.onResolve({ filter: /^[^./]/ }, (args) => resolveBare(args, inputs));
      builder.onResolve({ filter: /^\./ }, async ({ path, resolveDir, importer }) => {
        if (isInstalled(importer)) return undefined;
        for (const one of candidatesOf(resolve(resolveDir, path))) await inputs.read(one);
        return undefined;
      });
      builder.onLoad({ filter: /.*/, namespace: SDK_MODULE }, () => ({
        contents: `export * from "${SDK_MODULE}";`,
      }));
      builder.onLoad({ filter: /.*/, namespace: "file" }, async ({ path, with: { type } }) => {
        if (path === entry) return { contents: source, loader: "ts" };
        if (path.endsWith(".node")) {
          const owner = await findOwner(dirname(path), inputs);
          return nativeRefusal(owner?.manifest.name ?? path);
        }
        if (isInstalled(path)) return undefined;
        // Read before esbuild does, so that a save in between counts as a change.
        const text = await inputs.read(path);
        const isData = !CODE_FILE.test(path) || type === "text" || type === "bytes";
        if (text === undefined || isData) return undefined;
        // A byte order mark would shift the columns of the source map, and so change the digest.
        return { contents: plainTextOf(text), loader: type === "json" ? "json" : "default" };
      });
    },
  };
}

async function resolveBare(
  { path, kind, importer, resolveDir }: OnResolveArgs,
  inputs: Inputs,
): Promise<OnResolveResult | undefined> {
  if (path === SDK_MODULE) {
    // `require` and `import()` go through a static import, which is resolved when the class loads.
    return kind === "import-statement" ? { path, external: true } : { path, namespace: SDK_MODULE };
  }
  if (kind === "entry-point" || isBuiltin(path)) return undefined;
  // This also records the package.json that defines imports such as "#lib/money.ts".
  const owner = await findOwner(resolveDir, inputs);
  if (path.startsWith("#")) return undefined;
  const name = packageNameIn(path);
  const found = await findPackage(name, resolveDir, inputs);
  if (found !== undefined && !isNative(found)) return undefined;
  const isOptional = isInstalled(importer) && owner !== undefined && worksWithout(owner, name);
  // The import then fails when it runs, as it does where the optional package is not installed.
  if (isOptional && kind !== "import-statement") return { path, external: true };
  if (found === undefined) return undefined;
  return nativeRefusal(name, isInstalled(importer) ? owner?.manifest.name : undefined);
}

function nativeRefusal(name: string, user?: string): { errors: { text: string }[] } {
  const subject = `package "${name}"${user === undefined ? "" : `, which "${user}" needs,`}`;
  const advice = `use a package in plain JavaScript, or ${IMAGE_ADVICE}`;
  return { errors: [{ text: `${subject} has native code and cannot be bundled: ${advice}` }] };
}
