// Commands whose output is closed early, as by `head`.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";

import { expect, it } from "@jest/globals";

import { SHELL_ENV } from "#test/support/oaas-dev.ts";

const OAAS = join(import.meta.dirname, "../../../bin/oaas.mjs");

it.each(["test", "init cart"])(
  "oaas %s ends without a stack trace",
  async (line) => {
    const folder = await mkdtemp(join(tmpdir(), "oaas-pipe-"));
    try {
      await writeFile(join(folder, "a.test.mjs"), 'import t from "node:test"; t("a", () => {});');
      const options = { cwd: folder, env: SHELL_ENV };
      const child = spawn(process.execPath, [OAAS, ...line.split(" ")], options);
      child.stdout.destroy();
      const [stderr] = await Promise.all([text(child.stderr), once(child, "exit")]);
      expect([stderr, child.exitCode]).toEqual(["", 141]);
    } finally {
      await rm(folder, { recursive: true });
    }
  },
  120_000,
);
