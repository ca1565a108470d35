// ChatObject on the real platform, through the AI SDK's `Chat`, `useChat` and mock model.
import { cp, rm } from "node:fs/promises";
import { join } from "node:path";

import { Chat } from "@ai-sdk/react";
import { afterAll, afterEach, beforeAll, expect, it, jest } from "@jest/globals";
import { isToolUIPart, type UIMessage } from "ai";

import { devTokenOf } from "#cli/dev/dev-token.ts";
import { startPlatform, type TestPlatform } from "#cli/test-platform/index.ts";
import { link, makeFolder, ROOT, writeFiles } from "#test/integration/cli/project-folder.ts";
import { waitUntil } from "#test/support/wait.ts";
import { ObjectChatTransport, useObjectChat } from "#workloads/sdk/ai/client/index.ts";
import type { ObjectChatOptions } from "#workloads/sdk/ai/client/index.ts";
import type { ChatObject, TurnInput } from "#workloads/sdk/ai/index.ts";
import { connect, type Remote } from "#workloads/sdk/client/index.ts";
import { renderHook } from "#workloads/sdk/react/testing/render-hook.ts";

import { ScriptedModel } from "./scripted-model.ts";

jest.setTimeout(120_000);

interface Assistant extends ChatObject {
  payments(): number[];
  forget(): void;
}

const RULES = `classes:\n  - { name: Assistant, allow: { call: "true" } }\n`;
const model = new ScriptedModel();
const mounted = new Set<{ unmount(): Promise<void> }>();
let folder: string;
let platform: TestPlatform;

beforeAll(async () => {
  folder = await makeFolder();
  await cp(join(import.meta.dirname, "testdata"), folder, { recursive: true });
  const manifest = JSON.stringify({ name: "app", type: "module" });
  await writeFiles(folder, { "package.json": manifest, "oaas-rules.yaml": RULES });
  await link(folder, "oaas", ROOT);
  await link(folder, "ai", join(ROOT, "node_modules/ai"));
  platform = await startPlatform({ folder, env: { MODEL_URL: await model.listen() } });
});

afterEach(async () => {
  for (const page of mounted) await page.unmount();
  mounted.clear();
  expect(model.waiting.splice(0)).toEqual([]);
});

afterAll(async () => {
  await platform.stop();
  model.close();
  await rm(folder, { recursive: true });
});

function objectOf(id: string, user = "anna"): Remote<Assistant> {
  return platform.as(`login:${user}`).object<Assistant>("app.Assistant", id);
}

/** Each message as its texts, with the state of each call of a tool. */
function textsOf(messages: readonly UIMessage[]): string[] {
  const textOf = (part: UIMessage["parts"][number]): string =>
    part.type === "text" ? part.text : isToolUIPart(part) ? `[${part.state}]` : "";
  return messages.map(({ parts }) => parts.map(textOf).join(""));
}

const question = (id: string, text: string): UIMessage => ({
  id,
  role: "user",
  parts: [{ type: "text", text }],
});

const picture = (url: string): TurnInput => ({
  message: { id: "1", role: "user", parts: [{ type: "file", mediaType: "image/png", url }] },
});

async function stored(id: string): Promise<string[]> {
  return textsOf((await objectOf(id).conversation()).messages);
}

/** Begins a turn and its answer without a page. */
async function begin(id: string, input: TurnInput) {
  const turn = await objectOf(id).beginTurn(input);
  return { turn, answered: objectOf(id).answerTurn(turn, { idempotencyKey: turn }) };
}

/** Lets the model ask for a payment, and returns the input that approves it. */
async function approvalOf(id: string): Promise<TurnInput> {
  const { answered } = await begin(id, { message: question("1", "q") });
  (await model.next()).use("pay", 5);
  await answered;
  const part = (await objectOf(id).conversation()).messages[1]?.parts.findLast(isToolUIPart);
  return { approvals: [{ id: part?.approval?.id ?? "", approved: true }] };
}

