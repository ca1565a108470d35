// Runs the shared suite of classes under `oaas dev`, from this repository.
import { mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { PROBE } from "#test/support/class-suite/everywhere.ts";
import { LEDGER_SOURCE } from "#test/support/class-suite/ledger-source.ts";
import { describeServedClasses } from "#test/support/class-suite/served.ts";
import { PROBE_SOURCE } from "#test/support/class-suite/source.ts";
import { freePort } from "#test/support/free-ports.ts";
import { OaasDev } from "#test/support/oaas-dev.ts";

const COMMAND = join(import.meta.dirname, "..", "..", "..", "bin", "oaas.mjs");

let folder: string;
let port: number;
let dev: OaasDev;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "class-suite-"));
  await mkdir(join(folder, "node_modules", ".bin"), { recursive: true });
  await symlink(COMMAND, join(folder, "node_modules", ".bin", "oaas"));
  await writeFile(join(folder, "package.json"), JSON.stringify({ name: "suite" }));
  await writeFile(join(folder, "probe.ts"), PROBE_SOURCE);
  await writeFile(join(folder, "ledger.ts"), LEDGER_SOURCE);
  port = await freePort();
  dev = new OaasDev(folder, port);
  for (let classes = 0; classes < 2; classes += 1) await dev.prints("is live");
}, 120_000);
afterAll(async () => {
  await dev.stop();
  await rm(folder, { recursive: true });
});

describe("the suite", () => {
  describeServedClasses({
    gateway: () => `127.0.0.1:${port}`,
    log: () => Promise.resolve(dev.output),
  });
});

it("restarts a class whose process ends, also right after its start", async () => {
  const url = `http://127.0.0.1:${port}/api/class/${PROBE}/objects/a/invokes/exit`;
  for (let round = 0; round < 2; round += 1) {
    expect((await fetch(url, { method: "POST" })).status).toBe(200);
    await dev.prints("has ended (code 3); it starts again");
    await dev.prints("is live");
  }
}, 120_000);
