import { expect, it } from "@jest/globals";

import { largestVolumeBytes } from "./stripe-capacity.ts";
import {
  piecesOf,
  stripeBytesOf,
  stripeCountsOf,
  stripeIdOf,
  volumeBytesOf,
} from "./volume-stripes.ts";

const ID = "0195f6c2-7a1e-7c3d-9b40-5e2f10a4c6d8";
const layout = { count: 3, chunkBytes: 4 };
const indexes = [0, 1, 2];

/** STRIPE:OFFSET of each byte of a range. */
function placesOf(from: number, to: number): readonly string[] {
  const found: string[] = [];
  for (const { stripe, offset, lengthBytes, start } of piecesOf(layout, from, to - from)) {
    for (let at = 0; at < lengthBytes; at++) found[start + at] = `${stripe}:${offset + at}`;
  }
  return found;
}

// Objects on the targets carry these ids, so they must never change.
it("the ids of stripes are fixed", () => {
  expect(indexes.map((index) => stripeIdOf(ID, index))).toEqual([
    ID,
    "4691be1a-e5db-84d0-8311-34dfc4333297",
    "8b3423e8-2750-8a54-8bb3-566e52274849",
  ]);
});

it("pieces put every byte where dealing out the chunks one by one puts it", () => {
  const lengths = [0, 0, 0];
  const dealt = Array.from({ length: 40 }, (_, byte) => {
    const stripe = Math.floor(byte / 4) % 3;
    lengths[stripe] = (lengths[stripe] ?? 0) + 1;
    expect(indexes.map((index) => stripeBytesOf(layout, byte + 1, index))).toEqual(lengths);
    expect(volumeBytesOf(layout, lengths)).toBe(byte + 1);
    return `${stripe}:${(lengths[stripe] ?? 0) - 1}`;
  });
  for (let from = 0; from <= 40; from++) {
    for (let to = from; to <= 40; to++) {
      expect(placesOf(from, to)).toEqual(dealt.slice(from, to));
    }
  }
});

it.each([
  { sizes: [12, 8, 4], want: 20 },
  { sizes: [4, 12, 12], want: 12 },
  { sizes: [12, 6, 12], want: 18 },
])("stripes of $sizes make a volume of $want, without a gap", ({ sizes, want }) => {
  expect(volumeBytesOf(layout, sizes)).toBe(want);
});

it.each([
  { sizeBytes: 400, targets: 0, targetCount: 6, want: [6, 7, 8] },
  { sizeBytes: 400, targets: 0, targetCount: 20, want: [8] },
  { sizeBytes: 400, targets: 12, targetCount: 3, want: [12] },
  { sizeBytes: 9, targets: 12, targetCount: 20, want: [3] },
  { sizeBytes: 3, targets: 0, targetCount: 20, want: [1] },
])("$sizeBytes bytes, $targets of $targetCount targets: $want stripes", ({ want, ...volume }) => {
  expect(stripeCountsOf({ ...volume, chunkBytes: 4 })).toEqual(want);
});

it.each([
  {
    domains: [
      [32, 32],
      [32, 32],
      [32, 32],
    ],
    targets: 0,
    want: 96,
  },
  {
    domains: [
      [32, 32],
      [32, 32],
      [32, 32],
    ],
    targets: 2,
    want: 64,
  },
  { domains: [[400, 400], [16]], targets: 4, want: 16 },
  { domains: [[400], [9]], targets: 8, want: 8 },
  { domains: [[400], [3]], targets: 8, want: 3 },
  { domains: [[400, 400]], targets: 0, want: 0 },
])("two copies on $domains in $targets stripes hold $want", ({ domains, targets, want }) => {
  const policy = { chunkBytes: 4, targets, copies: 2, failureDomain: "Host" };
  expect(largestVolumeBytes(domains, policy)).toBe(want);
});
