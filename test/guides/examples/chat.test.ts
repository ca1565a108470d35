// examples/chat under `oaas dev`, in pages of Chromium that are used by keyboard only.
import { once } from "node:events";
import type { IncomingMessage, Server, ServerResponse } from "node:http";
import { createServer, request as httpRequest } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it, jest } from "@jest/globals";
import { createRemoteJWKSet, jwtVerify } from "jose";

import { devTokenOf } from "#cli/dev/dev-token.ts";
import type Room from "../../../examples/chat/room.ts";
import { Chromium, CHROMIUM_SKIP_REASON, type Page } from "#test/support/chromium.ts";
import { freePort } from "#test/support/free-ports.ts";
import { startLoginProvider, type LoginProvider } from "#test/support/login-provider.ts";
import { OaasDev } from "#test/support/oaas-dev.ts";
import { describeOrSkip } from "#test/support/skip.ts";
import { connect } from "#workloads/sdk/client/index.ts";

import type { Site } from "./chat-page.ts";
import {
  focusIsOn,
  messagesOn,
  problemOn,
  signInAtProvider,
  startSite,
  submit,
} from "./chat-page.ts";
import { Example } from "./project.ts";

jest.setTimeout(240_000);

const MARKUP = '<img src="x" onerror="document.title = 1"> & <b>bold</b>';
const NOTICE = 'document.querySelector("#connection")?.textContent';

let example: Example;
let site: Site;
let port: number;
let dev: OaasDev;
let browser: Chromium;

const gatewayUrl = (): string => `http://127.0.0.1:${port}`;

async function startDev(): Promise<void> {
  dev = new OaasDev(example.folder, port);
  await dev.prints("chat.Room is live");
}

async function enter(name: string, room: string): Promise<Page> {
  const page = await browser.open(`${site.origin}/?room=${room}`);
  await submit(page, "name", name);
  await focusIsOn(page, "text");
  return page;
}

describeOrSkip("the chat", CHROMIUM_SKIP_REASON, () => {
  beforeAll(async () => {
    example = await Example.copy("chat");
    site = await startSite(example);
    port = await freePort();
    browser = new Chromium(join(example.folder, ".browser"));
    await startDev();
  });

  afterAll(async () => {
    await Promise.all([browser.close(), site.stop(), dev.stop()]);
    await example.remove();
  });

  describe("with the development token", withDevelopmentToken);
  describe("with an OIDC provider", withProvider);
});

function withDevelopmentToken(): void {
  let alice: Page;
  let zoe: Page;

  beforeAll(async () => {
    await site.configure({ gateway: gatewayUrl() });
    [alice, zoe] = [await enter("alice", "general"), await enter("<i>Zoë</i>", "general")];
  });

  it("shows each message in both pages, and markup as text", async () => {
    await submit(alice, "text", "hello");
    expect(await messagesOn(zoe, 1)).toEqual(["hello"]);
    await submit(zoe, "text", MARKUP);
    for (const page of [alice, zoe]) {
      expect(await messagesOn(page, 2)).toEqual(["hello", MARKUP]);
      const names = '[...document.querySelectorAll("bdi")].map((name) => name.textContent)';
      expect(await page.evaluate(names)).toEqual(["alice", "<i>Zoë</i>"]);
      expect(await page.evaluate('document.querySelectorAll("img, b, i").length')).toBe(0);
    }
  });

  it("shows present and typing users, until a page is left", async () => {
    const shows = (text: string): Promise<void> =>
      alice.until(`document.querySelector("#here").textContent === "Here: you, ${text}"`);
    const bob = await enter("bob", "general");
    await bob.type("unsent");
    await shows("<i>Zoë</i>, bob (typing)");
    await bob.send("Page.close");
    await shows("<i>Zoë</i>");
  });

  it("delivers what was typed during a restart of oaas dev once and in order", async () => {
    expect(await dev.stop()).toBe(0);
    await submit(alice, "text", "one");
    await submit(alice, "text", "two");
    await alice.until('document.querySelectorAll("#outbox li").length === 2');
    await alice.until(`${NOTICE}.startsWith("Offline")`);
    await startDev();
    await messagesOn(zoe, 4);
    await submit(zoe, "text", "three");
    for (const page of [alice, zoe]) {
      expect(await messagesOn(page, 5)).toEqual(["hello", MARKUP, "one", "two", "three"]);
      expect(await problemOn(page)).toBe("");
      await page.until(`${NOTICE} === ""`);
    }
  });

  it("drops the unsent message of a user who signs out while offline", async () => {
    const page = await enter("dan", "left");
    expect(await dev.stop()).toBe(0);
    await submit(page, "text", "unsent");
    await page.evaluate('document.querySelector("#sign-out").click()');
    await submit(page, "name", "eve");
    await page.until(`${NOTICE}?.startsWith("Offline")`);
    await startDev();
    await submit(page, "text", "mine");
    expect([await messagesOn(page, 1), await problemOn(page)]).toEqual([["mine"], ""]);
    expect(await page.evaluate('document.querySelector("bdi").title')).toBe("login:eve");
  });

  it("shows earlier messages and signs out, by keyboard", async () => {
    const token = devTokenOf("login:bob", []);
    const room = connect({ url: gatewayUrl(), token }).object<Room>("chat.Room", "long");
    const texts = Array.from({ length: 55 }, (_, at) => `message ${at}`);
    for (const text of texts) await room.post({ text });
    const page = await enter("carol", "long");
    expect(await messagesOn(page, 50)).toEqual(texts.slice(5));
    const newest = 'document.querySelector("#messages li:last-child").getBoundingClientRect()';
    expect(await page.evaluate(`${newest}.bottom < innerHeight`)).toBe(true);
    await page.press("Tab", { shift: true });
    await focusIsOn(page, "earlier");
    await page.press("Enter");
    expect(await messagesOn(page, 55)).toEqual(texts);
    await page.press("Tab", { shift: true });
    await focusIsOn(page, "sign-out");
    await page.press("Enter");
    await focusIsOn(page, "name");
  });
}

