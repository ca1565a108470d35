import { expect, it } from "@jest/globals";

import { parseRules } from "./parse.ts";

it("reads every field, and an unquoted true as the rule true", () => {
  const sha256 = "1".repeat(64);
  const text = `
classes:
  - name: Cart
    allow: { call: true, read: caller.id == object.id }
    functions: [{ name: refund, allow: "false" }]
apiKeys: [{ name: billing, sha256: ${sha256} }]
origins: ["https://shop.example"]
rateLimit: { perSecond: 5, burst: 9 }
audit: All
`;
  expect(parseRules(text)).toStrictEqual({
    kind: "ok",
    rules: {
      classes: [
        {
          name: "Cart",
          allow: { call: "true", read: "caller.id == object.id" },
          functions: [{ name: "refund", allow: "false" }],
        },
      ],
      apiKeys: [{ name: "billing", sha256 }],
      origins: ["https://shop.example"],
      rateLimit: { perSecond: 5, burst: 9 },
      audit: "All",
    },
  });
});

const withRule = (rule: string): string =>
  `classes:\n  - name: A\n    allow:\n      call: ${rule}\n`;

it.each([
  "!caller.claims.banned && caller.id == object.id",
  '! caller.id.startsWith("x")',
  "!caller.claims.banned",
  "!(caller.claims.a || caller.claims.b)",
  "&& caller.id == object.id",
  "*missing",
  'caller.id == "a #b"',
  "caller.claims.a ? true : false",
  '"admins" in caller.claims.groups',
])("asks for quotes around %s, and then reads it unchanged", (rule) => {
  expect(parseRules(withRule(rule))).toEqual({
    kind: "invalid",
    problems: [expect.stringMatching(/^4: .*put the rule in quotes/)],
  });
  expect(parseRules(withRule(`'${rule}'`))).toMatchObject({
    rules: { classes: [{ allow: { call: rule } }] },
  });
});

it("keeps comments and aliases of rules", () => {
  const rule = 'caller.id == "a"';
  expect(parseRules(`${withRule(`&own ${rule} # it's a`)}      read: *own`)).toMatchObject({
    rules: { classes: [{ allow: { call: rule, read: rule } }] },
  });
});

it.each([
  ["classes: [{ name: A, allow: {}, functions: [{ name: f, allow: ! true }] }]", "as a tag"],
  [withRule(">\n        true // all\n        && false"), '"//" hides the rest'],
  ["classes: [{ name: Cart, allow: { cal: x } }]", "1: classes[0].allow.cal is not a known field"],
  ["classes:\n  - name: Cart\n    allow:", "2: classes[0] needs the field allow"],
  ["classes: [{ name: Cart, allow: true }]", "classes[0].allow must be a map"],
  ["classes: [{ name: A, allow: {}, functions: [{ name: f }] }]", "needs the field allow"],
  ['classes: [{ name: A, allow: { call: "" } }]', "call must be a rule"],
  ["apiKeys: [{ name: a, sha256: oaas_secret }]", "sha256 must be 64 hexadecimal digits"],
  ["origins: [https://shop.example/]", "origins[0] must be an origin"],
  ["rateLimit: { perSecond: 0 }", "is not from 1 to"],
  ["spec: {}", "spec is not a known field"],
  ["- Cart", "the file must be a map"],
  ["audit: All\n---\naudit: All", "3: the file must hold one document"],
  ["audit: All\naudit: All", "2: Map keys must be unique"],
])("refuses %j", (text, problem) => {
  expect(parseRules(text)).toEqual({
    kind: "invalid",
    problems: [expect.stringContaining(problem)],
  });
});
