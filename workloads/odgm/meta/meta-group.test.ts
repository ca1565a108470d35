// Tests meta groups of several members under one virtual clock: founding, joining, leaving, and the
// loss of members.
import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import { assert } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { CollectionSiteSchema, CollectionSpecSchema, RaftRole } from "#api/gen/oaas-admin_pb.ts";
import { siteNumberOf } from "#api/workload/oaas/programs/odgm-sites.ts";
import type { MemberId } from "#workloads/core/grid/raft/index.ts";
import { systemKey } from "#workloads/core/grid/store/index.ts";

import { META_GROUP } from "../raft/group.ts";
import { logRange } from "../raft/keys.ts";
import type { Replica } from "../raft/replica.ts";
import { TestGrid } from "../raft/testing/grid.ts";
import { MetaGroup } from "./meta-group.ts";
import type { ProposeOutcome } from "./meta-log.ts";
import { encodeSpec } from "./spec.ts";

const COLLECTION = "shop.Cart";
const [A, B, C, D] = ["a", "b", "c", "d"] as MemberId[] as [MemberId, MemberId, MemberId, MemberId];

/**
 * Builds a generation. Members are given by ordinal, and `voters` also serve as incarnations.
 * `note` makes the content distinct.
 */
function spec(
  members: readonly MemberId[],
  voters: readonly MemberId[],
  note = "",
): CollectionSpec {
  const idOf = (name: MemberId): bigint => BigInt([A, B, C, D].indexOf(name) + 1);
  return create(CollectionSpecSchema, {
    collection: COLLECTION,
    partitioning: "Explicit",
    shardType: "Basic",
    persistent: true,
    members: members.map((incarnation, ordinal) => ({
      id: idOf(incarnation),
      ordinal,
      incarnation,
      linkAddress: `${incarnation}:8081`,
    })),
    partitions: [{ partition: 0, members: [idOf(members[0] ?? A)], founded: 1n }],
    metaVoters: voters.map(idOf),
    options: { note },
  });
}

class Village {
  readonly grid = new TestGrid(seededRng(5));
  readonly groups = new Map<MemberId, MetaGroup>();

  async start(id: MemberId, ordinal: number, served?: CollectionSpec): Promise<MetaGroup> {
    const { host, disk } = this.grid.start(id);
    const group = new MetaGroup({
      host,
      store: {
        get: (key) => disk.get(key),
        commit: (writes) => {
          disk.apply(writes);
          return Promise.resolve();
        },
      },
      collection: COLLECTION,
      ordinal,
      identity: `record of site ${siteNumberOf(ordinal)}`,
      onChange: () => undefined,
    });
    this.groups.set(id, group);
    await this.ends(group.start());
    if (served !== undefined) await group.serve(served);
    return group;
  }

  kill(id: MemberId): void {
    this.grid.members.get(id)?.kill();
    this.groups.delete(id);
  }

  of(id: MemberId): MetaGroup {
    const group = this.groups.get(id);
    assert(group !== undefined, `${id} runs`);
    return group;
  }

  /** Advances the virtual clock until the promise has settled. */
  async ends<T>(promise: Promise<T>): Promise<T> {
    let end: { readonly value: T } | { readonly cause: unknown } | undefined;
    promise.then(
      (value) => (end = { value }),
      (cause: unknown) => (end = { cause }),
    );
    await this.grid.time.until(() => end !== undefined, "the call ends");
    assert(end !== undefined, "the call has ended");
    if ("cause" in end) throw end.cause;
    return end.value;
  }

  propose(at: MemberId, expected: bigint, wanted: CollectionSpec): Promise<ProposeOutcome> {
    return this.ends(this.of(at).propose(expected, wanted));
  }

  leader(): MemberId | undefined {
    for (const [id, { status }] of this.groups) if (status?.role === RaftRole.LEADER) return id;
    return undefined;
  }

  /** Waits until a leader reports that the group has this generation's voters. */
  async reached(generation: bigint): Promise<MemberId> {
    const isThere = (): boolean =>
      [...this.groups.values()].some(({ status }) => status?.reachedGeneration === generation);
    await this.grid.time.until(isThere, `voters of generation ${generation}`);
    const leader = this.leader();
    assert(leader !== undefined, "somebody leads");
    return leader;
  }

  /** Commits and distributes a generation, as the operator does. */
  async bring(at: MemberId, expected: bigint, wanted: CollectionSpec): Promise<void> {
    expect(await this.propose(at, expected, wanted)).toEqual({
      kind: "committed",
      generation: expected + 1n,
    });
    const { committed } = this.of(at);
    assert(committed !== undefined, "it was committed here");
    for (const group of this.groups.values()) await this.ends(group.serve(committed));
  }
}

