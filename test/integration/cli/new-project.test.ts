// A project as `oaas init` leaves it, on machines that differ in Node.js and its types.
import { spawn } from "node:child_process";
import { rm } from "node:fs/promises";
import { join } from "node:path";

import { afterEach, beforeEach, expect, it } from "@jest/globals";

import { readDevState } from "#cli/dev/state.ts";
import { initClass } from "#cli/init.ts";
import { freePort } from "#test/support/free-ports.ts";
import { SHELL_ENV } from "#test/support/oaas-dev.ts";
import { waitUntil } from "#test/support/wait.ts";

import { link, makeFolder, ROOT, runProgram, writeFiles } from "./project-folder.ts";

const AS_NODE_20 =
  'data:text/javascript,Object.defineProperty(process.versions, "node", { value: "20.0.0" })';

let folder: string;

beforeEach(async () => {
  folder = await makeFolder();
  await initClass(folder, "cart");
  await rm(join(folder, "cart.ts"));
});

afterEach(() => rm(folder, { recursive: true }));

it("has Node's types once @types/node is installed, and does not require them", async () => {
  const check = () => runProgram("node_modules/typescript-native/bin/tsc", [], { cwd: folder });
  await writeFiles(folder, { "a.ts": "export const a = 1;" });
  expect(await check()).toMatchObject({ code: 0, stdout: "" });
  await link(folder, "@types/node", join(ROOT, "node_modules/@types/node"));
  await writeFiles(folder, {
    "a.ts": 'import { hash } from "node:crypto"; hash("sha1", Buffer.from(process.title));',
  });
  expect(await check()).toMatchObject({ code: 0, stdout: "" });
}, 120_000);

it("oaas dev ends when its launcher under an older Node is killed", async () => {
  const command = [join(ROOT, "bin/oaas.mjs"), "dev", "--port", String(await freePort())];
  const launcher = spawn(process.execPath, ["--import", AS_NODE_20, ...command], {
    cwd: folder,
    env: SHELL_ENV,
  });
  // The server shares the launcher's output, which therefore closes only when both have ended.
  let isClosed = false;
  launcher.on("close", () => (isClosed = true));
  let output = "";
  launcher.stdout.on("data", (chunk: Buffer) => (output += chunk.toString()));
  try {
    await waitUntil(() => output.includes("console"), { what: "the start", deadlineMs: 90_000 });
    expect((await readDevState(folder))?.pid).not.toBe(launcher.pid);
    launcher.kill("SIGKILL");
    await waitUntil(() => isClosed, { what: "the end of the server", deadlineMs: 20_000 });
  } finally {
    launcher.kill();
    const left = await readDevState(folder);
    if (left !== undefined) process.kill(left.pid, "SIGKILL");
  }
}, 120_000);
