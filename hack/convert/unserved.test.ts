import { expect, it } from "@jest/globals";

import { convert } from "#api/convert/index.ts";

import { unservedOf } from "./unserved.ts";

it("tells what would leave a converted package Stalled, and what to do", () => {
  const [object] = convert(`name: p\nfunctions: [{name: copy, type: BUILTIN}]\n`).objects;
  if (object === undefined) throw new Error("nothing was converted");
  expect(unservedOf(object)).toEqual([
    expect.stringMatching(/^spec\.functions\[0\]\.name: data pods serve the Builtin/),
  ]);
});
