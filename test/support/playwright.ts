// Playwright with the machine's Chromium, so that no browser is downloaded.
import { createRequire } from "node:module";

import type * as Playwright from "playwright-core";

import { CHROMIUM_PROGRAM, isolationFlags } from "./chromium.ts";

/** A headless browser that reaches only 127.0.0.1. */
export function launchBrowser(): Promise<Playwright.Browser> {
  const { chromium } = createRequire(import.meta.url)("playwright-core") as typeof Playwright;
  return chromium.launch({
    executablePath: CHROMIUM_PROGRAM ?? "chromium",
    args: isolationFlags(),
  });
}