/** Three members whose generation 2 names them all as voters. */
async function three(): Promise<Village> {
  const village = new Village();
  await village.start(A, 0);
  await village.start(B, 1);
  await village.start(C, 2);
  await village.bring(A, 0n, spec([A, B, C], [A]));
  await village.bring(A, 1n, spec([A, B, C], [A, B, C]));
  await village.reached(2n);
  return village;
}

describe("a group of one voter", () => {
  it("is founded only by ordinal 0, with its first generation", async () => {
    const village = new Village();
    await village.start(A, 0);
    await village.start(B, 1);
    expect(village.of(A).status).toBeUndefined();
    await expect(village.propose(B, 0n, spec([A, B], [A]))).rejects.toThrow("has no vote");
    await village.bring(A, 0n, spec([A, B], [A]));
    expect(village.of(A).status).toMatchObject({ role: RaftRole.LEADER, voters: [A] });
    expect(village.of(B).status).toBeUndefined();
  });

  it("answers a repeated proposal with the number that it has, and others with a conflict", async () => {
    const village = new Village();
    await village.start(A, 0);
    const first = spec([A], [A]);
    await village.bring(A, 0n, first);
    expect(await village.propose(A, 0n, first)).toEqual({ kind: "committed", generation: 1n });
    const other = await village.propose(A, 0n, spec([A], [A], "other"));
    expect(other).toEqual({ kind: "conflict", current: 1n });
    const bad = await village.propose(A, 1n, spec([A], [A, B]));
    expect(bad.kind).toBe("refused");
  });

  it("keeps its generation over a crash", async () => {
    const village = new Village();
    await village.start(A, 0);
    await village.bring(A, 0n, spec([A], [A]));
    village.kill(A);
    await village.start(A, 0);
    const knows = (): boolean => village.of(A).committed?.generation === 1n;
    await village.grid.time.until(knows, "its log is applied again");
    await village.bring(A, 1n, spec([A], [A], "second"));
  });

  it("adopts the generation that members serve, once, after its store was lost", async () => {
    const village = new Village();
    await village.start(A, 0);
    const served = { ...spec([A, B], [A]), generation: 7n };
    const adopt = () => village.ends(village.of(A).adopt(served));
    expect(await adopt()).toEqual({ kind: "committed", generation: 7n });
    expect(await adopt()).toEqual({ kind: "committed", generation: 7n });
    await village.bring(A, 7n, spec([A, B], [A], "next"));
    expect(await adopt()).toEqual({ kind: "conflict", current: 8n });
  });

  it("takes over the record of a release that had no group", async () => {
    const village = new Village();
    const { disk } = village.grid.start(A);
    const key = systemKey(`meta/${COLLECTION}`);
    const value = encodeSpec({ ...spec([A], [A]), generation: 5n });
    disk.apply([{ key, value, index: 0 }]);
    await village.start(A, 0);
    expect(village.of(A).generation).toBe(5n);
    expect(disk.get(key)).toBeUndefined();
    await village.bring(A, 5n, spec([A], [A], "next"));
  });
});

