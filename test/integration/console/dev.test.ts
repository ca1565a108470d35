// The console of `oaas dev` in Chromium: queries, and the waits of workflows.
import { readFile } from "node:fs/promises";

import { afterAll, afterEach, beforeAll, beforeEach, expect, it, jest } from "@jest/globals";
import type { Browser, Locator, Page } from "playwright-core";

import { consoleFile } from "#cli/dev/state.ts";
import { CHROMIUM_SKIP_REASON } from "#test/support/chromium.ts";
import { launchBrowser } from "#test/support/playwright.ts";
import { describeOrSkip } from "#test/support/skip.ts";

import { startHotel, type Hotel } from "../cli/hotel.ts";

jest.setTimeout(180_000);

describeOrSkip("the console of oaas dev", CHROMIUM_SKIP_REASON, () => {
  let hotel: Hotel;
  let browser: Browser;
  let page: Page;
  let errors: string[];

  const link = (name: string): Locator => page.getByRole("link", { name, exact: true });
  const row = (hasText: RegExp): Locator => page.locator("tbody tr", { hasText });

  beforeAll(async () => {
    [hotel, browser] = await Promise.all([startHotel(), launchBrowser()]);
  });
  afterAll(() => Promise.all([browser.close(), hotel.stop()]));
  beforeEach(async () => {
    page = await browser.newPage({ reducedMotion: "reduce" });
    // The first request may build the application.
    page.setDefaultTimeout(90_000);
    errors = [];
    page.on("pageerror", (error) => errors.push(error.message));
    await page.goto(await readFile(consoleFile(hotel.folder), "utf8"));
  });
  afterEach(async () => {
    await page.close();
    expect(errors).toEqual([]);
  });

  it("queries an index, and keeps the query through a reload", async () => {
    const [index, where] = [page.getByPlaceholder("Name of an index"), page.getByLabel("Where")];
    await link("Objects").click();
    await index.fill("byDay");
    await page.getByText("there is no index byDay: the class has byNights").waitFor();
    await index.fill("byNights");
    await row(/cleo.*"state":"paid"/).waitFor();
    await where.fill('{"state":"unp');
    await page.getByText("The query runs once “Where” is valid JSON.").waitFor();
    await where.fill('{"state":"unpaid","nights":{"gt":10}}');
    await page.getByText("No object matches the query.").waitFor();
    await where.fill('{"state":"unpaid"}');
    await page.reload();
    await row(/anna.*"nights":10/).waitFor();
    expect(await page.locator("tbody a").allTextContents()).toEqual(["ben", "anna"]);
    await page.getByLabel("Id or prefix").fill("c");
    await row(/cleo/).waitFor();
    expect(await index.inputValue()).toBe("");
  });

  it.each([
    ["anna", 'until "payment"', /for the condition “payment”\. .* ends in 3 d at the latest\./],
    ["cleo", 'sleep "stay"', /sleeps at “stay”\. The wait began .* and ends in 7 d\./],
    ["ben", "the call of book", /waits for its call of book on hotel\.Booking\/0\/dora\./],
  ])("shows that the workflow of %s waits at %s", async (id, listed, told) => {
    await link("Calls").click();
    const call = row(new RegExp(`${listed}.*${id}`));
    await call.getByRole("button", { name: "Check now" }).waitFor();
    await call.getByRole("link").first().click();
    await page.getByText(told).waitFor();
  });

  it("draws a workflow as a tree that leads to its children", async () => {
    await hotel.tour("alps");
    await link("Calls").click();
    await row(/payment.*alps-2-guest/).waitFor();
    await row(/tour/).getByRole("link").first().click();
    await page.getByText('sleep "offer", deadline in 5 d').waitFor();
    await page.locator(".tree li li").getByRole("link", { name: "alps-2-guest" }).click();
    await page.getByText("waits for the condition “payment”").waitFor();
  });

  it("groups failures by cause, and retries and cancels one cause", async () => {
    const button = (name: string): Locator => page.getByRole("button", { name, exact: true });
    await hotel.remind([0, 11, 12, 13]);
    await link("Calls").click();
    await row(/^3mail.*no mailbox/)
      .getByText("Cancel all")
      .click();
    await button("Cancel 3 calls").click();
    await page.getByText("cancelled 3 of 3 calls").waitFor();
    await page.getByText("Close", { exact: true }).click();
    await row(/no mailbox/)
      .first()
      .waitFor({ state: "detached" });
    await row(/^1mail.*<b>down/)
      .getByText("Retry all")
      .click();
    await button("Retry 1 call").click();
    await page.getByText("retried 1 of 1 call").waitFor();
  });
});
