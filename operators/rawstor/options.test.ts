import { expect, it } from "@jest/globals";

import { parseOptions } from "./options.ts";

const BASE = ["--kubeconfig=kubeconfig", "--ost-image=ost:1"];

it.each([
  [[], { forceDeletePods: true, targetPriorityClass: "system-node-critical" }],
  [["--force-delete-pods=false"], { forceDeletePods: false }],
  [["--target-priority-class=storage"], { targetPriorityClass: "storage" }],
  [[], { s3: false, publishedProtocol: true, requireAdoptableBy: false }],
  [["--published-protocol=false"], { publishedProtocol: false }],
  [[], { rebalance: false }],
  [["--rebalance"], { rebalance: true }],
  [["--require-adoptable-by"], { requireAdoptableBy: true }],
  [["--s3", "--s3-image=s3:1"], { s3: true, s3Image: "s3:1" }],
  [["--target-priority-class="], { targetPriorityClass: "" }],
])("the flags %p mean %p", (flags, want) => {
  expect(parseOptions([...BASE, ...flags], {})).toMatchObject(want);
});
