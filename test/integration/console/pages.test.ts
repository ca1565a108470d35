// The console's web application in Chromium, against a fake server with much data.
import { execFile } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { afterAll, afterEach, beforeAll, beforeEach, expect, it, jest } from "@jest/globals";
import type { Browser, BrowserContext, Locator, Page } from "playwright-core";

import { CHROMIUM_SKIP_REASON } from "#test/support/chromium.ts";
import { launchBrowser } from "#test/support/playwright.ts";
import { describeOrSkip } from "#test/support/skip.ts";
import { waitUntil } from "#test/support/wait.ts";

import { ADD, FakeServer, ODD_TEXT, PACKAGE, volume } from "./fake-server.ts";

const ELEMENTS_MAX = 1_500;

jest.setTimeout(120_000);

describeOrSkip("the console's pages", CHROMIUM_SKIP_REASON, () => {
  let folder: string;
  let browser: Browser;
  let server: FakeServer;
  let context: BrowserContext;
  let page: Page;
  let errors: string[];

  const link = (name: string): Locator => page.getByRole("link", { name, exact: true });
  const button = (name: string): Locator => page.getByRole("button", { name, exact: true });
  const firstRow = (hasText: RegExp): Locator => page.locator("tbody tr:first-child", { hasText });
  const posts = (): object[] => server.requests.filter(({ method }) => method !== "GET");
  const open = (path: string): Promise<unknown> => page.evaluate(`location.hash = "#/${path}"`);
  const serveMethod = (post: object): Promise<unknown> =>
    page.route("**/openapi.json", (route) =>
      route.fulfill({ json: { paths: { "/objects/{oid}/invokes/any": { post } } } }),
    );

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), "console-"));
    // Build in a separate process, because Vite loads native modules.
    const builder = join(import.meta.dirname, "../../../hack/console/build.ts");
    const script = "await (await import(process.argv[1])).buildConsole(process.argv[2])";
    await promisify(execFile)(process.execPath, [
      "--input-type=module",
      "-e",
      script,
      builder,
      folder,
    ]);
    browser = await launchBrowser();
  });
  afterAll(async () => {
    await browser.close();
    await rm(folder, { recursive: true });
  });
  beforeEach(async () => {
    server = new FakeServer(folder);
    context = await browser.newContext({ reducedMotion: "reduce" });
    errors = [];
    context.on("weberror", (event) => errors.push(event.error().message));
    page = await context.newPage();
    await page.goto(await server.listen());
  });
  afterEach(async () => {
    await context.close();
    server.close();
    expect(errors).toEqual([]);
  });

  it("shows one page of 1,000 volumes, worst first, and a change as YAML, without requests", async () => {
    await link("Volumes").press("Enter");
    await page.getByText("1–50 of 1,000").waitFor();
    for (let i = 0; i < 1_000; i += 1)
      server.send({ type: "put", kind: "RawstorVolume", item: volume(i, i !== 999) });
    await firstRow(/data-999.*Degraded.*1 syncing/).waitFor();
    expect(await page.locator("*").count()).toBeLessThan(ELEMENTS_MAX);
    await page.keyboard.type("/data-777");
    await page.reload();
    await link("data-777").press("Enter");
    await button("Change…").press("Enter");
    await page.getByRole("textbox", { name: "Size" }).fill("5Gi");
    await page.getByText("size: 5Gi").waitFor();
    expect(server.requests).toEqual([]);
  });

  it("reads only the shown pages of 100,000 objects", async () => {
    const urls = new Set<string>();
    page.on("request", (request) => request.url().includes("/gateway/") && urls.add(request.url()));
    await link("Objects").click();
    await button("Next").click();
    await firstRow(/user-100049/).waitFor();
    expect(await page.locator("*").count()).toBeLessThan(ELEMENTS_MAX);
    await page.getByLabel("Id or prefix").fill("user-1777");
    await firstRow(/user-177700/).waitFor();
    expect([...urls].map((url) => new URL(url).search)).toEqual([
      "?limit=50",
      "?limit=50&cursor=50",
      "?prefix=user-1777&limit=50",
    ]);
  });

  it("offers the indexes of a class in a cluster, and names their fields", async () => {
    const runtimeWith = (indexes: readonly object[]) => ({
      apiVersion: PACKAGE.apiVersion,
      kind: "ClassRuntime",
      metadata: { namespace: "default", name: "shop-cart" },
      spec: { class: "shop.Cart" },
      status: { indexes },
    });
    await link("Objects").click();
    const index = page.getByPlaceholder("Name of an index");
    await index.waitFor();
    server.send({ type: "list", kind: "ClassRuntime", items: [runtimeWith([])] });
    await index.waitFor({ state: "detached" });
    const byDay = { name: "byDay", fields: ["state", "day"] };
    server.send({ type: "list", kind: "ClassRuntime", items: [runtimeWith([byDay])] });
    await index.click();
    await page.getByRole("option", { name: "byDay" }).click();
    const asked = page.waitForRequest((request) => request.url().includes("unpaid"));
    await page.getByLabel("Where, as JSON: state, day").fill('{"state":"unpaid"}');
    expect(Object.fromEntries(new URL((await asked).url()).searchParams)).toEqual({
      index: "byDay",
      where: '{"state":"unpaid"}',
      limit: "50",
    });
  });

  it("keeps stored text as text while it calls, retries and cancels", async () => {
    await link("Objects").click();
    await link(ODD_TEXT).click();
    await page.reload();
    await firstRow(/450/).waitFor();
    expect(await page.locator("h1").textContent()).toBe(ODD_TEXT);
    await page.getByLabel("sku").fill(ODD_TEXT);
    await page.getByLabel("count").fill("two");
    await button("Call").click();
    await page.getByText("Enter a number.").waitFor();
    await page.getByLabel("count").fill("9007199254740993");
    await page.keyboard.press("Enter");
    await page.getByText('"done"').waitFor();
    await button("Retry").click();
    await page.getByText("Requested a new attempt").waitFor();
    expect(await page.locator("main img").count()).toBe(0);
    await link("settle").click();
    await firstRow(/charge/).waitFor();
    await button("Cancel").click();
    await button("Keep the call").click();
    await button("Cancel").click();
    await button("Cancel the call").click();
    await page.getByText("Cancelled:").waitFor();
    expect(posts()).toMatchObject([
      {
        path: ["objects", ODD_TEXT, "invokes", "add"],
        body: `{"sku": "${ODD_TEXT}", "count": 9007199254740993}`,
      },
      { path: ["objects", ODD_TEXT, "calls", "c1", "retry"] },
      { path: ["objects", ODD_TEXT, "calls", "c1", "cancel"] },
    ]);
  });

  it("names the failing step of a call, its nested calls and the holder", async () => {
    await link("Objects").click();
    await link(ODD_TEXT).click();
    await page.getByText("holds its object").waitFor();
    await link("settle").click();
    await page.getByText("in step “mail”").waitFor();
    await page.getByText("ran for 40 ms").waitFor();
    await page.getByText("Unfinished: “take on shop.Stock/0/tea”").waitFor();
    expect(await link("pay").getAttribute("href")).toContain("c0");
  });

  it("asks for the methods of a package whose name has a dot", async () => {
    const asked = page.waitForRequest("**/openapi.json");
    await open("objects/default/shop.eu.Cart/a");
    expect((await asked).url()).toContain("/packages/shop.eu/");
  });

  it.each([
    ["its schema", { ...ADD, requestBody: {} }],
    ["the method", { ...ADD, "x-oaas-function": "clear", requestBody: {} }],
  ])("sends what was typed although %s has left the document", async (_what, post) => {
    await page.clock.install();
    await open("objects/default/shop.Cart/a");
    await page.getByLabel("sku").fill("tea");
    await serveMethod(post);
    await page.clock.fastForward(10_000);
    await page.getByLabel("Argument").waitFor();
    await button("Call").click();
    await page.getByText('"done"').waitFor();
    expect(posts()).toMatchObject([
      { path: ["objects", "a", "invokes", "add"], body: '{"sku": "tea"}' },
    ]);
  });

  it("lets a class fall asleep, and asks for its methods again after a deploy", async () => {
    const documents = (): Promise<number> => page.evaluate("documents");
    await page.clock.install();
    await page.evaluate(`{
      const send = fetch;
      self.documents = 0;
      self.fetch = (url, init) => (documents += url.endsWith("/openapi.json"), send(url, init));
    }`);
    await open("objects/default/shop.Cart/a");
    await page.getByLabel("sku").waitFor();
    const answered = page.waitForResponse("**/openapi.json");
    await page.clock.fastForward(120_000);
    await (await answered).finished();
    await page.getByLabel("sku").fill("tea");
    const count = await documents();
    await page.clock.runFor(30_000);
    expect(await documents()).toBe(count);

    await serveMethod({ ...ADD, "x-oaas-function": "clear" });
    const item = { ...PACKAGE, metadata: { ...PACKAGE.metadata, generation: 2 } };
    server.send({ type: "put", kind: item.kind, item });
    const isListed = async (): Promise<boolean> => {
      await page.clock.fastForward(1_000);
      return (await page.locator("option", { hasText: "clear" }).count()) > 0;
    };
    await waitUntil(isListed, { what: "the new method", deadlineMs: 30_000 });
  });

  it("does not take the calls of a class for those of the object ..", async () => {
    await open("calls?object=..");
    await page.getByText("cannot be part of a URL").or(link("settle")).first().waitFor();
    expect(server.requests).toEqual([]);
  });

  it("reports a forbidden kind, a lost stream and a wrong token", async () => {
    await page.getByText("You may not read Node").waitFor();
    await page.getByText("some kinds have not been read").waitFor();
    await link("Volumes").click();
    server.events = [];
    for (const stream of server.streams.resources) stream.end();
    await firstRow(/Unknown.*Last seen as Ready/).waitFor();
    server.events = [{ type: "list", kind: "RawstorVolume", items: [volume(5, false)] }];
    for (const stream of server.streams.resources) stream.end();
    await link("Runbook").click();
    await page.getByRole("heading", { level: 1, name: "Resyncing" }).waitFor();
    await link("degraded-redundancy").click();
    await page.getByText("Symptom.").waitFor();
    await open("");
    await firstRow(/data-5.*Degraded.*Resyncing/).waitFor();
    await open("runbooks/reasons/RollbackBlocked");
    await link("RolledBack").click();
    await page.getByRole("heading", { level: 1, name: "RolledBack" }).waitFor();
    await page.evaluate('location.hash = "#token=wrong"');
    await page.getByText("The token is missing or out of date").waitFor();
  });

  it("keeps an object up to date in six tabs with three streams", async () => {
    await link("Objects").click();
    await link(ODD_TEXT).click();
    for (let i = 0; i < 5; i += 1) await (await context.newPage()).goto(page.url());
    for (const tab of context.pages()) await tab.getByText("450").waitFor();
    server.write("second note");
    for (const tab of context.pages()) await tab.getByText("second note").waitFor();
    expect([server.streams.resources.size, server.streams.changes.size]).toEqual([1, 2]);
  });
});
