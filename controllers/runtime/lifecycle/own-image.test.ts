import { describe, expect, it } from "@jest/globals";

import { imageBeside, requireImageBeside, versionOfImage } from "./own-image.ts";

const DIGEST = `sha256:${"0".repeat(64)}`;

describe("an image beside the operator's own", () => {
  it.each([
    ["registry.example/oaas/operator-oaas:1.2.3", "registry.example/oaas/odgm:1.2.3"],
    ["127.0.0.1:5000/operator-oaas:1", "127.0.0.1:5000/odgm:1"],
    ["127.0.0.1:5000/operator-oaas", "127.0.0.1:5000/odgm"],
    ["operator-oaas:1", "odgm:1"],
    [`r/operator-oaas:1@${DIGEST}`, "r/odgm:1"],
    [`127.0.0.1:5000/operator-oaas@${DIGEST}`, undefined],
  ])("%s -> %s", (own, other) => {
    expect(imageBeside(own, "odgm")).toBe(other);
  });

  it("a digest alone is refused with the flag to set", () => {
    const own = `r/operator-oaas@${DIGEST}`;
    expect(() => requireImageBeside(own, "odgm", "--odgm-image")).toThrow("set --odgm-image=IMAGE");
  });
});

it.each([
  ["r/operator-oaas:1.2.3", "1.2.3"],
  ["r/operator-oaas:v1.2.3-rc.1", "1.2.3-rc.1"],
  ["r/operator-oaas:0a1b2c", undefined],
  ["r:5000/operator-oaas", undefined],
])("the version of %s is %s", (image, version) => {
  expect(versionOfImage(image)).toBe(version);
});
