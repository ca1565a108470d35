// Feeds and presence in a TestWorld, which also tests the checksums that the host keeps.
import { expect, it, jest } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { GRANT_MS } from "#api/workload/oaas/calls/grants.ts";

import { OaaSError, OaaSObject, presence, Table, TestWorld } from "../index.ts";
import { expose } from "../testing/expose.ts";

class Room extends OaaSObject {
  declare caller: { readonly id: string } | undefined;
  banned = "";
  rows = new Table<{ text: unknown }>();
  post(text: unknown): void {
    this.rows.push({ text });
  }
  put([key, text]: [string, string]): void {
    this.rows.set(key, { text });
  }
  async edit(key: string): Promise<void> {
    const row = await this.rows.get(key);
    if (row !== undefined) row.text = `${String(row.text)}!`;
  }
  remove(key: string): void {
    this.rows.delete(key);
  }
  clear(): void {
    this.destroy();
  }
  ban(id: string): void {
    this.banned = id;
  }
  all(): unknown {
    this.user();
    return this.rows.list();
  }
  history(last?: number): unknown {
    this.user();
    return this.rows.feed({ last });
  }
  enter(): unknown {
    return presence({ user: this.user() });
  }
  async visit(): Promise<unknown> {
    await this.object("t.Room/0/house").invoke("all");
    return presence({ user: "guest" });
  }
  slow(): unknown {
    jest.spyOn(performance, "now").mockReturnValueOnce(performance.now() + 2 * GRANT_MS);
    return this.rows.feed();
  }
  nested(): unknown {
    return { feed: this.rows.feed() };
  }
  writing(): unknown {
    return this.rows.feed();
  }
  nameless(): unknown {
    return presence({} as never);
  }
  user(): string {
    if (this.caller?.id === this.banned) throw new OaaSError("members only");
    return this.caller?.id ?? "";
  }
}
const readonly = { readonly: true };
expose(Room, {
  ...Object.fromEntries(
    ["post", "put", "edit", "remove", "clear", "ban", "writing"].map((name) => [name, {}]),
  ),
  ...Object.fromEntries(
    ["all", "visit", "history", "enter", "slow", "nested", "nameless"].map((name) => [
      name,
      readonly,
    ]),
  ),
});

function open() {
  const world = new TestWorld({ "t.Room": Room });
  return {
    world,
    room: world.object("t.Room", "a"),
    as: (name: string) => world.as({ id: `login:${name}` }),
  };
}

it("follows a table with its types, and ends for a removed member", async () => {
  const { room, as } = open();
  for (const text of ["a", "b"]) await room.invoke("post", text);
  const pages = as("anna").feed("t.Room", "a", "history", 1);
  const rows = [{ key: "000000000001", value: { text: "b" } }];
  expect((await pages.next()).value).toEqual({ reset: true, more: false, rows });
  await room.invoke("post", new Date(5));
  expect((await pages.next()).value).toMatchObject({
    reset: false,
    rows: [{ value: { text: new Date(5) } }],
  });
  await room.invoke("ban", "login:anna");
  await expect(pages.next()).rejects.toThrow("members only");
});

it.each([1, 2, 3, 4, 5])(
  "equals the table after random writes, and resets for no push (seed %i)",
  async (seed) => {
    const { world, room } = open();
    const rng = seededRng(seed);
    const pick = (count: number): number => Math.floor(rng.next() * count);
    const keyOf = (): string => (pick(9) === 0 ? "-key" : String(pick(12)).padStart(12, "0"));
    const pages = world.feed("t.Room", "a", "history");
    let shown: unknown[] = [...((await pages.next()).value?.rows ?? [])];
    for (let round = 0; round < 60; round += 1) {
      const others = Array.from(
        { length: pick(3) },
        () => ["put", "edit", "remove", "put", "edit", "remove", "clear"][pick(7)] ?? "",
      );
      for (const name of others)
        await room.invoke(name, name === "put" ? [keyOf(), `${pick(2)}`] : keyOf());
      await room.invoke("post", `round ${round}`);
      const { reset, rows = [] } = (await pages.next()).value ?? {};
      shown = [...(reset === true ? [] : shown), ...rows];
      expect([shown, reset === true && others.length === 0]).toEqual([
        await room.invoke("all"),
        false,
      ]);
    }
  },
);

