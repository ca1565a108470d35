// Builds a class file. One that imports only "oaas" and Node's modules stays source text, which the
// pod compiles. Any other becomes a bundle: one ES module with its files and npm packages. A bundle
// that is too large for ConfigMaps, or that needs native packages, goes into an image.
import { createHash } from "node:crypto";
import { realpath } from "node:fs/promises";
import { basename, join, relative, sep } from "node:path";

import { build, type BuildOptions, type Message, type Metafile } from "esbuild";

import { BUNDLE_BYTES_MAX, bundleSizeProblem } from "#api/workload/oaas/classes/bundle.ts";
import { RUNNER_NODE_MAJOR } from "#api/workload/oaas/programs/runner.ts";
import { compileClass, problemOf } from "#workloads/runner/compile.ts";
import { isIsolated } from "#workloads/runner/isolation.ts";
import { withAttachments } from "#workloads/runner/module-folder.ts";
import { withSourceName } from "#workloads/runner/source-name.ts";

import type { ClassFile } from "../project.ts";
import { adviceOn } from "./advice.ts";
import {
  assetsOf,
  BuildError,
  leftOutWarning,
  unlistedFileWarnings,
  wasmFilesOf,
} from "./files.ts";
import type { CarriedFiles } from "./files.ts";
import { importsPlugin, SDK_MODULE, type Imports } from "./imports.ts";
import type { Inputs } from "./inputs.ts";
import { packageNameIn, type Package } from "./packages.ts";
import { compress } from "./parts.ts";
import { portableModule, portableNames } from "./portable.ts";

/** Most characters of `spec.classes[].code.source`. A longer file is sent as a bundle. */
const SOURCE_CHARACTERS_MAX = 131_072;
const PROBLEMS_SHOWN = 5;
const LARGEST_SHOWN = 3;

const OPTIONS = {
  bundle: true,
  write: false,
  metafile: true,
  outfile: "class.mjs",
  format: "esm",
  platform: "node",
  target: `node${RUNNER_NODE_MAJOR}`,
  charset: "utf8",
  // The name of a class is its address, and esbuild renames what another file declares too.
  keepNames: true,
  // A class compiles the same with and without imports, and pods have no tsconfig.json.
  tsconfigRaw: {},
  sourcemap: "external",
  sourcesContent: false,
  logLevel: "silent",
  // Defines `require`, which CommonJS packages expect and ES modules lack.
  banner: {
    js:
      'import { createRequire as __oaasCreateRequire } from "node:module";\n' +
      "const require = __oaasCreateRequire(import.meta.url);",
  },
  define: { __dirname: "import.meta.dirname", __filename: "import.meta.filename" },
} as const satisfies BuildOptions;

/** A built class as a process on this machine loads it. */
export interface ClassModule {
  readonly module: string;
  /** The native packages that stay outside of the module, by name. */
  readonly packages: ReadonlyMap<string, Package>;
}

/** A class that was built, and the form in which it is sent. */
export interface ClassBuild extends ClassModule {
  readonly kind: "source" | "bundle";
  /** Why the bundle needs an image; undefined if ConfigMaps can hold it. */
  readonly imageReason?: string | undefined;
  /** About files that the class seems to read, but would not find in a pod. */
  readonly warnings: readonly string[];
}

/** The built class, or the problem with the build. */
export type BuiltClass = ClassBuild | { readonly kind: "refused"; readonly problem: string };

/** The output of esbuild, and what its plugin has found. */
interface Linked {
  readonly code: string;
  readonly sourceMap: string;
  readonly metafile: Metafile;
  readonly imports: Imports;
}

/** The files for a bundle, and the warnings about those that are left out. */
interface Cargo {
  readonly assets: CarriedFiles;
  /** Those that the code names, and that are no assets. */
  readonly wasm: CarriedFiles;
  readonly leftOut: readonly string[];
}

/**
 * Builds a class of the project in `folder`. The same files give the same module on every machine.
 * `inputs` gets the other files that the result depends on, also when it is a refusal.
 */
export async function buildClass(
  folder: string,
  { file, source }: ClassFile,
  inputs: Inputs,
): Promise<BuiltClass> {
  const root = await realpath(folder);
  const entry = await realpath(join(root, file)).catch(() => join(root, file));
  try {
    return await assemble(await link({ root, entry, source, inputs, withAddon: new Set() }), file);
  } catch (cause: unknown) {
    if (!(cause instanceof BuildError)) throw cause;
    return { kind: "refused", problem: cause.message };
  }
}

/** Runs esbuild, and again for as long as that reveals further native packages. */
async function link(given: Omit<Imports, "external" | "loaded" | "texts">): Promise<Linked> {
  const { root, entry, withAddon } = given;
  const imports: Imports = { ...given, external: new Map(), loaded: new Set(), texts: new Map() };
  const known = withAddon.size;
  try {
    const { metafile, outputFiles } = await build({
      ...OPTIONS,
      absWorkingDir: root,
      entryPoints: [entry],
      plugins: [importsPlugin(imports)],
    });
    const textOf = (ending: string): string =>
      outputFiles.find(({ path }) => path.endsWith(ending))?.text ?? "";
    return { code: textOf(".mjs"), sourceMap: textOf(".mjs.map"), metafile, imports };
  } catch (cause: unknown) {
    const { errors } = cause as { readonly errors?: readonly Message[] };
    if (errors === undefined) throw cause;
    if (withAddon.size > known) return await link(given);
    throw errorOf(errors.map((error) => problemOf(error) + adviceOn(error, root)));
  }
}

