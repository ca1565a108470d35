// The native linter, formatter and compiler refuse what they must. They run in a small repository
// that has our configuration and only the sources of these tests.
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { STATIC_CHECKS } from "#hack/scripts/runner/static-checks.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");
const COPIED = [
  ...["package.json", ".gitignore", ".oxlintrc.json", ".oxfmtrc.json", "tsconfig.base.json"],
  ...["hack/lint-plugin.mjs", "hack/scripts/lint.ts"],
  ...["api/base/tsconfig.json", "examples/tsconfig.json", "examples/shop/tsconfig.json"],
];
const WORK = "export async function work(): Promise<void> {}\n";

/** A source that violates it, for each lint rule. */
const VIOLATIONS = {
  "no-floating-promises": `${WORK}work();`,
  "no-misused-promises": `${WORK}[1].forEach(work);`,
  "await-thenable": "await 1;",
  "no-explicit-any": "export type A = any;",
  "consistent-type-imports": 'import { work } from "./work.ts"; export type A = typeof work;',
  "no-unnecessary-type-assertion": "export const f = (a: number): number => a!;",
  "only-throw-error": 'throw "text";',
  "switch-exhaustiveness-check": "export function f(a: 1 | 2) { switch (a) { case 1: return; } }",
  "no-spread-literal": "export const a = { ...{ b: 1 } };",
  "no-console": 'console.log("text");',
  "no-empty": "try { JSON.parse(''); } catch {}",
  eqeqeq: "export const f = (a: number, b: number): boolean => a == b;",
  "max-depth": "export function f(a: 1) { if (a) { if (a) { if (a) { if (a) { f(a); } } } } }",
};

const SOURCES = {
  "tsconfig.json": JSON.stringify({ files: [], references: [{ path: "api/base" }] }),
  "api/base/work.ts": WORK,
  "api/base/pure.ts": 'export { readFile } from "node:fs";\nexport const a = [process, fetch];\n',
  "api/base/upward.ts": 'import "#workloads/sdk/classes/index.ts";\n',
  "workloads/sdk/classes/index.ts": WORK,
  "examples/shop/cart.ts": 'import { work } from "oaas";\nwork();\n',
  "examples/shop/cart.test.ts": 'import { test } from "node:test";\ntest("a", console.log);\n',
  "config.yaml": "a:   1\n",
  "page.css": "a{color:red}\n",
  "page.html": "<p   >a</p>\n",
  ...Object.fromEntries(
    Object.entries(VIOLATIONS).map(([rule, text]) => [`api/base/${rule}.ts`, text]),
  ),
};

let folder: string;

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), "static-checks-"));
  for (const path of COPIED) cpSync(join(ROOT, path), join(folder, path));
  symlinkSync(join(ROOT, "node_modules"), join(folder, "node_modules"));
  for (const [path, text] of Object.entries(SOURCES)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
});

afterAll(() => rmSync(folder, { recursive: true }));

/** The output of a step of `npm test`, which must fail. */
function refusalsOf(step: string, ...more: readonly string[]): string {
  const args = STATIC_CHECKS.find((check) => check.step === step)?.args ?? [];
  const options = { cwd: folder, encoding: "utf8" } as const;
  const { status, stdout, stderr } = spawnSync(process.execPath, [...args, ...more], options);
  expect(status).toBeGreaterThan(0);
  return stdout + stderr;
}

describe("lint", () => {
  let output: string;

  beforeAll(() => {
    output = refusalsOf("lint", "--format=unix");
  });

  it.each(Object.keys(VIOLATIONS))("enforces %s", (rule) => {
    expect(output).toMatch(new RegExp(`^api/base/${rule}\\.ts:.*\\(${rule}\\)`, "m"));
  });

  it("knows the types of the SDK in an example", () => {
    expect(output).toMatch(/examples\/shop\/cart\.ts:.*\(no-floating-promises\)/);
  });

  it("accepts correct sources, and the tests and prints of an example", () => {
    expect(output).not.toMatch(/\/(work|cart\.test)\.ts:/);
  });
});

it("format refuses TypeScript, JSON, YAML, CSS and HTML in another form", () => {
  const output = refusalsOf("format");
  for (const file of ["no-empty.ts", "tsconfig.json", "config.yaml", "page.css", "page.html"]) {
    expect(output).toContain(file);
  }
  expect(output).not.toContain("work.ts");
});

it("types refuses I/O in a pure layer, and an import from a higher layer", () => {
  const output = refusalsOf("types");
  for (const name of ["node:fs", "process", "fetch"]) {
    expect(output).toMatch(new RegExp(`pure\\.ts.* Cannot find (name|module) '${name}'`));
  }
  expect(output).toMatch(/upward\.ts.* TS6307/);
});
