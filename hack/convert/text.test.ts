import { describe, expect, it } from "@jest/globals";

import { decodeText, readText } from "./text.ts";

const TEXT = "name: p\n# ü\n";
const utf16 = (order: "le" | "be"): Buffer => {
  const bytes = Buffer.from(`\ufeff${TEXT}`, "utf16le");
  return order === "le" ? bytes : bytes.swap16();
};

describe("the text of a file", () => {
  it.each([
    ["UTF-8", Buffer.from(TEXT)],
    ["UTF-8 with a mark", Buffer.from(`\ufeff${TEXT}`)],
    ["UTF-16, little end first", utf16("le")],
    ["UTF-16, big end first", utf16("be")],
  ])("%s", (_name, bytes) => {
    expect(decodeText(bytes, "f")).toBe(TEXT);
  });

  it("of another encoding is told", () => {
    expect(() => decodeText(Buffer.from(TEXT, "latin1"), "f")).toThrow(/^f: is not text in UTF-8/);
  });

  it.each([
    ["/there/is/no/file", "there is no such file"],
    [import.meta.dirname, "is a folder: name the files in it"],
  ])("%s cannot be read, which is told in a line", async (file, why) => {
    await expect(readText(file)).rejects.toThrow(`${file}: ${why}`);
  });
});
