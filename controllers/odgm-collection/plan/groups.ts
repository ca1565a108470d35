// Compares the members' reports on each partition with the committed generation: its leader,
// whether the replicas are in the right places, and whether each has caught up. The plan uses the
// result to decide whether a step is safe, and the status uses it to report health.
import { create } from "@bufbuild/protobuf";

import type {
  CollectionMember,
  CollectionSpec,
  RaftStatus,
  ShardStatus,
} from "#api/gen/oaas-admin_pb.ts";
import { CollectionSpecSchema, RaftRole, ShardState, StoreState } from "#api/gen/oaas-admin_pb.ts";

import type { MemberSeen, Observed } from "./observed.ts";
import { isEmptyPartition } from "./slots.ts";

/** The observed state of one replica that the generation assigns. */
export interface ReplicaSeen {
  readonly ordinal: number;
  readonly incarnation: string;
  /** The replica answers calls, as the leader or as the follower of a leader. */
  readonly serves: boolean;
  readonly full: boolean;
  /** The replica serves, belongs to the group, and has all but the most recent committed writes. */
  readonly caughtUp: boolean;
  /**
   * Mst: the replica serves, but may lack the last writes of another one. Every replica is in this
   * state while another is down or joins, so it still counts as a copy.
   */
  readonly isFetching?: boolean;
  readonly objects: number;
  readonly bytes: number;
  readonly lagEntries: number;
  readonly lagMs: number;
  /** The reason why the replica does not serve or has not caught up. */
  readonly message: string;
}

/** The observed state of one partition. */
export interface GroupSeen {
  readonly partition: number;
  /** The replicas that the committed generation assigns, the primary first. */
  readonly replicas: readonly ReplicaSeen[];
  /**
   * Ordinal of the leader, or of the primary for Basic and Mst. Undefined if there is no leader.
   */
  readonly leader: number | undefined;
  /** The replicas that vote now. While one is being copied, they are not the assigned ones. */
  readonly voters?: readonly ReplicaSeen[];
  /** The voters that the Raft leader counts, including those that are still to leave. */
  readonly voterCount?: number;
  /** The partition answers calls. */
  readonly serving: boolean;
  /**
   * The partition is new and has no slots yet, so no data is unavailable while it does not serve.
   */
  readonly empty: boolean;
  /** The partition accepts no new data, because disks are full. */
  readonly full: boolean;
  /** The actual replicas are exactly the assigned ones, and none is moving. */
  readonly settled: boolean;
  /**
   * The reason why there is no leader, or a description of the moving replicas; otherwise empty.
   */
  readonly message: string;
}

type PlainSeen = Omit<GroupSeen, "empty">;

/** True if every assigned replica is present and has caught up, so that one of them may restart. */
export function isWhole(group: GroupSeen): boolean {
  const { serving, settled, replicas } = group;
  return serving && settled && replicas.every((replica) => replica.caughtUp);
}

/** True if the replica is a usable copy of its partition. */
export function isCopy({ caughtUp, isFetching = false }: ReplicaSeen): boolean {
  return caughtUp || isFetching;
}

interface Report {
  readonly ordinal: number;
  readonly shard: ShardStatus;
}

/** Returns the observed state of the partitions 0 to `total` - 1. */
export function groupsSeen(
  observed: Pick<Observed, "members">,
  committed: CollectionSpec | undefined,
  total: number,
): readonly GroupSeen[] {
  const reports = reportsOf(observed);
  const assigned = new Map(committed?.partitions.map((entry) => [entry.partition, entry.members]));
  const members = new Map(committed?.members.map((member) => [member.id, member]));
  return Array.from({ length: total }, (_, partition) => {
    const wanted = (assigned.get(partition) ?? []).flatMap((id) => members.get(id) ?? []);
    const reported = reports.get(partition) ?? [];
    // In an existing Hashed collection, a partition that is not placed yet is an added one.
    const isMore = committed?.partitioning === "Hashed" && !assigned.has(partition);
    const empty = isMore || (committed !== undefined && isEmptyPartition(committed, partition));
    if (committed === undefined || wanted.length === 0) return { ...notPlaced(partition), empty };
    const context = { observed, committed, partition, wanted, reported };
    const group = committed.shardType === "Raft" ? raftGroup(context) : plainGroup(context);
    return { ...group, empty };
  });
}

