// The bundler options that turn sources into a program, shared by images and by benchmarks of them.
import { readFile } from "node:fs/promises";
import { join } from "node:path";

import type { BuildOptions, Plugin } from "esbuild";

import { RUNNER_NODE_MAJOR } from "#api/workload/oaas/programs/runner.ts";

import { NATIVE_PACKAGE_NAMES } from "./native-packages.ts";

/** Defines the globals that CommonJS packages expect and ECMAScript modules lack. */
const BANNER = [
  'import { createRequire as __createRequire } from "node:module";',
  "const require = __createRequire(import.meta.url);",
  "const __filename = import.meta.filename;",
  "const __dirname = import.meta.dirname;",
].join("\n");

const EARLY_SIGTERM = "early-sigterm.ts";

/**
 * Loads early-sigterm.ts under a fixed name, so that the digest does not depend on the checkout.
 */
const earlySigterm: Plugin = {
  name: EARLY_SIGTERM,
  setup(build) {
    const namespace = "images";
    build.onResolve({ filter: /^(\.\/)?early-sigterm\.ts$/ }, () => ({
      path: EARLY_SIGTERM,
      namespace,
    }));
    build.onLoad({ filter: /./, namespace }, async () => ({
      contents: await readFile(join(import.meta.dirname, EARLY_SIGTERM)),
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
        /(?:__require|import)(?=\("@grpc\/grpc-js"\))/g,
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
  inject: [EARLY_SIGTERM],
  plugins: [earlySigterm, otlpGrpc],
  external: [...NATIVE_PACKAGE_NAMES],
} satisfies BuildOptions;
