import assert from "node:assert/strict";
import { test } from "node:test";

import { TestWorld, type Row } from "oaas";

import Room, { type Message } from "./room.ts";

async function historyOf(world: TestWorld): Promise<Row<Message>[]> {
  for await (const { rows } of world.feed("chat.Room", "general", "history")) {
    return rows as Row<Message>[];
  }
  throw new Error("the feed has ended");
}

test("the author of a message comes from the token, not from the argument", async () => {
  const world = new TestWorld({ "chat.Room": Room });
  const alice = { id: "login:alice", claims: { name: "Alice" } };
  const room = world.as(alice).object("chat.Room", "general");
  await room.invoke("post", { text: " <b>hi</b> ", author: { id: "login:bob", name: "Bob" } });
  const [{ value }] = await historyOf(world);
  assert.deepEqual(value.author, { id: "login:alice", name: "Alice" });
  assert.equal(value.text, "<b>hi</b>");
  assert.ok(value.at instanceof Date);
});

test("a blank message and an anonymous one are refused", async () => {
  const world = new TestWorld({ "chat.Room": Room });
  const post = (caller: string | undefined, text: string) =>
    world.as(caller).object("chat.Room", "general").invoke("post", { text });
  await assert.rejects(post("login:alice", "  "), /argument\.text/);
  await assert.rejects(post(undefined, "hi"), /sign in first/);
});

test("earlier continues where the history begins", async () => {
  const world = new TestWorld({ "chat.Room": Room });
  const room = world.as("login:bob").object("chat.Room", "general");
  for (let at = 1; at <= 52; at += 1) await room.invoke("post", { text: `${at}` });
  const [oldest] = await historyOf(world);
  const earlier = (await room.invoke("earlier", { before: oldest.key })) as Row<Message>[];
  assert.deepEqual(
    [oldest, ...earlier].map(({ value }) => value.text),
    ["3", "2", "1"],
  );
});

test("the others see a user under the token's name", async () => {
  const world = new TestWorld({ "chat.Room": Room });
  const enter = (id: string, name: string) =>
    world.as({ id, claims: { name } }).presence("chat.Room", "general", "enter");
  await enter("login:alice", "Alice")[Symbol.asyncIterator]().next();
  const others = await enter("login:bob", "Bob")[Symbol.asyncIterator]().next();
  assert.equal(others.value[0].user, "Alice");
});
