// A watch on a connection of its own, read by an independent parser of server-sent events.
import { once } from "node:events";
import { request as requestHttp, type IncomingHttpHeaders, type IncomingMessage } from "node:http";
import { connect } from "node:http2";
import { request as requestHttps } from "node:https";
import type { Readable } from "node:stream";

import { createParser } from "eventsource-parser";

import { waitUntil } from "#test/support/wait.ts";

import { keyOf, ORIGIN, pathOf, type WatchBed } from "./watch-bed.ts";

/** The ways to reach a gateway. */
export const PROTOCOLS = ["HTTP/1.1", "HTTP/2", "HTTP/1.1 over TLS", "HTTP/2 over TLS"] as const;

/** The object to watch, the options of the watch, and the caller's identity. */
export interface Watched {
  readonly object: string;
  readonly method?: string;
  readonly user?: string;
  readonly protocol?: (typeof PROTOCOLS)[number];
  /** A proxy to connect to instead of the gateway. */
  readonly proxy?: { readonly url: string; readonly ca: string };
}

/** Collects the data that a watching client has received. */
export class WatchStream {
  readonly headers: IncomingHttpHeaders;
  readonly body: Readable;
  /** The values of the results. Of an array, only the first item is kept. */
  readonly values: unknown[] = [];
  error: unknown;
  /** Whether the gateway has ended the response cleanly. */
  isEnded = false;
  readonly close: () => void;

  constructor(headers: IncomingHttpHeaders, body: Readable, close: () => void) {
    this.headers = headers;
    this.body = body;
    this.close = close;
    const parser = createParser({
      onEvent: ({ event, data }) => {
        const parsed = JSON.parse(data) as { readonly value: unknown };
        if (event === "error") this.error = parsed;
        else this.values.push(Array.isArray(parsed.value) ? parsed.value[0] : parsed.value);
      },
    });
    body.setEncoding("utf8").on("data", (text: string) => parser.feed(text));
    body.on("end", () => (this.isEnded = true));
    body.on("error", (cause) => (this.error ??= cause));
  }

  /** Waits until the last value received equals this one. */
  async shows(value: unknown): Promise<void> {
    const what = `the result ${JSON.stringify(value)}`;
    const isShown = (): boolean => {
      if (this.values.at(-1) === value) return true;
      if (this.error === undefined && !this.isEnded) return false;
      throw new Error(`the stream has ended before ${what}: ${JSON.stringify(this.error)}`);
    };
    await waitUntil(isShown, { what, deadlineMs: 60_000, intervalMs: 10 });
  }

  async ends(): Promise<void> {
    await waitUntil(() => this.isEnded, { what: "the end of the stream", deadlineMs: 30_000 });
  }
}

/** Opens a watch. Throws unless it is answered 200. */
export async function openWatch(bed: WatchBed, watched: Watched): Promise<WatchStream> {
  const { object, method = "total", user = "user0", protocol = "HTTP/1.1" } = watched;
  const isTls = protocol.endsWith("TLS");
  const { gateway } = bed;
  const direct = isTls ? `https://127.0.0.1:${Number(gateway.fields["tlsPort"])}` : gateway.url;
  const { url, ca } = watched.proxy ?? { url: direct, ca: bed.ca };
  const path = `${pathOf(object)}/watches/${method}`;
  const headers = { authorization: `Bearer ${keyOf(user)}`, origin: ORIGIN };
  if (protocol.startsWith("HTTP/2")) {
    const session = connect(url, { ca });
    const stream = session.request({ ":method": "POST", ":path": path, ...headers }).end();
    session.on("error", (cause: Error) => stream.destroy(cause));
    const [fields] = (await once(stream, "response")) as [IncomingHttpHeaders];
    if (Number(fields[":status"]) !== 200) throw new Error(`${path}: ${String(fields[":status"])}`);
    return new WatchStream(fields, stream, () => stream.close(0x8, () => session.close()));
  }
  const asked = { method: "POST", headers, ca, agent: false };
  const request = (isTls ? requestHttps : requestHttp)(url + path, asked).end();
  const [response] = (await once(request, "response")) as [IncomingMessage];
  if (response.statusCode !== 200) throw new Error(`${path}: ${response.statusCode}`);
  return new WatchStream(response.headers, response, () => void request.destroy());
}
