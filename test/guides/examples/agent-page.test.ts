// The page of examples/agent in Chromium, against `oaas dev` and the mock model.
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, jest } from "@jest/globals";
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
  await page.locator("#send:enabled").waitFor();
  await page.keyboard.insertText(text);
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

/** The page must end with these messages and no draft, and the object must have stored them. */
async function endsWith(id: string, ...texts: readonly string[]): Promise<void> {
  await page.locator("#draft").waitFor({ state: "hidden" });
  await shows("main li:visible", ...texts);
  const agent = connect({ url: `http://127.0.0.1:${port}` }).object<Agent>("agent.Agent", id);
  expect((await agent.page()).map(({ value }) => value.content).reverse()).toEqual(texts);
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
    await shows("#words", BROKEN_WORDS);
    broken?.resolve();
    await shows("#status", "The answer was interrupted. Starting again…");
    await shows("#words", "");
    retried?.resolve();
    await shows("#words", `You said: ${question}`);
    ended?.resolve();
    await endsWith("broken", question, `You said: ${question}`);
  });

  it("waits for an approval through a reload and a restart of oaas dev", async () => {
    const question = `Remember that ${MARKUP}`;
    await page.goto(`${site.origin}/?conversation=approved`);
    await ask(question);
    await shows("#proposals q", MARKUP);
    await shows("#words", "That needs your approval. ");
    expect(await page.locator("img, b, #facts li").count()).toBe(0);
    await page.reload();
    await shows("#question", question);
    await shows("#proposals q", MARKUP);
    expect(await dev.stop()).toBe(0);
    await startDev();
    await page.getByRole("button", { name: "Approve" }).press("Enter");
    await endsWith("approved", question, "It is remembered.");
    await shows("#facts li", MARKUP);
    await shows("#proposals li");
    expect(model.requests).toHaveLength(2);
  });

  it("remembers nothing after a rejection", async () => {
    await page.goto(`${site.origin}/?conversation=rejected`);
    await ask("Remember that I like tea");
    await page.getByRole("button", { name: "Reject" }).press("Enter");
    await endsWith("rejected", "Remember that I like tea", "The user has not approved it.");
    await shows("#facts li");
  });

  it("shows why a question has failed, and gives its text back", async () => {
    model.reply = () => replyTo({ role: "user", content: "message 1" });
    await page.goto(`${site.origin}/?conversation=failed`);
    await ask("hello");
    await shows("#problem", "the model has not answered after 5 rounds");
    expect(await page.getByLabel("Question").inputValue()).toBe("hello");
    await shows("main li:visible");
  });
});
