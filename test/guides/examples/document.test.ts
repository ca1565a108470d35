// examples/document under `oaas dev`, in pages of Chromium.
import { cp, rm } from "node:fs/promises";
import { join } from "node:path";

import { afterAll, afterEach, beforeAll, expect, it, jest } from "@jest/globals";

import { devTokenOf } from "#cli/dev/dev-token.ts";
import { Chromium, CHROMIUM_SKIP_REASON, type Page } from "#test/support/chromium.ts";
import { freePort } from "#test/support/free-ports.ts";
import { OaasDev } from "#test/support/oaas-dev.ts";
import { describeOrSkip } from "#test/support/skip.ts";
import { connect, feed, type Remote } from "#workloads/sdk/client/index.ts";

import type Doc from "../../../examples/document/doc.ts";
import { focusIsOn, problemOn, startSite, submit, type Site } from "./chat-page.ts";
import { Example } from "./project.ts";

jest.setTimeout(240_000);

const TEXT = 'document.querySelector("#editor").value';
const IS_SAVED = 'document.querySelector("#status")?.textContent === "Saved"';

let example: Example;
let site: Site;
let port: number;
let dev: OaasDev;
let browser: Chromium;
const pages: Page[] = [];

async function startDev(): Promise<void> {
  dev = new OaasDev(example.folder, port);
  await dev.prints("document.Doc is live");
}

function asOwner(name: string): Remote<Doc> {
  const token = devTokenOf("login:anna", []);
  return connect({ url: `http://127.0.0.1:${port}`, token }).object<Doc>("document.Doc", name);
}

async function open(user: string, name: string): Promise<Page> {
  const page = await browser.open(`${site.origin}/?user=${user}&doc=${name}`);
  pages.push(page);
  await page.until(IS_SAVED);
  await focusIsOn(page, "editor");
  return page;
}

async function openBoth(name: string): Promise<[Page, Page]> {
  const anna = await open("anna", name);
  await anna.until('!document.querySelector("form").hidden');
  await anna.evaluate('document.querySelector("#invited").focus()');
  await submit(anna, "invited", "login:ben");
  await anna.until('document.querySelectorAll("#members li").length === 2');
  await anna.press("Tab");
  await anna.press("Tab");
  return [anna, await open("ben", name)];
}

function shows(page: Page, text: string): Promise<void> {
  return page.until(`${TEXT} === ${JSON.stringify(text)} && ${IS_SAVED}`);
}

async function moveTo(page: Page, at: number): Promise<void> {
  await page.evaluate(`document.querySelector("#editor").setSelectionRange(${at}, ${at})`);
}

describeOrSkip("the document", CHROMIUM_SKIP_REASON, () => {
  beforeAll(async () => {
    example = await Example.copy("document");
    site = await startSite(example);
    port = await freePort();
    await site.configure({ gateway: `http://127.0.0.1:${port}` });
    browser = new Chromium(join(example.folder, ".browser"));
    await startDev();
  });

  afterEach(() => Promise.all(pages.splice(0).map((page) => page.send("Page.close"))));

  afterAll(async () => {
    await Promise.all([browser.close(), site.stop(), dev.stop()]);
    await example.remove();
  });

  it("shares text and carets, and cuts off a removed member", sharesUntilRemoved);
  it("merges what was typed during an outage, and repairs a restored table", survivesRestore);
  it("saves an edit that a bad deploy has refused, after the revert", survivesBadDeploy);
  it("shows the next user nothing, until that user is invited", changesUser);
  it("takes a paste of 350 KB, and compacts 600 KB while a page types", compacts);
});

async function sharesUntilRemoved(): Promise<void> {
  const [anna, ben] = await openBoth("shared");
  await anna.type("<b>😀</b>");
  await shows(ben, "<b>😀</b>");
  await moveTo(ben, 3);
  await moveTo(anna, 0);
  await anna.type("1 ");
  const caret = `document.querySelector('mark[data-user="login:ben"]')`;
  await anna.until(`${caret}?.previousSibling.textContent === "1 <b>"`);
  await shows(ben, "1 <b>😀</b>");
  await ben.type("é");
  await shows(anna, "1 <b>é😀</b>");

  await anna.evaluate(`document.querySelector('[aria-label="Remove login:ben"]').click()`);
  await ben.until('document.querySelector("#editor").readOnly');
  expect(await problemOn(ben)).toBe("you are not a member of this document");
  await anna.until(`!${caret}`);
}

async function survivesRestore(): Promise<void> {
  const [state, backup] = [join(example.folder, ".oaas"), join(example.folder, ".backup")];
  const [anna, ben] = await openBoth("restored");
  await anna.type("kept");
  await shows(ben, "kept");
  await dev.stop();
  await cp(state, backup, { recursive: true });
  await startDev();
  await anna.type(" lost");
  await shows(anna, "kept lost");
  await dev.stop();
  await rm(state, { recursive: true });
  await cp(backup, state, { recursive: true });
  for (const letter of " later") await anna.type(letter);
  await ben.type("Ben: ");
  await ben.until('document.querySelector("#status")?.textContent === "Offline"');
  await startDev();
  for (const page of [anna, ben, await open("ben", "restored")]) {
    await shows(page, "Ben: kept lost later");
  }
}

async function survivesBadDeploy(): Promise<void> {
  const [anna, ben] = await openBoth("deployed");
  const [good, bad] = ["const key = this.updates.push(", "const key = this.updates.pushed("];
  await example.edit("doc.ts", good, bad);
  await dev.prints("document.Doc is live");
  await anna.type("typed");
  await anna.until('document.querySelector("#editor").readOnly');
  await example.edit("doc.ts", bad, good);
  for (const page of [anna, ben]) await shows(page, "typed");
}

async function changesUser(): Promise<void> {
  const page = await open("anna", "changed");
  await page.type("secret");
  await shows(page, "secret");
  await page.evaluate('document.querySelector("#user").select()');
  await submit(page, "user", "ben");
  await page.until('document.querySelector("[role=alert]")?.textContent.includes("not a member")');
  expect(await page.evaluate("document.body.innerHTML")).not.toContain("secret");
  await asOwner("changed").invite({ user: "login:ben" });
  await page.until('document.querySelector("#editor") !== null');
  await shows(page, "secret");
}

async function compacts(): Promise<void> {
  const [anna, ben] = await openBoth("large");
  const paste = (word: string, bytes: number): Promise<void> =>
    anna.type(`${word} `.repeat(bytes / 5));
  await paste("four", 350_000);
  await ben.until(`${TEXT}.length === 350000`);
  await paste("five", 250_000);
  await ben.until(`${TEXT}.length === 600000`);
  const remote = asOwner("large");
  const pagesOfFeed = feed(remote).changes();
  await pagesOfFeed.next();
  let isCompacted = false;
  const awaitReset = async (): Promise<void> => {
    for await (const { reset } of pagesOfFeed) if (reset) break;
    isCompacted = true;
  };
  const fill = async (): Promise<void> => {
    // The update that changes nothing. The class compacts after 512 saves, whatever they hold.
    const part = { id: "empty", index: 0, count: 1, bytes: new Uint8Array(2) };
    while (!isCompacted) await remote.save(part);
  };
  let typed = 0;
  const type = async (): Promise<void> => {
    for (; !isCompacted; typed += 1) await ben.type("#");
  };
  await Promise.all([awaitReset(), fill(), type()]);
  const text = `"#".repeat(${typed}) + "four ".repeat(70000) + "five ".repeat(50000)`;
  for (const page of [ben, anna, await open("ben", "large")])
    await page.until(`${TEXT} === ${text}`);
}