function open(id: string, user = "anna", options: ObjectChatOptions = {}) {
  const client = connect({ url: platform.url, token: devTokenOf(`login:${user}`, []) });
  const useAssistant = () => useObjectChat(client.object<Assistant>("app.Assistant", id), options);
  const hook = renderHook(useAssistant, undefined);
  mounted.add(hook);
  const shows = (status: string, ...texts: string[]): Promise<boolean> => {
    const matches = (): boolean => {
      expect([hook.current.status, ...textsOf(hook.current.messages)]).toEqual([status, ...texts]);
      return true;
    };
    return waitUntil(matches, { what: "the page", deadlineMs: 30_000, intervalMs: 10 });
  };
  const decide = async (approved: boolean): Promise<void> => {
    const parts = hook.current.messages.at(-1)?.parts ?? [];
    const id = parts.findLast(isToolUIPart)?.approval?.id ?? "";
    await hook.current.addToolApprovalResponse({ id, approved });
  };
  const ask = (text: string): void => void hook.current.sendMessage({ text });
  /** The texts of all renders. */
  const seen = (): string[] => hook.results.flatMap(({ messages }) => textsOf(messages));
  return { client, hook, shows, decide, ask, seen };
}

it("shows no word twice in a plain Chat when the class restarts in its second step", async () => {
  const onFinish = jest.fn();
  const chat = new Chat({ transport: new ObjectChatTransport(objectOf("restart")), onFinish });
  const seen: string[] = [];
  chat["~registerMessagesCallback"](() => seen.push(textsOf(chat.messages)[1] ?? ""));
  const sent = chat.sendMessage({ text: "q" });
  (await model.next()).say("w0 ").use("quote", 1);
  const broken = (await model.next()).say("w1 ", "w2 ");
  const isShown = (): boolean => seen.includes("w0 [output-available]w1 w2 ");
  await waitUntil(isShown, { what: "the first try", deadlineMs: 30_000 });
  broken.send({ type: "die" });
  (await model.next()).say("w0 ").use("quote", 1);
  (await model.next()).say("w1 ", "w2 ", "w3").end();
  await sent;
  const want = ["q", "w0 [output-available]w1 w2 w3"];
  expect([chat.status, textsOf(chat.messages)]).toEqual(["ready", want]);
  expect(await stored("restart")).toEqual(want);
  expect(seen.filter((text) => /(w\d).*\1/.test(text))).toEqual([]);
  expect(onFinish).toHaveBeenCalledTimes(1);
});

it("goes on without its page; the user's other pages join, and other users wait", async () => {
  const [first, idle, other] = [open("pages"), open("pages"), open("pages", "ben")];
  first.ask("q");
  const call = (await model.next()).say("a ", "b ");
  await first.shows("streaming", "q", "a b ");
  await idle.shows("streaming", "q", "a b ");
  mounted.delete(first.hook);
  await first.hook.unmount();
  const second = open("pages");
  await second.shows("streaming", "q", "a b ");
  await other.shows("ready", "q");
  other.ask("me too");
  await other.shows("error", "q", "me too");
  expect(other.hook.current.error).toMatchObject({ thrown: { code: "CHAT_BUSY" } });
  call.say("c").end();
  for (const page of [idle, second]) await page.shows("ready", "q", "a b c");
  await other.shows("error", "q", "a b c", "me too");
  expect(second.seen().filter((text) => !/^(q|(a (b c?)?)?)$/.test(text))).toEqual([]);
});

it("shows a new caller nothing of the former one, also during an answer", async () => {
  const [first, refused] = [open("callers"), open("callers", "ben")];
  first.ask("q");
  const call = (await model.next()).say("a ");
  await first.shows("streaming", "q", "a ");
  await refused.shows("ready", "q");
  refused.ask("of ben");
  await refused.shows("error", "q", "of ben");
  refused.client.authenticate(devTokenOf("login:cleo", []));
  await refused.shows("ready", "q");
  // No token arrives, so the page cannot have loaded what it shows.
  const token = Promise.withResolvers<string>();
  first.client.authenticate(() => token.promise);
  await first.shows("ready");
  expect(first.hook.current).toMatchObject({
    error: undefined,
    connection: { state: "connecting" },
  });
  token.resolve(devTokenOf("login:cleo", []));
  await first.shows("ready", "q");
  expect(first.hook.current.connection.state).toBe("live");
  call.end();
  await first.shows("ready", "q", "a ");
});

