// Builds this project as an npm package, for users without a clone: JavaScript, declarations and a
// manifest with exactly the dependencies that these files import. The exported modules and the
// files that they import are compiled one by one, and each program is bundled.

import { join, posix, relative } from "node:path";

import { build } from "esbuild";
import ts from "typescript";

import type { Contents } from "./contents.ts";

/** The fields of the repository's package.json from which the package is made. */
export interface RootManifest {
  readonly version: string;
  readonly license: string;
  /** The commands start under this Node and install the newer one that they need. */
  readonly engines: Readonly<Record<string, string>>;
  /** Maps each entry point to its TypeScript file. Both begin with `./`. */
  readonly exports: Readonly<Record<string, string>>;
  readonly dependencies: Readonly<Record<string, string>>;
  readonly devDependencies: Readonly<Record<string, string>>;
}

/** A built package, ready for `npm pack`. */
export interface BuiltPackage {
  /** Maps each path in the package (with `/`) to its text. Includes `package.json`. */
  readonly files: ReadonlyMap<string, string>;
}

/** The package cannot be built: types do not check, or a dependency is not in our manifest. */
export class PackageError extends Error {
  override readonly name = "PackageError";
}

/** The folder of the bundled programs in the package. bin/start.mjs looks for them there. */
const BUNDLES = "dist";

/**
 * The library for mergeable documents is left out: it has 46 MB, and classes with code never use
 * it.
 */
const LEFT_OUT: ReadonlySet<string> = new Set(["@automerge/automerge"]);

/** Imports between units (`#api/...ts`) are not rewritten, as the manifest's `imports` do that. */
const NOT_REWRITTEN = 2877;

/** The options of a package build. */
export interface BuildOptions {
  readonly contents: Contents;
  /** Skips the type check because it has been done already, which makes the build faster. */
  readonly isChecked?: boolean;
}

/**
 * Builds the package of the repository in `root`. Throws PackageError with every finding, and
 * nothing is written.
 */
export async function buildPackage(
  root: string,
  manifest: RootManifest,
  { contents, isChecked = false }: BuildOptions,
): Promise<BuiltPackage> {
  const bundling = bundlePrograms(root, contents.programs);
  const entries = entriesOf(manifest, contents).map(([, file]) => join(root, file));
  const emitted = emit(root, entries, isChecked);
  const bundles = await bundling;
  const files = new Map([...emitted, ...bundles.files]);
  const specifiers = [...[...emitted.values()].flatMap(importsOf), ...bundles.imports];
  const packed = packedManifest(manifest, specifiers, contents);
  files.set("package.json", `${JSON.stringify(packed, undefined, 2)}\n`);
  return { files };
}

function entriesOf(manifest: RootManifest, contents: Contents): readonly [string, string][] {
  return Object.entries(manifest.exports).filter(([entry]) => contents.entries.test(entry));
}

/** Bundles the programs. Shared code goes into common chunks, so that each program loads little. */
async function bundlePrograms(
  root: string,
  programs: readonly string[],
): Promise<{
  readonly files: ReadonlyMap<string, string>;
  readonly imports: readonly string[];
}> {
  const outdir = join(root, BUNDLES);
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    entryPoints: programs.map((program) => `${program}.ts`),
    outbase: root,
    outdir,
    bundle: true,
    splitting: true,
    write: false,
    metafile: true,
    format: "esm",
    platform: "node",
    target: "node26",
    packages: "external",
    minifySyntax: true,
    minifyWhitespace: true,
    logLevel: "silent",
  });
  const outputs = Object.values(metafile.outputs);
  return {
    files: new Map(
      outputFiles.map(({ path, text }) => [relative(root, path).replaceAll("\\", "/"), text]),
    ),
    imports: outputs.flatMap(({ imports }) =>
      imports.filter(({ external }) => external === true).map(({ path }) => path),
    ),
  };
}

function emit(
  root: string,
  rootNames: readonly string[],
  isChecked: boolean,
): ReadonlyMap<string, string> {
  const program = ts.createProgram([...rootNames], compilerOptions(root, isChecked));
  const files = new Map<string, string>();
  const keep = (path: string, text: string): void => {
    files.set(relative(root, path).replaceAll("\\", "/"), text);
  };
  const { diagnostics } = program.emit(undefined, keep);
  const problems = [...(isChecked ? [] : ts.getPreEmitDiagnostics(program)), ...diagnostics].filter(
    ({ code }) => code !== NOT_REWRITTEN,
  );
  if (problems.length > 0) throw new PackageError(problems.map(problemText).join("\n"));
  const entries = rootNames.map((name) => relative(root, name).replaceAll("\\", "/"));
  for (const path of unreachedDeclarations(files, entries)) files.delete(path);
  // Hand-written declarations are not emitted, but the emitted ones may depend on them.
  for (const source of program.getSourceFiles()) {
    const path = relative(root, source.fileName);
    const isOurs = !path.startsWith("..") && !path.includes("node_modules");
    if (source.isDeclarationFile && isOurs) keep(source.fileName, source.text);
  }
  return files;
}

