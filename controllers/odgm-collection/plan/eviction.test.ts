import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import { CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";
import type { OdgmCollection } from "#api/oaas/v1alpha1/index.ts";

import { canEvictUnreadyPods } from "./eviction.ts";
import type { GroupSeen, ReplicaSeen } from "./groups.ts";
import type { Observed } from "./observed.ts";

const committed = create(CollectionSpecSchema, {});

/**
 * Judges three pods, of which the first is not ready, with one partition that has a replica on each
 * given pod.
 */
function judge(
  shardType: "Basic" | "Mst" | "Raft",
  replicas: readonly { readonly serves: boolean; readonly caughtUp: boolean }[],
): boolean {
  const spec: OdgmCollection["spec"] = { collection: "shop.Cart", shardType, nodes: 3 };
  const pods = [0, 1, 2].map((ordinal) => ({ ordinal, ready: ordinal > 0 }));
  const observed = { collection: { spec }, pods } as unknown as Observed;
  const group = { replicas: replicas.map((one, ordinal) => ({ ...one, ordinal }) as ReplicaSeen) };
  return canEvictUnreadyPods(observed, undefined, committed, [group as unknown as GroupSeen]);
}

const good = { serves: true, caughtUp: true };
const behind = { serves: true, caughtUp: false };
const dead = { serves: false, caughtUp: false };

describe("a pod that is not ready may be evicted", () => {
  it.each([
    ["it serves nothing", "Basic", [dead], true],
    ["it serves the only replica", "Basic", [good], false],
    ["another replica has all that it has", "Mst", [good, good], true],
    ["the others lack something", "Mst", [good, behind], false],
    ["a majority has caught up without it", "Raft", [good, good, good], true],
    ["there is no majority without it", "Raft", [good, good, behind], false],
  ] as const)("if %s (%s)", (_why, shardType, replicas, want) => {
    expect(judge(shardType, replicas)).toBe(want);
  });
});
