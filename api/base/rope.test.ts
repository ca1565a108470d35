import { describe, expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { copyTo, joined, References, ropeBytes } from "./rope.ts";

describe("a rope", () => {
  it("is the bytes of its arrays, one behind the other", () => {
    const rope = [Uint8Array.of(1, 2), new Uint8Array(0), Uint8Array.of(3)];
    expect(ropeBytes(rope)).toBe(3);
    expect(joined(rope)).toEqual(Uint8Array.of(1, 2, 3));
    const target = new Uint8Array(5);
    expect(copyTo(target, 1, rope)).toBe(4);
    expect(target).toEqual(Uint8Array.of(0, 1, 2, 3, 0));
  });

  it("of one array is that array", () => {
    const only = Uint8Array.of(1);
    expect(joined([only])).toBe(only);
    expect(joined(only)).toBe(only);
    expect(joined([])).toEqual(new Uint8Array(0));
  });
});

it("large values stand where they were written, and are not copied", async () => {
  const sizes = fc.array(fc.constantFrom(0, 1, 100, 4096, 5000), { maxLength: 8 });
  await fc.assert(
    fc.property(sizes, (list) => {
      const values = list.map((size, at) => new Uint8Array(size).fill(at + 1));
      const small = values.filter((value) => !References.isLarge(value));
      const references = new References();
      let at = 0;
      for (const value of values) {
        if (References.isLarge(value)) references.add(at, value);
        else at += value.byteLength;
      }
      const rope = references.among(joined(small));
      expect(Buffer.compare(joined(rope), joined(values))).toBe(0);
      for (const value of values) if (References.isLarge(value)) expect(rope).toContain(value);
    }),
  );
});
