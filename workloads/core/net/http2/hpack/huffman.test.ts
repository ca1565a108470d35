// Tests the Huffman codes of RFC 7541 appendix B, including those of characters that never occur in
// HTTP.
import { describe, expect, it } from "@jest/globals";

import { decodeHuffman, huffmanBytesMax } from "./huffman.ts";

/** Pads these bits with ones, and decodes them to characters. */
function decodeBits(bits: string): readonly number[] | undefined {
  const padded = bits.padEnd(Math.ceil(bits.length / 8) * 8, "1");
  const source = Uint8Array.from(padded.match(/.{8}/g) ?? [], (byte) => Number.parseInt(byte, 2));
  const target = new Uint8Array(huffmanBytesMax(source.length));
  const length = decodeHuffman(source, 0, source.length, target);
  return length < 0 ? undefined : [...target.subarray(0, length)];
}

const codes: readonly { character: number; code: number; length: number }[] = [
  { character: 0, code: 0x1ff8, length: 13 },
  { character: 1, code: 0x7fffd8, length: 23 },
  { character: 2, code: 0xfffffe2, length: 28 },
  { character: 9, code: 0xffffea, length: 24 },
  { character: 10, code: 0x3ffffffc, length: 30 },
  { character: 13, code: 0x3ffffffd, length: 30 },
  { character: 22, code: 0x3ffffffe, length: 30 },
  { character: 31, code: 0xffffffb, length: 28 },
  { character: 48, code: 0x0, length: 5 },
  { character: 97, code: 0x3, length: 5 },
  { character: 127, code: 0xffffffc, length: 28 },
  { character: 249, code: 0xffffffe, length: 28 },
  { character: 255, code: 0x3ffffee, length: 26 },
];

describe("decodeHuffman", () => {
  it.each(codes)("reads character $character wherever its code begins", (one) => {
    const bits = one.code.toString(2).padStart(one.length, "0");
    for (let before = 0; before < 8; before += 1) {
      const zeros = Array.from({ length: before }, () => 48);
      expect(decodeBits("00000".repeat(before) + bits)).toEqual([...zeros, one.character]);
    }
  });

  it("reads nothing from nothing, and refuses EOS wherever it begins", () => {
    expect(decodeBits("")).toEqual([]);
    for (let before = 0; before < 8; before += 1) {
      expect(decodeBits("00000".repeat(before) + "1".repeat(30))).toBeUndefined();
      expect(decodeBits(`${"00000".repeat(before)}${"1".repeat(30)}00000`)).toBeUndefined();
    }
  });
});
