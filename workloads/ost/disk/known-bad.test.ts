// Tests which blocks the crash recovery may make valid.
import { expect, it } from "@jest/globals";

import { mismatches, sumOf } from "./blocks.ts";
import { fillerOf, reseal, unverifiedPage } from "./known-bad.ts";
import { BLOCK_BYTES } from "./layout.ts";

const blockOf = (letter: string): Buffer => Buffer.alloc(BLOCK_BYTES, letter);

it("a crash seals torn blocks, and no damaged ones", () => {
  const written = sumOf(blockOf("w"));
  const [unverified = 0n, unknown = 0n] = unverifiedPage(Buffer.alloc(2 * BLOCK_BYTES, "u"), [1]);
  const blocks = [
    { data: blockOf("w"), sum: written },
    { data: blockOf("w").fill("o", 512), sum: written },
    { data: fillerOf(1).fill("w", 0, BLOCK_BYTES - 512), sum: written },
    { data: blockOf("u"), sum: unverified },
    { data: blockOf("u"), sum: unknown },
    { data: blockOf("r"), sum: written },
  ];
  const data = Buffer.concat(blocks.map((one) => one.data));
  const sums = BigUint64Array.from(blocks.map(({ sum }) => sum));
  const damaged = [2, 3, 4, 5];
  expect(reseal(data, sums, (index) => index === 5)).toEqual({ sealed: [1], damaged });
  expect(mismatches(data, sums, 0)).toEqual(damaged);
});
