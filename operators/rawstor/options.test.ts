import { expect, it } from "@jest/globals";

import { parseOptions } from "./options.ts";

const BASE = ["--kubeconfig=kubeconfig", "--ost-image=ost:1"];

it.each([
  [[], { forceDeletePods: true, targetPriorityClass: "system-node-critical" }],
  [["--force-delete-pods=false"], { forceDeletePods: false }],
  [["--target-priority-class=storage"], { targetPriorityClass: "storage" }],
  [["--target-priority-class="], { targetPriorityClass: "" }],
])("the flags %p mean %p", (flags, want) => {
  expect(parseOptions([...BASE, ...flags], {})).toMatchObject(want);
});
