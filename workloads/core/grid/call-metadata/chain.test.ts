import { expect, it } from "@jest/globals";

import { chainOf, newChain, withChain } from "./chain.ts";
import { lockNames, withLockName, withoutLockNames } from "./lock-names.ts";

it("sorts chains by age, and travels beside other members of tracestate", () => {
  const [old, young] = [newChain(1_999, "b"), newChain(2_000_000_000_000, "a")];
  expect([young, old].sort()).toEqual([old, young]);
  const headers = withChain(withLockName({ tracestate: "x=1" }, "lock"), old);
  expect([chainOf(headers), lockNames(headers)]).toEqual([old, ["lock"]]);
  expect(headers["tracestate"]).toContain("x=1");
  expect(chainOf(withChain(headers, young))).toBe(young);
  expect(chainOf({ tracestate: "oaas-chain=" })).toBeUndefined();
  expect(withoutLockNames(withLockName({ a: "b" }, "lock"))).toEqual({ a: "b" });
  expect(withoutLockNames(withLockName({ tracestate: "x=1" }, "l"))).toEqual({ tracestate: "x=1" });
});
