import { expect, test } from "@jest/globals";

import { encodePrincipal, parsePrincipal, principalOf } from "./principal.ts";

test("any text travels as a valid header value and comes back unchanged", () => {
  const principal = principalOf("login", 'zo\u00eb|\r\n"\u{1F600}\u007f', { claims: { a: [1] } });
  const text = encodePrincipal(principal);
  expect(text).toMatch(/^[ -~]+$/);
  expect(parsePrincipal(text)).toEqual({ kind: "ok", principal });
});

test("an anonymous caller has a header, too", () => {
  expect(parsePrincipal(encodePrincipal(undefined))).toEqual({ kind: "ok", principal: undefined });
});

test("the id follows from issuer and subject", () => {
  const text = JSON.stringify({ ...principalOf("login", "bob"), id: "login:alice" });
  expect(parsePrincipal(text)).toMatchObject({ principal: { id: "login:bob" } });
});

test.each([
  ["", "is not JSON"],
  ["[]", "needs an issuer"],
  ['{"issuer":"a","subject":""}', "needs an issuer"],
  ['{"issuer":"a","subject":"b","namespace":"","claims":[]}', "needs a namespace and claims"],
  [" ".repeat(7000), "exceeds 6144 bytes"],
])("malformed value %#", (text, problem) => {
  expect(parsePrincipal(text)).toEqual({
    kind: "invalid",
    problem: expect.stringContaining(problem),
  });
});
