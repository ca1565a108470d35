import { expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { shortLivedBytes, shortLivedCopy } from "./short-lived.ts";

it("short-lived arrays are zeros, of the length asked for, and share no bytes", async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(5000), { maxLength: 40 }), (lengths) => {
      const arrays = lengths.map(shortLivedBytes);
      expect(arrays.map((bytes) => bytes.byteLength)).toEqual(lengths);
      for (const [at, bytes] of arrays.entries()) {
        expect(bytes.every((byte) => byte === 0)).toBe(true);
        bytes.fill(at + 1);
      }
      for (const [at, bytes] of arrays.entries()) {
        expect(bytes.every((byte) => byte === at + 1)).toBe(true);
      }
    }),
  );
});

it("a short-lived copy does not follow the original", () => {
  const original = Uint8Array.of(1, 2, 3);
  const copy = shortLivedCopy(original.subarray(1));
  original.fill(9);
  expect(copy).toEqual(Uint8Array.of(2, 3));
});
