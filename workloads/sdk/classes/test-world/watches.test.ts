// Watches and live queries in a TestWorld.
import { setImmediate as nextTurn } from "node:timers/promises";

import { expect, it } from "@jest/globals";

import { index, OaaSError, OaaSObject, query, TestWorld } from "../index.ts";
import { expose } from "../testing/expose.ts";

class Room extends OaaSObject {
  static indexes = { byOwner: index("owner") };
  declare caller: { readonly id: string } | undefined;
  owner = "";
  give(owner: string): void {
    this.owner = owner;
  }
  shown(): string {
    if (this.owner === "closed") throw new OaaSError("closed");
    return this.owner;
  }
  async neighbour(): Promise<unknown> {
    return await this.object(`t.Room/0/b`).invoke("shown");
  }
  async mine(): Promise<readonly string[]> {
    const { items } = await query("t.Room", "byOwner", { where: { owner: this.caller?.id ?? "" } });
    return items.map(({ id }) => id);
  }
}
const readonly = { readonly: true };
expose(Room, {
  give: {},
  shown: readonly,
  neighbour: readonly,
  mine: { readonly: true, stateless: true },
});

function open(): readonly [TestWorld, (id: string, owner: string) => Promise<unknown>] {
  const world = new TestWorld({ "t.Room": Room });
  return [world, (id, owner) => world.object("t.Room", id).invoke("give", owner)];
}

it("follows the queries of a caller, and skips equal results", async () => {
  const [world, give] = open();
  const lists = world.as({ id: "login:anna" }).watch("t.Room", "any", "mine");
  expect((await lists.next()).value).toEqual([]);
  const next = lists.next();
  await give("b", "login:ben");
  await give("a", "login:anna");
  expect((await next).value).toEqual(["a"]);
  await world.object("t.Room", "a").delete();
  expect((await lists.next()).value).toEqual([]);
});

it("follows its object until the method fails, and refuses a method that writes", async () => {
  const [world, give] = open();
  const owners = world.watch("t.Room", "a", "shown");
  expect((await owners.next()).value).toBe("");
  await give("a", "anna");
  expect((await owners.next()).value).toBe("anna");
  await give("a", "closed");
  await expect(owners.next()).rejects.toThrow("closed");
  await expect(world.watch("t.Room", "a", "give", "x").next()).rejects.toThrow("not readonly");
});

it("does not follow another object that the method has called, until a deploy", async () => {
  const [world, give] = open();
  const owners = world.watch("t.Room", "a", "neighbour");
  await owners.next();
  await give("b", "ben");
  const next = owners.next();
  expect(await Promise.race([next, nextTurn("waits")])).toBe("waits");
  world.deploy({ "t.Room": Room });
  expect((await next).value).toBe("ben");
});
