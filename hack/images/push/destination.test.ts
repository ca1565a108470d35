import { describe, expect, it } from "@jest/globals";

import { checkTag, parseDestination } from "./destination.ts";

describe("parseDestination", () => {
  it.each([
    ["registry.example.com/team/oaas", "registry.example.com"],
    ["localhost:5000/oaas", "localhost:5000"],
    ["[::1]:5000/oaas", "[::1]:5000"],
    ["localhost:5000/", "localhost:5000"],
    ["registry.example.com/a__b/c-d.e/", "registry.example.com"],
  ])("reads %s", (text, registry) => {
    expect(parseDestination(text)).toEqual({ registry, prefix: text.replace(/\/$/, "") });
  });

  it.each([
    ["https://registry.example.com/oaas", "leave out the scheme https://"],
    ["docker://registry.example.com/oaas", "leave out the scheme docker://"],
    ["registry.example.com/oaas:v1", "leave out the tag :v1; it is given with --tag"],
    ["registry.example.com/oaas@sha256:00", "leave out the digest"],
    ["oaas", "it must begin with the registry's host name"],
    ["oaas:v1", "it must begin with the registry's host name"],
    ["team/oaas", "it must begin with the registry's host name"],
    ["-registry.example.com/oaas", "it must begin with the registry's host name"],
    ["registry.example.com/Team/oaas", '"Team": a prefix has small letters'],
    ["registry.example.com//oaas", '"": a prefix has small letters'],
    ["", "it must begin with the registry's host name"],
  ])("refuses %j", (text, why) => {
    expect(() => parseDestination(text)).toThrow(`${JSON.stringify(text)}: ${why}`);
  });
});

describe("checkTag", () => {
  it.each(["v1.2.3", "1", "_x", "a".repeat(128)])("takes %s", (tag) => {
    expect(() => checkTag(tag)).not.toThrow();
  });

  it.each(["", ".1", "-1", "v1+build", "a b", "a".repeat(129)])("refuses %j", (tag) => {
    expect(() => checkTag(tag)).toThrow(`--tag ${JSON.stringify(tag)}`);
  });
});
