import { describe, expect, it } from "@jest/globals";

import { cutText, cutUtf8, utf8Decode, utf8Encode } from "./utf8.ts";

describe("utf8", () => {
  it("round-trips text outside the basic plane", () => {
    expect(utf8Decode(utf8Encode("aé\u{1f600}"))).toBe("aé\u{1f600}");
  });

  it.each([0, 63, 64, 65, 66])("encodes text of %i characters as the platform does", (length) => {
    const ascii = "a".repeat(length);
    for (const text of [ascii, `${ascii}\u007f`, `${ascii}\u0080`, `${ascii}\ud800`]) {
      expect(Buffer.from(utf8Encode(text))).toEqual(Buffer.from(text));
    }
  });

  it("refuses bytes that are not UTF-8", () => {
    expect(utf8Decode(new Uint8Array([0xff, 0xfe]))).toBeUndefined();
  });

  it.each([
    ["abc", 3, "abc"],
    ["abcd", 3, "abc"],
    ["aéé", 4, "aé"],
    ["\u{1f600}", 3, ""],
  ])("is cut to bytes without half a character: %s to %i", (text, bytes, want) => {
    expect(cutUtf8(text, bytes)).toBe(want);
  });

  it("is cut to a length without half a character", () => {
    expect(cutText("a\u{1f600}b", 2)).toBe("a");
    expect(cutText("a\u{1f600}b", 3)).toBe("a\u{1f600}");
    expect(cutText("ab", 3)).toBe("ab");
  });
});
