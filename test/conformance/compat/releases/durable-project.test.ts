// A project that `oaas dev` of 28b0dd5a served, with tables and a pending durable call, under
// today's `oaas dev`. Its method `pay` fails until `confirm` has been called on the same object.
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { freePort } from "#test/support/free-ports.ts";
import { OaasDev } from "#test/support/oaas-dev.ts";
import { waitUntil } from "#test/support/wait.ts";

import { clockAfter, unpack } from "./archives.ts";

const OAAS = join(import.meta.dirname, "..", "..", "..", "..", "bin", "oaas.mjs");

let home: string;
let port: number;
let dev: OaasDev;

beforeAll(async () => {
  home = await mkdtemp(join(tmpdir(), "released-project-"));
  const folder = unpack("28b0dd5a", "project", home);
  const clock = clockAfter(join(folder, ".oaas", "data"));
  const script = `#!/bin/sh\nNODE_OPTIONS='${clock}' exec node '${OAAS}' "$@"\n`;
  await mkdir(join(folder, "node_modules", ".bin"), { recursive: true });
  await writeFile(join(folder, "node_modules", ".bin", "oaas"), script, { mode: 0o755 });
  port = await freePort();
  dev = new OaasDev(folder, port);
  await dev.prints("is live");
});

afterAll(async () => {
  await dev.stop();
  await rm(home, { recursive: true });
});

async function request(path: string, init?: RequestInit): Promise<Response> {
  const answer = await fetch(new URL(path, `http://127.0.0.1:${port}`), init);
  if (!answer.ok) throw new Error(`${path}: ${answer.status} ${await answer.text()}`);
  return answer;
}

function invoke(id: string, method: string, headers = {}): Promise<Response> {
  const path = `/api/class/compat.Account/objects/${encodeURIComponent(id)}/invokes/${method}`;
  return request(path, { method: "POST", body: "{}", headers });
}

/** The number of rows, the number of calls of `fill`, and the receipt. */
async function read(id: string): Promise<readonly unknown[]> {
  return (await (await invoke(id, "read")).json()) as readonly unknown[];
}

async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  await waitUntil(holds, { what, deadlineMs: 60_000 });
}

async function confirm(id: string): Promise<readonly unknown[]> {
  await invoke(id, "confirm");
  await until("the receipt", async () => (await read(id))[2] !== "");
  return await read(id);
}

it("keeps ids apart that differ in case, each with its rows", async () => {
  expect(await read("Anna@example.org")).toEqual([300, 1, ""]);
  expect(await read("anna@example.org")).toEqual([5, 1, ""]);
});

it("delivers the overdue send", async () => {
  await until("the send", async () => (await read("target"))[0] !== 0);
  expect(await read("target")).toEqual([2, 1, ""]);
});

it("ends the pending call with the result of its recorded step", async () => {
  expect(await confirm("pending")).toEqual([0, 0, "first"]);
});

it("lets another writer in between the attempts of a new call", async () => {
  await invoke("new", "pay", { prefer: "respond-async" });
  await until("a second attempt", async () => {
    const listed = await request("/api/class/compat.Account/objects/new/calls");
    const { calls } = (await listed.json()) as { calls: readonly { attempts: number }[] };
    return calls.some(({ attempts }) => attempts > 1);
  });
  expect(await confirm("new")).toEqual([0, 0, "charged again"]);
});
