import { expect, it } from "@jest/globals";

import { utf8Encode } from "#api/base/index.ts";
import type { ResolvedClass } from "#api/oaas/v1alpha1/index.ts";

import { valData } from "./class-state.ts";
import { checkWrite, classStateOf, hiddenAccess, hiddenFrom } from "./index.ts";

const BOOK: ResolvedClass = {
  references: [{ name: "author", class: "Person" }],
  relatedClasses: [
    { name: "Person" },
    { name: "staff.Clerk", ancestors: ["Person"], partitioning: "Explicit" },
  ],
};
const BAG: ResolvedClass = { ...BOOK, stateType: "Collection" };
const CLUB: ResolvedClass = {
  ...BAG,
  references: [{ name: "members", class: "Person", access: "Private" }],
};

function stateOf(cls: ResolvedClass) {
  const state = classStateOf("lib.Book", cls);
  if (state === undefined) throw new Error("the class declares something");
  return state;
}

function check(cls: ResolvedClass, key: string, text: string) {
  const sets = [{ key, value: valData(utf8Encode(text)) }];
  return checkWrite(stateOf(cls), { kind: "mutate", id: "a", sets, deletes: [], create: true });
}

it.each([
  ['"lib.Person/0/a/b"', '"lib.Person/0/a/b"'],
  ['"lib.Person/7/a"', '"lib.Person/0/a"'],
  ['"staff.Clerk/7/a"', '"staff.Clerk/7/a"'],
  ["null", "null"],
])("the reference %s is stored as %s", (given, stored) => {
  const sets = [{ key: "author", value: valData(utf8Encode(stored)) }];
  expect(check(BOOK, "author", given)).toMatchObject({ kind: "ok", write: { sets } });
});

it.each([
  '"lib.Book/0/a"',
  '"Person/0/a"',
  '"lib.Person/0/"',
  '"lib.Person/0/.."',
  '"staff.Clerk/4294967296/a"',
  '["lib.Person/0/a"]',
  "lib.Person/0/a",
  "",
])("the reference %j is refused", (given) => {
  const message = expect.stringContaining("is not a reference to lib.Person or a subclass");
  expect(check(BOOK, "author", given)).toEqual({ kind: "invalid", message });
});

it.each([
  [BOOK, "members/anything", "ok"],
  [BAG, "members/anything", "invalid"],
  [BAG, "members/other.Thing/3/a", "ok"],
  [CLUB, "members/other.Thing/3/a", "invalid"],
  [CLUB, "members/staff.Clerk/3/a", "ok"],
  [CLUB, "members/lib.Person/3/a", "invalid"],
  [CLUB, "members", "ok"],
])("member %#", (cls, key, kind) => {
  expect(check(cls, key, '{"$table":true}').kind).toBe(kind);
});

it("the access of the reference members covers every member", () => {
  const key = "members/lib.Person/0/a";
  expect(hiddenAccess(key, hiddenFrom(stateOf(CLUB), "lib.Person"))).toBe("Private");
  expect(hiddenAccess(key, hiddenFrom(stateOf(CLUB), "lib.Book"))).toBeUndefined();
});
