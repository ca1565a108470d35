import type { LookupFunction } from "node:net";

import { expect, it, jest } from "@jest/globals";

import { isolatingTimeouts, sharedLookup } from "./shared-lookup.ts";

it.each([
  [null, "10.0.0.1"],
  [new Error("not found"), ""],
])("a burst of connections shares one lookup, and the next one asks anew (%#)", (error, ip) => {
  const dns = jest.fn<LookupFunction>();
  const heard = jest.fn();
  const lookup = sharedLookup(dns);
  for (let i = 0; i < 1_000; i += 1) lookup("a", {}, heard);
  lookup("b", {}, heard);
  lookup("a", { family: 6 }, heard);
  expect(dns).toHaveBeenCalledTimes(3);
  dns.mock.calls[0]?.[2](error, ip, 4);
  expect(heard).toHaveBeenCalledTimes(1_000);
  expect(heard).toHaveBeenLastCalledWith(error, ip, 4);
  lookup("a", {}, heard);
  expect(dns).toHaveBeenCalledTimes(4);
});

it("names that have timed out take turns until they answer, and delay no other name", () => {
  const running = new Map<string, Parameters<LookupFunction>[2]>();
  const lookup = isolatingTimeouts((name, _options, callback) => running.set(name, callback));
  const heard = jest.fn();
  const ask = (...names: readonly string[]): void => {
    for (const name of names) lookup(name, {}, heard);
  };
  const answer = (name: string, code?: string): void => {
    const callback = running.get(name);
    running.delete(name);
    callback?.(code === undefined ? null : Object.assign(new Error(code), { code }), "");
  };
  ask("a", "b", "unknown");
  answer("a", "EAI_AGAIN");
  answer("b", "EAI_AGAIN");
  answer("unknown", "ENOTFOUND");
  ask("a", "b", "unknown");
  expect([...running.keys()]).toEqual(["a", "unknown"]);
  answer("unknown");
  answer("a");
  ask("a");
  expect([...running.keys()]).toEqual(["b", "a"]);
  expect(heard).toHaveBeenCalledTimes(5);
});
