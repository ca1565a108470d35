import { describe, expect, it } from "@jest/globals";

import {
  BUNDLE_BYTES_MAX,
  BUNDLE_MODULE_BYTES_MAX,
  BUNDLE_PART_BYTES,
  bundleSizeProblem,
  renderBundlePart,
  splitBundle,
} from "./bundle.ts";

const OWNER = { package: "shop", class: "Account" };

describe("bundles", () => {
  it.each([
    [1, [1]],
    [BUNDLE_PART_BYTES, [BUNDLE_PART_BYTES]],
    [BUNDLE_PART_BYTES + 1, [BUNDLE_PART_BYTES, 1]],
  ])("%d bytes are cut into parts that join to the same bytes", (size, want) => {
    const bytes = Buffer.alloc(size, "abcdefg");
    const parts = splitBundle(bytes);
    expect(parts.map(({ length }) => length)).toEqual(want);
    expect(Buffer.concat(parts).equals(bytes)).toBe(true);
  });

  it("the largest bundle has the 18 parts that code.bundle.parts allows", () => {
    expect(splitBundle(new Uint8Array(BUNDLE_BYTES_MAX))).toHaveLength(18);
    expect(bundleSizeProblem(BUNDLE_MODULE_BYTES_MAX, BUNDLE_BYTES_MAX)).toBeUndefined();
    expect(bundleSizeProblem(1, BUNDLE_BYTES_MAX + 1)).toContain("bytes compressed");
    expect(bundleSizeProblem(BUNDLE_MODULE_BYTES_MAX + 1, 1)).toContain("bytes uncompressed");
  });

  it("a full part fits the annotation of client-side apply", () => {
    const base64 = Buffer.alloc(BUNDLE_PART_BYTES).toString("base64");
    const part = renderBundlePart(OWNER, "0".repeat(64), 17, base64);
    expect(JSON.stringify(part).length).toBeLessThan(250 * 1024);
  });

  it("a part's name depends on class and index, not on content", () => {
    const nameOf = (cls: string, index: number, content: string): string =>
      renderBundlePart({ package: "shop", class: cls }, content, index, content).metadata.name;
    expect(nameOf("Account", 0, "a")).toBe(nameOf("Account", 0, "b"));
    expect(nameOf("Account", 0, "a")).not.toBe(nameOf("Account", 1, "a"));
    expect(nameOf("Account", 0, "a")).not.toBe(nameOf("account", 0, "a"));
  });
});
