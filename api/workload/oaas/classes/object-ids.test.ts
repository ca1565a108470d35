import { describe, expect, it } from "@jest/globals";

import { escapeId, parseId, parseIdPrefix, parseReference, unescapeId } from "./object-ids.ts";

const EXACT = ["xY", "A@b/é c", "e\u0301", "50%", "%41", "a\nb", "*", "...", "😀", "é".repeat(80)];

describe("parseId", () => {
  it.each(EXACT)("keeps the Exact id %j", (id) => {
    expect(parseId("Exact", id)).toEqual({ kind: "ok", id });
  });

  it.each([
    ["", "empty"],
    [".", "URL"],
    ["..", "URL"],
    ["a\0b", "NUL"],
    ["a\ud800", "Unicode"],
    ["a".repeat(161), "161 bytes"],
    ["é".repeat(81), "162 bytes"],
  ])("refuses the Exact id %j", (id, cause) => {
    const parsed = parseId("Exact", id);
    expect(parsed.kind === "invalid" && parsed.message).toContain(cause);
  });

  it("converts a Folded id to lower case", () => {
    expect(parseId("Folded", "Note-1")).toEqual({ kind: "ok", id: "note-1" });
  });

  it.each(["", "a@b", "é", "a/b", "a".repeat(161)])("refuses the Folded id %j", (id) => {
    expect(parseId("Folded", id).kind).toBe("invalid");
  });

  it.each(["", ".", ".."])("accepts the prefix %j", (id) => {
    expect(parseIdPrefix("Exact", id)).toEqual({ kind: "ok", id });
  });
});

describe("escapeId", () => {
  it.each(EXACT)("makes %j plain and is reversible", (id) => {
    expect(escapeId(id)).toMatch(/^[A-Za-z0-9._:%-]+$/);
    expect(unescapeId(escapeId(id))).toBe(id);
  });

  it("leaves Folded ids unchanged", () => {
    expect(escapeId("a.b_c:d-1")).toBe("a.b_c:d-1");
  });

  it("has no inverse for malformed text", () => {
    expect(unescapeId("50%")).toBeUndefined();
  });
});

describe("parseReference", () => {
  it.each(EXACT)("takes the rest as the id %j", (id) => {
    expect(parseReference(`shop.Cart/3/${id}`)).toEqual({ cls: "shop.Cart", partition: 3, id });
  });

  it.each(["a", "shop.Cart/a", "shop.Cart/x/a", "shop.Cart/0/", "/0/a"])("refuses %j", (text) => {
    expect(parseReference(text)).toBeUndefined();
  });
});
