// A streamed response whose client does not read, on real sockets.
import { once } from "node:events";
import { get } from "node:http";
import { connect } from "node:http2";
import type { Readable } from "node:stream";
import { finished } from "node:stream/promises";

import { expect, it } from "@jest/globals";

import { assert } from "#api/base/index.ts";
import type { Exchange, ResponseStream } from "#workloads/gateway/serve/exchange.ts";
import { Http2Exchange } from "#workloads/gateway/serve/http2-exchange.ts";
import { startFront, type FrontHandlers } from "#workloads/gateway/serve/shared-port.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

/** Larger than the kernel's socket buffers, so that it backs up if the client does not read. */
const EVENT = Buffer.alloc(30_000_000);

async function overHttp1(url: string): Promise<Readable> {
  const [response] = (await once(get(url, { agent: false }), "response")) as [Readable];
  return response;
}

async function overHttp2(url: string): Promise<Readable> {
  const session = connect(url);
  const stream = session.request({ ":path": "/" }).on("close", () => session.close());
  await once(stream, "response");
  return stream;
}

it.each([
  ["HTTP/1.1", overHttp1],
  ["HTTP/2", overHttp2],
])("over %s it stays busy, and aborting it drops what has not left", async (_name, request) => {
  let stream: ResponseStream | undefined;
  const serve = (exchange: Exchange): void => {
    stream = exchange.openStream({}, () => undefined);
    stream?.write(EVENT);
  };
  const handlers: FrontHandlers = {
    http1: serve,
    http2: (given, fields) => {
      const exchange = new Http2Exchange(given, fields);
      serve(exchange);
      return exchange;
    },
  };
  const limits = { connectionsMax: 1, unreadBytesMax: Infinity, onCut: () => undefined };
  const listen = { host: "127.0.0.1", port: 0 };
  const front = await startFront(listen, handlers, { ...limits, log: silentLogger });
  try {
    const body = await request(`http://127.0.0.1:${front.port}`);
    assert(stream !== undefined, "the response has begun");
    expect(stream.isBusy).toBe(true);
    stream.abort();
    let bytes = 0;
    body.on("data", (chunk: Buffer) => (bytes += chunk.length));
    // Clients differ in whether they report an abort as an error; each of them stops.
    await Promise.allSettled([finished(body)]);
    expect(bytes).toBeLessThan(EVENT.length);
  } finally {
    await front.close(0);
  }
});
