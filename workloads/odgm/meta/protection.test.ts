import { expect, it } from "@jest/globals";

import { isProtected } from "./protection.ts";

it.each([
  ["", false],
  ["{}", false],
  ['{"consistency":"Strong"}', false],
  ['{"allow":{}}', true],
  ['{"allow":{"call":"true"}}', true],
  ['{"allow":', true],
  ["null", true],
  ["[]", true],
])("the class %j is protected: %s", (resolvedClassJson, expected) => {
  expect(isProtected({ resolvedClassJson })).toBe(expected);
});
