import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { MemberStatusSchema } from "#api/gen/oaas-admin_pb.ts";
import { mirrorPodFaults } from "#controllers/objects/index.ts";

import type { MemberSeen } from "../plan/observed.ts";
import { clockConditions } from "./clocks.ts";

it.each([
  { skewsMs: [0, 0], want: [] },
  { skewsMs: [0, -9_000], want: ["the system clock of data pod 1 is behind"] },
  {
    skewsMs: [9_000, -9_000],
    want: ["the system clock of data pod 0 is ahead; 2 data pods report a skew"],
  },
])("skews of $skewsMs give a condition that owners repeat: $want", ({ skewsMs, want }) => {
  const members = skewsMs.map((ms): MemberSeen => {
    return { kind: "known", status: create(MemberStatusSchema, { clockSkewMs: BigInt(ms) }) };
  });
  const conditions = clockConditions({ members: new Map(members.entries()) });
  expect(conditions).toEqual(
    want.map((message) => ({ type: "ClockSkewed", status: "True", reason: "ClockSkew", message })),
  );
  expect(mirrorPodFaults([undefined, { status: { conditions } }])).toEqual(conditions);
});
