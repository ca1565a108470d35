// Builds a class file. One that imports only "oaas" and Node's modules stays source text, which the
// pod compiles. Any other becomes a bundle: one ES module with its files and npm packages.
import { realpath } from "node:fs/promises";
import { join } from "node:path";

import { build, type BuildOptions, type Message, type Metafile } from "esbuild";

import { BUNDLE_BYTES_MAX, bundleSizeProblem } from "#api/workload/oaas/classes/bundle.ts";
import { compileClass, problemOf } from "#workloads/runner/compile.ts";
import { withSourceName } from "#workloads/runner/source-name.ts";

import type { ClassFile } from "../project.ts";
import { IMAGE_ADVICE, importsPlugin, SDK_MODULE } from "./imports.ts";
import type { Inputs } from "./inputs.ts";
import { packageNameIn } from "./packages.ts";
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
  target: "node24",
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

/** The built module and the form in which the class is sent, or the problem with the build. */
export type BuiltClass =
  | { readonly kind: "source" | "bundle"; readonly module: string }
  | { readonly kind: "refused"; readonly problem: string };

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
  const plugins = [importsPlugin(entry, source, inputs)];
  const built = await build({
    ...OPTIONS,
    absWorkingDir: root,
    entryPoints: [entry],
    plugins,
  }).catch((cause: { readonly errors?: readonly Message[] }) => {
    if (cause.errors === undefined) throw cause;
    return refusal(cause.errors.map((error) => problemOf(error) + adviceOn(error)));
  });
  if ("kind" in built) return built;
  const { metafile, outputFiles } = built;
  if (isSelfContained(metafile) && withSourceName(source, file).length <= SOURCE_CHARACTERS_MAX) {
    const compiled = await compileClass(source, file);
    if (compiled.kind === "invalid") return refusal(compiled.problems);
    return { kind: "source", module: compiled.code };
  }
  const textOf = (ending: string): string =>
    outputFiles.find(({ path }) => path.endsWith(ending))?.text ?? "";
  const names = await portableNames(root, Object.keys(metafile.inputs), inputs);
  const module = portableModule(textOf(".mjs"), textOf(".mjs.map"), names);
  const tooLarge = sizeProblem(module);
  if (tooLarge === undefined) return { kind: "bundle", module };
  const advice = `import less, use a smaller package, or ${IMAGE_ADVICE}`;
  return refusal([`${file}: ${tooLarge}. Largest: ${largestOf(metafile, names)}; ${advice}`]);
}

function refusal(problems: readonly string[]): Extract<BuiltClass, { kind: "refused" }> {
  return { kind: "refused", problem: problems.slice(0, PROBLEMS_SHOWN).join("\n") };
}

function adviceOn({ text, notes }: Message): string {
  const specifier = /^Could not resolve "([^./].*)"$/.exec(text)?.[1];
  if (specifier === undefined) return "";
  // A note other than the "mark as external" hint explains a package's `exports` or `imports`.
  const reason = notes.find((note) => !note.text.includes("as external"))?.text;
  if (reason !== undefined) return `: ${reason.replace(/:$/, "")}`;
  return `: check the path, or run "npm install ${packageNameIn(specifier)}"`;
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

/** The packages and own files that add the most code. */
function largestOf({ outputs }: Metafile, names: ReadonlyMap<string, string>): string {
  const sizes = new Map<string, number>();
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
