// Tests that the decoder refuses bad input safely, and decodes the output of the encoders.
import { describe, expect, it } from "@jest/globals";
import * as fc from "fast-check";

import type { DecodedBlock, FieldList } from "./index.ts";
import { encodeFields, HpackDecoder, HpackEncoder } from "./index.ts";

const bytesOf = (hex: string): Uint8Array => Buffer.from(hex.replaceAll(" ", ""), "hex");
const hexOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");
const newDecoder = (listBytesMax = 65_536, tableBytesMax = 4096): HpackDecoder =>
  new HpackDecoder({ tableBytesMax, listBytesMax });
const decodeHex = (hex: string): DecodedBlock => newDecoder().decode(bytesOf(hex));

describe("HpackDecoder refuses", () => {
  it.each([
    { name: "field 0", hex: "80", problem: "no field has number 0" },
    { name: "a number after the last field", hex: "be", problem: "no field has number 62" },
    { name: "such a number for a name", hex: "7e 01 61", problem: "no field has number 62" },
    { name: "an integer that does not end", hex: "ff", problem: "ends within an integer" },
    { name: "an integer too large", hex: "ff ff ff ff ff 0f", problem: "an integer is too large" },
    { name: "an integer of many zeros", hex: "ff 80 80 80 80 00", problem: "integer is too large" },
    { name: "a text that is cut off", hex: "00 02 61", problem: "ends within a text" },
    { name: "a literal without its value", hex: "00 01 61", problem: "ends within a text" },
    { name: "a literal without its name", hex: "40", problem: "ends within a text" },
    { name: "a size over the limit", hex: "3f e2 1f", problem: "table size over the limit" },
    { name: "a size after a field", hex: "82 20", problem: "table size update after a field" },
    { name: "EOS", hex: "04 84 ff ff ff ff", problem: "bad Huffman code" },
    { name: "EOS and more", hex: "04 85 ff ff ff fc 00", problem: "bad Huffman code" },
    { name: "padding of a whole byte", hex: "04 82 1f ff", problem: "bad Huffman code" },
    { name: "padding that is not ones", hex: "04 81 18", problem: "bad Huffman code" },
  ])("$name", ({ hex, problem }) => {
    expect(decodeHex(hex)).toEqual({
      kind: "compression",
      problem: expect.stringContaining(problem),
    });
  });
});

describe("HpackDecoder", () => {
  it("reads a block to its end when the list is too large, and goes on", () => {
    // Two fields of 34 bytes each, both kept in the table.
    const block = bytesOf("40 01 61 01 62 40 01 63 01 64");
    const decoder = newDecoder(67);
    expect(decoder.decode(block)).toEqual({ kind: "too-large" });
    expect(decoder.decode(bytesOf("be"))).toEqual({ kind: "fields", fields: ["c", "d"] });
    expect(decoder.decode(bytesOf("bf"))).toEqual({ kind: "fields", fields: ["a", "b"] });
    expect(newDecoder(68).decode(block).kind).toBe("fields");
  });

  it("takes the table size that it announced, several at the beginning of a block", () => {
    expect(decodeHex("20 3f e1 1f 82")).toEqual({ kind: "fields", fields: [":method", "GET"] });
  });

  it("empties the table for a field that is larger than it", () => {
    const decoder = newDecoder();
    // 34 bytes are allowed: the first field fits, the second does not.
    expect(decoder.decode(bytesOf("3f 03 40 01 61 01 62")).kind).toBe("fields");
    expect(decoder.decode(bytesOf("be")).kind).toBe("fields");
    expect(decoder.decode(bytesOf("40 01 61 02 62 62")).kind).toBe("fields");
    expect(decoder.decode(bytesOf("be")).kind).toBe("compression");
  });

  it("never throws, whatever it is given", async () => {
    await fc.assert(
      fc.property(fc.array(fc.uint8Array({ maxLength: 60 }), { maxLength: 5 }), (blocks) => {
        const decoder = newDecoder(200);
        for (const block of blocks) {
          expect(["fields", "too-large", "compression"]).toContain(decoder.decode(block).kind);
        }
      }),
      { numRuns: 2000 },
    );
  });
});

