import { expect, it } from "@jest/globals";

import { conditions, REASONS } from "#api/meta/index.ts";

import { mirrorFailingCalls } from "./failing-calls.ts";

it("names the calls of a class once, however many sites report them", () => {
  const failing = {
    type: conditions.CALLS_FAILING,
    status: "True",
    reason: REASONS.Retrying,
  } as const;
  const children = ["Cart fails", "Cart fails", "Cart fails", "Order fails"].map((message) => ({
    status: { conditions: [{ ...failing, message }] },
  }));
  expect(mirrorFailingCalls({}, children).conditions).toEqual([
    { ...failing, message: "Cart fails; Order fails" },
  ]);
});
