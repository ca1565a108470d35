import { describe, expect, it } from "@jest/globals";

import { xxh128Direct, xxh3Blocks, xxh3Direct } from "./blocks.ts";
import { xxh128Text, xxh3 } from "./index.ts";

// The vectors of the published protocol.
const vectors: readonly { name: string; given: Uint8Array; want: bigint }[] = [
  { name: "nothing", given: new Uint8Array(0), want: 0x2d06800538d394c2n },
  { name: "abcd", given: Buffer.from("abcd"), want: 0x6497a96f53a89890n },
  { name: "ping", given: Buffer.from("ping"), want: 0x03400e82594d193an },
  { name: "4096 zero bytes", given: new Uint8Array(4096), want: 0x93d76fe148c689ban },
];

describe("xxh3", () => {
  it.each(vectors)("of $name", ({ given, want }) => {
    expect([xxh3(given), xxh3Direct(given)]).toEqual([want, want]);
  });

  it("reads only the view it is given", () => {
    expect(xxh3(Buffer.from("xxpingxx").subarray(2, 6))).toBe(0x03400e82594d193an);
  });
});

it("xxh128Direct gives the addon's digits, also where a half begins with zeros", () => {
  const inputs = Array.from({ length: 5_000 }, (_, at) => Buffer.from(`${at}`.repeat(at % 90)));
  const want = inputs.map((data) => xxh128Text(data, "hex"));
  expect(want.filter((text) => /^(?:.{16})?000/.test(text))).not.toEqual([]);
  expect(inputs.map(xxh128Direct)).toEqual(want);
});

describe("xxh3Blocks", () => {
  it.each([0, 1, 4096, 3 * 4096 + 5, 8 << 20])(
    "agrees with xxh3 on a view of %d bytes",
    (length) => {
      const words = new Uint32Array(3 << 20).map((_, index) => index);
      const data = new Uint8Array(words.buffer, 3, length);
      const found: bigint[] = [];
      xxh3Blocks(data, 4096, (hash, index) => (found[index] = hash));
      const want = Array.from({ length: Math.ceil(length / 4096) }, (_, index) =>
        xxh3(data.subarray(index * 4096, (index + 1) * 4096)),
      );
      expect(found).toEqual(want);
      expect(xxh3Direct(data)).toBe(xxh3(data));
    },
  );
});
