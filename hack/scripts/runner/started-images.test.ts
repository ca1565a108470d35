import { expect, it } from "@jest/globals";

import { e2eSuiteOf } from "./e2e-suites.ts";
import { findUndeclared } from "./started-images.ts";

const image = (name: string): string => `oaas-operator.local/${name}:0a1b`;
const BEFORE = [
  `rawstor-csi node-a set,a  ${image("csi-driver")}`,
  `default lone ,b  ${image("s3")}`,
];

it.each([
  { suite: "grid", pod: `e2e-grid data new,c  ${image("odgm")}`, want: [] },
  { suite: "grid", pod: `e2e-grid tool ,c  ${image("busybox")}`, want: [] },
  { suite: "grid", pod: `e2e-grid code new,c  ${image("runner")}`, want: ["runner"] },
  { suite: "grid", pod: `e2e-grid code ,c ${image("s3")} ${image("odgm")}`, want: ["s3"] },
  { suite: "grid", pod: `rawstor-system target new,c  ${image("ost")}`, want: ["ost"] },
  { suite: "grid", pod: `rawstor-csi node-b set,c  ${image("csi-driver")}`, want: [] },
  { suite: "grid", pod: `default lone ,b  ${image("s3")}`, want: [] },
  { suite: "grid", pod: `e2e-code code new,c  ${image("runner")}`, want: ["runner"] },
])("$suite, with the pod $pod, has not declared $want", ({ suite, pod, want }) => {
  const found = findUndeclared(e2eSuiteOf(suite), BEFORE, [...BEFORE, pod, pod]);
  expect(found.map((line) => line.split(" ")[0])).toEqual(want);
});