describe("a group of three voters", () => {
  it("grows out of the first one, and all know the generation", async () => {
    const village = await three();
    const isKnown = (): boolean =>
      [A, B, C].every((id) => village.of(id).committed?.generation === 2n);
    await village.grid.time.until(isKnown, "everybody knows generation 2");
    expect(village.of(A).status).toMatchObject({ voters: [A, B, C], learners: [] });
  });

  it("names the leader when another voter is asked", async () => {
    const village = await three();
    const outcome = await village.propose(B, 2n, spec([A, B, C], [A, B, C], "x"));
    expect(outcome).toEqual({ kind: "not-leader", leader: A });
  });

  it("goes on without a voter that dies, even the founder, and takes it back", async () => {
    const village = await three();
    village.kill(A);
    await village.grid.time.until(() => village.leader() !== undefined, "another one leads");
    const leader = village.leader() ?? B;
    await village.bring(leader, 2n, spec([A, B, C], [A, B, C], "without a"));
    await village.start(A, 0);
    const knows = (): boolean => village.of(A).committed?.generation === 3n;
    await village.grid.time.until(knows, "a learns of generation 3");
  });

  it("replaces a founder whose store was lost: the new one learns, the number goes on", async () => {
    const village = await three();
    village.kill(A);
    await village.grid.time.until(() => village.leader() !== undefined, "another one leads");
    await village.start(D, 0);
    const leader = village.leader() ?? B;
    await village.bring(leader, 2n, spec([D, B, C], [D, B, C]));
    await village.reached(3n);
    const knows = (): boolean => village.of(D).committed?.generation === 3n;
    await village.grid.time.until(knows, "d learns of generation 3");
    const { status } = village.of(village.leader() ?? B);
    expect([...(status?.voters ?? [])].sort()).toEqual([B, C, D]);
  });

  it("keeps a rebuilding voter until the group has removed it", async () => {
    const village = await three();
    village.kill(B);
    await village.grid.time.pass(3_000);
    expect((await village.propose(A, 2n, spec([A, B, C], [A]))).kind).toBe("committed");
    const { committed } = village.of(A);
    const host = village.grid.members.get(C)?.host;
    assert(committed !== undefined && host !== undefined, "the generation is committed");
    const replica = host.group(META_GROUP);
    assert(replica !== undefined, "the last voter has a replica");
    replica.stateDamaged("a value cannot be read");
    for (const id of [A, C]) await village.ends(village.of(id).serve(committed));
    expect(await village.reached(3n)).toBe(A);
    await village.grid.time.until(() => !replica.takesPart, "it has learned of its removal");
    await village.ends(village.of(C).serve(committed));
    expect(host.hasReplica(META_GROUP)).toBe(false);
  });

  it("replaces a failed voter that is named again before its removal is confirmed", async () => {
    const village = await three();
    const replica = village.grid.members.get(C)?.host.group(META_GROUP) as Replica;
    replica["fail"]("cannot apply");
    village.grid.isolate(C, true);
    await village.bring(A, 2n, spec([A, B, C], [A]));
    await village.reached(3n);
    await village.bring(A, 3n, spec([A, B, C], [A, B, C]));
    expect(replica.standing).toBe("failed");
    village.grid.isolate(C, false);
    await village.grid.time.until(() => village.of(C).generation === 4n, "it has a new replica");
  });

  it("deletes the replica of a voter that was cut off during its removal", async () => {
    const village = await three();
    const host = village.grid.members.get(C)?.host;
    village.grid.isolate(C, true);
    await village.grid.time.pass(10_000);
    await village.bring(A, 2n, spec([A, B, C], [A]));
    await village.reached(3n);
    const { committed } = village.of(A);
    assert(committed !== undefined && host !== undefined, "the generation is committed");
    expect(host.hasReplica(META_GROUP)).toBe(true);
    village.grid.isolate(C, false);
    await village.grid.time.until(() => village.of(C).status === undefined, "it knows it is out");
    expect(host.hasReplica(META_GROUP)).toBe(false);
  });

  it("keeps a removed voter's log until it serves the generation that has removed it", async () => {
    const village = await three();
    await village.propose(A, 2n, spec([A, B, C], [A]));
    await village.reached(3n);
    await village.grid.time.pass(10_000);
    const { committed } = village.of(C);
    assert(committed?.generation === 3n, "it still has the generation");
    await village.ends(village.of(C).serve(committed));
    expect(village.of(C).status).toBeUndefined();
  });

  it("removes voters that are no longer named, and serves on without them", async () => {
    const village = await three();
    await village.bring(A, 2n, spec([A, B, C], [A]));
    await village.reached(3n);
    const isOut = (): boolean => [B, C].every((id) => village.of(id).committed === undefined);
    await village.grid.time.until(isOut, "they tell nothing that may be old by now");
    expect(village.of(B)).toMatchObject({ generation: 0n, status: undefined });
    village.kill(B);
    village.kill(C);
    await village.bring(A, 3n, spec([A, B, C], [A], "alone"));
    expect(village.of(A).status).toMatchObject({ role: RaftRole.LEADER, voters: [A] });
  });
});

