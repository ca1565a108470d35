// A project that `oaas dev` of f6dca688 served, with its Basic store, under today's `oaas dev`.
import { mkdir, mkdtemp, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { freePort } from "#test/support/free-ports.ts";
import { OaasDev } from "#test/support/oaas-dev.ts";
import { waitUntil } from "#test/support/wait.ts";

import { unpack } from "./archives.ts";

const OAAS = join(import.meta.dirname, "..", "..", "..", "..", "bin", "oaas.mjs");

let home: string;
let port: number;
let dev: OaasDev;

beforeAll(async () => {
  home = await mkdtemp(join(tmpdir(), "released-project-"));
  const folder = unpack("f6dca688", "project", home);
  await mkdir(join(folder, "node_modules", ".bin"), { recursive: true });
  await symlink(OAAS, join(folder, "node_modules", ".bin", "oaas"));
  port = await freePort();
  dev = new OaasDev(folder, port);
  await dev.prints("is live");
});

afterAll(async () => {
  await dev.stop();
  await rm(home, { recursive: true });
});

/** Text, number of writes, number of tags, and whether the alarm has fired. */
async function read(id: string): Promise<readonly unknown[]> {
  const url = `http://127.0.0.1:${port}/api/class/compat.Note/objects/${id}/invokes/read`;
  const answer = await fetch(url, { method: "POST", body: "{}" });
  return (await answer.json()) as readonly unknown[];
}

it("fires the overdue alarm", async () => {
  const hasFired = async (): Promise<boolean> => (await read("NOTE-2"))[3] === true;
  await waitUntil(hasFired, { what: "the overdue alarm", deadlineMs: 20_000 });
  expect(await read("note-2")).toEqual(["grüß 2", 1, 1, true]);
});

it("finds every other object under both spellings", async () => {
  for (const name of ["Note", "note"]) {
    expect(await read(`${name}-1`)).toEqual(["again", 2, 2, false]);
    for (let n = 3; n <= 20; n += 1) {
      const want = n === 7 ? ["", 0, 0, false] : [`grüß ${n}`, 1, 1, false];
      expect(await read(`${name}-${n}`)).toEqual(want);
    }
  }
});