it("ends a membership that another object refuses", async () => {
  const { world, as } = open();
  const lists = as("anna").presence("t.Room", "a", "visit")[Symbol.asyncIterator]();
  await lists.next();
  await world.object("t.Room", "house").invoke("ban", "login:anna");
  await expect(lists.next()).rejects.toThrow("members only");
});

it("resets the feed of a table without a checksum for one write only", async () => {
  const { world, room } = open();
  const system = '{"tables":{"rows":{"rows":"1","next":"1"}}}';
  await world.write(room.ref, { set: { $oaas: system, "rows/000000000000": '{"text":"old"}' } });
  const pages = world.feed("t.Room", "a", "history");
  await pages.next();
  await room.invoke("ban", "a");
  expect((await pages.next()).value).toMatchObject({ reset: true });
  await room.invoke("ban", "b");
  await room.invoke("post", "new");
  expect((await pages.next()).value).toMatchObject({
    reset: false,
    rows: [{ value: { text: "new" } }],
  });
});

it("ends a feed at an erasure", async () => {
  const { world, room } = open();
  await room.invoke("post", "a");
  const pages = world.feed("t.Room", "a", "history");
  await pages.next();
  await world.erase(room.ref);
  await expect(pages.next()).rejects.toThrow("erased");
});

it("shows members their states and broadcasts, until they leave or are removed", async () => {
  const { room, as } = open();
  const heard: unknown[] = [];
  const onBroadcast = (...received: unknown[]): void => void heard.push(received);
  const anna = as("anna").presence("t.Room", "a", "enter", undefined, { onBroadcast });
  const ben = as("ben").presence("t.Room", "a", "enter", undefined, { state: 1 });
  const [seenByAnna, seenByBen] = [anna[Symbol.asyncIterator](), ben[Symbol.asyncIterator]()];
  expect([(await seenByAnna.next()).value, ben.broadcast("early")]).toEqual([[], false]);
  expect((await seenByBen.next()).value).toMatchObject([{ user: "login:anna", state: null }]);
  ben.set(2);
  ben.broadcast("wave");
  expect((await seenByAnna.next()).value).toMatchObject([{ user: "login:ben", state: 2 }]);
  expect(heard).toMatchObject([["wave", { user: "login:ben" }]]);
  await room.invoke("ban", "login:ben");
  await expect(seenByBen.next()).rejects.toThrow("members only");
  expect((await seenByAnna.next()).value).toEqual([]);
  await seenByAnna.return?.();
});

it.each<[string, unknown, string]>([
  ["all", undefined, '"all" grants no feed: it must return the feed() of a Table'],
  ["enter", undefined, '"enter" grants no feed'],
  ["history", 1_001, "last must be a whole number from 0 to 1000"],
  ["nested", undefined, "return it as the whole result"],
  ["nameless", undefined, "user must be a text"],
])("explains why %s is no feed", async (method, argument, message) => {
  await expect(open().world.feed("t.Room", "a", method, argument).next()).rejects.toThrow(message);
});

it("explains a call of a granting method", async () => {
  const { room } = open();
  await expect(room.invoke("history")).rejects.toThrow("open it with feed(object).history()");
  await expect(room.invoke("writing")).rejects.toThrow("must be readonly");
});

it("warns of a method that is slower than its grant lasts", async () => {
  const { world } = open();
  for (const method of ["history", "slow"]) {
    const pages = world.feed("t.Room", "a", method);
    await pages.next();
    await pages.return();
  }
  jest.restoreAllMocks();
  expect(world.lines.map(({ message }) => message)).toEqual([
    expect.stringContaining("slow has taken 5 seconds or more"),
  ]);
});
