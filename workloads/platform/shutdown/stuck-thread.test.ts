// A program ends although one of its threads is stuck in a file operation, as on a hung disk.
import { execFileSync, spawnSync } from "node:child_process";
import { constants, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, it } from "@jest/globals";

const ROOT = join(import.meta.dirname, "..", "..", "..");

// Opening a named pipe blocks until it has a writer.
const PROGRAM = `
  import fs from "node:fs";
  import { syncBuiltinESMExports } from "node:module";
  import { open } from "node:fs/promises";
  import { batchedWrite } from "#workloads/platform/log/index.ts";
  import { endProcess } from "#api/node/exit.ts";
  const write = batchedWrite();
  if (process.argv[2] === "without") fs.existsSync = () => false;
  syncBuiltinESMExports();
  void open(process.argv[1]);
  setTimeout(() => {
    write("the last line\\n");
    endProcess(4);
  }, 100);
`;

it.each(["with", "without"])("a stuck program ends with its code and log, %s a shell", (shell) => {
  const folder = mkdtempSync(join(tmpdir(), "exit-"));
  try {
    const pipe = join(folder, "pipe");
    execFileSync("mkfifo", [pipe]);
    const { status, stderr } = spawnSync(
      process.execPath,
      ["--input-type=module", "--eval", PROGRAM, pipe, shell],
      { cwd: ROOT, encoding: "utf8", timeout: 20_000, killSignal: "SIGKILL" },
    );
    expect([status, stderr]).toEqual([4, "the last line\n"]);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

it("leaves a pipe that it shares with other programs blocking", () => {
  const program = `import { endProcess } from "#api/node/exit.ts"; console.log(); endProcess(0);`;
  const script = '("$0" --input-type=module --eval "$1"; grep flags /proc/self/fdinfo/1) | cat';
  const output = execFileSync("sh", ["-c", script, process.execPath, program], { cwd: ROOT });
  const flags = Number.parseInt(/flags:\s*(\d+)/.exec(String(output))?.[1] ?? "", 8);
  expect([flags & constants.O_WRONLY, flags & constants.O_NONBLOCK]).toEqual([1, 0]);
});

it("ends when idle only after a slow reader has all output", () => {
  const program = `import { endWhenIdle } from "#api/node/exit.ts";
    process.stdout.write("x".repeat(1e6)); process.exitCode = 3; endWhenIdle();`;
  const script = '("$0" --input-type=module --eval "$1"; echo $? >&2) | (sleep 0.5; wc -c)';
  const options = { cwd: ROOT, encoding: "utf8" } as const;
  const { stdout, stderr } = spawnSync("sh", ["-c", script, process.execPath, program], options);
  expect([stdout.trim(), stderr]).toEqual(["1000000", "3\n"]);
});
