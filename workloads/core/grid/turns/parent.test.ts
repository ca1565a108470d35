import { expect, it } from "@jest/globals";

import { withLockName, withoutLockNames } from "../call-metadata/index.ts";
import { isFromTrustedTurn, isNested, parentOf, withoutParent, withParent } from "./parent.ts";

const parent = {
  namespace: "shop",
  cls: "p.A,b=ü",
  partition: 7,
  turn: "t-_",
  age: "01-a",
  isDurable: true,
};
const headers = withParent(withLockName({ tracestate: "vendor=1" }, "secret-name"), parent);

it("a parent survives the loss of the lock names, and does not reveal them", () => {
  const confined = withoutLockNames(headers);
  expect([parentOf(headers), parentOf(confined)]).toEqual([parent, parent]);
  expect(confined["tracestate"]).not.toContain("secret");
  expect(isNested(confined)).toBe(true);
});

it("a parent that an older member has passed on does not count", () => {
  const passed = withLockName(headers, "older");
  expect([parentOf(passed), isNested(passed)]).toEqual([undefined, true]);
});

it.each(["", "t", "t:l:a:1:0:n:%", "t:l:a:1:-1:n:c"])("the parent %j is malformed", (value) => {
  expect(isNested({ tracestate: `oaas-parent=${value}` })).toBe(false);
});

it("neither a call into a protected package nor a client's lock name is trusted", () => {
  const calls = [headers, withoutLockNames(headers), withoutParent(headers)];
  expect(calls.map(isFromTrustedTurn)).toEqual([true, false, false]);
});

it("all parents are removed", () => {
  const tracestate = "oaas-parent=a,vendor=1, oaas-parent=b";
  expect(withoutParent({ tracestate })).toEqual({ tracestate: "vendor=1" });
});
