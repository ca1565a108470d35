import { expect, test } from "@jest/globals";

import { roomFor } from "./lmdb.ts";

test("a write needs room for pages of the system's size, which is 64 KiB on some", () => {
  const writes = [{ key: new Uint8Array(10), sealed: new Uint8Array(90) }];
  const large = roomFor(writes, 65_536) - roomFor(writes, 4_096);
  expect(large).toBe(2 * (65_536 - 4_096));
});
