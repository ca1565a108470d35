import { expect, it } from "@jest/globals";

import { hiddenField } from "./hidden-field.ts";

it("a hidden field belongs to one object, and shows in no copy or listing", () => {
  const [one, other] = [hiddenField<number>(), hiddenField<number>()];
  const object = { count: 1 };
  one.set(object, 1);
  one.set(Object.freeze(object), 2);
  expect([one.get(object), other.get(object), one.get({ ...object })]).toEqual([
    2,
    undefined,
    undefined,
  ]);
  expect(Reflect.ownKeys(object)).toEqual(["count"]);
});
