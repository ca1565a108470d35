import { expect, it } from "@jest/globals";

import { convert } from "#api/convert/index.ts";

import { unservedOf } from "./unserved.ts";

it("tells what would leave a converted package Stalled, and what to do", () => {
  const provision = "{knative: {image: i}}";
  const [object] = convert(`name: p\nfunctions: [{name: f, provision: ${provision}}]\n`).objects;
  if (object === undefined) throw new Error("nothing was converted");
  expect(unservedOf(object)).toEqual([
    expect.stringMatching(/^spec\.functions\[0\]\.provision\.knative: rename it to deployment/),
  ]);
});
