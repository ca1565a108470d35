// Simulates the stores that odgm keeps on its volumes, as far as its admin service shows them. A
// store belongs to a PersistentVolume and outlives pods, or is in the memory of one and ends with
// it. Rules as in workloads/odgm/member/member.ts. What several members do together is in
// groups.ts.
import { clone, create, equals } from "@bufbuild/protobuf";

import {
  CollectionSpecSchema,
  ConversionState,
  MemberStatusSchema,
  RaftRole,
  ShardState,
  ShardStatusSchema,
  StoreState,
  type CollectionSpec,
  type MemberStatus,
  type RaftStatus,
  type ShardStatus,
} from "#api/gen/oaas-admin_pb.ts";
import { objectIdsOf } from "#api/workload/oaas/classes/object-ids.ts";
import { CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";
import { checkSpec, checkTransition, PARTITIONS_MAX } from "#workloads/core/grid/meta/index.ts";

/** How a store was formatted. */
export interface StoreFormat {
  readonly collection: string;
  readonly ordinal: number;
  readonly identity: string;
  readonly incarnation: string;
}

/** A call that the member refuses. */
export class MemberError extends Error {
  override readonly name = "MemberError";
}

/** A collection in a generation: the generation itself, or a class of its grid. */
export interface HeldCollection {
  readonly spec: CollectionSpec;
  /** Added to a partition's number to name its Raft group. */
  readonly base: number;
}

/** The collections of a generation. */
export function collectionsIn(generation: CollectionSpec | undefined): readonly HeldCollection[] {
  if (generation === undefined) return [];
  if (generation.grid === undefined) return [{ spec: generation, base: 0 }];
  return generation.grid.classes.flatMap(({ spec, position }) =>
    spec === undefined ? [] : [{ spec, base: position * PARTITIONS_MAX }],
  );
}

/** The simulated store of one member. */
export class MemberStore {
  readonly volume: string;
  format: StoreFormat | undefined;
  served: CollectionSpec | undefined;
  committed: CollectionSpec | undefined;
  /**
   * Whether the member has resigned. The flag belongs to the process and is reset when the pod
   * ends.
   */
  resigned = false;

  constructor(volume: string) {
    this.volume = volume;
  }

  /**
   * Returns the status as the admin service would. `raftOf` reports the store's Raft replicas, and
   * `hears` whether another member serves the same generation and can be learned from.
   */
  status(
    raftOf: (group: number | "meta") => RaftStatus | undefined,
    hears: (incarnation: string, generation: bigint) => boolean,
  ): MemberStatus {
    if (this.format === undefined) {
      return create(MemberStatusSchema, { storeState: StoreState.EMPTY, objectIds: "Folded" });
    }
    const { format, served, committed, resigned } = this;
    const meta = raftOf("meta");
    const isGrid = served?.grid !== undefined;
    // A class that still names the store which this one has replaced is not served.
    const held = collectionsIn(served).filter(({ spec }) =>
      spec.members.every(
        (one) => one.ordinal !== format.ordinal || one.incarnation === format.incarnation,
      ),
    );
    const shards = held.flatMap(({ spec, base }) => {
      const groupOf = (partition: number): RaftStatus | undefined => raftOf(base + partition);
      const own =
        spec.shardType === "Raft"
          ? raftShards(spec, groupOf)
          : this.#plainShards(spec, hears).map((shard) => withConversion(shard, spec, groupOf));
      return isGrid ? own.map((shard) => ({ ...shard, collection: spec.collection })) : own;
    });
    const classes = held.map(({ spec, base }) => ({
      collection: spec.collection,
      position: base / PARTITIONS_MAX,
      generation: spec.generation,
      objectIds: objectIdsOf(spec.objectIds),
    }));
    return create(MemberStatusSchema, {
      ...format,
      storeState: StoreState.READY,
      generation: served?.generation ?? 0n,
      objectIds: objectIdsOf(served?.objectIds),
      metaGeneration: committed?.generation ?? 0n,
      shards,
      classes: isGrid ? classes : [],
      convertsBasic: true,
      servesReferences: true,
      callFormat: CALL_FORMAT,
      checksVariables: true,
      resigned,
      ...(committed === undefined ? {} : { committed: clone(CollectionSpecSchema, committed) }),
      ...(meta === undefined ? {} : { meta }),
    });
  }

  #plainShards(
    spec: CollectionSpec,
    hears: (incarnation: string, generation: bigint) => boolean,
  ): ShardStatus[] {
    const { format, served } = this;
    const id = spec.members.find((member) => member.incarnation === format?.incarnation)?.id;
    if (served === undefined || id === undefined) return [];
    return spec.partitions.flatMap(({ partition, members, retiring }) => {
      const retired = retiring.includes(id);
      if (!retired && !members.includes(id)) return [];
      const going = spec.members.filter((member) => retiring.includes(member.id));
      const names = going.map(({ incarnation }) => incarnation);
      const inherited = names.filter((name) => !retired && hears(name, served.generation));
      const state = ShardState.READY;
      return [
        create(ShardStatusSchema, { partition, state, leader: !retired, retired, inherited }),
      ];
    });
  }

  /** True if the store was empty and is formatted now; false if it already was this one. */
  doFormat(wanted: StoreFormat): boolean {
    const { format } = this;
    if (format === undefined) {
      this.format = wanted;
      return true;
    }
    const same =
      format.collection === wanted.collection &&
      format.ordinal === wanted.ordinal &&
      format.identity === wanted.identity;
    if (!same) throw new MemberError("formatted for another collection");
    return false;
  }

  /** True if a new generation was committed. It leads the meta group, or founds it. */
  doPropose(expected: bigint, wanted: CollectionSpec): boolean {
    const { committed } = this;
    const current = committed?.generation ?? 0n;
    const content = (spec: CollectionSpec): CollectionSpec =>
      create(CollectionSpecSchema, { ...spec, generation: 0n });
    if (
      committed !== undefined &&
      equals(CollectionSpecSchema, content(committed), content(wanted))
    ) {
      return false;
    }
    if (expected !== current) throw new MemberError(`GENERATION_CONFLICT ${current}`);
    const problem =
      wanted.grid && (checkSpec(wanted) ?? (committed && checkTransition(committed, wanted)));
    if (problem !== undefined) throw new MemberError(problem.message);
    this.committed = create(CollectionSpecSchema, { ...wanted, generation: current + 1n });
    return true;
  }

  /** True if an empty log took this generation. */
  doAdopt(spec: CollectionSpec): boolean {
    const { committed } = this;
    if (committed !== undefined && equals(CollectionSpecSchema, committed, spec)) return false;
    if (committed !== undefined) throw new MemberError("GENERATION_CONFLICT");
    this.committed = clone(CollectionSpecSchema, spec);
    return true;
  }

  /** Applies a spec. Returns true if the store did not serve this generation before. */
  doApply(spec: CollectionSpec): boolean {
    const { format, served } = this;
    if (format === undefined) throw new MemberError("STORE_EMPTY");
    if (spec.generation < (served?.generation ?? 0n)) return false;
    if (served !== undefined && spec.generation === served.generation) {
      if (equals(CollectionSpecSchema, served, spec)) return false;
      throw new MemberError("GENERATION_CONFLICT");
    }
    const me = spec.members.find((member) => member.ordinal === format.ordinal);
    if (me?.incarnation !== format.incarnation) throw new MemberError("FOREIGN_INCARNATION");
    this.served = clone(CollectionSpecSchema, spec);
    return true;
  }

  /** Empties the store, as if its disk was replaced. */
  wipe(): void {
    this.format = undefined;
    this.served = undefined;
    this.committed = undefined;
  }
}

/** A marked Basic partition is paused until its owner has founded the group. */
function withConversion(
  shard: ShardStatus,
  served: CollectionSpec | undefined,
  raftOf: (group: number) => RaftStatus | undefined,
): ShardStatus {
  const { partition, state, leader } = shard;
  if (served?.partitions[partition]?.founders[0] === undefined) return shard;
  const raft = raftOf(partition);
  const report = raft === undefined ? { conversion: { state: ConversionState.PAUSED } } : { raft };
  return create(ShardStatusSchema, { partition, state, leader, ...report });
}

/** Returns this member's replicas, both wanted ones and those that it has not yet released. */
function raftShards(
  { partitions }: CollectionSpec,
  raftOf: (group: number) => RaftStatus | undefined,
): ShardStatus[] {
  return partitions.flatMap(({ partition }) => {
    const raft = raftOf(partition);
    if (raft === undefined) return [];
    const isReady = raft.leader !== "" && raft.role !== RaftRole.LEARNER;
    const state = isReady ? ShardState.READY : ShardState.STARTING;
    const leader = raft.role === RaftRole.LEADER;
    return [create(ShardStatusSchema, { partition, state, leader, raft })];
  });
}
