import { describe, expect, it } from "@jest/globals";

import { spaceOf } from "./space.ts";

describe("spaceOf", () => {
  const file = { blocks: 1000, bfree: 400, bavail: 350, bsize: 4096 };

  it.each([
    { name: "root may use every block", isRoot: true, want: 1000 },
    { name: "others leave out what is kept for root", isRoot: false, want: 950 },
  ])("$name", ({ isRoot, want }) => {
    expect(spaceOf(file, isRoot)).toEqual({
      totalBytes: want * 4096,
      availableBytes: 350 * 4096,
    });
  });
});
