import { describe, expect, it } from "@jest/globals";

import { keysIn } from "./keys.ts";

const [old, next] = ["o".repeat(32), "n".repeat(40)];

describe("keysIn", () => {
  it.each([
    { name: "a binary key with line ends in it", file: Buffer.alloc(32, "\n\x80"), count: 1 },
    { name: "a text with a line end", file: Buffer.from(`${old}\n`), count: 2 },
    { name: "a key that is too short", file: Buffer.from("secret\n"), count: 0 },
  ])("$name", ({ file, count }) => {
    const keys = keysIn(file);
    expect(keys).toHaveLength(count);
    if (count > 0) expect(keys[0]).toEqual(file);
  });

  it("finds both keys while one replaces the other", () => {
    const keys = keysIn(Buffer.from(`${old}\r\n${next}\n`)).map(String);
    expect(keys.slice(1)).toEqual([old, next]);
  });
});
