// The option leaseReads, when it is set on a running class and only the leader has restarted since.
import { expect, it } from "@jest/globals";

import { assert } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type { GroupId, MemberId } from "#workloads/core/grid/raft/index.ts";

import { TestGrid } from "../../raft/testing/grid.ts";
import { RaftShard } from "./raft-shard.ts";

const ABC = ["a", "b", "c"] as unknown as readonly MemberId[];

it.each([false, true])(
  "running followers keep leases once leaseReads is %s",
  async (leaseReads) => {
    const grid = new TestGrid(seededRng(1));
    const settings = { wanted: { generation: 1n, members: ABC }, leaseReads: false };
    const members = ABC.map((self) => {
      const { host } = grid.start(self);
      const shard = new RaftShard({
        partition: 0,
        number: 1,
        self,
        history: "h",
        settings,
        timers: host.world.timers,
        open: (parts) => host.open({ ...parts, group: 1 as GroupId, name: "p0", founders: ABC }),
        onChange: () => undefined,
      });
      return { self, host, shard };
    });
    const [leader, ...followers] = members;
    assert(leader !== undefined, "a preferred leader");
    await grid.time.until(() => leader.shard.lead.kind === "here", "the first one leads");
    await grid.time.pass(200);
    for (const { shard } of members) shard.configure({ ...settings, leaseReads });
    grid.isolate(leader.self, true);
    await grid.time.pass(10);
    for (const { host } of followers) {
      host.node.step(1 as GroupId, { kind: "peer-down", member: leader.self });
      host.node.step(1 as GroupId, { kind: "campaign" });
      host.schedule();
    }
    const hasSuccessor = (): boolean => followers.some(({ shard }) => shard.lead.kind === "here");
    await grid.time.pass(200);
    expect(hasSuccessor()).toBe(!leaseReads);
    await grid.time.until(hasSuccessor, "another member leads");
  },
);
