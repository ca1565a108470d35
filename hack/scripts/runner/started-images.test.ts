import { expect, it } from "@jest/globals";

import { e2eSuiteOf } from "./e2e-suites.ts";
import { findUndeclared } from "./started-images.ts";

const image = (name: string): string => `oaas-operator.local/${name}:0a1b`;
const BEFORE = [
  `rawstor-csi node-a set,a  ${image("csi-driver")}`,
  `default lone ,b  ${image("s3")}`,
];

it.each([
  { suite: "raft", pod: `e2e-raft data new,c  ${image("odgm")}`, want: [] },
  { suite: "raft", pod: `e2e-raft tool ,c  ${image("busybox")}`, want: [] },
  { suite: "raft", pod: `e2e-raft code new,c  ${image("runner")}`, want: ["runner"] },
  { suite: "raft", pod: `e2e-raft code ,c ${image("s3")} ${image("odgm")}`, want: ["s3"] },
  { suite: "raft", pod: `rawstor-system target new,c  ${image("ost")}`, want: ["ost"] },
  { suite: "raft", pod: `rawstor-csi node-b set,c  ${image("csi-driver")}`, want: [] },
  { suite: "raft", pod: `default lone ,b  ${image("s3")}`, want: [] },
  { suite: "raft", pod: `e2e-code code new,c  ${image("runner")}`, want: ["runner"] },
  { suite: "mst", pod: `e2e-code code new,c  ${image("runner")}`, want: [] },
  { suite: "mst", pod: `e2e-disaster-drill code new,c  ${image("runner")}`, want: [] },
  { suite: "mst", pod: `e2e-mst code new,c  ${image("runner")}`, want: ["runner"] },
  { suite: "mst", pod: `default code new,c  ${image("runner")}`, want: ["runner"] },
])("$suite, with the pod $pod, has not declared $want", ({ suite, pod, want }) => {
  const found = findUndeclared(e2eSuiteOf(suite), BEFORE, [...BEFORE, pod, pod]);
  expect(found.map((line) => line.split(" ")[0])).toEqual(want);
});
