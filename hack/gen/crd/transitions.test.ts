import { expect, it } from "@jest/globals";

import { growOnlyRules, immutableRules } from "./transitions.ts";

it("a quantity may shrink when its `unless` condition holds", () => {
  const size = { field: "size", mend: "copy it" };
  const [always] = growOnlyRules([size]);
  const [unless] = growOnlyRules([{ ...size, unless: "self.kind == 'a' || self.kind == 'b'" }]);
  expect(unless?.["rule"]).toBe(
    `(self.kind == 'a' || self.kind == 'b') || ${String(always?.["rule"])}`,
  );
});

it("a field with `once` is free until the stored object has that path", () => {
  const [held] = immutableRules([{ field: "spec.a", once: "status.id" }]);
  expect(held?.["rule"]).toBe(
    "!(has(oldSelf.status) && has(oldSelf.status.id)) || self.spec.a == oldSelf.spec.a",
  );
});
