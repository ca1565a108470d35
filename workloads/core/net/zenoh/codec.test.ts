// Tests the codec with batches captured between a client and a router of Zenoh's own runtime
// (1.10.2), and with property tests of reading and writing.
import { describe, expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { utf8Encode } from "#api/base/index.ts";

import { BatchCutter, withLength } from "./batches.ts";
import { Reader } from "./bytes.ts";
import { encodeMessage, readMessage, type NetworkMessage, type WireKey } from "./network.ts";
import type { ReadTransport, TransportMessage } from "./transport.ts";
import { decodeBatch, encodeTransport } from "./transport.ts";

const bytesOf = (hex: string): Uint8Array =>
  new Uint8Array(Buffer.from(hex.replaceAll(" ", ""), "hex"));
const key = (suffix: string, scope = 0, isSenders = true): WireKey => ({
  scope,
  suffix,
  isSenders,
});

const node = "2896b3b30b8cee75fb7f714aa35c7152";
const router = "482ee07b47bcaa8b145f6a49efb163fc";
const cookie =
  "13058beaedd93aa9b132f489aa76595e70615eb050616ea49a9db18f1f56ff00" +
  "7e84d2beb835a397d1f0c6cf2646124b";

const handshake: readonly { name: string; hex: string; message: ReadTransport }[] = [
  {
    name: "a client's first word",
    hex: `c1 09 f2 ${node} 0a c8ff 81 c205f5c5b2c103 2701`,
    message: {
      kind: "init",
      cookie: undefined,
      version: 9,
      role: "client",
      node: bytesOf(node),
      sequenceBits: 32,
      batchBytesMax: 65_480,
      marksFragments: true,
    },
  },
  {
    name: "the router's answer",
    hex: `e1 09 f0 ${router} 0a 00c0 30 ${cookie} 81 c20ec0d9d0f5a4cd879a50d8d9f7a904 2701`,
    message: {
      kind: "init",
      cookie: bytesOf(cookie),
      version: 9,
      role: "router",
      node: bytesOf(router),
      sequenceBits: 32,
      batchBytesMax: 49_152,
      marksFragments: true,
    },
  },
  {
    name: "the router's consent",
    hex: "e2 0a fdb6a930 4209 010001020304050607",
    message: { kind: "open", cookie: undefined, leaseMs: 10_000, firstSequence: 101_342_077 },
  },
  { name: "the end", hex: "03 00", message: { kind: "close", reason: 0 } },
];

const time = "90ff81d9bec2f0956b 10 482ee07b47bcaa8b145f6a49efb163fc";
const responder = "4312 f0 2896b3b30b8cee75fb7f714aa35c7152 06";

/** `isOurs` is true if this codec encodes the message to the same bytes. */
const messages: readonly {
  name: string;
  hex: string;
  message: NetworkMessage | { readonly kind: "other" };
  isOurs?: true;
}[] = [
  {
    name: "a number for a key",
    hex: "9e 2108 20 01 00 03 742f71",
    message: { kind: "declare", what: "key", id: 1, key: key("t/q") },
    isOurs: true,
  },
  {
    name: "a complete queryable",
    hex: "9e 2108 e4 01 01 03 2f2a2a 2101",
    message: {
      kind: "declare",
      what: "queryable",
      id: 1,
      key: key("/**", 1),
      isComplete: true,
    },
    isOurs: true,
  },
  {
    name: "a subscriber",
    hex: "9e 2108 62 02 02 02 2f2a",
    message: { kind: "declare", what: "subscriber", id: 2, key: key("/*", 2) },
    isOurs: true,
  },
  {
    name: "the end of a queryable, with an empty key",
    hex: "9e 2108 85 01 5f 02 0000",
    message: { kind: "undeclare", what: "queryable", id: 1 },
  },
  {
    name: "the end of a subscriber",
    hex: "9e 2108 03 02",
    message: { kind: "undeclare", what: "subscriber", id: 2 },
    isOurs: true,
  },
  {
    name: "an interest in queryables",
    hex: "f9 01 55 01 2108",
    message: { kind: "other" },
  },
  { name: "the end of declarations", hex: "be 01 2108 1a", message: { kind: "other" } },
  {
    name: "a value with its time",
    hex: `3d 02 04 2f6f6e65 21 ${time} 05 68656c6c6f`,
    message: { kind: "put", key: key("/one", 2, false), payload: utf8Encode("hello") },
  },
  {
    name: "a value with time, encoding and attachment",
    hex: `3d 02 04 2f6f6e65 e1 ${time} 08 43 03 617474 05 68656c6c6f`,
    message: { kind: "put", key: key("/one", 2, false), payload: utf8Encode("hello") },
  },
  {
    name: "a deletion",
    hex: "3d 02 04 2f6f6e65 02",
    message: { kind: "delete", key: key("/one", 2, false) },
  },
  {
    name: "a query with parameters",
    hex: "fc 01 00 05 742f712f61 a10d 26904e 63 03 03 783d31",
    message: {
      kind: "query",
      id: 1,
      key: key("t/q/a"),
      payload: undefined,
      timeoutMs: 10_000,
    },
  },
  {
    name: "a query with a body",
    hex: "fc 02 00 05 742f712f61 a10d 26904e a3 03 43 05 00 626f6479",
    message: {
      kind: "query",
      id: 2,
      key: key("t/q/a"),
      payload: utf8Encode("body"),
      timeoutMs: 10_000,
    },
  },
  {
    name: "a query to all",
    hex: "fc 04 00 04 742f2a2a a10d b401 26904e 23 03",
    message: {
      kind: "query",
      id: 4,
      key: key("t/**"),
      payload: undefined,
      timeoutMs: 10_000,
    },
  },
  {
    name: "a reply",
    hex: `fb 01 00 05 742f712f61 a10d ${responder} 04 01 06 616e73776572`,
    message: { kind: "reply", id: 1, key: key("t/q/a"), payload: utf8Encode("answer") },
  },
  {
    name: "an error reply",
    hex: `fb 03 00 07 742f712f657272 a10d ${responder} 05 10 6f626a656374206e6f7420666f756e64`,
    message: {
      kind: "reply-error",
      id: 3,
      key: key("t/q/err"),
      payload: utf8Encode("object not found"),
    },
  },
  {
    name: "the end of replies",
    hex: "9a 01 210d",
    message: { kind: "reply-final", id: 1 },
    isOurs: true,
  },
];

describe("what Zenoh's runtime says", () => {
  it.each(handshake)("$name", ({ hex, message }) => {
    expect(decodeBatch(bytesOf(hex))).toEqual([message]);
  });

  it.each(messages)("$name", ({ hex, message, isOurs }) => {
    const reader = new Reader(bytesOf(hex));
    expect(readMessage(reader)).toEqual(message);
    expect({ failed: reader.failed, remaining: reader.remaining }).toEqual({
      failed: false,
      remaining: 0,
    });
    if (isOurs === undefined || message.kind === "other") return;
    expect(Buffer.from(encodeMessage(message))).toEqual(Buffer.from(bytesOf(hex)));
  });

  it("two messages in a frame of another priority, and a sign of life behind it", () => {
    const [queryable, end] = ["9e 2108 e4 01 01 03 2f2a2a 2101", "9e 2108 03 02"];
    const batch = decodeBatch(bytesOf(`a5 e9effa49 3100 ${queryable} ${end} 04`));
    expect(batch).toMatchObject([
      { kind: "frame", isReliable: true, messages: [{ id: 1 }, { id: 2 }] },
      { kind: "keep-alive" },
    ]);
  });

  it("the first fragment of a message, which is marked", () => {
    expect(decodeBatch(bytesOf("e6 caa3c62b 02 7d00"))).toMatchObject([
      { kind: "fragment", isFirst: true, hasMore: true, isDropped: false, isReliable: true },
    ]);
  });

  it("an unknown extension is passed over, unless it is mandatory", () => {
    const read = (hex: string) => {
      const reader = new Reader(bytesOf(hex));
      return { message: readMessage(reader), failed: reader.failed };
    };
    expect(read("9a 01 2e05")).toEqual({ message: { kind: "reply-final", id: 1 }, failed: false });
    expect(read("9a 01 3e05").failed).toBe(true);
  });
});

const anyKey = fc.record({
  scope: fc.nat(0xffff),
  suffix: fc.string({ unit: "grapheme", maxLength: 20 }),
  isSenders: fc.boolean(),
});
const anyId = fc.nat(0xffff_ffff);
const anyPayload = fc.uint8Array({ maxLength: 300 });
const anyMessage: fc.Arbitrary<NetworkMessage> = fc.oneof(
  fc.record({
    kind: fc.constant("declare" as const),
    what: fc.constantFrom("subscriber" as const, "queryable" as const),
    id: anyId,
    key: anyKey,
  }),
  fc.record({
    kind: fc.constant("undeclare" as const),
    what: fc.constantFrom("key" as const, "subscriber" as const, "queryable" as const),
    id: anyId,
  }),
  fc.record({ kind: fc.constant("put" as const), key: anyKey, payload: anyPayload }),
  fc.record({ kind: fc.constant("delete" as const), key: anyKey }),
  fc.record({
    kind: fc.constant("query" as const),
    id: anyId,
    key: anyKey,
    payload: fc.option(anyPayload, { nil: undefined }),
    timeoutMs: fc.option(anyId, { nil: undefined }),
  }),
  fc.record({
    kind: fc.constantFrom("reply" as const, "reply-error" as const),
    id: anyId,
    key: anyKey,
    payload: anyPayload,
  }),
  fc.record({ kind: fc.constant("reply-final" as const), id: anyId }),
);
const anyFragment: fc.Arbitrary<TransportMessage> = fc.record({
  kind: fc.constant("fragment" as const),
  isReliable: fc.boolean(),
  sequence: anyId,
  isFirst: fc.boolean(),
  isDropped: fc.boolean(),
  hasMore: fc.boolean(),
  payload: anyPayload,
});

describe("reading and writing", () => {
  it("every message is read as it was written", async () => {
    await fc.assert(
      fc.property(anyMessage, (message) => {
        const reader = new Reader(encodeMessage(message));
        expect(readMessage(reader)).toEqual(message);
        expect(reader.failed || reader.remaining > 0).toBe(false);
      }),
    );
  });

  it("frames hold messages one after the other", async () => {
    await fc.assert(
      fc.property(fc.array(anyMessage, { maxLength: 5 }), anyId, (inside, sequence) => {
        const payload = new Uint8Array(Buffer.concat(inside.map(encodeMessage)));
        const frame = encodeTransport({ kind: "frame", isReliable: true, sequence, payload });
        const read = { kind: "frame", isReliable: true, sequence, messages: inside };
        expect(decodeBatch(frame)).toEqual([read]);
      }),
    );
  });

  it("fragments are read as they were written", async () => {
    await fc.assert(
      fc.property(anyFragment, (fragment) => {
        expect(decodeBatch(encodeTransport(fragment))).toEqual([fragment]);
      }),
    );
  });

  it("a message that was cut off is noticed, and nothing throws", async () => {
    await fc.assert(
      fc.property(anyMessage, fc.double({ min: 0, max: 0.999, noNaN: true }), (message, share) => {
        const bytes = encodeMessage(message);
        const reader = new Reader(bytes.subarray(0, Math.floor(bytes.byteLength * share)));
        readMessage(reader);
        expect(reader.failed).toBe(true);
      }),
    );
  });

  it("arbitrary bytes are read to their end or refused", async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
        decodeBatch(bytes);
      }),
      { numRuns: 2000 },
    );
  });

  it("a stream is cut into its batches, wherever its chunks are split", async () => {
    await fc.assert(
      fc.property(fc.array(anyPayload), fc.integer({ min: 1, max: 50 }), (batches, step) => {
        const stream = Buffer.concat(batches.map(withLength));
        const cutter = new BatchCutter();
        const cut: Uint8Array[] = [];
        for (let at = 0; at < stream.byteLength; at += step) {
          cut.push(...cutter.push(stream.subarray(at, at + step)));
        }
        expect(cut.map((batch) => Buffer.from(batch))).toEqual(
          batches.map((batch) => Buffer.from(batch)),
        );
      }),
    );
  });
});