/**
 * Like {@link groupsSeen}, but from the members' reports alone, for display in the status. Used
 * when no reachable member knows the committed generation, so that the assignment of replicas is
 * unknown. Returns undefined if no partition has ever been placed.
 */
export function groupsTold(
  observed: Observed,
  shardType: string,
  total: number,
): readonly GroupSeen[] | undefined {
  const reports = reportsOf(observed);
  const wasPlaced = observed.collection.status?.assignmentGeneration !== undefined;
  if (reports.size === 0 && !wasPlaced) return undefined;
  const members = [...observed.members].flatMap(([ordinal, seen]) =>
    seen.kind === "known"
      ? [{ id: BigInt(ordinal), ordinal, incarnation: seen.status.incarnation }]
      : [],
  );
  const partitions = [...reports].map(([partition, reported]) => ({
    partition,
    members: reported.map(({ ordinal }) => BigInt(ordinal)),
  }));
  // A partition that is not converted to Raft yet reports no group.
  const areGroups = [...reports.values()].flat().every(({ shard }) => shard.raft !== undefined);
  const type = shardType === "Raft" && !areGroups ? "Basic" : shardType;
  const spec = create(CollectionSpecSchema, { shardType: type, members, partitions });
  const away = [...observed.members].find(([, seen]) => !isServing(seen));
  const why = away === undefined ? "" : `: member ${away[0]} ${memberWord(away[1])}`;
  return groupsSeen(observed, spec, total).map((group) =>
    reports.has(group.partition)
      ? group
      : { ...group, message: `no reachable member holds it${why}` },
  );
}

function isServing(seen: MemberSeen): boolean {
  return seen.kind === "known" && seen.status.storeState === StoreState.READY;
}

/** The shard reports of all reachable members, by partition. */
function reportsOf({ members }: Pick<Observed, "members">): ReadonlyMap<number, readonly Report[]> {
  const reports = new Map<number, Report[]>();
  for (const [ordinal, seen] of members) {
    if (seen.kind !== "known") continue;
    for (const shard of seen.status.shards) {
      const list = reports.get(shard.partition);
      if (list === undefined) reports.set(shard.partition, [{ ordinal, shard }]);
      else list.push({ ordinal, shard });
    }
  }
  return reports;
}

function notPlaced(partition: number): PlainSeen {
  const unplaced = { replicas: [], leader: undefined, serving: false, full: false, settled: false };
  return { partition, ...unplaced, message: "it is not placed yet" };
}

interface Context {
  readonly observed: Pick<Observed, "members">;
  readonly committed: CollectionSpec;
  readonly partition: number;
  readonly wanted: readonly CollectionMember[];
  readonly reported: readonly Report[];
}

/** A short phrase that explains why a member reports no replica, to follow "member N". */
export function memberWord(seen: MemberSeen | undefined): string {
  switch (seen?.kind) {
    case undefined:
    case "absent":
      return "has no pod";
    case "connecting":
      return "is not reached yet";
    case "unreachable":
      return `does not answer: ${seen.message}`;
    case "known":
      if (seen.status.storeState === StoreState.READY) return "serves an older generation";
      return seen.status.storeMessage === "" ? "is not formatted" : seen.status.storeMessage;
  }
}

