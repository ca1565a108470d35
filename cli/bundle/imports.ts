// Resolves each import of a class, and records the files that the build depends on.
import { readFile, realpath } from "node:fs/promises";
import { isBuiltin } from "node:module";
import { dirname, relative, resolve } from "node:path";

import type { OnLoadArgs, OnLoadResult, OnResolveArgs, OnResolveResult } from "esbuild";
import type { Plugin, PluginBuild } from "esbuild";

import { plainTextOf } from "../plain-text.ts";
import { candidatesOf } from "./endings.ts";
import { isInstalled, type Inputs } from "./inputs.ts";
import { findOwner, findPackage, isNative, packageNameIn, worksWithout } from "./packages.ts";
import { bypassesRegistry, type Package } from "./packages.ts";
import { aliasTargets, needsJsxSettings, tsconfigProblem, withJsxSettings } from "./tsconfig.ts";
import { wasmModuleText } from "./wasm-import.ts";

/** The module that the runner provides. */
export const SDK_MODULE = "oaas";
/** The name by which "oaas/ai" imports that module. A bundled copy would have no running call. */
const SDK_INDEX = /^#workloads\/sdk\/classes\/index\.[jt]s$/;
const CODE_FILE = /\.([cm]?[jt]sx?|json)$/;
/** Marks the resolutions that this plugin asks for, which it must not handle again. */
const NESTED = Symbol("nested");

/** One run of esbuild: what the plugin is given, and the collections that it fills. */
export interface Imports {
  readonly root: string;
  /** The absolute path of the class, and its text. */
  readonly entry: string;
  readonly source: string;
  readonly inputs: Inputs;
  /**
   * The names of packages whose manifest hides that they are native. The plugin adds one when it
   * meets its addon, and the next run leaves it outside.
   */
  readonly withAddon: Set<string>;
  /** The native packages that stay outside of the bundle, with their real folders. */
  readonly external: Map<string, Package>;
  /** The paths of all imported files. */
  readonly loaded: Set<string>;
  /** The project's own modules, by path. */
  readonly texts: Map<string, string>;
}

/** The plugin for one run. */
export function importsPlugin(imports: Imports): Plugin {
  const { inputs } = imports;
  return {
    name: "imports",
    setup(builder) {
      builder.onResolve({ filter: /^[^./]/ }, async (args) => {
        const { path, kind, pluginData } = args;
        if (pluginData === NESTED || kind === "entry-point" || isBuiltin(path)) return undefined;
        return (await resolvePackage(args, imports)) ?? resolveAlias(args, builder, inputs);
      });
      builder.onResolve({ filter: /^\./ }, async ({ path, resolveDir, importer }) => {
        if (isInstalled(importer)) return undefined;
        for (const one of candidatesOf(resolve(resolveDir, path))) await inputs.bytes(one);
        return undefined;
      });
      builder.onLoad({ filter: /.*/, namespace: SDK_MODULE }, () => ({
        contents: `export * from "${SDK_MODULE}";`,
      }));
      builder.onLoad({ filter: /.*/, namespace: "file" }, (args) => load(args, imports));
    },
  };
}

async function load(
  { path, with: { type } }: OnLoadArgs,
  imports: Imports,
): Promise<OnLoadResult | undefined> {
  const { root, entry, source, inputs, loaded, texts } = imports;
  loaded.add(path);
  if (path === entry) {
    texts.set(path, source);
    return { contents: source, loader: "ts" };
  }
  if (path.endsWith(".node")) return await refuseAddon(path, imports);
  // Read before esbuild does, so that a save in between counts as a change.
  const bytes = isInstalled(path) ? undefined : await inputs.bytes(path);
  if (type === "text" || type === "bytes") return undefined;
  if (path.endsWith(".wasm")) return { contents: wasmModuleText(bytes ?? (await readFile(path))) };
  if (bytes === undefined || !CODE_FILE.test(path)) return undefined;
  // A byte order mark would shift the columns of the source map, and so change the digest.
  const text = plainTextOf(bytes.toString("utf8"));
  texts.set(path, text);
  const loader = type === "json" ? "json" : "default";
  if (!needsJsxSettings(path, text)) return { contents: text, loader };
  const tsconfig = await inputs.tsconfig(dirname(path));
  const problem = tsconfigProblem(tsconfig, root);
  if (problem !== undefined) return refusal(`JSX follows tsconfig.json: ${problem}`);
  return { contents: withJsxSettings(text, tsconfig), loader };
}