/** Mixes a few recurring names and values with arbitrary ones. */
const text = fc.oneof(
  fc.constantFrom(":path", "/", "cookie", "authorization", "te", "trailers", "x-a", "x-b", ""),
  fc.uint8Array({ maxLength: 200 }).map((bytes) => Buffer.from(bytes).toString("latin1")),
);
const fieldList: fc.Arbitrary<FieldList> = fc
  .array(fc.tuple(text, text), { maxLength: 12 })
  .map((pairs) => pairs.flat());

describe("encodeFields", () => {
  it("writes what the decoder reads, on any connection any number of times", async () => {
    await fc.assert(
      fc.property(fieldList, (fields) => {
        const block = encodeFields(fields);
        const decoder = newDecoder();
        expect(decoder.decode(block)).toEqual({ kind: "fields", fields });
        expect(decoder.decode(block)).toEqual({ kind: "fields", fields });
        expect(decoder.decode(Uint8Array.of(0xbe)).kind).toBe("compression");
      }),
    );
  });

  it.each([
    { name: "a field of the static table", fields: [":status", "200"], hex: "88" },
    { name: "a name of it", fields: [":status", "201"], hex: "08 03 323031" },
    { name: "a name with a number over 14", fields: ["content-type", "a"], hex: "0f10 01 61" },
    { name: "an unknown name", fields: ["a", "b"], hex: "00 01 61 01 62" },
    { name: "secrets", fields: ["authorization", "", "cookie", "a"], hex: "1f08 00 1f11 01 61" },
    { name: "what latin1 does not have", fields: ["a", "\u010a"], hex: "00 01 61 01 3f" },
  ])("writes $name", ({ fields, hex }) => {
    expect(hexOf(encodeFields(fields))).toBe(hex.replaceAll(" ", ""));
  });
});

describe("HpackEncoder", () => {
  it("writes what the decoder reads, while the peer changes the table's size", async () => {
    const steps = fc.array(
      fc.record({
        sizes: fc.array(fc.integer({ min: 0, max: 5000 }), { maxLength: 3 }),
        fieldList,
      }),
      { maxLength: 12 },
    );
    await fc.assert(
      fc.property(steps, (blocks) => {
        const encoder = new HpackEncoder({ volatile: new Set(["x-a", "cookie"]) });
        const decoder = newDecoder();
        for (const { sizes, fieldList: fields } of blocks) {
          for (const size of sizes) encoder.setPeerTableSize(size);
          expect(decoder.decode(encoder.encode(fields))).toEqual({ kind: "fields", fields });
        }
      }),
      { numRuns: 500 },
    );
  });

  it("says again in one byte what is not volatile", () => {
    const encoder = new HpackEncoder({ volatile: new Set(["grpc-timeout"]) });
    const fields = [":path", "/a", "te", "trailers", "grpc-timeout", "1S"];
    const timeout = `000c${hexOf(Buffer.from("grpc-timeout"))}023153`;
    encoder.encode(fields);
    expect(hexOf(encoder.encode(fields))).toBe(`bfbe${timeout}`);
  });

  it("tells the smallest and the last size before the next block (section 4.2)", () => {
    const encoder = new HpackEncoder({ volatile: new Set() });
    encoder.encode(["a", "b"]);
    for (const size of [100, 0, 40]) encoder.setPeerTableSize(size);
    expect(hexOf(encoder.encode(["a", "b"]))).toBe("203f094001610162");
    expect(hexOf(encoder.encode(["a", "b"]))).toBe("be");
    encoder.setPeerTableSize(100_000);
    expect(hexOf(encoder.encode([]))).toBe("3fe11f");
  });
});