function replicaSeen(context: Context, member: CollectionMember): ReplicaSeen {
  const { ordinal, incarnation } = member;
  const shard = context.reported.find((report) => report.ordinal === ordinal)?.shard;
  const base = { ordinal, incarnation };
  if (shard === undefined) {
    const message = `member ${ordinal} ${memberWord(context.observed.members.get(ordinal))}`;
    const nothing = { serves: false, full: false, caughtUp: false, objects: 0, bytes: 0 };
    return { ...base, ...nothing, lagEntries: 0, lagMs: 0, message };
  }
  const full = shard.state === ShardState.STORAGE_FULL;
  const serves = full || shard.state === ShardState.READY;
  const unheard = context.committed.members.filter((other) =>
    shard.unheard.includes(other.incarnation),
  );
  return {
    ...base,
    serves,
    full,
    caughtUp: serves && unheard.length === 0,
    isFetching: serves && unheard.length > 0,
    objects: Number(shard.objects),
    bytes: Number(shard.bytes),
    lagEntries: 0,
    lagMs: Number(shard.lagMs),
    message: replicaMessage(shard, ordinal, unheard),
  };
}

/** The message for a member whose disk is full. */
export function diskFull(ordinal: number): string {
  return `the disk of member ${ordinal} is full`;
}

/** The message for the most serious problem of a replica. */
function replicaMessage(
  { state, message }: ShardStatus,
  ordinal: number,
  unheard: readonly CollectionMember[],
): string {
  // The member's own message does not name the member.
  if (state === ShardState.STORAGE_FULL) return diskFull(ordinal);
  if (unheard.length > 0) {
    const others = unheard.map((other) => other.ordinal).join(" and ");
    return `member ${ordinal} is still fetching the last writes of member ${others}`;
  }
  return message === "" ? `member ${ordinal} is starting it` : message;
}

/** The reason why a retiring Mst replica still exists; empty if no replica is retiring. */
function handoverMessage({ observed, committed, partition, reported }: Context): string {
  const entry = committed.partitions.find((one) => one.partition === partition);
  const going = committed.members.find(({ id }) => entry?.retiring.includes(id));
  if (going === undefined) return "";
  const { ordinal, incarnation } = going;
  const own = reported.find((report) => report.ordinal === ordinal)?.shard;
  if (own === undefined) {
    const state = memberWord(observed.members.get(ordinal));
    return `member ${ordinal} has not handed it over and ${state}`;
  }
  const heir = committed.members.find(({ id, ordinal: at }) => {
    const shard = reported.find((report) => report.ordinal === at)?.shard;
    return entry?.members.includes(id) === true && shard?.inherited.includes(incarnation) !== true;
  });
  if (heir !== undefined) return `member ${ordinal} hands over to member ${heir.ordinal}`;
  return `member ${ordinal} ${own.retired ? "leaves" : "has events to hand out"}`;
}

/** The state of a Basic or Mst partition, in which each replica serves independently. */
function plainGroup(context: Context): PlainSeen {
  const replicas = context.wanted.map((member) => replicaSeen(context, member));
  const open = replicas.find((replica) => replica.serves && !replica.full);
  const serving = replicas.some((replica) => replica.serves);
  const message = handoverMessage(context);
  return {
    partition: context.partition,
    replicas,
    leader: replicas[0]?.ordinal,
    serving,
    full: serving && open === undefined,
    settled: message === "",
    message,
  };
}

/**
 * The state of a Raft partition. It serves while it has a leader, and the leader reports its moves.
 */
function raftGroup(context: Context): PlainSeen {
  const { committed, partition, wanted, reported } = context;
  const leading = leaderReport(reported);
  const raft = leading?.shard.raft;
  const replicas = wanted.map((member) => raftReplica(context, member, leading));
  if (leading === undefined || raft === undefined) {
    const [failing] = replicas.filter((replica) => !replica.serves);
    const why = failing === undefined ? "" : `: ${failing.message}`;
    const message = `it has no leader${why}`;
    return {
      partition,
      replicas,
      leader: undefined,
      serving: false,
      full: false,
      settled: false,
      message,
    };
  }
  const settled = hasReached(raft, committed, wanted);
  const { state } = leading.shard;
  const serving = state === ShardState.STORAGE_FULL || state === ShardState.READY;
  // The leader reports for the whole partition, because it knows which full disks block writes.
  const full = state === ShardState.STORAGE_FULL;
  return {
    partition,
    replicas,
    leader: leading.ordinal,
    voters: settled
      ? replicas
      : committed.members
          .filter(({ incarnation }) => raft.voters.includes(incarnation))
          .map((member) => raftReplica(context, member, leading)),
    voterCount: new Set([...raft.voters, ...raft.outgoing]).size,
    serving,
    full,
    settled,
    message: settled ? "" : movingMessage(raft, committed, replicas),
  };
}

