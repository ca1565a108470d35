import assert from "node:assert/strict";
import { afterEach, beforeEach, test } from "node:test";

import { TestWorld, type ObjectProxy } from "oaas";

import Agent from "./agent.ts";
import { MockModel, replyTo } from "./mock/model.ts";

let model: MockModel;
let world: TestWorld;
let agent: ObjectProxy;

beforeEach(async () => {
  model = new MockModel();
  Object.assign(process.env, await model.listen());
  world = new TestWorld({ "agent.Agent": Agent }, { durableCalls: "Hold" });
  agent = world.object("agent.Agent", "anna");
  const notes = Array.from({ length: 100 }, (_, at) => ({ role: "user", content: `note ${at}` }));
  await agent.invoke("append", notes);
});

afterEach(() => model.close());

async function page(before?: string) {
  return (await agent.invoke("page", { before })) as Awaited<ReturnType<Agent["page"]>>;
}

async function show() {
  return (await agent.invoke("show")) as Awaited<ReturnType<Agent["show"]>>;
}

/** Starts a question that needs an approval, and returns the id of its proposal. */
async function propose(fact: string) {
  await agent.send("ask", { text: `Remember that ${fact}` });
  await world.pass(1_000);
  return (await show()).proposals.find((one) => one.fact === fact)?.id;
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

test("the words of a broken stream are withdrawn", async () => {
  assert.equal(await agent.invoke("ask", { text: "Please break" }), "You said: Please break");
  assert.equal(model.requests.length, 2);
  assert.deepEqual(world.emitted("agent.Agent", "anna"), ["You ", "said: ", "Please ", "break"]);
});

test("only an approved fact reaches later prompts, and the first decision counts", async () => {
  const [tea, coffee] = [await propose("I like tea"), await propose("I like coffee")];
  assert.deepEqual((await show()).facts, []);
  await agent.invoke("decide", { id: tea, isApproved: true });
  await agent.invoke("decide", { id: coffee, isApproved: false });
  await assert.rejects(agent.invoke("decide", { id: coffee, isApproved: true }), /already decided/);
  await world.pass(10_000);
  await agent.invoke("ask", { text: "hello" });
  const system = model.requests.at(-1)?.messages[0].content;
  assert.equal(system, "The conversation has 104 earlier messages.\nI like tea");
});

test("a proposal without a decision is rejected after a day", async () => {
  await propose("I like tea");
  await world.pass(86_400_000);
  const { messages, facts, proposals } = await show();
  assert.equal(messages[0].value.content, "The user has not approved it.");
  assert.deepEqual([facts, proposals], [[], []]);
});

test("invalid arguments of a tool go back to the model", async () => {
  const answer = await agent.invoke("ask", { text: `Remember that ${"x".repeat(201)}` });
  assert.match(String(answer), /Invalid arguments/);
});
