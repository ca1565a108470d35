import type { LookupFunction } from "node:net";

import { expect, it, jest } from "@jest/globals";

import { sharedLookup } from "./shared-lookup.ts";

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
