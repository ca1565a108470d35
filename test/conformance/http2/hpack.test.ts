// Tests our HPACK against nghttp2, which is part of Node. Node's client sends requests to a minimal
// server that handles only frames. Our decoder reads the client's headers, and our encoder sends
// them back.
import { once } from "node:events";
import { connect, type ClientHttp2Session } from "node:http2";
import { createServer, type AddressInfo, type Socket } from "node:net";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import * as fc from "fast-check";

import type { FieldList } from "#workloads/core/net/http2/hpack/index.ts";
import { HpackDecoder, HpackEncoder } from "#workloads/core/net/http2/hpack/index.ts";

const PREFACE_BYTES = 24;
const HEADER_BYTES = 9;
const HEADERS = 1;
const SETTINGS = 4;
const ACK = 0x1;
const END_STREAM = 0x1;
const END_HEADERS = 0x4;
const HAS_PRIORITY = 0x20;
const PRIORITY_BYTES = 5;
const HEADER_TABLE_SIZE = 1;

function frame(type: number, flags: number, stream: number, payload: Uint8Array): Buffer {
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeUIntBE(payload.byteLength, 0, 3);
  header.writeUInt8(type, 3);
  header.writeUInt8(flags, 4);
  header.writeUInt32BE(stream, 5);
  return Buffer.concat([header, payload]);
}

/** One connection, which echoes each request's header fields, except those of HTTP itself. */
class Echo {
  readonly #socket: Socket;
  readonly #decoder: HpackDecoder;
  readonly #encoder = new HpackEncoder({ volatile: new Set(["x-b"]) });
  readonly #seen: (readonly string[])[];
  #pending = Buffer.alloc(0);
  #isGreeted = false;

  constructor(socket: Socket, tableBytesMax: number, seen: (readonly string[])[]) {
    this.#socket = socket;
    this.#decoder = new HpackDecoder({ tableBytesMax, listBytesMax: 1_000_000 });
    this.#seen = seen;
    const setting = Buffer.alloc(6);
    setting.writeUInt16BE(HEADER_TABLE_SIZE, 0);
    setting.writeUInt32BE(tableBytesMax, 2);
    socket.write(frame(SETTINGS, 0, 0, setting));
  }

  push(chunk: Buffer): void {
    this.#pending = Buffer.concat([this.#pending, chunk]);
    if (!this.#isGreeted && this.#pending.length >= PREFACE_BYTES) {
      this.#pending = this.#pending.subarray(PREFACE_BYTES);
      this.#isGreeted = true;
    }
    while (this.#isGreeted && this.#pending.length >= HEADER_BYTES) {
      const end = HEADER_BYTES + this.#pending.readUIntBE(0, 3);
      if (this.#pending.length < end) return;
      this.#receive(this.#pending.subarray(0, end));
      this.#pending = this.#pending.subarray(end);
    }
  }

  #receive(received: Buffer): void {
    const type = received.readUInt8(3);
    const flags = received.readUInt8(4);
    const payload = received.subarray(HEADER_BYTES);
    if (type === SETTINGS && (flags & ACK) === 0) this.#acknowledge(payload);
    if (type !== HEADERS) return;
    const isWhole = (flags & END_HEADERS) !== 0;
    const block = payload.subarray((flags & HAS_PRIORITY) === 0 ? 0 : PRIORITY_BYTES);
    const decoded = this.#decoder.decode(block);
    if (!isWhole || decoded.kind !== "fields") {
      this.#socket.destroy(new Error(`${JSON.stringify(decoded)} for ${block.toString("hex")}`));
      return;
    }
    this.#seen.push(decoded.fields);
    const first = decoded.fields.findIndex((name, at) => at % 2 === 0 && !name.startsWith(":"));
    const own = first < 0 ? [] : decoded.fields.slice(first);
    const answer = this.#encoder.encode([":status", "200", ...own]);
    const stream = received.readUInt32BE(5);
    this.#socket.write(frame(HEADERS, END_HEADERS | END_STREAM, stream, answer));
  }

