import assert from "node:assert/strict";
import { afterEach, beforeEach, test } from "node:test";

import { isToolUIPart } from "ai";
import { TestWorld, type ObjectProxy } from "oaas";
import type { Conversation, TurnInput } from "oaas/ai";

import Agent from "./agent.ts";
import { MockModel, replyTo } from "./mock/model.ts";

let model: MockModel;
let world: TestWorld;
let agent: ObjectProxy;

beforeEach(async () => {
  model = new MockModel();
  Object.assign(process.env, await model.listen());
  world = new TestWorld({ "agent.Agent": Agent });
  agent = world.object("agent.Agent", "anna");
  const notes = Array.from({ length: 100 }, (_, at) => ({ role: "user", text: `note ${at}` }));
  await agent.invoke("append", notes);
});

afterEach(() => model.close());

/** Takes a turn as the page does, and returns the last text and request for approval. */
async function turn(input: TurnInput) {
  await agent.invoke("answerTurn", await agent.invoke("beginTurn", input));
  const { parts } = ((await agent.invoke("conversation")) as Conversation).messages.at(-1)!;
  const text = parts.findLast((part) => part.type === "text")?.text;
  return { text, id: parts.findLast(isToolUIPart)?.approval?.id ?? "" };
}

function ask(text: string) {
  return turn({ message: { id: text, role: "user", parts: [{ type: "text", text }] } });
}

test("the model sees the latest messages, and the history gets its answer", async () => {
  assert.equal((await ask("hello")).text, "You said: hello");
  assert.equal(model.requests.length, 1);
  const prompt = model.requests[0].map(({ text }) => text);
  assert.deepEqual([prompt[1], ...prompt.slice(-2)], ["note 51", "note 99", "hello"]);
  assert.equal(await agent.invoke("size"), 102);
});

test("the model can recall an older message", async () => {
  assert.equal((await ask("Quote message 7")).text, "I found: note 7");
});

test("a model that only calls tools is stopped", async () => {
  model.reply = () => replyTo({ role: "user", text: "message 1" });
  await ask("hello");
  assert.equal(model.requests.length, 5);
});

test("the words of a broken stream are withdrawn", async () => {
  assert.equal((await ask("Please break")).text, "You said: Please break");
  assert.equal(model.requests.length, 2);
  const chunks = world.emitted("agent.Agent", "anna") as { delta?: string }[];
  assert.equal(chunks.map(({ delta }) => delta).join(""), "You said: Please break");
});

test("only an approved fact reaches later prompts, and the first decision counts", async () => {
  const tea = await ask("Remember that I like tea");
  assert.deepEqual(await agent.invoke("memory"), []);
  await turn({ approvals: [{ id: tea.id, approved: true }] });
  const { id } = await ask("Remember that I like coffee");
  await turn({ approvals: [{ id, approved: false }] });
  await assert.rejects(turn({ approvals: [{ id, approved: true }] }), /no such approval/);
  await ask("hello");
  assert.equal(model.requests.at(-1)?.[0].text, "The conversation has 105 messages.\nI like tea");
});

test("invalid arguments of a tool go back to the model", async () => {
  assert.match(String((await ask(`Remember that ${"x".repeat(201)}`)).text), /Invalid input/);
});