it("keeps a refused question, so that regenerating sends it and deletes no answer", async () => {
  const page = open("retry", "ben");
  const { answered } = await begin("retry", { message: question("1", "q") });
  const call = await model.next();
  await page.shows("ready", "q");
  page.ask("mine");
  await page.shows("error", "q", "mine");
  call.say("a").end();
  await answered;
  await page.shows("error", "q", "a", "mine");
  void page.hook.current.regenerate();
  (await model.next()).say("b").end();
  await page.shows("ready", "q", "a", "mine", "b");
  expect(await stored("retry")).toEqual(["q", "a", "mine", "b"]);
});

it("keeps a refused edit, so that regenerating sends it", async () => {
  const page = open("refused-edit", "ben");
  const { answered } = await begin("refused-edit", { message: question("1", "q") });
  const call = await model.next();
  await page.shows("ready", "q");
  void page.hook.current.sendMessage({ text: "edited", messageId: "1" });
  await page.shows("error", "edited");
  call.say("a").end();
  await answered;
  await page.shows("error", "edited");
  void page.hook.current.regenerate();
  (await model.next()).say("b").end();
  await page.shows("ready", "edited", "b");
  expect(await stored("refused-edit")).toEqual(["edited", "b"]);
});

it("joins a turn without a call from a page in error", async () => {
  const page = open("lost");
  page.ask("over budget");
  await page.shows("error", "over budget");
  await objectOf("lost").beginTurn({ message: question("2", "q") });
  (await model.next()).say("a").end();
  await page.shows("ready", "over budget", "q", "a");
});

it("stops a turn whose call has never started", async () => {
  const chat = objectOf("unstarted");
  await chat.beginTurn({ message: question("1", "q") });
  await new ObjectChatTransport(chat).stop();
  const isFree = async (): Promise<boolean> => (await chat.conversation()).turn === null;
  await waitUntil(isFree, { what: "the end of the turn", deadlineMs: 30_000 });
  expect(await stored("unstarted")).toEqual(["q"]);
  for (const call of model.waiting.splice(0)) await call.closed();
});

it("lets only one call of its owner answer a turn", async () => {
  const chat = objectOf("once");
  const turn = await chat.beginTurn(await approvalOf("once"));
  const foreign = objectOf("once", "ben").answerTurn(turn, { idempotencyKey: turn });
  await expect(foreign).rejects.toThrow(/not open to this call/);
  const answered = chat.answerTurn(turn, { idempotencyKey: turn });
  const call = await model.next();
  await expect(chat.answerTurn(turn)).rejects.toThrow(/not open to this call/);
  call.say("paid").end();
  await answered;
  expect([await chat.payments(), await stored("once")]).toEqual([
    [5],
    ["q", "[output-available]paid"],
  ]);
});

it("tells the model that an approved tool may have run before a failure", async () => {
  const approval = await approvalOf("doubt");
  const failure = (await begin("doubt", approval)).answered.catch(String);
  for (let tries = 0; tries < 3; tries += 1) {
    (await model.next()).send({ type: "error", error: "overloaded" }).end();
  }
  expect(await failure).toMatch(/has failed/);
  expect(await stored("doubt")).toEqual(["q", "[output-error]"]);
  await expect(objectOf("doubt").beginTurn(approval)).rejects.toThrow(/no such approval/);
  const { answered } = await begin("doubt", { message: question("2", "did you pay?") });
  const call = await model.next();
  call.say("maybe").end();
  await answered;
  expect(call.prompt).toMatch(/"pay".*may have run/);
  expect(await objectOf("doubt").payments()).toEqual([5]);
});

