import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { MemberStatusSchema } from "#api/gen/oaas-admin_pb.ts";

import { witnessClocks } from "./clock-witness.ts";

it.each([
  { skewsMs: [0, 0], serverMs: 7, want: [] },
  { skewsMs: [9_000, 0, -9_000], serverMs: 7, want: ["asked", "0 got 7", "2 got 7"] },
  { skewsMs: [9_000], serverMs: undefined, want: ["asked"] },
])("with skews of $skewsMs and the time $serverMs: $want", async ({ skewsMs, serverMs, want }) => {
  const seen: string[] = [];
  const members = skewsMs.map((ms, at) => ({
    view: {
      kind: "known" as const,
      status: create(MemberStatusSchema, { clockSkewMs: BigInt(ms) }),
    },
    witness: (timeMs: number) => Promise.resolve(void seen.push(`${at} got ${timeMs}`)),
  }));
  const serverTimeMs = (): Promise<number | undefined> => {
    seen.push("asked");
    return Promise.resolve(serverMs);
  };
  await witnessClocks(members, { serverTimeMs }, new AbortController().signal);
  expect(seen).toEqual(want);
});
