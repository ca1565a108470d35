// Builds the layer of one image: its program and the native packages that it imports. Lazy imports
// stay in separate files, so a 16 MB client library costs nothing in a pod that never loads it.
import { isBuiltin } from "node:module";
import { basename, join } from "node:path";

import { build, type Metafile } from "esbuild";

import { errorMessage } from "#api/base/index.ts";

import { ImageError, type ImageSource } from "./model.ts";
import type { LayerEntry } from "./layer.ts";
import { NATIVE_PACKAGE_NAMES } from "./native-packages.ts";
import { PROGRAM_OPTIONS } from "./program.ts";

/** A bundled program and the names of its native packages; the same for every platform. */
export interface Program {
  /** `/app/main.mjs` and the chunks that it loads. */
  readonly files: readonly LayerEntry[];
  /** Packages with native code that it imports. */
  readonly nativePackages: readonly string[];
}

/** Bundles the program of `source`. Throws IMAGE_BUNDLE with the bundler's messages. */
export async function bundleProgram(root: string, source: ImageSource): Promise<Program> {
  const { files, metafile } = await bundle(root, source);
  return { files, nativePackages: nativeImports(metafile, source) };
}

async function bundle(
  root: string,
  source: ImageSource,
): Promise<{ readonly files: readonly LayerEntry[]; readonly metafile: Metafile }> {
  try {
    const result = await build({
      ...PROGRAM_OPTIONS,
      absWorkingDir: root,
      entryPoints: [join(source.folder, "main.ts")],
      outdir: "app",
      write: false,
      metafile: true,
      logLevel: "silent",
    });
    const files = result.outputFiles.map(({ path, contents }): LayerEntry => ({
      kind: "file",
      path: `app/${basename(path)}`,
      mode: 0o644,
      data: Buffer.from(contents),
    }));
    return { files, metafile: result.metafile };
  } catch (cause) {
    if (cause instanceof ImageError) throw cause;
    throw new ImageError("IMAGE_BUNDLE", `${source.folder}: ${errorMessage(cause)}`, cause);
  }
}

/** Returns the native packages that the bundle imports. Any other external import is an error. */
function nativeImports(metafile: Metafile, source: ImageSource): readonly string[] {
  const native = new Set<string>();
  for (const output of Object.values(metafile.outputs)) {
    for (const { path, external, kind } of output.imports) {
      if (external !== true || isBuiltin(path)) continue;
      if (NATIVE_PACKAGE_NAMES.includes(path)) native.add(path);
      // `require` is allowed: packages use it in a try block to probe for optional dependencies.
      else if (kind !== "require-call" && kind !== "require-resolve") {
        throw new ImageError("IMAGE_BUNDLE", `${source.folder}: ${path} stays outside the bundle`);
      }
    }
  }
  return [...native];
}
