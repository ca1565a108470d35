// A bundled program as the first process of a PID namespace, as in a container, that gets SIGTERM
// before or after it has its own handler.
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, expect, it } from "@jest/globals";
import { build } from "esbuild";

import { PROGRAM_OPTIONS } from "#hack/images/program.ts";

const UNSHARE = ["--map-root-user", "--pid", "--kill-child", "--mount-proc"];
const SIGNAL = 'process.kill(1, "SIGTERM");';
const HANDLE = 'process.on("SIGTERM", () => setTimeout(() => process.exit(7), 10));';
const folder = mkdtempSync(join(tmpdir(), "sigterm-"));

afterAll(() => rmSync(folder, { recursive: true }));

it.each([
  [
    "ends on a signal that came while Node loaded",
    SIGNAL,
    `${HANDLE} setInterval(() => {}, 1e3)`,
    143,
  ],
  ["ends on a signal before it has a handler", "", `${SIGNAL} setInterval(() => {}, 1e3)`, 143],
  ["handles a later signal itself", "", `${HANDLE} ${SIGNAL} setInterval(() => {}, 1e3)`, 7],
  ["runs to its end without a signal", "", "setTimeout(() => process.exit(5), 10)", 5],
])("a program %s", async (_name, preload, source, exitCode) => {
  const [entry, before] = [join(folder, "main.ts"), join(folder, "before.cjs")];
  writeFileSync(entry, source);
  writeFileSync(before, preload);
  await build({ ...PROGRAM_OPTIONS, entryPoints: [entry], outdir: folder });
  const command = [process.execPath, "--require", before, join(folder, "main.mjs")];
  const options = { encoding: "utf8", timeout: 20_000, killSignal: "SIGKILL" } as const;
  const { status, stderr } = spawnSync("unshare", [...UNSHARE, ...command], options);
  expect({ status, stderr }).toEqual({ status: exitCode, stderr: "" });
});
