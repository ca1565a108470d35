// `oaas/testing` from the packed npm package. testdata/suite.ts runs under node:test.
import { execFile } from "node:child_process";
import { cp, mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";

import type { PlatformOptions } from "#cli/test-platform/index.ts";
import { makeFolder } from "#test/integration/cli/project-folder.ts";
import { installPackage } from "#test/support/installed-package.ts";
import { SHELL_ENV } from "#test/support/oaas-dev.ts";

jest.setTimeout(300_000);

const SUITE_TESTS = 11;

let folder: string;

beforeAll(async () => {
  folder = await makeFolder();
  await installPackage(folder, "oaas");
  await cp(join(import.meta.dirname, "testdata"), folder, { recursive: true });
  await writeFile(join(folder, "package.json"), '{ "type": "module" }');
  await writeFile(join(folder, "shop/package.json"), '{ "name": "shop", "type": "module" }');
  await mkdir(join(folder, "tmp"));
});

afterAll(() => rm(folder, { recursive: true }));

/** Runs a command in the project, and returns all that it has printed. */
function outputOf(command: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<string> {
  const [program = "", ...args] = command;
  const options = { cwd: folder, env: { ...SHELL_ENV, TMPDIR: join(folder, "tmp"), ...env } };
  return new Promise((resolve) => {
    execFile(program, args, options, (_failure, stdout, stderr) => resolve(stdout + stderr));
  });
}

async function expectSuiteToPass(way: PlatformOptions): Promise<void> {
  const command = [process.execPath, "--test", "--test-reporter=spec", "suite.ts"];
  const output = await outputOf(command, { WAY: JSON.stringify(way) });
  expect(output).toContain(`ℹ pass ${SUITE_TESTS}\nℹ fail 0\nℹ cancelled 0\n`);
}

it("passes the suite on this machine", () => expectSuiteToPass({}));
