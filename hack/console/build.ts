// Builds the console's web application with Vite.
import { join, resolve } from "node:path";

import { build } from "vite";

/**
 * Replaces the content of `outDir` with `index.html`, `assets/` and the licenses of the bundled
 * packages. All URLs are relative, and no script is inline.
 */
export async function buildConsole(outDir: string): Promise<void> {
  await build({
    root: join(import.meta.dirname, "../../console"),
    base: "./",
    configFile: false,
    envDir: false,
    logLevel: "error",
    // Vite would follow the caller's NODE_ENV, and bundle React's development build in a test.
    define: { "process.env.NODE_ENV": '"production"' },
    oxc: { jsx: { runtime: "automatic", development: false } },
    build: {
      outDir: resolve(outDir),
      emptyOutDir: true,
      assetsInlineLimit: 0,
      reportCompressedSize: false,
      license: { fileName: "licenses.md" },
    },
  });
}