/** WASM that is merely named may never be read, so it is no reason for an image. */
async function assemble(linked: Linked, file: string): Promise<ClassBuild> {
  const cargo = await cargoOf(linked);
  const whole = await assembleWith(cargo, linked, file);
  if (whole.imageReason === undefined || whole.packages.size > 0) return whole;
  const wasm = new Map(cargo.wasm);
  const leftOut = [...cargo.leftOut];
  for (const [name] of [...wasm].toSorted(([, one], [, other]) => other.length - one.length)) {
    wasm.delete(name);
    leftOut.push(leftOutWarning(name, "the bundle would need an image"));
    const smaller = await assembleWith({ ...cargo, wasm, leftOut }, linked, file);
    if (smaller.imageReason === undefined) return smaller;
  }
  return whole;
}

async function assembleWith(cargo: Cargo, linked: Linked, file: string): Promise<ClassBuild> {
  const { code, sourceMap, metafile } = linked;
  const { root, source, inputs, external: packages, loaded, texts } = linked.imports;
  const files = new Map([...cargo.wasm, ...cargo.assets]);
  const isCarried = (path: string): boolean =>
    loaded.has(path) || files.has(relative(root, path).replaceAll(sep, "/"));
  const warnings = [...cargo.leftOut, ...(await unlistedFileWarnings(root, texts, isCarried))];
  const isShort = withSourceName(source, file).length <= SOURCE_CHARACTERS_MAX;
  if (isSelfContained(metafile) && isShort && files.size === 0) {
    const compiled = await compileClass(source, file);
    if (compiled.kind === "invalid") throw errorOf(compiled.problems);
    return { kind: "source", module: compiled.code, packages, warnings };
  }
  const names = await portableNames(root, Object.keys(metafile.inputs), inputs);
  const start = cargo.assets.size > 0 ? assetsPrelude(files) : "";
  const module = withAttachments(start + portableModule(code, sourceMap, names), {
    files: sortedRecord(files, (bytes) => bytes.toString("latin1")),
    packages: sortedRecord(packages, ({ manifest }) => manifest.version ?? ""),
  });
  const [native] = [...packages.keys()].sort();
  const tooLarge = native === undefined ? sizeProblem(module) : undefined;
  const imageReason =
    native === undefined
      ? tooLarge && `${tooLarge}. Largest: ${largestOf(metafile, names, files)}`
      : `package "${native}" has native code`;
  return { kind: "bundle", module, packages, imageReason, warnings };
}

async function cargoOf({ code, imports: { root, inputs, loaded } }: Linked): Promise<Cargo> {
  const assets = await assetsOf(root, inputs);
  // Such code cannot read a file, and must stay isolated.
  if (isIsolated(code)) return { assets: new Map(), wasm: new Map(), leftOut: [] };
  const isRead = (path: string): boolean => !loaded.has(path) && code.includes(basename(path));
  const { files, clashes } = await wasmFilesOf(root, [...loaded].sort(), isRead, inputs);
  for (const [name, bytes] of files) {
    if (assets.get(name)?.equals(bytes) !== false) continue;
    throw new BuildError(`package.json: oaas.assets: a module has another ${name}: rename yours`);
  }
  return {
    assets,
    wasm: new Map([...files].filter(([name]) => !assets.has(name))),
    leftOut: [...clashes].flatMap(([name, warning]) => (assets.has(name) ? [] : warning)),
  };
}

/**
 * Makes the module's folder the working directory. The digest gives changed assets a new revision.
 * The text has no line break, which would shift the source map.
 */
function assetsPrelude(files: CarriedFiles): string {
  const hash = createHash("sha256");
  for (const [path, bytes] of files) hash.update(`${path} ${bytes.length} `).update(bytes);
  return `process.chdir(import.meta.dirname); /* ${hash.digest("hex")} */ `;
}

function sortedRecord<T>(
  map: ReadonlyMap<string, T>,
  textOf: (value: T) => string,
): Readonly<Record<string, string>> {
  const sorted = [...map].toSorted(([one], [other]) => (one < other ? -1 : 1));
  return Object.fromEntries(sorted.map(([key, value]) => [key, textOf(value)]));
}

function errorOf(problems: readonly string[]): BuildError {
  return new BuildError(problems.slice(0, PROBLEMS_SHOWN).join("\n"));
}

function isSelfContained({ inputs, outputs }: Metafile): boolean {
  const imports = Object.values(outputs).flatMap((output) => output.imports);
  return (
    Object.keys(inputs).length === 1 &&
    imports.every(
      ({ path, kind }) =>
        kind !== "require-call" && (path === SDK_MODULE || path.startsWith("node:")),
    )
  );
}

function sizeProblem(module: string): string | undefined {
  const bytes = Buffer.byteLength(module);
  // A small module fits without compression, which would slow each reload.
  return bytes <= BUNDLE_BYTES_MAX ? undefined : bundleSizeProblem(bytes, compress(module).length);
}

/** The packages and own files that add the most bytes. */
function largestOf(
  { outputs }: Metafile,
  names: ReadonlyMap<string, string>,
  carried: CarriedFiles,
): string {
  const sizes = new Map([...carried].map(([path, bytes]) => [path, bytes.length]));
  const files = Object.values(outputs).flatMap((output) => Object.entries(output.inputs));
  for (const [path, { bytesInOutput }] of files) {
    const name = names.get(path) ?? path;
    const installed = /^node_modules\/(.*)/.exec(name)?.[1];
    const owner = installed === undefined ? name : `package "${packageNameIn(installed)}"`;
    sizes.set(owner, (sizes.get(owner) ?? 0) + bytesInOutput);
  }
  return [...sizes]
    .toSorted(([, one], [, other]) => other - one)
    .slice(0, LARGEST_SHOWN)
    .map(([owner, bytes]) => `${owner} (${Math.ceil(bytes / 1024)} KiB)`)
    .join(", ");
}
