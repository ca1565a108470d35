import { expect, it } from "@jest/globals";
import { Registry } from "prom-client";

import { silentLogger as log } from "#workloads/platform/log/index.ts";

import { ShedCalls } from "./shed-calls.ts";

it("reports an overload from its tenth call until a quiet minute has passed", () => {
  let nowMs = 0;
  const shed = new ShedCalls(new Registry(), { monotonicMs: () => nowMs });
  const after = (ms: number, calls: number): number => {
    nowMs += ms;
    for (let call = 0; call < calls; call += 1) shed.count("shop", "shop.Cart", "add", log);
    return shed.overloaded().length;
  };
  const seen = [after(0, 9), after(59_000, 1), after(59_000, 0), after(1_000, 0), after(0, 9)];
  expect(seen).toEqual([0, 1, 1, 0, 0]);
});
