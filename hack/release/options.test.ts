import { describe, expect, it } from "@jest/globals";

import { parseRegistry, parseVersion } from "./options.ts";

describe("a version", () => {
  it.each(["1.2.3", "v0.1.0-rc.1"])("%s is one", (text) => expect(parseVersion(text)).toBe(text));

  it.each(["1", "1.2", "1.2.3+build", "01.2.3", ""])("%j is none", (text) => {
    expect(() => parseVersion(text)).toThrow("such as 1.2.3");
  });
});

describe("a registry", () => {
  it.each([
    ["registry.example/team/oaas", "registry.example/team/oaas"],
    ["127.0.0.1:5000/", "127.0.0.1:5000"],
  ])("%s", (text, registry) => expect(parseRegistry(text)).toBe(registry));

  it.each([
    ["https://registry.example/oaas", "without a scheme"],
    ["registry.example/OaaS", '"OaaS" is no folder'],
    ["registry.example//oaas", '"" is no folder'],
    ["", '"" is no host'],
  ])("%j is refused", (text, message) => expect(() => parseRegistry(text)).toThrow(message));
});
