import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { MemberStatusSchema } from "#api/gen/oaas-admin_pb.ts";
import type { MemberView } from "#controllers/odgm-collection/port.ts";

import { isOtherThanCounts } from "./member-news.ts";

function seeing(reachable: boolean, silentMs: bigint): MemberView {
  const sites = [{ site: 1, reachable, silentMs }];
  return { kind: "known", status: create(MemberStatusSchema, { sites }) };
}

it("a site that falls silent is news, and the length of its silence is not", () => {
  expect(isOtherThanCounts(seeing(true, 900n), seeing(false, 3_000n))).toBe(true);
  expect(isOtherThanCounts(seeing(false, 3_000n), seeing(false, 4_000n))).toBe(false);
});

it("the number of failing calls is a count", () => {
  const failing = (count: number): MemberView => ({
    kind: "known",
    status: create(MemberStatusSchema, { shards: [{ calls: { failing: count } }] }),
  });
  expect(isOtherThanCounts(failing(1), failing(2))).toBe(false);
});
