// Tests Node's HTTP/2 client (nghttp2) against our server: large bodies in both directions, many
// concurrent streams, early responses, and a close during work.
import { once } from "node:events";
import type { ClientHttp2Session, ClientHttp2Stream, IncomingHttpHeaders } from "node:http2";
import { connect, constants } from "node:http2";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";

import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from "@jest/globals";

import type { FieldList, Stream, StreamListener } from "#workloads/core/net/http2/index.ts";
import { encodeFields, fieldOf } from "#workloads/core/net/http2/index.ts";

import { startServer, type SmallServer } from "./server.ts";

const OK = encodeFields([":status", "200"]);
const BIG_BYTES = 20 * 1024 * 1024;
const PATTERN = Buffer.from(Array.from({ length: 251 }, (_, at) => at));

/** Whether a chunk has the bytes that every large body has at this offset. */
function isRight(chunk: Uint8Array, at: number): boolean {
  const [first, last] = [chunk[0], chunk[chunk.length - 1]];
  return first === at % 251 && last === (at + chunk.length - 1) % 251;
}

/** The server's handler for each path. */
const SERVED: Readonly<Record<string, (stream: Stream, fields: FieldList) => StreamListener>> = {
  /** Counts the bytes of the request body. */
  "/up": (stream) => {
    let bytes = 0;
    let isWhole = true;
    return {
      data: (chunk) => {
        isWhole &&= isRight(chunk, bytes);
        bytes += chunk.length;
        // Pause the stream now and then, as a busy handler would.
        stream.hold();
        setImmediate(() => stream.release());
      },
      end: () => {
        stream.sendFields(OK, false);
        stream.send(Buffer.from(`${bytes} ${isWhole}`), true);
      },
      gone: () => undefined,
    };
  },
  /** Sends a large body at once, and gives its size in a trailer. */
  "/down": (stream) => {
    stream.sendFields(OK, false);
    stream.send(Buffer.alloc(BIG_BYTES, PATTERN));
    stream.sendFields(encodeFields(["x-bytes", String(BIG_BYTES)]), true);
    return IDLE;
  },
  /** Responds early, without accepting a large request body. */
  "/early": (stream) => {
    stream.sendFields(encodeFields([":status", "413"]), false);
    stream.send(Buffer.from("too large"), true);
    return IDLE;
  },
  "/small": (stream) => {
    stream.sendFields(OK, true);
    return IDLE;
  },
  /** A response to HEAD. As a response to GET, it would lack its body. */
  "/head": (stream) => {
    stream.sendFields(encodeFields([":status", "200", "content-length", "12"]), true);
    return IDLE;
  },
  /** Responds once the expected number of streams is open. */
  "/together": (stream, fields) => {
    together.push(stream);
    if (together.length === Number(fieldOf(fields, "x-count"))) {
      for (const one of together.splice(0)) one.sendFields(OK, true);
    }
    return IDLE;
  },
  "/late": (stream) => {
    setTimeout(() => stream.sendFields(OK, true), 200);
    return IDLE;
  },
};

const together: Stream[] = [];
const IDLE: StreamListener = {
  data: () => undefined,
  end: () => undefined,
  gone: () => undefined,
};

interface Answer {
  readonly status: number | undefined;
  readonly fields: IncomingHttpHeaders;
  readonly trailers: IncomingHttpHeaders | undefined;
  readonly body: Buffer;
}

/** Reads a response to its end. `pace` decides when each chunk is read. */
async function answerTo(
  stream: ClientHttp2Stream,
  pace: () => Promise<void> = () => Promise.resolve(),
): Promise<Answer> {
  let trailers: IncomingHttpHeaders | undefined;
  stream.once("trailers", (fields: IncomingHttpHeaders) => (trailers = fields));
  const [fields] = (await once(stream, "response")) as [IncomingHttpHeaders];
  const chunks: Buffer[] = [];
  for await (const chunk of stream as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    await pace();
  }
  const status = Number(fields[constants.HTTP2_HEADER_STATUS]);
  return { status, fields, trailers, body: Buffer.concat(chunks) };
}

function* pieces(): Generator<Buffer> {
  for (let left = BIG_BYTES; left > 0; left -= 64 * 1024) yield Buffer.alloc(64 * 1024);
}

describe("a client of nghttp2", () => {
  let server: SmallServer;
  let session: ClientHttp2Session;

  beforeAll(async () => {
    server = await startServer((stream, fields) => {
      const serve = SERVED[fieldOf(fields, ":path") ?? ""];
      if (serve === undefined) throw new Error("no such path");
      return serve(stream, fields);
    });
  });
  beforeEach(async () => {
    session = connect(`http://127.0.0.1:${server.port}`);
    await once(session, "remoteSettings");
  });
  afterEach(() => session.destroy());
  afterAll(() => server.close());

  it("sends 20 MB", async () => {
    const stream = session.request({ ":method": "POST", ":path": "/up" });
    const answer = answerTo(stream);
    stream.end(Buffer.alloc(BIG_BYTES, PATTERN));
    expect((await answer).body.toString()).toBe(`${BIG_BYTES} true`);
  });

  it("reads 20 MB slowly, while others are served", async () => {
    let chunks = 0;
    const slow = answerTo(session.request({ ":path": "/down" }), async () => {
      chunks += 1;
      if (chunks % 20 !== 0) return;
      const { status } = await answerTo(session.request({ ":path": "/small" }));
      expect(status).toBe(200);
    });
    const { body, trailers } = await slow;
    expect(body.equals(Buffer.alloc(BIG_BYTES, PATTERN))).toBe(true);
    expect(trailers?.["x-bytes"]).toBe(String(BIG_BYTES));
  });

  it("has as many streams as it may at once, and more in turn", async () => {
    const { maxConcurrentStreams: count = 0 } = session.remoteSettings;
    expect(count).toBe(250);
    const ask = (): Promise<Answer> =>
      answerTo(session.request({ ":path": "/together", "x-count": String(count) }));
    const answers = await Promise.all(Array.from({ length: 4 * count }, ask));
    expect(answers.filter(({ status }) => status !== 200)).toEqual([]);
  });

  it("takes an answer while it still sends", async () => {
    const stream = session.request({ ":method": "POST", ":path": "/early" });
    const answer = answerTo(stream);
    const sent = pipeline(Readable.from(pieces()), stream).catch(() => "refused");
    const { status, body } = await answer;
    expect([status, body.toString()]).toEqual([413, "too large"]);
    expect(await sent).toBe("refused");
    expect((await answerTo(session.request({ ":path": "/small" }))).status).toBe(200);
  });

  it("asks for a HEAD", async () => {
    const stream = session.request({ ":method": "HEAD", ":path": "/head" });
    const { fields, body } = await answerTo(stream);
    expect([fields["content-length"], body.length]).toEqual(["12", 0]);
  });

  it("gets what is on its way when the server closes", async () => {
    const own = await startServer(SERVED["/late"] ?? (() => IDLE));
    const client = connect(`http://127.0.0.1:${own.port}`);
    await once(client, "remoteSettings");
    const answers = Array.from({ length: 10 }, () => answerTo(client.request({ ":path": "/" })));
    const ended = once(client, "close");
    own.leave();
    expect((await Promise.all(answers)).map(({ status }) => status)).toEqual(Array(10).fill(200));
    await ended;
    await own.close();
  });
});
