// The guarantees that must hold before a replica of an Mst partition is removed.
import { describe, expect, it } from "@jest/globals";

import type { MstReplica } from "#workloads/core/grid/mst/index.ts";

import { MstHandover } from "./mst-handover.ts";
import type { ReplicaGroup } from "./replica-group.ts";

function group(generation: bigint, retiring: readonly string[]): ReplicaGroup {
  const members = ["a", "b", "c"];
  const rest = { retiring, retired: [], send: () => undefined };
  return { generation, founded: 1n, since: 0n, members, ...rest };
}

/** A shard whose disk writes complete only when the test says so. */
function shardOf(node: string) {
  const disk: (() => void)[] = [];
  const state = { unpulled: ["c"], joined: true, events: 0 };
  const replica = (): MstReplica =>
    ({ unpulled: state.unpulled, mark: { joined: state.joined } }) as unknown as MstReplica;
  const later = (done: () => void): void => void disk.push(done);
  const handover = new MstHandover(node, group(1n, []), {
    replica,
    whenDurable: later,
    whenSynced: later,
    hasEvents: () => state.events > 0,
    changed: () => undefined,
  });
  const sync = (): void => {
    for (const done of disk.splice(0)) done();
  };
  return { handover, state, sync };
}

describe("a retiring replica", () => {
  it("redirects writes, and has retired once its own are durable and handed out", () => {
    const { handover, state, sync } = shardOf("c");
    handover.configure(group(2n, ["c"]));
    expect(handover.lead).toEqual({ kind: "elsewhere", incarnation: "a" });
    expect([handover.isSettling, handover.isRetired]).toEqual([true, false]);
    state.events = 1;
    sync();
    expect([handover.isSettling, handover.isRetired]).toEqual([false, false]);
    state.events = 0;
    expect(handover.isRetired).toBe(true);
  });

  it("that stays after all takes writes again, and starts over if it retires later", () => {
    const { handover, sync } = shardOf("c");
    handover.configure(group(2n, ["c"]));
    sync();
    handover.configure(group(3n, []));
    expect([handover.lead.kind, handover.isRetired]).toEqual(["here", false]);
    handover.configure(group(4n, ["c"]));
    expect([handover.isSettling, handover.isRetired]).toEqual([true, false]);
  });
});

describe("a replica that stays", () => {
  it("has inherited the data it pulled in this generation, once that is synced", () => {
    const { handover, state, sync } = shardOf("a");
    handover.configure(group(2n, ["c"]));
    handover.look();
    sync();
    expect(handover.inherited).toEqual([]);
    state.unpulled = [];
    handover.look();
    expect(handover.inherited).toEqual([]);
    sync();
    expect(handover.inherited).toEqual(["c"]);
    handover.configure(group(3n, ["c"]));
    expect(handover.inherited).toEqual([]);
  });

  it("reports no inheritance while it is still joining", () => {
    const { handover, state, sync } = shardOf("a");
    Object.assign(state, { unpulled: [], joined: false });
    handover.configure(group(2n, ["c"]));
    handover.look();
    sync();
    expect(handover.inherited).toEqual([]);
  });
});