/** The leader of the newest reported term; a leader of an older term is deposed. */
function leaderReport(reported: readonly Report[]): Report | undefined {
  const terms = reported.map(({ shard }) => shard.raft?.term ?? 0n);
  const newest = terms.reduce((max, term) => (term > max ? term : max), 0n);
  return reported.find(
    ({ shard }) => shard.raft?.role === RaftRole.LEADER && shard.raft.term === newest,
  );
}

/** The leader reports exactly the members of the committed generation as its voters. */
export function hasReached(
  raft: RaftStatus,
  committed: CollectionSpec,
  wanted: readonly { readonly incarnation: string }[],
): boolean {
  const { voters, learners, outgoing, reachedGeneration } = raft;
  if (reachedGeneration < committed.generation) return false;
  if (learners.length > 0 || outgoing.length > 0 || voters.length !== wanted.length) return false;
  return wanted.every(({ incarnation }) => voters.includes(incarnation));
}

function raftReplica(
  context: Context,
  member: CollectionMember,
  leading: Report | undefined,
): ReplicaSeen {
  const seen = replicaSeen(context, member);
  const raft = leading?.shard.raft;
  if (raft === undefined) return { ...seen, caughtUp: false };
  const { ordinal, incarnation } = seen;
  const isVoter = raft.voters.includes(incarnation);
  if (ordinal === leading?.ordinal) {
    // The leader reports STORAGE_FULL for the partition. If other replicas report full disks, its
    // own disk may still have room.
    const isOthers = othersFull(context, ordinal);
    const own = isOthers ? { ...seen, full: false, message: "" } : seen;
    return { ...own, caughtUp: seen.serves && isVoter };
  }
  const known = raft.members.find((other) => other.incarnation === incarnation);
  const lagEntries = Number(known?.lagEntries ?? 0n);
  const caughtUp = seen.serves && isVoter && known?.caughtUp === true;
  if (caughtUp || !seen.serves) return { ...seen, lagEntries, caughtUp };
  const message =
    known?.snapshot === true
      ? `member ${ordinal} receives a snapshot`
      : !isVoter
        ? `member ${ordinal} has not joined yet`
        : known?.active === true
          ? `member ${ordinal} is ${lagEntries} entries behind`
          : `its leader has no contact with member ${ordinal}`;
  return { ...seen, lagEntries, caughtUp, message };
}

function othersFull({ reported }: Context, ordinal: number): boolean {
  return reported.some(
    (report) => report.ordinal !== ordinal && report.shard.state === ShardState.STORAGE_FULL,
  );
}

function movingMessage(
  raft: RaftStatus,
  committed: CollectionSpec,
  replicas: readonly ReplicaSeen[],
): string {
  const name = (incarnation: string): string => {
    const member = committed.members.find((other) => other.incarnation === incarnation);
    return member === undefined ? `the lost ${incarnation}` : `member ${member.ordinal}`;
  };
  const wanted = new Set(replicas.map(({ incarnation }) => incarnation));
  const joining = replicas.filter(({ incarnation }) => !raft.voters.includes(incarnation));
  const leaving = [...raft.voters, ...raft.learners].filter((other) => !wanted.has(other));
  const parts = [
    ...joining.map(({ incarnation }) => `${name(incarnation)} joins`),
    ...leaving.map((incarnation) => `${name(incarnation)} leaves`),
  ];
  if (parts.length > 0) return parts.join(", ");
  return `its leader has not seen generation ${committed.generation} yet`;
}
