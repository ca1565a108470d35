// The page of examples/agent in Chromium, against `oaas dev` and the mock model.
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, jest } from "@jest/globals";
import { isTextUIPart } from "ai";
import type { Browser, Page } from "playwright-core";

import type Agent from "../../../examples/agent/agent.ts";
import { BROKEN_WORDS, MockModel, replyTo } from "../../../examples/agent/mock/model.ts";
import { CHROMIUM_SKIP_REASON } from "#test/support/chromium.ts";
import { freePort } from "#test/support/free-ports.ts";
import { OaasDev } from "#test/support/oaas-dev.ts";
import { launchBrowser } from "#test/support/playwright.ts";
import { describeOrSkip } from "#test/support/skip.ts";
import { waitUntil } from "#test/support/wait.ts";
import { connect } from "#workloads/sdk/client/index.ts";

import { startSite, type Site } from "./chat-page.ts";
import { Example } from "./project.ts";

jest.setTimeout(240_000);

const MARKUP = '<img src="x" onerror="document.title = 1"> & <b>bold</b>';
const WORDS = "main .assistant p";
const PROPOSAL = "That needs your approval.";
const WAIT_MS = 60_000;

const model = new MockModel();
let example: Example;
let site: Site;
let port: number;
let dev: OaasDev;
let browser: Browser;
let page: Page;
let errors: string[];

async function startDev(): Promise<void> {
  dev = new OaasDev(example.folder, port);
  await dev.prints("agent.Agent is live");
}

async function ask(text: string): Promise<void> {
  await page.locator("#compose .primary:enabled").waitFor();
  await page.getByLabel("Question").fill(text);
  await page.keyboard.press("Enter");
}

/** Waits until the elements have exactly these texts. */
async function shows(selector: string, ...texts: readonly string[]): Promise<void> {
  const matches = async (): Promise<boolean> => {
    expect(await page.locator(selector).allTextContents()).toEqual(texts);
    return true;
  };
  await waitUntil(matches, { what: selector, deadlineMs: WAIT_MS });
}

/** The page must end with these texts, and the object must have stored them. */
async function endsWith(id: string, ...texts: readonly string[]): Promise<void> {
  await shows("main[aria-busy=false] li p", ...texts);
  const agent = connect({ url: `http://127.0.0.1:${port}` }).object<Agent>("agent.Agent", id);
  const parts = (await agent.conversation()).messages.flatMap((message) => message.parts);
  expect(parts.filter(isTextUIPart).map(({ text }) => text)).toEqual(texts);
  await shows("#problem", "");
  expect(await page.locator("img, b").count()).toBe(0);
}

describeOrSkip("the agent's page", CHROMIUM_SKIP_REASON, () => {
  beforeAll(async () => {
    example = await Example.copy("agent");
    await example.writeEnv(await model.listen());
    site = await startSite(example);
    port = await freePort();
    await site.configure({ gateway: `http://127.0.0.1:${port}` });
    [browser] = await Promise.all([launchBrowser(), startDev()]);
  });

  afterAll(async () => {
    await Promise.all([browser.close(), site.stop(), dev.stop()]);
    model.close();
    await example.remove();
  });

  beforeEach(async () => {
    model.requests.length = 0;
    model.reply = replyTo;
    model.beforeEnd = () => undefined;
    errors = [];
    page = await browser.newPage({ viewport: { width: 800, height: 520 } });
    page.setDefaultTimeout(WAIT_MS);
    page.on("pageerror", (error) => errors.push(error.message));
  });

  afterEach(async () => {
    await page.close();
    expect(errors).toEqual([]);
  });

  it("withdraws the words of a broken stream, and ends with the stored answer", async () => {
    const [broken, retried, ended] = [1, 2, 3].map(() => Promise.withResolvers<void>());
    model.beforeEnd = () => (model.requests.length === 1 ? broken : ended)?.promise;
    model.reply = async (last) => {
      await retried?.promise;
      return replyTo(last);
    };
    const question = `Please break ${MARKUP}`;
    await page.goto(`${site.origin}/?conversation=broken`);
    await ask(question);
    await shows(WORDS, BROKEN_WORDS);
    broken?.resolve();
    await shows(WORDS);
    retried?.resolve();
    await shows(WORDS, `You said: ${question}`);
    ended?.resolve();
    await endsWith("broken", question, `You said: ${question}`);
  });

  it("joins an answer after a reload, and shows it once after oaas dev is killed", async () => {
    const ended = Promise.withResolvers<void>();
    model.beforeEnd = () => ended.promise;
    model.reply = () => ({ text: model.requests.length === 1 ? "w0 w1 w2" : "w0 w1 w2 w3" });
    await page.goto(`${site.origin}/?conversation=killed`);
    await ask("hello");
    await shows(WORDS, "w0 w1 w2");
    await page.reload();
    await shows(WORDS, "w0 w1 w2");
    await dev.stop("SIGKILL");
    await shows("#problem", "Offline. Reconnecting…");
    await startDev();
    await shows(WORDS, "w0 w1 w2 w3");
    ended.resolve();
    await endsWith("killed", "hello", "w0 w1 w2 w3");
  });

  it("keeps the words of a stopped answer", async () => {
    model.beforeEnd = () => new Promise(() => undefined);
    await page.goto(`${site.origin}/?conversation=stopped`);
    await ask("hello");
    await shows(WORDS, "You said: hello");
    await page.getByRole("button", { name: "Stop" }).press("Enter");
    await endsWith("stopped", "hello", "You said: hello");
    await shows("main small", "This answer may be incomplete.");
  });

  it("waits for an approval through a reload and a restart of oaas dev", async () => {
    const question = `Remember that ${MARKUP}`;
    await page.goto(`${site.origin}/?conversation=approved`);
    await ask(question);
    await shows("main[aria-busy=false] .approval q", MARKUP);
    expect(await page.locator("img, b, #facts li").count()).toBe(0);
    await page.reload();
    await shows(".approval q", MARKUP);
    expect(await dev.stop()).toBe(0);
    await shows("#problem", "Offline. Reconnecting…");
    await startDev();
    await shows("#problem", "");
    await page.getByRole("button", { name: "Approve" }).press("Enter");
    await endsWith("approved", question, PROPOSAL, "It is remembered.");
    await shows("#facts li", MARKUP);
    await shows(".approval");
    expect(model.requests).toHaveLength(2);
  });

  it("remembers nothing after a rejection", async () => {
    const question = "Remember that I like tea";
    await page.goto(`${site.origin}/?conversation=rejected`);
    await ask(question);
    await page.getByRole("button", { name: "Reject" }).press("Enter");
    await endsWith("rejected", question, PROPOSAL, "The user has not approved it.");
    await shows("#facts li");
  });

  it("shows that an answer has failed, and keeps the question", async () => {
    model.reply = () => ({ text: "x".repeat(70_000) });
    await page.goto(`${site.origin}/?conversation=failed`);
    await ask("hello");
    await page.locator("#problem", { hasText: "cannot be sent" }).waitFor();
    await shows("main li p", "hello");
  });
});
