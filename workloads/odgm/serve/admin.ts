// The service oaas.OdgmAdmin, through which the operator manages this member. Every RPC is
// idempotent.
import { create } from "@bufbuild/protobuf";

import { assertNever } from "#api/base/index.ts";
import type { MemberStatus, RaftStatus, ShardStatus } from "#api/gen/oaas-admin_pb.ts";
import {
  AdoptResponseSchema,
  ApplyResponseSchema,
  FormatResponseSchema,
  GetServedResponseSchema,
  MemberStatusSchema,
  OdgmAdmin,
  ProposeResponseSchema,
  ResignResponseSchema,
  ShardState,
  ShardStatusSchema,
  StoreState,
} from "#api/gen/oaas-admin_pb.ts";
import { CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";
import { addService, type GrpcServices } from "#workloads/platform/index.ts";
import type { FunctionRuns } from "#workloads/platform/metrics/index.ts";

import { refuse } from "../base/errors.ts";
import { memberClock } from "../base/member-clock.ts";
import type { ConnectionChecks } from "../member/connection-checks.ts";
import type { Member, StoreView } from "../member/member.ts";
import type { ProposeOutcome } from "../meta/meta-log.ts";
import { moveProgressOf } from "../moves/slot-mover.ts";
import { raftStatusOf } from "../raft/raft-status.ts";
import { BasicShard } from "../shards/basic/basic-shard.ts";
import { MstShard } from "../shards/mst/mst-shard.ts";
import { RaftShard } from "../shards/raft/raft-shard.ts";
import type { CallCensus } from "../inspect/census.ts";
import type { Shard } from "../shards/shard.ts";
import { FORMAT_VERSION } from "../storage/data-dir.ts";

/** WatchStatus checks the status at this interval, and whenever the member signals a change. */
const WATCH_MS = 1000;
/** Minimum time before WatchStatus sends a status in which only the counters have changed. */
const COUNTS_MS = 15_000;
/** Bounds the size of a status. Functions with failures come first. */
const RECENT_RUNS_MAX = 1_000;

/** The parts of the status that come from the program, not from the member. */
interface Program {
  readonly version: string;
  readonly census: Pick<CallCensus, "healthOf" | "pendingIndexOf">;
  readonly runs: Pick<FunctionRuns, "recent">;
  readonly shed: { overloaded(): { collection: string; function: string }[] };
  /** The connection checks, which are absent outside Kubernetes. */
  readonly connections?: Pick<ConnectionChecks, "failing"> | undefined;
}

/** Registers oaas.OdgmAdmin. */
export function addAdmin(services: GrpcServices, member: Member, program: Program): void {
  addService(services, OdgmAdmin, {
    getStatus: ({ serverTimeMs }) => {
      if (serverTimeMs > 0n) member.groups?.clockProbes.witness(Number(serverTimeMs));
      return Promise.resolve(statusOf(member, program));
    },
    watchStatus: (_request, context) => watchStatus(member, { ...program, signal: context.signal }),
    format: async ({ collection, ordinal, identity }) => {
      if (identity === "") throw refuse("INVALID_REQUEST", "identity is empty");
      const incarnation = await member.format({ collection, ordinal }, identity);
      return create(FormatResponseSchema, { incarnation });
    },
    propose: async ({ expectedGeneration, wanted }) => {
      if (wanted === undefined) throw refuse("INVALID_REQUEST", "wanted is not set");
      const outcome = await member.propose(expectedGeneration, wanted);
      return create(ProposeResponseSchema, { generation: committed(outcome) });
    },
    adopt: async ({ spec }) => {
      if (spec === undefined) throw refuse("INVALID_REQUEST", "spec is not set");
      if (spec.generation === 0n) throw refuse("INVALID_SPEC", "generation is 0");
      const outcome = await member.adoptGeneration(spec);
      return create(AdoptResponseSchema, { generation: committed(outcome) });
    },
    apply: async ({ spec, votersLost }) => {
      if (spec === undefined) throw refuse("INVALID_REQUEST", "spec is not set");
      const generation = await member.apply(spec);
      if (votersLost) await member.requireMeta().abandon(spec.generation);
      return create(ApplyResponseSchema, { generation });
    },
    getServed: () => {
      const spec = member.appliedSpec;
      return Promise.resolve(create(GetServedResponseSchema, spec === undefined ? {} : { spec }));
    },
    resign: ({ seconds }) => {
      member.resign(seconds * 1000);
      return Promise.resolve(create(ResignResponseSchema));
    },
  });
}

/** Returns the committed generation, or throws the reason why the proposal was refused. */
function committed(outcome: ProposeOutcome): bigint {
  switch (outcome.kind) {
    case "committed":
      return outcome.generation;
    case "conflict":
      throw refuse("GENERATION_CONFLICT", `the current generation is ${outcome.current}`, {
        generation: outcome.current,
      });
    case "refused":
      throw refuse(outcome.problem.reason, outcome.problem.message);
    case "not-leader": {
      const who = outcome.leader === "" ? "no member is known to lead" : `${outcome.leader} leads`;
      throw refuse("NOT_LEADER", `${who} the meta group`);
    }
    default:
      return assertNever(outcome);
  }
}

/** Builds the status that this member reports to the operator. */
export function statusOf(member: Member, program: Program): MemberStatus {
  const { version, census, connections } = program;
  const view = member.storeView;
  const [collection] = member.isGrid ? [] : member.collections;
  const { capacityBytes, usedBytes } = member.diskUsage;
  return create(MemberStatusSchema, {
    collection: member.owner.collection,
    ordinal: member.owner.ordinal,
    storeState: storeStateOf(view),
    storeMessage: view.kind === "ready" ? "" : view.message,
    incarnation: view.kind === "ready" ? view.format.incarnation : "",
    identity: view.kind === "ready" ? view.format.identity : "",
    formatVersion: view.kind === "ready" ? view.format.formatVersion : FORMAT_VERSION,
    generation: member.appliedSpec?.generation ?? 0n,
    metaGeneration: member.metaGeneration,
    shards: shardsOf(member, census),
    isGrid: member.isGrid,
    classes: member.gridClasses.map(({ position, collection: one }) => ({
      collection: one.name,
      position,
      generation: one.spec.generation,
      objectIds: one.objectIds,
      wantedObjectIds: one.wantedObjectIds ?? "",
    })),
    capacityBytes: BigInt(Math.max(0, Math.round(capacityBytes))),
    usedBytes: BigInt(Math.max(0, Math.round(usedBytes))),
    programVersion: version,
    contentDigest: collection?.digest ?? "",
    resigned: member.isResigned,
    diskStalled: member.groups?.isStalled === true,
    clockSkewMs: BigInt(memberClock.skewMs),
    objectIds: collection?.objectIds ?? "Folded",
    wantedObjectIds: collection?.wantedObjectIds ?? "",
    enforcesRules: true,
    convertsBasic: true,
    servesReferences: true,
    callFormat: CALL_FORMAT,
    checksVariables: true,
    failingConnections: [...(connections?.failing ?? [])],
    recentRuns: recentRunsOf(program),
    overloaded: program.shed.overloaded(),
    ...sitesOf(member),
    ...(member.committed === undefined ? {} : { committed: member.committed }),
    ...(member.metaStatus === undefined ? {} : { meta: member.metaStatus }),
  });
}

function recentRunsOf({ runs }: Program) {
  return runs
    .recent()
    .toSorted((a, b) => b.failed - a.failed)
    .slice(0, RECENT_RUNS_MAX)
    .map((one) => ({ ...one, collection: one.cls, function: one.fn }));
}

function sitesOf({ founder, peers }: Member) {
  const clusters = (isRevoked: boolean): string[] =>
    peers.clusters.filter((one) => one.isRevoked === isRevoked).map(({ cluster }) => cluster);
  return {
    servesSites: true,
    founder,
    sites: peers.contacts.sites.map((site) => ({ ...site, silentMs: BigInt(site.silentMs) })),
    trustedClusters: clusters(false),
    revokedClusters: clusters(true),
  };
}

function shardsOf(member: Member, census: Program["census"]): ShardStatus[] {
  const withCalls = (shard: Shard, bytesPerObject: number): ShardStatus => {
    const status = shardStatus(member, shard, bytesPerObject);
    const calls = census.healthOf(shard);
    const pendingIndex = census.pendingIndexOf(shard);
    return { ...status, ...(calls && { calls }), ...(pendingIndex && { pendingIndex }) };
  };
  if (!member.isGrid) {
    return member.collections.flatMap(({ bytesPerObject, shards }) =>
      shards.map((shard) => withCalls(shard, bytesPerObject)),
    );
  }
  // The size of a shared store says nothing about one class, so only Raft shards report bytes.
  return member.gridClasses.flatMap(({ collection: { name, shards } }) =>
    shards.map((shard) => ({ ...withCalls(shard, 0), collection: name })),
  );
}

function shardStatus(member: Member, shard: Shard, bytesPerObject: number): ShardStatus {
  const { standing } = shard;
  const isReady = standing.kind === "ready";
  // The leader reports for the partition, every other replica for its own disk.
  const leads = shard instanceof RaftShard && shard.lead.kind === "here";
  const mayGrow = leads ? shard.hasRoom : member.mayGrow;
  const full = mayGrow ? "" : "the disk is full: only deletes are accepted";
  const open = mayGrow ? ShardState.READY : ShardState.STORAGE_FULL;
  const view = shard instanceof RaftShard ? shard.view() : undefined;
  const closed = view?.standing === "failed" ? ShardState.FAILED : ShardState.STARTING;
  return create(ShardStatusSchema, {
    partition: shard.partition,
    state: isReady ? open : closed,
    leader: isReady && shard.lead.kind === "here",
    objects: BigInt(shard.objects),
    appliedIndex: BigInt(shard.appliedIndex),
    message: isReady ? full : standing.message,
    lagMs: BigInt(shard.lagMs),
    unheard: standing.kind === "ready" ? [...(standing.unheard ?? [])] : [],
    moves: moveProgressOf(shard).map(({ id, progress }) => ({ id: BigInt(id), progress })),
    bytes: BigInt(view?.stateBytes ?? Math.round(bytesPerObject * shard.objects)),
    ...(view === undefined ? {} : { raft: raftStatusOf(view) }),
    ...(shard instanceof MstShard ? handoverOf(shard) : {}),
    ...(shard instanceof BasicShard && shard.conversion ? { conversion: shard.conversion } : {}),
  });
}

function handoverOf({ handover }: MstShard): Pick<ShardStatus, "retired" | "inherited"> {
  return { retired: handover.isRetired, inherited: [...handover.inherited] };
}

function storeStateOf(view: StoreView): StoreState {
  switch (view.kind) {
    case "empty":
      return StoreState.EMPTY;
    case "ready":
      return StoreState.READY;
    case "foreign":
      return StoreState.FOREIGN;
    case "refused":
      return StoreState.REFUSED;
  }
}

/** Yields the current status, and a new one whenever its fingerprint or its counters change. */
async function* watchStatus(
  member: Member,
  options: Program & { readonly signal: AbortSignal },
): AsyncGenerator<MemberStatus> {
  let sentFingerprint = "";
  let sentCounts = "";
  let sentAtMs = performance.now();
  while (!options.signal.aborted) {
    const status = statusOf(member, options);
    const newFingerprint = fingerprint(status);
    const counts = countsOf(status);
    const due = counts !== sentCounts && performance.now() - sentAtMs >= COUNTS_MS;
    if (newFingerprint !== sentFingerprint || due) {
      sentFingerprint = newFingerprint;
      sentCounts = counts;
      sentAtMs = performance.now();
      yield status;
    }
    await changeOrTick(member, options.signal);
  }
}

/** The counters as text. A change in them alone is sent at most every {@link COUNTS_MS}. */
function countsOf({ shards, recentRuns }: MemberStatus): string {
  return shards
    .map(({ partition, objects, bytes, calls }) =>
      [partition, objects, bytes, calls?.failing, calls?.deadLetters].join(":"),
    )
    .concat(JSON.stringify(recentRuns))
    .join();
}

/** The states, generations and Raft groups as text. WatchStatus sends a change in them at once. */
function fingerprint(status: MemberStatus): string {
  const { generation, metaGeneration, resigned, meta, shards } = status;
  return JSON.stringify([
    [status.storeState, status.storeMessage, `${generation}/${metaGeneration}`, resigned],
    [status, ...status.classes].map(({ wantedObjectIds }) => wantedObjectIds),
    groupFingerprint(meta),
    [Math.sign(Number(status.clockSkewMs)), status.diskStalled, status.overloaded],
    status.sites.map(({ site, reachable, generation: theirs }) => `${site}:${reachable}:${theirs}`),
    [status.trustedClusters, status.revokedClusters, status.failingConnections],
    shards.map(({ partition, state, leader, unheard, retired, inherited, raft, moves }) => [
      [partition, state, leader, unheard, retired, inherited],
      moves.map(({ id, progress }) => `${id}:${progress}`),
      groupFingerprint(raft),
    ]),
    shards.map(({ conversion }) => [conversion?.state, conversion?.message]),
    shards.map(({ calls }) => [
      (calls?.failing ?? 0) > 0,
      (calls?.deadLetters ?? 0) > 0,
      calls?.paused === 1,
    ]),
  ]);
}

/** The state of a Raft group without its log indexes: members, leader, and which have caught up. */
function groupFingerprint(raft: RaftStatus | undefined): readonly unknown[] {
  if (raft === undefined) return [];
  const { role, term, leader, voters, learners, outgoing, members, reachedGeneration } = raft;
  const others = members.map(({ active, caughtUp, snapshot }) => [active, caughtUp, snapshot]);
  return [role, `${term}/${reachedGeneration}`, leader, voters, learners, outgoing, others];
}

function changeOrTick(member: Member, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(() => end(), WATCH_MS);
    const unwatch = member.watch(() => end());
    const end = (): void => {
      clearTimeout(timer);
      unwatch();
      signal.removeEventListener("abort", end);
      resolve();
    };
    signal.addEventListener("abort", end, { once: true });
  });
}
