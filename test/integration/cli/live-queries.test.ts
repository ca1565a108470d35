// A live query of another class of the package, against `oaas dev`.
import { rm } from "node:fs/promises";
import { join } from "node:path";

import { expect, it } from "@jest/globals";

import { freePort } from "#test/support/free-ports.ts";
import { OaasDev } from "#test/support/oaas-dev.ts";
import { connect, watch } from "#workloads/sdk/client/index.ts";

import { link, makeFolder, ROOT, writeFiles } from "./project-folder.ts";

const FILES = {
  "package.json": '{"name":"team"}',
  "room.ts": `import { index, method, OaaSObject } from "oaas";
export default class Room extends OaaSObject {
  static indexes = { byOwner: index("owner") };
  owner = "";
  @method() give(owner: string) { this.owner = owner; }
}
`,
  "lobby.ts": `import { method, OaaSObject, query } from "oaas";
export default class Lobby extends OaaSObject {
  @method({ readonly: true, stateless: true }) async rooms(owner: string) {
    return (await query("team.Room", "byOwner", { where: { owner } })).items.map(({ id }) => id);
  }
}
`,
};

it("keeps a list of another class's objects current", async () => {
  const folder = await makeFolder();
  await link(folder, ".bin/oaas", join(ROOT, "bin/oaas.mjs"));
  await writeFiles(folder, FILES);
  const port = await freePort();
  const dev = new OaasDev(folder, port);
  try {
    await dev.prints("console: ");
    const client = connect({ url: `http://127.0.0.1:${port}` });
    const room = client.object<{ give(owner: string): void }>("team.Room", "a");
    const lobby = client.class<{ rooms(owner: string): string[] }>("team.Lobby");
    const lists = watch(lobby).rooms("anna", { signal: AbortSignal.timeout(60_000) });
    expect((await lists.next()).value).toEqual([]);
    await room.give("anna");
    expect((await lists.next()).value).toEqual(["a"]);
    await room.give("ben");
    expect((await lists.next()).value).toEqual([]);
    await lists.return();
  } finally {
    await dev.stop();
    await rm(folder, { recursive: true });
  }
}, 120_000);
