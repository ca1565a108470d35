// `oaas/testing` from the packed npm package. testdata/suite.ts runs under node:test, once for
// each way to start a platform.
import { execFile } from "node:child_process";
import { cp, mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";

import type { PlatformOptions } from "#cli/test-platform/index.ts";
import { buildImages } from "#hack/images/index.ts";
import { link, makeFolder, ROOT } from "#test/integration/cli/project-folder.ts";
import { DOCKER_SKIP_REASON, startDocker, type Docker } from "#test/support/docker.ts";
import { installPackage } from "#test/support/installed-package.ts";
import { SHELL_ENV } from "#test/support/oaas-dev.ts";
import { describeOrSkip } from "#test/support/skip.ts";
import { waitUntil } from "#test/support/wait.ts";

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

async function expectSuiteToPass(way: PlatformOptions, docker?: Docker): Promise<void> {
  const command = [process.execPath, "--test", "--test-reporter=spec", "suite.ts"];
  const env = { ...docker?.env, WAY: JSON.stringify(way) };
  const output = await outputOf(docker?.inside(command, folder) ?? command, env);
  expect(output).toContain(`ℹ pass ${SUITE_TESTS}\nℹ fail 0\nℹ cancelled 0\n`);
}

/** A command that starts a platform for the shop. */
function startCommand(container: PlatformOptions["container"]): readonly string[] {
  return [process.execPath, "owner.ts", JSON.stringify({ folder: "shop", container })];
}

it("passes the suite on this machine", () => expectSuiteToPass({}));

it.each<[PlatformOptions["container"], string]>([
  [true, 'run "npm install --save-dev testcontainers"'],
  [{ mount: "tmp" }, "tmp, which does not contain the project"],
])("without testcontainers, the option container: %j is refused", async (container, expected) => {
  expect(await outputOf(startCommand(container))).toContain(expected);
});

describeOrSkip("with Docker", DOCKER_SKIP_REASON, () => {
  let docker: Docker;

  beforeAll(async () => {
    await link(folder, "testcontainers", join(ROOT, "node_modules/testcontainers"));
    docker = await startDocker();
    const [image] = await buildImages(["embedded"]);
    await docker.run(["load", "--input", image?.archive ?? ""]);
  });

  afterAll(() => docker.stop());

  it("passes the suite in containers, and leaves none", async () => {
    await expectSuiteToPass({ container: true }, docker);
    const isEmpty = async (): Promise<boolean> => (await docker.run(["ps", "-aq"])) === "";
    await waitUntil(isEmpty, { what: "the removal of all containers", deadlineMs: 30_000 });
  });

  it.each<[string, PlatformOptions["container"], NodeJS.ProcessEnv, RegExp]>([
    ["serves a project below the mounted folder", { mount: "." }, {}, /^started\n$/],
    [
      "names a missing image",
      true,
      { OAAS_IMAGE: "127.0.0.1:1/none:1" },
      /none:1 does not start.*\n.*OAAS_IMAGE/,
    ],
    [
      "says that Docker is missing",
      true,
      { DOCKER_HOST: "unix:///run/none.sock" },
      /Docker is not reachable/,
    ],
  ])("%s", async (_title, container, env, expected) => {
    const command = docker.inside(startCommand(container), folder);
    expect(await outputOf(command, { ...docker.env, ...env })).toMatch(expected);
  });
});
