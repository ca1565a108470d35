// The client against `oaas dev`: a live query of another class, and the order of calls.
import { rm } from "node:fs/promises";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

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
  "order.ts": `import { method, OaaSObject, remote, until } from "oaas";
export default class Order extends OaaSObject {
  notes: number[] = [];
  confirmed = false;
  @method() note(number: number) { this.notes.push(number); return this.notes; }
  @method() confirm() { this.confirmed = true; }
  @method({ readonly: true }) isConfirmed() { return this.confirmed; }
  @method({ workflow: true }) async book() {
    return await until("confirmation", remote<Order>(this.ref).isConfirmed, { after: 60_000 });
  }
}
`,
  "payment.ts": `import { method, OaaSObject } from "oaas";
export default class Payment extends OaaSObject {
  @method({ readonly: true }) confirm() { return void ((globalThis as any).isConfirmed = true); }
  @method({ durable: { hold: false } }) async pay() {
    while (!(globalThis as any).isConfirmed) await new Promise((resolve) => setTimeout(resolve, 10));
    return "paid";
  }
}
`,
};

let folder: string;
let dev: OaasDev;
let url: string;

beforeAll(async () => {
  folder = await makeFolder();
  await link(folder, ".bin/oaas", join(ROOT, "bin/oaas.mjs"));
  await writeFiles(folder, FILES);
  const port = await freePort();
  url = `http://127.0.0.1:${port}`;
  dev = new OaasDev(folder, port);
  await dev.prints("console: ");
}, 120_000);

afterAll(async () => {
  await dev.stop();
  await rm(folder, { recursive: true });
});

it("keeps a list of another class's objects current", async () => {
  const client = connect({ url });
  const room = client.object<{ give(owner: string): void }>("team.Room", "a");
  const lobby = client.class<{ rooms(owner: string): string[] }>("team.Lobby");
  const lists = watch(lobby).rooms("anna", { signal: AbortSignal.timeout(60_000) });
  expect((await lists.next()).value).toEqual([]);
  await room.give("anna");
  expect((await lists.next()).value).toEqual(["a"]);
  await room.give("ben");
  expect((await lists.next()).value).toEqual([]);
  await lists.return();
});

it("runs the calls of an ordered client in order", async () => {
  const client = connect({ url, ordered: true });
  const order = client.object<{ note(number: number): number[] }>("team.Order", "a");
  const numbers = Array.from({ length: 100 }, (_, at) => at);
  const lists = await Promise.all(numbers.map((number) => order.note(number)));
  expect(lists.at(-1)).toEqual(numbers);
});

it.each([
  ["team.Order", "book", true],
  ["team.Payment", "pay", "paid"],
])("lets an ordered call pass %s.%s, which waits for it", async (cls, name, want) => {
  const object = connect({ url, ordered: true }).object(cls, "b");
  // Without being told that the call is stored, the client would wait for the gateway's timeout.
  const options = { signal: AbortSignal.timeout(20_000) };
  const calls = [name, "confirm"].map(async (one) => await object[one]?.(undefined, options));
  expect(await Promise.all(calls)).toEqual([want, null]);
});
