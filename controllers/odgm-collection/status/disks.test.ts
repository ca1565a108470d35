import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { MemberStatusSchema } from "#api/gen/oaas-admin_pb.ts";
import { mirrorPodFaults } from "#controllers/objects/index.ts";

import type { MemberSeen } from "../plan/observed.ts";
import { diskConditions } from "./disks.ts";

it.each([
  { stalls: [false, false], want: [] },
  { stalls: [true, false], want: ["writes wait for seconds for the disk of data pod 0"] },
  { stalls: [true, true], want: ["writes wait for seconds for the disks of data pods 0, 1"] },
])("stalls of $stalls give a condition that owners repeat: $want", ({ stalls, want }) => {
  const members = stalls.map((diskStalled): MemberSeen => {
    return { kind: "known", status: create(MemberStatusSchema, { diskStalled }) };
  });
  const conditions = diskConditions({ members: new Map(members.entries()) });
  expect(conditions).toEqual(
    want.map((message) => ({ type: "DiskStalled", status: "True", reason: "SlowWrites", message })),
  );
  expect(mirrorPodFaults([undefined, { status: { conditions } }])).toEqual(conditions);
});
