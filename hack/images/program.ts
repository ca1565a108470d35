// The bundler options that turn sources into a program, shared by images and by benchmarks of them.
import { readFile } from "node:fs/promises";
import { basename, join } from "node:path";

import type { BuildOptions, Plugin } from "esbuild";

import { RUNNER_NODE_MAJOR } from "#api/workload/oaas/programs/runner.ts";

import { NATIVE_PACKAGE_NAMES } from "./native-packages.ts";

/**
 * Defines `require`, which CommonJS packages expect and ECMAScript modules lack. It must declare no
 * other name, because esbuild does not rename a package's variables to avoid those of a banner.
 */
const BANNER =
  'const require = process.getBuiltinModule("node:module").createRequire(import.meta.url);';

/** The files of this folder that every program gets ahead of its own code. */
const INJECTED = ["early-sigterm.ts", "fast-globals.ts"];

/** Loads those files under fixed names, so that the digest does not depend on the checkout. */
const injected: Plugin = {
  name: "injected",
  setup(build) {
    const namespace = "images";
    build.onResolve({ filter: /^(\.\/)?(early-sigterm|fast-globals)\.ts$/ }, ({ path }) => ({
      path: basename(path),
      namespace,
    }));
    build.onLoad({ filter: /./, namespace }, async ({ path }) => ({
      contents: await readFile(join(import.meta.dirname, path)),
      loader: "ts",
    }));
  },
};

/**
 * The OTLP exporter loads grpc-js in two ways that fail in a bundle: with its own `require`, which
 * esbuild does not follow, and with `import()`, which gives no named exports of CommonJS.
 */
const otlpGrpc: Plugin = {
  name: "otlp-grpc",
  setup(build) {
    build.onLoad({ filter: /otlp-grpc-exporter-base.*\.mjs$/ }, async ({ path }) => ({
      contents: (await readFile(path, "utf8")).replaceAll(
        /(?:\([^()]*__require\(\)\)|import)(?=\("@grpc\/grpc-js"\))/g,
        "require",
      ),
    }));
  },
};

/**
 * Options of esbuild: one entry point becomes `main.mjs` with chunks for what is imported lazily;
 * native packages stay outside. Entry point and `outdir` are the caller's.
 */
export const PROGRAM_OPTIONS = {
  outExtension: { ".js": ".mjs" },
  entryNames: "main",
  bundle: true,
  splitting: true,
  platform: "node",
  target: `node${RUNNER_NODE_MAJOR}`,
  format: "esm",
  // A single character beyond Latin-1 would double the memory in which V8 keeps the source.
  charset: "ascii",
  legalComments: "eof",
  banner: { js: BANNER },
  define: { __dirname: "import.meta.dirname", __filename: "import.meta.filename" },
  inject: INJECTED,
  plugins: [injected, otlpGrpc],
  external: [...NATIVE_PACKAGE_NAMES],
} satisfies BuildOptions;
