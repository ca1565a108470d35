// Unit test files share the modules of their worker, but no hook, spy, clock, timeout or verdict.
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, it } from "@jest/globals";

const ROOT = join(import.meta.dirname, "..", "..", "..");
const HEAD = 'import { afterEach, expect, it, jest } from "@jest/globals";\n';
const COUNT = 'import { files } from "./files.mjs"; files.push(0);\n';

/** The files, in the order in which they run, and whether each passes. */
const FILES = [
  ['it("waits", () => new Promise((done) => setTimeout(done, 10)));', "passed"],
  ['it("is never run", () => {}); throw new Error("at import");', "failed"],
  ['jest.setTimeout(1); it("hangs", () => new Promise(() => {}));', "failed"],
  ['afterEach(() => expect(1).toBe(2)); it("has a failing hook", () => {});', "failed"],
  ['it.only("leaves", () => { jest.useFakeTimers().spyOn(Math, "abs"); });', "passed"],
  [
    'it("spies", () => { jest.useFakeTimers().spyOn(global, "setTimeout"); jest.useRealTimers(); });',
    "passed",
  ],
  ['it("throws later", () => new Promise(() => setTimeout(() => { throw 1; })));', "failed"],
  [
    `it("has the modules of the others, and nothing else", async () => {
      expect([files.length, jest.isMockFunction(Math.abs)]).toEqual([8, false]);
      await new Promise((done) => setTimeout(done, 50));
    });`,
    "passed",
  ],
] as const;

const IN_ORDER = `export default class {
  sort(tests) { return tests.toSorted((a, b) => a.path.localeCompare(b.path)); }
  cacheResults() {}
}`;

interface Report {
  readonly testResults: readonly { status: string; assertionResults: readonly unknown[] }[];
}

it("each file has its own tests and verdict", () => {
  const folder = mkdtempSync(join(tmpdir(), "shared-modules-"));
  try {
    const write = (name: string, text: string): void => writeFileSync(join(folder, name), text);
    FILES.forEach(([text], at) => write(`${at}.test.mjs`, HEAD + COUNT + text));
    write("files.mjs", "export const files = [];");
    write("order.mjs", IN_ORDER);
    const config = JSON.stringify({
      rootDir: folder,
      cacheDirectory: join(folder, "cache"),
      transform: {},
      testEnvironment: join(ROOT, "hack/jest-environment.mjs"),
      testRunner: join(ROOT, "hack/jest-shared-modules.mjs"),
      testSequencer: join(folder, "order.mjs"),
    });
    const jest = ["--experimental-vm-modules", join(ROOT, "node_modules/jest/bin/jest.js")];
    const args = [...jest, "--runInBand", "--json", `--config=${config}`];
    const { stdout } = spawnSync(process.execPath, args, { encoding: "utf8" });
    const { testResults } = JSON.parse(stdout) as Report;
    expect(testResults.map(({ status }) => status)).toEqual(FILES.map(([, status]) => status));
    expect(testResults.map((one) => one.assertionResults.length)).toEqual([1, 0, 1, 1, 1, 1, 1, 1]);
  } finally {
    rmSync(folder, { recursive: true });
  }
});
