// Slow and broken peers of an exchange, over loopback.
import { once } from "node:events";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";

import { afterEach, describe, expect, it } from "@jest/globals";

import { renderError } from "#workloads/core/s3/protocol/index.ts";

import { Exchange } from "./exchange.ts";

const server = createServer();

afterEach(async () => {
  server.removeAllListeners("request").closeAllConnections();
  await once(server.close(), "close");
});

async function serving(idleMs: number): Promise<{ url: string; next: Promise<Exchange> }> {
  const patience = { idleMs, drainMs: 60_000, keepAliveMs: 5 };
  const next = new Promise<Exchange>((resolve) => {
    server.on("request", (incoming, response) => {
      resolve(new Exchange(incoming, response, patience));
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, next };
}

describe("an exchange", () => {
  it("sends the error of a slow copy in the body of its early 200", async () => {
    const { url, next } = await serving(60_000);
    const answer = fetch(url);
    const exchange = await next;
    exchange.keepAlive();
    const response = await answer;
    const body = renderError({ refused: "SlowDown", message: "" }, "id");
    await exchange.send({ status: 503, body });
    expect(response.status).toBe(200);
    expect(await response.text()).toMatch(/^<\?xml [^>]*>\n +<Error><Code>SlowDown</);
  });

  it("closes the connection if a stream fails after its first byte", async () => {
    const { url, next } = await serving(60_000);
    const answer = fetch(url);
    async function* body(): AsyncGenerator<Uint8Array> {
      yield Buffer.from("half");
      await answer;
      throw new Error("damaged");
    }
    const sent = (await next).send({ status: 200, bytes: 8, body: body() });
    await expect(sent).rejects.toThrow("damaged");
    await expect((await answer).text()).rejects.toMatchObject({ message: "terminated" });
  });

  it("gives up on a client that sends nothing", async () => {
    const { url, next } = await serving(20);
    const put = request(url, { method: "PUT", headers: { "content-length": 8 } });
    const closed = once(put, "error");
    put.flushHeaders();
    await expect((await next).receive().next()).rejects.toMatchObject({ code: "RequestTimeout" });
    await closed;
  });

  it("gives up on a client that sends a trickle", async () => {
    const { url, next } = await serving(100);
    const put = request(url, { method: "PUT", headers: { "content-length": 2 ** 20 } });
    const trickle = setInterval(() => put.write("x"), 10);
    const closed = once(put, "error").finally(() => clearInterval(trickle));
    const body = buffer((await next).receive());
    await expect(body).rejects.toMatchObject({ code: "RequestTimeout" });
    await closed;
  });

  it("does not keep a document for a client that takes nothing", async () => {
    const { url, next } = await serving(20);
    const get = request(url, (response) => response.pause());
    // The gateway's reset is the expected end of this request.
    get.on("error", () => get.destroy()).end();
    const exchange = await next;
    await exchange.send({ status: 200, body: " ".repeat(2 ** 26) });
    expect(exchange.isGone()).toBe(true);
    get.destroy();
  });

  it("stops reading for a client that takes nothing", async () => {
    const { url, next } = await serving(20);
    const get = request(url, (response) => response.pause());
    // The gateway's reset is the expected end of this request.
    get.on("error", () => get.destroy()).end();
    const exchange = await next;
    const piece = Buffer.alloc(2 ** 20);
    async function* body(): AsyncGenerator<Uint8Array> {
      for (let count = 0; count < 1024; count += 1) yield await Promise.resolve(piece);
    }
    await exchange.send({ status: 200, bytes: 2 ** 30, body: body() });
    expect(exchange.isGone()).toBe(true);
    expect(exchange.sentBytes).toBeLessThan(2 ** 28);
    get.destroy();
  });
});
