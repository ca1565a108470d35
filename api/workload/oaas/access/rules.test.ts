import { expect, test } from "@jest/globals";

import { classPrincipal, principalOf } from "./principal.ts";
import { compileRule, ruleProblem } from "./rules.ts";

const alice = principalOf("login", "alice", {
  claims: { groups: ["admins"], verified: true, level: 3, org: { id: "a" }, name: "true" },
});

test.each([
  ["caller.id == object.id", alice, "login:alice", undefined],
  ["caller.id == object.id", alice, "login:bob", "it is false"],
  ["caller.id == object.id", undefined, "", "it needs a credential"],
  ["1 == 1", undefined, "", "it needs a credential"],
  [" true\n", undefined, "", undefined],
  ["", alice, "", "it is not set"],
  ["'admins' in caller.claims.groups", alice, "", undefined],
  ["caller.claims.verified", alice, "", undefined],
  ["caller.claims.name", alice, "", "it is false"],
  ["caller.claims.level >= 3 && caller.claims.org.id == 'a'", alice, "", undefined],
  ["caller.claims.missing != 'x'", alice, "", expect.stringContaining("it failed")],
  ["has(caller.claims.constructor)", alice, "", "it is false"],
  ["caller.namespace == object.namespace", alice, "", "it is false"],
  ["caller.namespace == object.namespace", classPrincipal("prod", "a.B"), "", undefined],
  ["request.function == 'add'", alice, "", undefined],
  ["caller.name == 'x'", alice, "", expect.stringContaining("it is invalid")],
])("rule %j, caller %#", (text, caller, id, want) => {
  const facts = { caller, object: { id, namespace: "prod" }, request: { function: "add" } };
  expect(compileRule(text)(facts)).toEqual(want);
});

test("a rule must be a well-typed condition", () => {
  expect(ruleProblem("caller.id")).toBe("its type is string, not bool");
  expect(ruleProblem("caller.id ==")).toBeDefined();
  expect(ruleProblem("caller.id.startsWith('key:')")).toBeUndefined();
});

test.each([
  ["caller.id.matches('(a+)+$')", "matches() is not available"],
  ["[caller.id].map(a, a + a).size() > 0", "map() is not available"],
  ["cel.bind(a, caller.id + caller.id, a == a)", "bind() is not available"],
  ["{'a': [caller.id.split('').join(caller.id)]}.a[0] == ''", "join() is not available"],
  ["[1, 2].all(a, !([1, 2].exists(b, a == b)))", "exists() is nested"],
  ["(object.id + object.id).split('').all(c, c != '')", "all() must loop over"],
  ["[caller.id + caller.id].all(c, c + c != '')", "all() must loop over"],
  ["caller.claims.groups.all(g, caller.id.split('') != [])", "split() is inside a loop"],
])("%s could stall the gateway and is refused", (text, problem) => {
  expect(ruleProblem(text)).toContain(problem);
});

test.each([
  "caller.claims.groups.exists(g, g in ['a', 'b']) && caller.claims.roles.all(r, r != 'guest')",
  "has(caller.claims.scope) && 'write' in caller.claims.scope.split(' ')",
  "caller.claims.email.lowerAscii().endsWith('@example.com') || caller.claims.x == null",
])("%s is accepted", (text) => {
  expect(ruleProblem(text)).toBeUndefined();
});

test.each([
  ["caller.claims.aud.exists(a, a == 'x')", 200, undefined],
  ["caller.claims['aud'].exists(a, a == 'x' || 1 / 0 == 1 || 1 / 0 == 2)", 1400, "steps"],
  ["caller.claims.aud[0].split('').all(c, c != 'x' && c != 'y')", 1400, undefined],
  ["caller.claims.aud.all(a, size(caller.claims.aud[0]) > 0)", 1400, "steps"],
  ["caller.claims.aud.all(a, a in caller.claims.aud)", 200, undefined],
  ["true || caller.claims.missing.all(c, c == 'x')", 1, undefined],
])("the loops of %s are limited (%d items)", (text, count, problem) => {
  const aud = ["a".repeat(count), ...Array.from({ length: count }, () => "a"), "x"];
  const caller = principalOf("login", "alice", { claims: { aud } });
  const facts = { caller, object: { id: "", namespace: "prod" }, request: { function: "" } };
  expect(compileRule(text)(facts)).toEqual(problem && expect.stringContaining(problem));
});

test.each([
  `["admins", "🚀 launch"].exists(g, g in caller.claims.groups)`,
  "[1e21, 3.0].exists(n, n == caller.claims.level)",
  "'🚀,admins'.split(',') != [] && caller.claims['groups'].all(g, g != '\\U0001F680')",
])("a loop may contain any literal: %s", (text) => {
  const facts = { caller: alice, object: { id: "", namespace: "" }, request: { function: "" } };
  expect([ruleProblem(text), compileRule(text)(facts)]).toEqual([undefined, undefined]);
});

test.each([
  ["caller.claims.name.lowerAscii().endsWith('@bank.com')", "Eve@BANK.com", undefined],
  ["caller.claims.name.lowerAscii().endsWith('@bank.com')", "eve@ban\u212a.com", "it is false"],
  ["caller.claims.name.upperAscii() == 'ADMIN'", "Admin", undefined],
  ["caller.claims.name.upperAscii() == 'ADMIN'", "adm\u0131n", "it is false"],
  ["[1].all(n, caller.claims.name.upperAscii() == 'Éé')", "Éé", undefined],
  ["caller.claims.name.lowerAscii() == '1'", 1, "it failed: lowerAscii() needs a string"],
])("%s changes only ASCII letters of %j", (text, name, want) => {
  const caller = principalOf("login", "eve", { claims: { name } });
  const facts = { caller, object: { id: "", namespace: "" }, request: { function: "" } };
  expect(compileRule(text)(facts)).toBe(want);
});
