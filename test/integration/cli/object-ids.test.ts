// Object ids in `oaas dev`. The project was served by release f6dca688, which folded
// ids: its class Note keeps them. A class that is added to it has Exact ids.
import { execFile } from "node:child_process";
import { mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { unpack } from "#test/conformance/compat/releases/archives.ts";
import { freePort } from "#test/support/free-ports.ts";
import { OaasDev, SHELL_ENV } from "#test/support/oaas-dev.ts";
import { waitUntil } from "#test/support/wait.ts";

const run = promisify(execFile);
const OAAS = join(import.meta.dirname, "..", "..", "..", "bin", "oaas.mjs");
const START_MS = 120_000;

const USER = `
import { method, OaaSObject, ObjectRef } from "oaas";

export default class User extends OaaSObject {
  count = 0;

  @method()
  add() {
    return [this.ref.id, ++this.count];
  }

  @method()
  async addTo({ id }: { id: string }) {
    return await this.object(ObjectRef.from(this.ref.cls, 0, id)).invoke("add");
  }

  @method()
  arm() {
    this.setAlarm("add", { after: 200 });
  }

  @method({ readonly: true })
  read() {
    return this.count;
  }
}
`;

let home: string;
let folder: string;
let port: number;
let dev: OaasDev;

async function start(): Promise<void> {
  dev = new OaasDev(folder, port);
  await dev.prints("is live");
  await dev.prints("is live");
}

beforeAll(async () => {
  home = await mkdtemp(join(tmpdir(), "object-ids-"));
  folder = unpack("f6dca688", "project", home);
  await writeFile(join(folder, "user.ts"), USER);
  await mkdir(join(folder, "node_modules", ".bin"), { recursive: true });
  await symlink(OAAS, join(folder, "node_modules", ".bin", "oaas"));
  port = await freePort();
  await start();
}, START_MS);

afterAll(async () => {
  await dev.stop();
  await rm(home, { recursive: true });
});

function urlOf(cls: string, path: string): string {
  return `http://127.0.0.1:${port}/api/class/compat.${cls}/objects${path}`;
}

async function invoke(cls: string, id: string, method: string, payload = {}): Promise<unknown> {
  const url = urlOf(cls, `/${encodeURIComponent(id)}/invokes/${method}`);
  const answer = await fetch(url, { method: "POST", body: JSON.stringify(payload) });
  return await answer.json();
}

describe("a class with data of an older release", () => {
  it("refuses an e-mail address and names the setting", async () => {
    expect(JSON.stringify(await invoke("Note", "a@b", "read"))).toContain("objectIds: Folded");
  });
});

describe("a new class", () => {
  const IDS = ["xY", "Xy", "xy", "A@b/é c", "A@c", "e\u0301", "é", "50%", "%41", "A", "a\nb", "?#"];

  it("keeps each id apart, in calls from outside and from methods", async () => {
    for (const id of IDS) expect(await invoke("User", id, "add")).toEqual([id, 1]);
    for (const id of IDS) expect(await invoke("User", "B@b", "addTo", { id })).toEqual([id, 2]);
  });

  it("lists by a prefix in which case matters", async () => {
    const answer = await fetch(urlOf("User", "?prefix=A%40"));
    const { objects } = (await answer.json()) as { objects: { object_id: string }[] };
    expect(objects.map((object) => object.object_id)).toEqual(["A@b/é c", "A@c"]);
  });

  it("rings the alarm of each object", async () => {
    const ids = ["Ring me/1", "ring me/1", "é".repeat(80)];
    await Promise.all(
      ids.map((id) =>
        fetch(urlOf("User", `/${encodeURIComponent(id)}/invokes/arm`), { method: "POST" }),
      ),
    );
    for (const id of ids) {
      const hasRung = async () => (await invoke("User", id, "read")) === 1;
      await waitUntil(hasRung, { what: `the alarm of ${id}`, deadlineMs: 20_000 });
    }
  });

  it.each(["a\0b", "é".repeat(81)])("refuses the id %j", async (id) => {
    expect(JSON.stringify(await invoke("User", id, "add"))).toContain("INVALID_OBJECT_ID");
  });

  it(
    "keeps its rule after a restart, as the old class does, also for the command line",
    async () => {
      await dev.stop();
      await start();
      const args = [OAAS, "invoke", "User/A@b/é c", "read"];
      const { stdout } = await run(process.execPath, args, { cwd: folder, env: SHELL_ENV });
      expect(stdout.trim()).toBe("2");
      expect(await invoke("Note", "Note-3", "read")).toEqual(["grüß 3", 1, 1, false]);
    },
    START_MS,
  );
});
