import { expect, it } from "@jest/globals";

import { growOnlyRules } from "./transitions.ts";

it("a quantity may shrink when its `unless` condition holds", () => {
  const size = { field: "size", mend: "copy it" };
  const [always] = growOnlyRules([size]);
  const [unless] = growOnlyRules([{ ...size, unless: "self.kind == 'a' || self.kind == 'b'" }]);
  expect(unless?.["rule"]).toBe(
    `(self.kind == 'a' || self.kind == 'b') || ${String(always?.["rule"])}`,
  );
});
