// A shard that decides writes: Basic, or the leader of three Raft replicas in virtual time.
import { assert } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";
import type { GroupId, MemberId } from "#workloads/core/grid/raft/index.ts";

import { TestGrid } from "../../raft/testing/grid.ts";
import { BasicShard } from "../basic/basic-shard.ts";
import { ChangeFeed } from "../raft/change-feed.ts";
import { RaftShard } from "../raft/raft-shard.ts";
import { countedStore } from "./row-beds.ts";

const ABC = ["a", "b", "c"] as unknown as readonly MemberId[];

/** A shard, and the function that waits until its writes are committed. */
export interface SingleShard {
  readonly shard: BasicShard | RaftShard;
  /** All replicas, the deciding one first. */
  readonly replicas: readonly (BasicShard | RaftShard)[];
  readonly settle: () => Promise<void>;
}

/** A Basic shard on an empty store. */
export async function basicShard(callFormat = CALL_FORMAT): Promise<SingleShard> {
  const { store, committer } = await countedStore();
  const shard = new BasicShard({ partition: 0, number: 0, incarnation: "i", store, committer });
  shard.callFormat.allow(callFormat);
  return { shard, replicas: [shard], settle: () => committer.drain() };
}

/** The leader of a new Raft group. */
export async function raftShard(
  callFormat = CALL_FORMAT,
  feedBytes?: number,
): Promise<SingleShard> {
  const grid = new TestGrid(seededRng(1));
  const replicas = ABC.map((self) => {
    const { host } = grid.start(self);
    return new RaftShard({
      partition: 0,
      number: 1,
      self,
      history: "h",
      feed: feedBytes === undefined ? undefined : new ChangeFeed(feedBytes, host.world.hasher),
      settings: { wanted: { generation: 1n, members: ABC }, leaseReads: false, callFormat },
      timers: host.world.timers,
      open: (parts) => host.open({ ...parts, group: 1 as GroupId, name: "p0", founders: ABC }),
      onChange: () => undefined,
    });
  });
  const [shard] = replicas;
  assert(shard !== undefined, "a preferred leader");
  await grid.time.until(() => shard.lead.kind === "here", "the first one leads");
  const settle = (): Promise<void> => grid.time.pass(500);
  await settle();
  return { shard, replicas, settle };
}