  #acknowledge(settings: Buffer): void {
    for (let at = 0; at < settings.length; at += 6) {
      if (settings.readUInt16BE(at) !== HEADER_TABLE_SIZE) continue;
      this.#encoder.setPeerTableSize(settings.readUInt32BE(at + 2));
    }
    this.#socket.write(frame(SETTINGS, ACK, 0, Buffer.alloc(0)));
  }
}

interface Connection {
  /** The header table sizes that the server and the client announce. */
  readonly serverTable: number;
  readonly clientTable: number;
  /** Fields of each request, without those of HTTP itself. */
  readonly requests: readonly Readonly<Record<string, string>>[];
}

/**
 * The characters that Node allows in a header value: tab, and all of latin1 except control
 * characters.
 */
const CHARACTERS = Array.from({ length: 256 }, (_, code) => String.fromCharCode(code)).filter(
  (character) => /[\t\x20-\x7e\x80-\xff]/.test(character),
);
const value = fc.oneof(
  fc.constantFrom("a", "trailers", "application/grpc", "gzip", "0123456789".repeat(30)),
  // Space at the ends is not part of a value.
  fc.array(fc.constantFrom(...CHARACTERS), { maxLength: 80 }).map((all) => all.join("").trim()),
);
const name = fc.constantFrom("x-a", "x-b", "x-c", "authorization", "user-agent", "grpc-timeout");
const connections: fc.Arbitrary<Connection> = fc.record({
  serverTable: fc.constantFrom(0, 100, 300, 4096, 65_536),
  clientTable: fc.constantFrom(0, 100, 300, 4096, 65_536),
  requests: fc.array(fc.dictionary(name, value, { noNullPrototype: true }), { maxLength: 40 }),
});

describe("HPACK and nghttp2", () => {
  let serverTable = 4096;
  let seen: FieldList[] = [];
  const server = createServer((socket) => {
    const echo = new Echo(socket, serverTable, seen);
    socket.on("data", (chunk: Buffer) => {
      echo.push(chunk);
    });
    socket.on("error", () => socket.destroy());
  });

  beforeAll(async () => {
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
  });

  afterAll(async () => {
    server.close();
    await once(server, "close");
  });

  /** Sends the requests one after the other on one connection, and compares both ways. */
  async function check(connection: Connection): Promise<void> {
    serverTable = connection.serverTable;
    seen = [];
    const { port } = server.address() as AddressInfo;
    const settings = { headerTableSize: connection.clientTable };
    const session = connect(`http://127.0.0.1:${port}`, { settings });
    const answers: unknown[] = [];
    for (const request of connection.requests) answers.push(await ask(session, request));
    session.close();
    await once(session, "close");
    const http = [":method", "GET", ":path", "/a", ":authority", `127.0.0.1:${port}`];
    expect(seen).toEqual(
      connection.requests.map((request) => [
        ...http,
        ...[":scheme", "http"],
        ...Object.entries(request).flat(),
      ]),
    );
    expect(answers).toEqual(connection.requests.map((request) => ({ ":status": 200, ...request })));
  }

  it("agree about all characters", async () => {
    // With this many short codes around it, Huffman coding pays off for each character, so nghttp2
    // uses it.
    const requests = CHARACTERS.map((one) => ({
      "x-a": `${"e".repeat(12)}${one}${"e".repeat(12)}`,
    }));
    await check({ serverTable: 4096, clientTable: 4096, requests });
  });

  it("agree while fields change, with tables of any size", async () => {
    await fc.assert(fc.property(connections, check), { numRuns: 60, seed: 1 });
  });
});

/** Returns the fields of the response, without the extra entries that Node adds. */
async function ask(
  session: ClientHttp2Session,
  fields: Readonly<Record<string, string>>,
): Promise<unknown> {
  const stream = session.request({ ":method": "GET", ":path": "/a", ...fields });
  const [answer] = (await once(stream, "response")) as [Readonly<Record<string, unknown>>];
  stream.resume();
  await once(stream, "close");
  return Object.fromEntries(Object.entries(answer));
}