async function resolvePackage(
  { path, kind, importer, resolveDir }: OnResolveArgs,
  { inputs, withAddon, external }: Imports,
): Promise<OnResolveResult | undefined> {
  if (SDK_INDEX.test(path)) return { path: SDK_MODULE, external: true };
  if (path === SDK_MODULE) {
    // `require` and `import()` go through a static import, which is resolved when the class loads.
    return kind === "import-statement" ? { path, external: true } : { path, namespace: SDK_MODULE };
  }
  // This also records the package.json that defines imports such as "#lib/money.ts".
  const owner = await findOwner(resolveDir, inputs);
  if (path.startsWith("#")) return undefined;
  const name = packageNameIn(path);
  const found = await findPackage(name, resolveDir, inputs);
  if (found !== undefined && !isNative(found) && !withAddon.has(name)) return undefined;
  const isOptional = isInstalled(importer) && owner !== undefined && worksWithout(owner, name);
  // The import then fails when it runs, as it does where the optional package is not installed.
  if (isOptional && kind !== "import-statement") return { path, external: true };
  if (found === undefined) return undefined;
  const { version } = found.manifest;
  const folder = await realpath(found.folder);
  const subject = `package "${name}" has native code`;
  // An image would get another package of this name from the registry.
  if (!isInstalled(folder) || version === undefined) {
    return refusal(`${subject}, but is linked or has no version: install it from a registry`);
  }
  if (found.manifest.private === true || (await bypassesRegistry(name, resolveDir, inputs))) {
    const fault = "is private, or comes from a path, a tarball, git or a workspace";
    return refusal(`${subject}, but ${fault}: publish it to a registry, and install that version`);
  }
  const other = external.get(name)?.manifest.version ?? version;
  if (other !== version) {
    const versions = [other, version].sort().join(" and ");
    return refusal(`${subject}, and is imported in versions ${versions}: install only one`);
  }
  external.set(name, { folder, manifest: found.manifest });
  return { path, external: true };
}

/** Follows tsconfig.json for an import of the project that esbuild cannot resolve. */
async function resolveAlias(
  { path, kind, importer, resolveDir }: OnResolveArgs,
  builder: PluginBuild,
  inputs: Inputs,
): Promise<OnResolveResult | undefined> {
  if (isInstalled(importer)) return undefined;
  const targets = aliasTargets(await inputs.tsconfig(resolveDir), path);
  const options = { kind, importer, resolveDir, pluginData: NESTED };
  if (targets.length === 0 || (await builder.resolve(path, options)).errors.length === 0) {
    return undefined;
  }
  for (const target of targets) {
    for (const one of candidatesOf(target)) await inputs.bytes(one);
    const found = await builder.resolve(target, options);
    if (found.errors.length === 0) return { path: found.path, sideEffects: found.sideEffects };
  }
  return undefined;
}

async function refuseAddon(
  path: string,
  { root, inputs, withAddon }: Imports,
): Promise<OnLoadResult> {
  const owner = isInstalled(path) ? await findOwner(dirname(path), inputs) : undefined;
  if (owner?.manifest.name !== undefined) withAddon.add(owner.manifest.name);
  const fix = "install it as a package, and import that by its name";
  return refusal(`${relative(root, path)} is native code and cannot be bundled: ${fix}`);
}

function refusal(text: string): { errors: { text: string }[] } {
  return { errors: [{ text }] };
}
