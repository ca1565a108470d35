import { execFileSync } from "node:child_process";
import { mkdtemp, realpath, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";
import { build } from "esbuild";

import { PROGRAM_OPTIONS } from "./program.ts";

let folder: string;

beforeAll(async () => {
  folder = await realpath(await mkdtemp(join(tmpdir(), "oaas-program-")));
});
afterAll(() => rm(folder, { recursive: true }));

/** Bundles and runs a module, and returns its output. It may import the project's packages. */
async function outputOf(contents: string): Promise<string> {
  const stdin = { contents, resolveDir: import.meta.dirname };
  await build({ ...PROGRAM_OPTIONS, stdin, outdir: folder });
  return execFileSync(process.execPath, [join(folder, "main.mjs")], { encoding: "utf8" }).trim();
}

it("gives CommonJS its globals, and lets a module declare the same names", async () => {
  const common = join(folder, "common.cjs");
  await writeFile(common, 'module.exports = require("node:path").relative(__dirname, __filename);');
  const output = await outputOf(`
    import { createRequire as __createRequire } from "node:module";
    import name from ${JSON.stringify(common)};
    const require = __createRequire(import.meta.url);
    const __dirname = String(require("node:path").posix.sep);
    console.log(__dirname + name);`);
  expect(output).toBe("/main.mjs");
});

it("bundles the gRPC exporter with grpc-js, which it loads only to export", async () => {
  const output = await outputOf(`
    import { OTLPTraceExporter } from "@opentelemetry/exporter-trace-otlp-grpc";
    const exporter = new OTLPTraceExporter({ url: "http://127.0.0.1:1", timeoutMillis: 20_000 });
    exporter.export([], ({ error }) => console.log(error?.message));`);
  expect(output).toMatch(/UNAVAILABLE.*ECONNREFUSED/);
});
