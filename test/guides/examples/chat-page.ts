// Serves the page of an example as its author would, and operates it with the keyboard only.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { delimiter, join } from "node:path";

import type { Page } from "#test/support/chromium.ts";
import { freePort } from "#test/support/free-ports.ts";
import { SHELL_ENV } from "#test/support/oaas-dev.ts";
import { waitUntil } from "#test/support/wait.ts";

import type { Example } from "./project.ts";

const TEXTS = '[...document.querySelectorAll("#messages p")].map((p) => p.textContent)';

/** The running script `page` of the example. */
export interface Site {
  readonly origin: string;
  configure(config: object): Promise<void>;
  stop(): Promise<void>;
}

/** Runs the script on a free port, and lists its origin in the rules. */
export async function startSite(example: Example): Promise<Site> {
  const { folder } = example;
  const address = `127.0.0.1:${await freePort()}`;
  for (const file of ["package.json", "oaas-rules.yaml"]) {
    await example.edit(file, "127.0.0.1:3000", address);
  }
  const { scripts } = JSON.parse(await readFile(join(folder, "package.json"), "utf8")) as {
    readonly scripts: { readonly page: string };
  };
  const path = [join(folder, "node_modules/.bin"), SHELL_ENV["PATH"]].join(delimiter);
  const child = spawn("sh", ["-c", `exec ${scripts.page} --log-level=error`], {
    cwd: folder,
    env: { ...SHELL_ENV, PATH: path },
    stdio: ["pipe", "ignore", "inherit"],
  });
  const ended = once(child, "close");
  const origin = `http://${address}`;
  const isBuilt = async (): Promise<boolean> => (await fetch(`${origin}/build/main.js`)).ok;
  await waitUntil(isBuilt, { what: "the page's script", deadlineMs: 60_000 });
  return {
    origin,
    configure: (config) =>
      writeFile(join(folder, "page/public/config.json"), JSON.stringify(config)),
    stop: async () => {
      // esbuild serves until its input ends.
      child.stdin.end();
      await ended;
    },
  };
}

/** Waits until the element with this id has the focus. */
export async function focusIsOn(page: Page, id: string): Promise<void> {
  await page.until(`document.activeElement.id === "${id}"`);
}

/** Types into the field with this id, which must have the focus, and presses Enter. */
export async function submit(page: Page, id: string, text: string): Promise<void> {
  await focusIsOn(page, id);
  await page.type(text);
  await page.press("Enter");
}

/** Signs in at the provider of test/support/login-provider.ts, and waits for the room. */
export async function signInAtProvider(page: Page, name: string): Promise<void> {
  await focusIsOn(page, "enter");
  await page.press("Enter");
  await submit(page, "login", name);
  await focusIsOn(page, "text");
}

/** The texts of the messages, once the page shows at least so many and has sent all of its own. */
export async function messagesOn(page: Page, count: number): Promise<readonly string[]> {
  await page.until(`${TEXTS}.length >= ${count} && !document.querySelector("#outbox li")`);
  return await page.evaluate(TEXTS);
}

/** The error that the page shows; empty if there is none. */
export function problemOn(page: Page): Promise<string> {
  return page.evaluate('document.querySelector("[role=alert]").textContent');
}
