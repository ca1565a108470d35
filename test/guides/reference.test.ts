// Compiles the examples of the generated reference against the sources of the SDK, with the
// options that `oaas init` gives a project. `npm run gen -- --check` keeps the pages current.

import { readFileSync } from "node:fs";
import { join } from "node:path";

import { expect, it } from "@jest/globals";
import ts from "typescript";

const ROOT = join(import.meta.dirname, "..", "..");
const PAGES = [
  "docs/reference/sdk.md",
  "docs/reference/client.md",
  "docs/reference/zenoh.md",
  "docs/reference/functions.md",
];

const OPTIONS: ts.CompilerOptions = {
  target: ts.ScriptTarget.ES2023,
  module: ts.ModuleKind.NodeNext,
  strict: true,
  allowImportingTsExtensions: true,
  noEmit: true,
  skipLibCheck: true,
  types: ["node"],
  typeRoots: [join(ROOT, "node_modules/@types")],
  paths: {
    oaas: [join(ROOT, "workloads/sdk/classes/index.ts")],
    "oaas-operator/runtime": [join(ROOT, "controllers/runtime/index.ts")],
    "oaas-operator/runtime/testing": [join(ROOT, "controllers/runtime/testing/index.ts")],
    "oaas/client": [join(ROOT, "workloads/sdk/client/index.ts")],
    "oaas/client/ai": [join(ROOT, "workloads/sdk/ai/client/index.ts")],
    "oaas/ai": [join(ROOT, "workloads/sdk/ai/index.ts")],
    "oaas/react": [join(ROOT, "workloads/sdk/react/index.ts")],
    "oaas/zenoh": [join(ROOT, "workloads/sdk/zenoh/index.ts")],
    "oaas/testing": [join(ROOT, "cli/test-platform/index.ts")],
    "oaas/functions": [join(ROOT, "workloads/sdk/functions.ts")],
  },
};

/** The examples of a page, each under a file name that has the line of its code block. */
function examplesOf(page: string): readonly (readonly [path: string, code: string])[] {
  const text = readFileSync(join(ROOT, page), "utf8");
  return Array.from(text.matchAll(/^```ts\n(.*?)^```$/gms), ({ index, 1: code = "" }) => {
    const line = text.slice(0, index).split("\n").length;
    return [join(ROOT, `${page}.line-${line}.ts`), code] as const;
  });
}

/** The compiler's errors in these files, which exist only in memory. */
function errorsOf(files: ReadonlyMap<string, string>): readonly string[] {
  const host = ts.createCompilerHost(OPTIONS);
  host.readFile = (path) => files.get(path) ?? ts.sys.readFile(path);
  const program = ts.createProgram([...files.keys()], OPTIONS, host);
  return [...files.keys()]
    .flatMap((path) => ts.getPreEmitDiagnostics(program, program.getSourceFile(path)))
    .map((error) => ts.formatDiagnostic(error, host));
}

it("every example of the reference compiles, and a wrong one does not", () => {
  for (const page of PAGES) expect(examplesOf(page).length).toBeGreaterThanOrEqual(3);
  const wrong = 'import { connect } from "oaas/client";\nconnect({ url: 1 });';
  const examples = [
    ...PAGES,
    "docs/reference/ai.md",
    "docs/reference/client-ai.md",
    "docs/reference/react.md",
    "docs/reference/testing.md",
    "docs/reference/runtime-testing.md",
  ].flatMap(examplesOf);
  const files = new Map(examples).set(join(ROOT, "wrong-example.ts"), wrong);
  expect(errorsOf(files)).toEqual([expect.stringMatching(/wrong-example\.ts.* TS2322: /)]);
});