it("stops the model, stores the partial answer, and gives it to the next prompt", async () => {
  const page = open("stop");
  page.ask("q");
  const call = (await model.next()).say("a ", "b ");
  await page.shows("streaming", "q", "a b ");
  await page.hook.current.stop();
  await call.closed();
  await page.shows("ready", "q", "a b ");
  const { messages, turn } = await objectOf("stop").conversation();
  expect([messages[1]?.parts.at(-1), turn]).toEqual([
    { type: "text", text: "a b ", state: "done" },
    null,
  ]);
  expect(messages[1]?.metadata).toEqual({ incomplete: "stopped" });
  page.ask("more");
  const next = await model.next();
  expect(next.prompt).toContain('"a b "');
  next.say("c").end();
  await page.shows("ready", "q", "a b ", "more", "c");
});

it("asks again when the model's stream just ends, and marks an answer at its limit", async () => {
  const page = open("cut");
  page.ask("q");
  (await model.next()).say("The answer is").cut();
  (await model.next()).say("It is long").end("length");
  await page.shows("ready", "q", "It is long");
  const { messages } = await page.hook.until((chat) => chat.messages[1]?.metadata !== undefined);
  expect(messages[1]?.metadata).toEqual({ incomplete: "length" });
});

it("stops the model when a queue sends a message now, regenerates or edits", async () => {
  const page = open("queue", "anna", { experimental_queue: true });
  page.ask("q");
  const first = (await model.next()).say("a");
  await page.shows("streaming", "q", "a");
  page.ask("now");
  const chat = await page.hook.until((one) => one.experimental_queuedMessages.length === 1);
  const id = chat.experimental_queuedMessages[0]?.id ?? "";
  void chat.experimental_sendQueuedMessageNow(id);
  await first.closed();
  const second = (await model.next()).say("b");
  await page.shows("streaming", "q", "a", "now", "b");
  void chat.regenerate();
  await second.closed();
  const third = (await model.next()).say("c");
  await page.shows("streaming", "q", "a", "now", "c");
  void chat.sendMessage({ text: "edited", messageId: id });
  await third.closed();
  (await model.next()).say("d").end();
  await page.shows("ready", "q", "a", "edited", "d");
  expect(await stored("queue")).toEqual(["q", "a", "edited", "d"]);
});

it("ends a turn that is stopped before its question is stored", async () => {
  const transport = new ObjectChatTransport(objectOf("early"));
  const chat = new Chat({ transport, messages: [question("1", "q")] });
  const sent = chat.sendMessage();
  await transport.stop();
  await sent;
  expect([chat.status, await stored("early")]).toEqual(["ready", ["q"]]);
  expect((await objectOf("early").conversation()).turn).toBeNull();
  // The model may have been asked before the interruption arrived.
  for (const call of model.waiting.splice(0)) await call.closed();
});

it("runs a tool once after its approval on another page, through a restart", async () => {
  const first = open("approve");
  first.ask("q");
  (await model.next()).say("ok? ").use("pay", 5);
  await first.shows("ready", "q", "ok? [approval-requested]");
  expect(await objectOf("approve").payments()).toEqual([]);
  const second = open("approve");
  await second.shows("ready", "q", "ok? [approval-requested]");
  await second.decide(true);
  const broken = (await model.next()).say("lost");
  for (const page of [first, second]) {
    await page.shows("streaming", "q", "ok? [output-available]lost");
  }
  broken.send({ type: "die" });
  const call = (await model.next()).say("paid");
  for (const page of [first, second]) {
    await page.shows("streaming", "q", "ok? [output-available]paid");
  }
  call.end();
  await second.shows("ready", "q", "ok? [output-available]paid");
  expect(await stored("approve")).toEqual(["q", "ok? [output-available]paid"]);
  expect(await objectOf("approve").payments()).toEqual([5]);
});

it("runs no tool after a rejection, or after a question in place of a decision", async () => {
  const page = open("reject");
  page.ask("q");
  (await model.next()).use("pay", 5);
  await page.shows("ready", "q", "[approval-requested]");
  await page.decide(false);
  (await model.next()).use("pay", 6);
  await page.shows("ready", "q", "[output-denied][approval-requested]");
  const id = page.hook.current.messages[1]?.parts.findLast(isToolUIPart)?.approval?.id ?? "";
  page.ask("no");
  (await model.next()).say("fine").end();
  await page.shows("ready", "q", "[output-denied][approval-requested]", "no", "fine");
  const late = objectOf("reject").beginTurn({ approvals: [{ id, approved: true }] });
  await expect(late).rejects.toMatchObject({ thrown: { code: "NO_APPROVAL" } });
  expect(await objectOf("reject").payments()).toEqual([]);
});

