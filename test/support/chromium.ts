// Headless Chromium, driven through its DevTools protocol over a pipe.
// Source: https://chromedevtools.github.io/devtools-protocol/
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import type { Readable, Writable } from "node:stream";

import { waitUntil } from "./wait.ts";

/** The path of Chromium, if it is installed. */
export const CHROMIUM_PROGRAM = (process.env["PATH"] ?? "")
  .split(delimiter)
  .map((place) => join(place, "chromium"))
  .find((program) => existsSync(program));

/** The skip reason for `describeOrSkip`. Undefined if Chromium is installed. */
export const CHROMIUM_SKIP_REASON = CHROMIUM_PROGRAM === undefined ? "needs Chromium" : undefined;

/** With these flags, Chromium reaches only 127.0.0.1 and the given hosts. */
export function isolationFlags(hosts: readonly string[] = []): string[] {
  const quiet = ["gpu", "quic", "background-networking", "component-update", "sync"];
  const reachable = ["127.0.0.1", ...hosts].map((host) => `, EXCLUDE ${host}`).join("");
  return [
    ...["--no-first-run", "--no-proxy-server", `--host-resolver-rules=MAP * ~NOTFOUND${reachable}`],
    ...quiet.map((feature) => `--disable-${feature}`),
  ];
}

const KEYS = {
  Enter: { windowsVirtualKeyCode: 13, text: "\r" },
  Tab: { windowsVirtualKeyCode: 9 },
};
const SHIFT = 8;
/** The timeout of a wait, which is longer than a client's retries. */
const WAIT_MS = 120_000;

type Send = <T>(method: string, params?: object) => Promise<T>;

interface Reply {
  readonly id?: number;
  readonly result?: unknown;
  readonly error?: { readonly message: string };
}

/** A running browser. It reaches only 127.0.0.1 and the given hosts. */
export class Chromium {
  readonly #child: ChildProcess;
  readonly #ended: Promise<unknown>;
  readonly #waiting = new Map<number, (reply: Reply) => void>();
  #lastId = 0;

  constructor(profileFolder: string, hosts: readonly string[] = []) {
    const args = [
      ...["--headless", "--remote-debugging-pipe", ...isolationFlags(hosts)],
      `--user-data-dir=${profileFolder}`,
      // Chromium does not start as root with its sandbox.
      ...(process.getuid?.() === 0 ? ["--no-sandbox"] : []),
    ];
    this.#child = spawn(CHROMIUM_PROGRAM ?? "", args, {
      stdio: ["ignore", "ignore", "ignore", "pipe", "pipe"],
    });
    this.#ended = once(this.#child, "close");
    let unread = "";
    (this.#child.stdio[4] as Readable).setEncoding("utf8").on("data", (chunk: string) => {
      const texts = (unread + chunk).split("\0");
      unread = texts.pop() ?? "";
      for (const text of texts) {
        const reply = JSON.parse(text) as Reply;
        if (reply.id !== undefined) this.#waiting.get(reply.id)?.(reply);
      }
    });
  }

  /** Opens a page that shares no cookies and no storage with the others. */
  async open(url: string): Promise<Page> {
    const context = await this.#send<object>("Target.createBrowserContext");
    const target = await this.#send<object>("Target.createTarget", { ...context, url });
    const { sessionId } = await this.#send<{ readonly sessionId: string }>(
      "Target.attachToTarget",
      { ...target, flatten: true },
    );
    const page = new Page((method, params) => this.#send(method, params, sessionId));
    await page.send("Emulation.setFocusEmulationEnabled", { enabled: true });
    return page;
  }

  /** Chromium shuts down with all of its processes when its pipe closes. */
  async close(): Promise<void> {
    (this.#child.stdio[3] as Writable).end();
    await this.#ended;
  }

  async #send<T>(method: string, params: object = {}, sessionId?: string): Promise<T> {
    const id = (this.#lastId += 1);
    const replied = new Promise<Reply>((resolve) => this.#waiting.set(id, resolve));
    const ended = this.#ended.then((): Reply => ({ error: { message: "Chromium has ended" } }));
    const message = JSON.stringify({ id, method, params, sessionId });
    (this.#child.stdio[3] as Writable).write(`${message}\0`);
    const { result, error } = await Promise.race([replied, ended]);
    this.#waiting.delete(id);
    if (error !== undefined) throw new Error(`${method}: ${error.message}`);
    return result as T;
  }
}

/** One browser tab. */
export class Page {
  /** Sends any command of the protocol. */
  readonly send: Send;

  constructor(send: Send) {
    this.send = send;
  }

  /** The value of a JavaScript expression, as JSON carries it. */
  async evaluate<T>(expression: string): Promise<T> {
    const { result, exceptionDetails } = await this.send<{
      readonly result: { readonly value: T; readonly description?: string };
      readonly exceptionDetails?: object;
    }>("Runtime.evaluate", { expression, returnByValue: true, awaitPromise: true });
    if (exceptionDetails !== undefined) throw new Error(`${expression}: ${result.description}`);
    return result.value;
  }

  /** Waits until an expression is truthy, also across navigations. The error shows the page. */
  async until(expression: string): Promise<void> {
    const holds = (): Promise<boolean> => this.evaluate(`Boolean(${expression})`);
    await waitUntil(holds, { what: expression, deadlineMs: WAIT_MS }).catch(
      async (cause: unknown) => {
        const shown = await this.evaluate<string>(
          'location.href + "\\n" + document.body.innerText',
        );
        throw new Error(`${expression} does not hold in ${shown}`, { cause });
      },
    );
  }

  /** Enters text into the focused element. */
  async type(text: string): Promise<void> {
    await this.send("Input.insertText", { text });
  }

  async press(key: keyof typeof KEYS, { shift = false } = {}): Promise<void> {
    const event = { ...KEYS[key], key, code: key, modifiers: shift ? SHIFT : 0 };
    await this.send("Input.dispatchKeyEvent", { ...event, type: "keyDown" });
    await this.send("Input.dispatchKeyEvent", { ...event, type: "keyUp" });
  }
}
