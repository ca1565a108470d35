import { beforeAll, describe, expect, it } from "@jest/globals";

import { HELLO_BYTES_MAX, parseClientHello } from "./client-hello.ts";
import { helloOf } from "./testing/hello.ts";

const NAME = "p8081.cart-256.cart-peers.shop.svc";
const NAMED = { kind: "named", serverName: NAME };

/** Splits a ClientHello into TLS records of this size. */
function inRecords(hello: Buffer, size: number): Buffer {
  const records: Buffer[] = [];
  for (let at = 5; at < hello.length; at += size) {
    const fragment = hello.subarray(at, at + size);
    records.push(Buffer.of(22, 3, 1, fragment.length >> 8, fragment.length & 255), fragment);
  }
  return Buffer.concat(records);
}

let hello: Buffer;

beforeAll(async () => {
  hello = await helloOf(NAME);
});

describe("the first bytes of a connection", () => {
  it.each([100, 512, 16_000])("give the name once records of %d bytes are all there", (size) => {
    const bytes = inRecords(hello, size);
    const early = Array.from(bytes, (_, end) => parseClientHello(bytes.subarray(0, end)).kind);
    expect(new Set(early)).toEqual(new Set(["incomplete"]));
    expect(parseClientHello(bytes)).toEqual(NAMED);
  });

  it("may go on with other records", () => {
    expect(parseClientHello(Buffer.concat([hello, Buffer.of(20, 3, 3, 0, 1, 1)]))).toEqual(NAMED);
  });

  it("give the name in lower case, or none", async () => {
    expect(parseClientHello(await helloOf(NAME.toUpperCase()))).toEqual(NAMED);
    expect(parseClientHello(await helloOf(""))).toEqual({ kind: "nameless" });
  });

  it.each([
    { name: "HTTP", given: Buffer.from("G"), want: "malformed" },
    { name: "another message", given: Buffer.of(22, 3, 1, 0, 4, 2, 0, 0, 0), want: "malformed" },
    { name: "an empty hello", given: Buffer.of(22, 3, 1, 0, 4, 1, 0, 0, 0), want: "malformed" },
    {
      name: "a record beyond the limit",
      given: Buffer.of(22, 3, 1, HELLO_BYTES_MAX >> 8, 0),
      want: "oversized",
    },
  ])("are refused for $name", ({ given, want }) => {
    expect(parseClientHello(given)).toEqual({ kind: want });
  });

  it("are refused for too many records", () => {
    expect(parseClientHello(inRecords(hello, 1))).toEqual({ kind: "oversized" });
  });

  it("never make the parser throw, whichever byte is damaged", () => {
    for (const value of [0, 1, 255]) {
      for (let at = 0; at < hello.length; at += 1) {
        parseClientHello(Buffer.from(hello).fill(value, at, at + 1));
      }
    }
    expect(parseClientHello(Buffer.from(hello).fill(255, 43, 46))).toEqual({ kind: "malformed" });
  });
});
