// The examples of RFC 7541 appendix C, byte for byte as they are there.
import { describe, expect, it } from "@jest/globals";

import { HpackDecoder, type FieldList } from "./index.ts";

const bytesOf = (hex: string): Uint8Array => Buffer.from(hex.replaceAll(/\s/g, ""), "hex");

interface Step {
  readonly hex: string;
  readonly fields: FieldList;
  /** The dynamic table afterwards, newest first. */
  readonly table: FieldList;
}

/**
 * Decodes the blocks on one connection, and reads the dynamic table through its indexes, which
 * start at 62.
 */
function check(steps: readonly Step[], before = ""): void {
  const decoder = new HpackDecoder({ tableBytesMax: 4096, listBytesMax: 65_536 });
  if (before !== "") expect(decoder.decode(bytesOf(before)).kind).toBe("fields");
  for (const { hex, fields, table } of steps) {
    expect(decoder.decode(bytesOf(hex))).toEqual({ kind: "fields", fields });
    const numbers = Uint8Array.from({ length: table.length / 2 }, (_, at) => 0x80 | (62 + at));
    expect(decoder.decode(numbers)).toEqual({ kind: "fields", fields: table });
  }
  // The index after the last table entry must be invalid.
  const next = 0x80 | (62 + (steps.at(-1)?.table.length ?? 0) / 2);
  expect(decoder.decode(Uint8Array.of(next)).kind).toBe("compression");
}

const authority = [":authority", "www.example.com"];
const noCache = ["cache-control", "no-cache"];
const custom = ["custom-key", "custom-value"];
const get = [":method", "GET"];

const requests: readonly Omit<Step, "hex">[] = [
  { fields: [...get, ":scheme", "http", ":path", "/", ...authority], table: authority },
  {
    fields: [...get, ":scheme", "http", ":path", "/", ...authority, ...noCache],
    table: [...noCache, ...authority],
  },
  {
    fields: [...get, ":scheme", "https", ":path", "/index.html", ...authority, ...custom],
    table: [...custom, ...noCache, ...authority],
  },
];

const found = [":status", "302"];
const moved = [":status", "307"];
const isPrivate = ["cache-control", "private"];
const date = ["date", "Mon, 21 Oct 2013 20:13:21 GMT"];
const later = ["date", "Mon, 21 Oct 2013 20:13:22 GMT"];
const location = ["location", "https://www.example.com"];
const gzip = ["content-encoding", "gzip"];
const cookie = ["set-cookie", "foo=ASDJKHQKBZXOQWEOPIUAXQWEOIU; max-age=3600; version=1"];

const responses: readonly Omit<Step, "hex">[] = [
  {
    fields: [...found, ...isPrivate, ...date, ...location],
    table: [...location, ...date, ...isPrivate, ...found],
  },
  {
    fields: [...moved, ...isPrivate, ...date, ...location],
    table: [...moved, ...location, ...date, ...isPrivate],
  },
  {
    fields: [":status", "200", ...isPrivate, ...later, ...location, ...gzip, ...cookie],
    table: [...cookie, ...gzip, ...later],
  },
];

const withHex = (steps: readonly Omit<Step, "hex">[], hexes: readonly string[]): Step[] =>
  steps.map((step, at) => ({ ...step, hex: hexes[at] ?? "" }));

/**
 * A block with only a table size update, because the RFC's responses assume a table of 256 bytes.
 */
const SIZE_256 = "3f e1 01";

describe("RFC 7541 appendix C", () => {
  it.each([
    {
      name: "C.2.1 a literal with indexing",
      hex: "400a 6375 7374 6f6d 2d6b 6579 0d63 7573 746f 6d2d 6865 6164 6572",
      fields: ["custom-key", "custom-header"],
      table: ["custom-key", "custom-header"],
    },
    {
      name: "C.2.2 a literal without indexing",
      hex: "040c 2f73 616d 706c 652f 7061 7468",
      fields: [":path", "/sample/path"],
      table: [],
    },
    {
      name: "C.2.3 a literal that is never indexed",
      hex: "1008 7061 7373 776f 7264 0673 6563 7265 74",
      fields: ["password", "secret"],
      table: [],
    },
    { name: "C.2.4 an indexed field", hex: "82", fields: get, table: [] },
  ])("$name", (step) => {
    check([step]);
  });

  it("C.3 requests without Huffman code", () => {
    check(
      withHex(requests, [
        "8286 8441 0f77 7777 2e65 7861 6d70 6c65 2e63 6f6d",
        "8286 84be 5808 6e6f 2d63 6163 6865",
        "8287 85bf 400a 6375 7374 6f6d 2d6b 6579 0c63 7573 746f 6d2d 7661 6c75 65",
      ]),
    );
  });

  it("C.4 requests with Huffman code", () => {
    check(
      withHex(requests, [
        "8286 8441 8cf1 e3c2 e5f2 3a6b a0ab 90f4 ff",
        "8286 84be 5886 a8eb 1064 9cbf",
        "8287 85bf 4088 25a8 49e9 5ba9 7d7f 8925 a849 e95b b8e8 b4bf",
      ]),
    );
  });

  it("C.5 responses without Huffman code, with evictions", () => {
    check(
      withHex(responses, [
        `4803 3330 3258 0770 7269 7661 7465 611d 4d6f 6e2c 2032 3120 4f63 7420 3230 3133
         2032 303a 3133 3a32 3120 474d 546e 1768 7474 7073 3a2f 2f77 7777 2e65 7861 6d70
         6c65 2e63 6f6d`,
        "4803 3330 37c1 c0bf",
        `88c1 611d 4d6f 6e2c 2032 3120 4f63 7420 3230 3133 2032 303a 3133 3a32 3220 474d
         54c0 5a04 677a 6970 7738 666f 6f3d 4153 444a 4b48 514b 425a 584f 5157 454f 5049
         5541 5851 5745 4f49 553b 206d 6178 2d61 6765 3d33 3630 303b 2076 6572 7369 6f6e
         3d31`,
      ]),
      SIZE_256,
    );
  });

  it("C.6 responses with Huffman code, with evictions", () => {
    check(
      withHex(responses, [
        `4882 6402 5885 aec3 771a 4b61 96d0 7abe 9410 54d4 44a8 2005 9504 0b81 66e0 82a6
         2d1b ff6e 919d 29ad 1718 63c7 8f0b 97c8 e9ae 82ae 43d3`,
        "4883 640e ffc1 c0bf",
        `88c1 6196 d07a be94 1054 d444 a820 0595 040b 8166 e084 a62d 1bff c05a 839b d9ab
         77ad 94e7 821d d7f2 e6c7 b335 dfdf cd5b 3960 d5af 2708 7f36 72c1 ab27 0fb5 291f
         9587 3160 65c0 03ed 4ee5 b106 3d50 07`,
      ]),
      SIZE_256,
    );
  });
});