it("fails after three tries without showing the reason, and can then regenerate", async () => {
  const page = open("fail");
  page.ask("q");
  for (let tries = 0; tries < 3; tries += 1) {
    (await model.next()).say("lost").send({ type: "error", error: "key sk-1 is over quota" }).end();
  }
  await page.shows("error", "q");
  expect(page.hook.current.error?.message).toBe(
    "the answer has failed; the log of the class has the reason",
  );
  expect(platform.output).toContain("key sk-1 is over quota");
  for (const word of ["one", "two"]) {
    void page.hook.current.regenerate();
    (await model.next()).say(word).end();
    await page.shows("ready", "q", word);
  }
  expect(await stored("fail")).toEqual(["q", "two"]);
});

it("ends a turn at once for an OaaSError, and for a chunk that is too large", async () => {
  const page = open("final");
  page.ask("over budget");
  await page.shows("error", "over budget");
  expect(page.hook.current.error?.message).toBe("no credit");
  page.ask("q");
  const call = (await model.next()).say("x".repeat(70_000));
  await page.hook.until(({ error }) => /text-delta.*65536/.test(String(error)));
  await page.shows("error", "over budget", "q");
  await call.closed();
});

it("stays erased when that happens during an answer", async () => {
  const page = open("erased");
  page.ask("secret");
  const call = (await model.next()).say("a ");
  await page.shows("streaming", "secret", "a ");
  await objectOf("erased").forget();
  await page.shows("error");
  await call.closed();
  expect(page.hook.current.error).toMatchObject({ status: 410 });
  await expect(objectOf("erased").conversation()).rejects.toMatchObject({ code: "ERASED" });
});

it.each<[string, unknown, RegExp]>([
  ["nothing", undefined, /give message, or approvals/],
  ["an approval without a decision", { approvals: [{ id: "a" }] }, /give message, or approvals/],
  ["a system message", { message: { ...question("1", "q"), role: "system" } }, /the role "user"/],
  ["a message without parts", { message: { id: "1", role: "user" } }, /parts of text/],
  ["a relative file URL", picture("/uploads/a.png"), /parts\[0\]\.url must be an absolute/],
  ["a file URL of one page", picture("blob:null/1"), /parts\[0\]\.url must be an absolute/],
  ["a file URL without a host", picture("https://"), /parts\[0\]\.url must be an absolute/],
  ["a large message", { message: question("1", "x".repeat(140_000)) }, /131072 bytes.*URL/],
])("refuses %s, and stores nothing", async (_, input, message) => {
  await expect(objectOf("bad").beginTurn(input as never)).rejects.toThrow(message);
  expect(await objectOf("bad").conversation()).toEqual({ messages: [], turn: null });
});

it("accepts a file as a data URL", async () => {
  const { answered } = await begin("file", picture("data:image/png;base64,AAAA"));
  const call = await model.next();
  call.say("ok").end();
  await answered;
  expect(call.prompt).toContain("AAAA");
});

it("gives a model only the latest messages that fit, beginning with a question", async () => {
  const chat = objectOf("long");
  for (const letter of ["a", "b", "c"]) {
    const turn = await chat.beginTurn({ message: question(letter, letter.repeat(100_000)) });
    const answered = chat.answerTurn(turn, { idempotencyKey: turn });
    const call = await model.next();
    call.say("ok").end();
    await answered;
    expect(call.prompt.includes("aaaa")).toBe(letter !== "c");
    expect(JSON.parse(call.prompt)).toHaveProperty("0.role", "user");
  }
});

it("warns of an http method that returns an event stream", async () => {
  const url = `${platform.url}/api/class/app.Assistant/objects/a/http/events`;
  expect(await (await fetch(url, { method: "POST" })).text()).toBe("data: 1\n\n");
  const isWarned = (): boolean => /events returns an event stream.*emit/.test(platform.output);
  await waitUntil(isWarned, { what: "the warning", deadlineMs: 30_000 });
});
