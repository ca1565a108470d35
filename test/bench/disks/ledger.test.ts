import { expect, it } from "@jest/globals";

import { acceptedVersionOf, contentOf } from "./ledger.ts";

const expected = { oldest: new Map([[7, 3]]), newest: 5 };

it.each([
  ["the acknowledged write", 7, contentOf(7, 3), 3],
  ["a write that was in flight", 7, contentOf(7, 5), 5],
  ["zeros in a block without an acknowledged write", 8, contentOf(8, 0), 0],
  ["an overwritten version", 7, contentOf(7, 2), undefined],
  ["zeros in place of a write", 7, contentOf(7, 0), undefined],
  ["a write after the snapshot", 7, contentOf(7, 6), undefined],
  ["the content of another block", 7, contentOf(8, 3), undefined],
  ["a torn block", 7, contentOf(7, 3).fill(0, 2048), undefined],
  ["a short read", 7, contentOf(7, 3).subarray(0, 2), undefined],
])("judges %s", (_name, block, bytes, want) => {
  expect(acceptedVersionOf(block, bytes, expected)).toBe(want);
});