function withProvider(): void {
  let provider: LoginProvider;
  let verifier: Server;

  /** `oaas dev` has no issuers, so this proxy verifies a token and passes its subject on. */
  async function forward(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method, url = "", headers } = request;
    if (headers.authorization !== undefined) {
      const keys = createRemoteJWKSet(new URL(`${provider.url}/jwks`));
      const wanted = { issuer: provider.url, audience: "chat" };
      const { payload } = await jwtVerify(
        headers.authorization.replace("Bearer ", ""),
        keys,
        wanted,
      );
      headers.authorization = `Bearer ${devTokenOf(`login:${payload.sub}`, [])}`;
    }
    const onward = httpRequest(gatewayUrl() + url, { method, headers }, (answer) => {
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers));
    });
    request.pipe(onward).on("error", (cause) => response.destroy(cause));
    response.on("close", () => onward.destroy());
  }

  const configure = (gateway: string): Promise<void> =>
    site.configure({ gateway, oidc: { issuer: provider.url, clientId: "chat" } });

  beforeAll(async () => {
    provider = await startLoginProvider({ clientId: "chat", redirectUri: `${site.origin}/` });
    verifier = createServer((request, response) => {
      forward(request, response).catch((cause) => response.writeHead(401).end(String(cause)));
    });
    await once(verifier.listen(0, "127.0.0.1"), "listening");
  });

  afterAll(() => {
    provider.stop();
    verifier.close().closeAllConnections();
  });

  it("signs in with PKCE, returns to its room, and posts as the token's subject", async () => {
    await configure(`http://127.0.0.1:${(verifier.address() as AddressInfo).port}`);
    const address = `${site.origin}/?room=random`;
    const page = await browser.open(address);
    await signInAtProvider(page, "dora");
    await submit(page, "text", "signed");
    expect(await messagesOn(page, 1)).toEqual(["signed"]);
    expect(await page.evaluate('document.querySelector("bdi").title')).toBe("login:dora");
    expect(await page.evaluate("location.href")).toBe(address);
  });

  it("asks for a new sign-in when the gateway refuses the token", async () => {
    await configure(gatewayUrl());
    const page = await browser.open(site.origin);
    await focusIsOn(page, "enter");
    await page.press("Enter");
    await submit(page, "login", "emil");
    await focusIsOn(page, "enter");
    expect(await problemOn(page)).toContain("oaas dev has no issuers");
    expect(await page.evaluate("sessionStorage.length")).toBe(0);
  });

  it("refuses a code whose state is not that of its own request", async () => {
    await configure(gatewayUrl());
    const page = await browser.open(site.origin);
    await focusIsOn(page, "enter");
    await page.press("Enter");
    await focusIsOn(page, "login");
    await page.send("Page.navigate", { url: `${site.origin}/?code=1&state=other` });
    await focusIsOn(page, "enter");
    expect(await problemOn(page)).toContain("was not started here");
  });
}
