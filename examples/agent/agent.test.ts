import assert from "node:assert/strict";
import { afterEach, beforeEach, test } from "node:test";

import { TestWorld } from "oaas";
import type { ObjectProxy } from "oaas";

import Agent from "./agent.ts";
import { MockModel, replyTo } from "./mock/model.ts";

let model: MockModel;
let agent: ObjectProxy;

beforeEach(async () => {
  model = new MockModel();
  Object.assign(process.env, await model.listen());
  agent = new TestWorld({ "agent.Agent": Agent }, { durableCalls: "Hold" }).object(
    "agent.Agent",
    "anna",
  );
  const notes = Array.from({ length: 100 }, (_, at) => ({ role: "user", content: `note ${at}` }));
  await agent.invoke("append", notes);
});

afterEach(() => model.close());

async function page(before?: string) {
  return (await agent.invoke("page", { before })) as Awaited<ReturnType<Agent["page"]>>;
}

test("the model sees the latest messages, and the history gets its answer", async () => {
  assert.equal(await agent.invoke("ask", { text: "hello" }), "You said: hello");
  const prompts = model.requests.map(({ messages }) => messages.map(({ content }) => content));
  assert.equal(prompts.length, 1);
  assert.deepEqual([prompts[0][1], ...prompts[0].slice(-2)], ["note 80", "note 99", "hello"]);
  const [answer, question] = await page();
  assert.deepEqual([question.value.content, answer.value.content], ["hello", "You said: hello"]);
});

test("a retry does not repeat the model call that has succeeded", async () => {
  model.reply = (last) => {
    if (model.requests.length === 2) throw new Error("overloaded");
    return replyTo(last);
  };
  assert.equal(await agent.invoke("ask", { text: "Quote message 7" }), "I found: note 7");
  const roles = model.requests.map(({ messages }) => messages.at(-1)?.role);
  assert.deepEqual(roles, ["user", "tool", "tool"]);
  assert.equal(await agent.invoke("size"), 102);
});

test("a model that only calls tools is stopped, and nothing is stored", async () => {
  model.reply = () => replyTo({ role: "user", content: "message 1" });
  await assert.rejects(agent.invoke("ask", { text: "hello" }), /after 5 rounds/);
  assert.equal(await agent.invoke("size"), 100);
});

test("each page continues before the last key of the previous one", async () => {
  const second = await page((await page()).at(-1)?.key);
  assert.deepEqual([second[0].value.content, second.length], ["note 49", 50]);
});
