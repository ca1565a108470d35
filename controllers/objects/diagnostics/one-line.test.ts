import { describe, expect, it } from "@jest/globals";

import { lastWords, oneLine } from "./one-line.ts";

describe("oneLine", () => {
  it.each([
    ["a\n  b\t c ", "a b c"],
    ["\u001b[31mred\u001b[0m \u0007bell", "red bell"],
    ["left\u202eright", "left right"],
    ["<b>markup</b>", "<b>markup</b>"],
    ["first\n[INFO] second", "first [INFO] second"],
  ])("makes text of %j", (given, want) => {
    expect(oneLine(given)).toBe(want);
  });

  it("cuts the end, and no character in two", () => {
    expect(oneLine("abcdefgh", 6)).toBe("abc...");
    expect(oneLine("ab\u{1f600}cdef", 6)).toBe("ab...");
  });
});

describe("lastWords", () => {
  it("keeps the end of a log and leaves out the frames of its stack", () => {
    const log = "started\nTypeError: no port\n    at listen (file:///f.js:3:1)\n\nNode.js v24";
    expect(lastWords(log, 40)).toBe("started TypeError: no port Node.js v24");
    expect(lastWords(log, 13)).toBe("...ode.js v24");
  });

  it("cuts no character in two", () => {
    expect(lastWords("abcdef\u{1f600}xy", 6)).toBe("...xy");
  });
});
