// Runs the suite of workflows, webhooks and streams under `oaas dev`, from this repository.
import { mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect } from "@jest/globals";

import { freePort } from "#test/support/free-ports.ts";
import { OaasDev } from "#test/support/oaas-dev.ts";
import { describeWorkflows } from "#test/support/workflow-suite/served.ts";
import {
  bookingSource,
  CHAT_SOURCE,
  MAIL_SOURCE,
  PACKAGE,
} from "#test/support/workflow-suite/sources.ts";

const COMMAND = join(import.meta.dirname, "..", "..", "..", "bin", "oaas.mjs");
const FILES = { "booking.ts": bookingSource(), "mail.ts": MAIL_SOURCE, "chat.ts": CHAT_SOURCE };

let folder: string;
let port: number;
let dev: OaasDev;

async function startDev(): Promise<void> {
  dev = new OaasDev(folder, port);
  await dev.prints("call a method");
  for (const cls of ["Booking", "Mail", "Chat"]) expect(dev.output).toContain(`${cls} is live`);
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "workflow-suite-"));
  await mkdir(join(folder, "node_modules", ".bin"), { recursive: true });
  await symlink(COMMAND, join(folder, "node_modules", ".bin", "oaas"));
  await writeFile(join(folder, "package.json"), JSON.stringify({ name: PACKAGE }));
  for (const [name, source] of Object.entries(FILES)) await writeFile(join(folder, name), source);
  port = await freePort();
  await startDev();
}, 120_000);
afterAll(async () => {
  await dev.stop();
  await rm(folder, { recursive: true });
});

describeWorkflows({
  url: () => `http://127.0.0.1:${port}`,
  deploy: async (source) => {
    await writeFile(join(folder, "booking.ts"), source);
    await dev.prints("is live");
  },
  crash: async () => {
    await dev.stop("SIGKILL");
    await startDev();
  },
});