describe("a former voter that has missed its removal", () => {
  /** B serves generation 3, whose only voter A is lost. B's log names three voters. */
  async function stranded(): Promise<Village> {
    const village = await three();
    await village.grid.time.pass(1_000);
    village.grid.isolate(B, true);
    await village.bring(A, 2n, spec([A, B, C], [A]));
    await village.reached(3n);
    village.kill(A);
    village.grid.isolate(B, false);
    await village.grid.time.pass(10_000);
    return village;
  }
  const served = { ...spec([A, B, C], [A]), generation: 3n };
  const damages: Readonly<Record<string, (village: Village) => Promise<unknown>>> = {
    nothing: () => Promise.resolve(),
    "its state": ({ grid }) => {
      grid.members.get(B)?.host.group(META_GROUP)?.stateDamaged("a value cannot be read");
      return Promise.resolve();
    },
    "the tail of its log": async (village) => {
      const disk = village.grid.members.get(B)?.disk;
      const last = [...(disk?.scan(logRange(META_GROUP, 0)) ?? [])].at(-1);
      assert(last !== undefined, "its log has entries");
      village.kill(B);
      disk?.apply([{ key: last.key, value: new Uint8Array(0), index: 0 }]);
      await village.start(B, 1, served);
      expect(village.grid.members.get(B)?.host.group(META_GROUP)?.standing).toBe("rebuilding");
    },
  };

  it.each(Object.keys(damages))("makes way for an adoption, with damage to %s", async (part) => {
    const village = await stranded();
    await damages[part]?.(village);
    const former = village.of(B);
    expect([former.generation, former.status?.leader]).toEqual([3n, ""]);
    await village.ends(former.abandon(3n));
    expect(former).toMatchObject({ generation: 0n, status: undefined });
    expect(village.grid.members.get(B)?.host.hasReplica(META_GROUP)).toBe(false);
    await village.start(D, 0);
    expect((await village.ends(village.of(D).adopt(served))).kind).toBe("committed");
    await village.bring(D, 3n, spec([D, B, C], [D, B, C]));
    await village.reached(4n);
    await village.bring(D, 4n, spec([D, B, C], [D, B, C], "next"));
  });

  it("reports its replica until the deletion is durable", async () => {
    const village = await stranded();
    const leaving = village.of(B).abandon(3n);
    await Promise.resolve();
    expect(village.grid.members.get(B)?.host.group(META_GROUP)).toBeUndefined();
    expect(village.of(B).status).toBeDefined();
    await village.ends(leaving);
  });

  it("stays if the lost voters are those of an older generation", async () => {
    const village = await stranded();
    await village.ends(village.of(B).abandon(2n));
    expect(village.of(B).status).toBeDefined();
  });

  it("is not confused with a named voter, or with one whose group still has a leader", async () => {
    const village = await three();
    await village.grid.time.pass(1_000);
    await village.of(C).serve(served);
    await village.ends(village.of(C).abandon(3n));
    village.grid.isolate(B, true);
    await village.grid.time.pass(10_000);
    await village.ends(village.of(B).abandon(2n));
    expect([B, C].map((id) => village.of(id).status?.voters.length)).toEqual([3, 3]);
  });

  it("is not confused with the founder of the restored group, which is not named either", async () => {
    const village = new Village();
    await village.start(D, 0, served);
    await village.ends(village.of(D).adopt(served));
    village.kill(D);
    const founder = await village.start(D, 0, served);
    expect(founder.status?.leader).toBe("");
    await village.ends(founder.abandon(3n));
    expect(founder.status?.voters).toEqual([D]);
  });
});

describe("a collection whose site 0 is gone", () => {
  const ofSite = (founder: string): CollectionSpec => {
    const alone = spec([B], [B]);
    const site = { number: 1, environment: "edge", cluster: "e", namespace: "shop", name: "cart" };
    return create(CollectionSpecSchema, {
      ...alone,
      members: alone.members.map((member) => ({ ...member, ordinal: 256 })),
      sites: [create(CollectionSiteSchema, site)],
      nextSite: 2,
      founder,
    });
  };

  it("is adopted by a member of another site, and goes on from there", async () => {
    const village = new Village();
    const group = await village.start(B, 256);
    const served = { ...ofSite("record of site 0"), generation: 7n };
    expect(await village.ends(group.adopt(served))).toEqual({ kind: "committed", generation: 7n });
    await village.bring(B, 7n, { ...served, options: { note: "next" } });
  });

  it.each([
    ["its only member", [B]],
    ["beside another former voter", [B, C, D]],
  ])("is adopted by a former voter, as %s", async (_what, voters) => {
    const village = await three();
    await village.bring(A, 2n, spec([A, B, C], [A]));
    await village.reached(3n);
    const isOut = (): boolean => [B, C].every((id) => village.of(id).status === undefined);
    await village.grid.time.until(isOut, "the two have left");
    village.kill(A);
    const { sites, nextSite, founder } = ofSite("record of site 0");
    const inSites = (plain: CollectionSpec): CollectionSpec => {
      const members = plain.members.map((one) => ({ ...one, ordinal: 256 + Number(one.id) }));
      const partitions = spec([B], []).partitions;
      return { ...plain, members, partitions, sites, nextSite, founder };
    };
    const served = { ...inSites(spec([A, B, C], [A])), generation: 3n };
    expect(await village.ends(village.of(B).adopt(served))).toMatchObject({ kind: "committed" });
    await village.start(D, 3);
    await village.bring(B, 3n, inSites(spec([B, C, D], voters)));
    await village.reached(4n);
    await village.bring(B, 4n, inSites(spec([B, C, D], voters, "next")));
    const know = (): boolean => voters.every((id) => village.of(id).generation === 5n);
    await village.grid.time.until(know, "every voter has the generation");
  });

  it("is founded only by a store that the first generation names as its founder", async () => {
    const village = new Village();
    await village.start(B, 256);
    await expect(village.propose(B, 0n, ofSite("record of site 2"))).rejects.toMatchObject({
      code: "NOT_META_VOTER",
    });
    await village.bring(B, 0n, ofSite("record of site 1"));
  });
});