/** The declarations that those of the entries do not import, and that no user can name. */
export function unreachedDeclarations(
  files: ReadonlyMap<string, string>,
  entries: readonly string[],
): readonly string[] {
  const declarationOf = (path: string): string => path.replace(/\.[jt]s$/, ".d.ts");
  const reached = new Set(entries.map(declarationOf));
  for (const path of reached) {
    // Any quoted file counts, because TypeScript's own scanner misses `export * as`.
    for (const [, name = ""] of (files.get(path) ?? "").matchAll(
      /["']([.#][^"'\n]*\.[jt]s)["']/g,
    )) {
      const file = name.startsWith("#") ? name.slice(1) : posix.join(posix.dirname(path), name);
      reached.add(declarationOf(file));
    }
  }
  return [...files.keys()].filter((path) => path.endsWith(".d.ts") && !reached.has(path));
}

function compilerOptions(root: string, isChecked: boolean): ts.CompilerOptions {
  // The JSON is untyped; the conversion below checks it.
  const read = ts.readConfigFile(join(root, "tsconfig.base.json"), (path) =>
    ts.sys.readFile(path),
  ) as { readonly config?: { readonly compilerOptions?: object }; readonly error?: ts.Diagnostic };
  if (read.error !== undefined) throw new PackageError(problemText(read.error));
  const { options, errors } = ts.convertCompilerOptionsFromJson(
    {
      ...read.config?.compilerOptions,
      composite: false,
      emitDeclarationOnly: false,
      noCheck: isChecked,
      rewriteRelativeImportExtensions: true,
      lib: ["ES2024", "ESNext.Array"],
      types: ["node"],
      typeRoots: [join(root, "node_modules/@types")],
      rootDir: root,
      outDir: root,
    },
    root,
  );
  if (errors.length > 0) throw new PackageError(errors.map(problemText).join("\n"));
  return options;
}

function problemText(problem: ts.Diagnostic): string {
  const text = ts.flattenDiagnosticMessageText(problem.messageText, "\n");
  return problem.file === undefined ? text : `${problem.file.fileName}: ${text}`;
}

function importsOf(text: string): readonly string[] {
  return ts.preProcessFile(text, true, true).importedFiles.map(({ fileName }) => fileName);
}

function javaScriptOf(path: string): string {
  return path.replace(/\.ts$/, ".js");
}

/**
 * The manifest of the package: entries and imports between units lead to JavaScript, dependencies
 * are those of `specifiers` in the very versions that we test with. Throws PackageError for one
 * that is not in the repository's manifest.
 */
export function packedManifest(
  manifest: RootManifest,
  specifiers: readonly string[],
  contents: Contents,
): object {
  const known = { ...manifest.devDependencies, ...manifest.dependencies };
  const names = [...new Set(specifiers.flatMap(packageOf))].filter((name) => !LEFT_OUT.has(name));
  const versions = names.sort().map((name) => {
    const version = known[name];
    if (version === undefined) throw new PackageError(`${name} is imported, but no dependency`);
    return [name, version] as const;
  });
  const dependencies = versions.filter(([name]) => !contents.optionalPeers.test(name));
  const peers = versions.filter(([name]) => contents.optionalPeers.test(name));
  const exported = entriesOf(manifest, contents).map(([entry, file]) => [
    contents.renamed?.[entry] ?? entry,
    { types: file.replace(/\.ts$/, ".d.ts"), default: javaScriptOf(file) },
  ]);
  return {
    name: contents.name,
    version: manifest.version,
    description: contents.description,
    license: manifest.license,
    type: "module",
    engines: manifest.engines,
    exports: Object.fromEntries(exported),
    imports: Object.fromEntries(
      ["api", "controllers", "workloads"].map((unit) => [`#${unit}/*.ts`, `./${unit}/*.js`]),
    ),
    bin: Object.fromEntries(contents.commands.map((name) => [name, `bin/${name}.mjs`])),
    dependencies: Object.fromEntries(dependencies),
    peerDependencies: Object.fromEntries(
      peers.map(([name, version]) => [name, contents.peerRanges?.[name] ?? `^${version}`]),
    ),
    peerDependenciesMeta: Object.fromEntries(peers.map(([name]) => [name, { optional: true }])),
  };
}

/** Returns the package that an import names, or none for our own files and Node's modules. */
function packageOf(specifier: string): readonly string[] {
  if (/^(\.|#|node:)/.test(specifier)) return [];
  const [scope = "", name = ""] = specifier.split("/");
  return [scope.startsWith("@") ? `${scope}/${name}` : scope];
}
