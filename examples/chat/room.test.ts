import assert from "node:assert/strict";
import { test } from "node:test";

import { TestWorld } from "oaas";

import Room from "./room.ts";

type Rows = Awaited<ReturnType<Room["recent"]>>;

test("the author of a message comes from the token, not from the argument", async () => {
  const world = new TestWorld({ "chat.Room": Room });
  const alice = { id: "login:alice", claims: { name: "Alice" } };
  const room = world.as(alice).object("chat.Room", "general");
  await room.invoke("post", { text: " <b>hi</b> ", author: { id: "login:bob", name: "Bob" } });
  const [{ value }] = (await room.invoke("recent")) as Rows;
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

test("earlier continues where recent ends", async () => {
  const room = new TestWorld({ "chat.Room": Room }).as("login:bob").object("chat.Room", "general");
  for (let at = 1; at <= 52; at += 1) await room.invoke("post", { text: `${at}` });
  const recent = (await room.invoke("recent")) as Rows;
  const earlier = (await room.invoke("earlier", { before: recent.at(-1)?.key })) as Rows;
  assert.deepEqual(
    [recent[0], ...earlier].map(({ value }) => value.text),
    ["52", "2", "1"],
  );
});
