// Starts and stops the parts of the odgm program in order. The command line is handled elsewhere.
import { randomUUID } from "node:crypto";

import type { Logger } from "#api/base/index.ts";
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { ODGM_ENV, type OdgmConfig, type OdgmRole } from "#api/workload/oaas/programs/odgm.ts";
import type { ObjectIds } from "#api/workload/oaas/classes/object-ids.ts";
import { CALL_FORMAT, callFormatOf } from "#api/workload/oaas/calls/call-format.ts";
import { FunctionPool } from "#workloads/platform/functions/index.ts";
import type { ShutdownStep } from "#workloads/platform/index.ts";
import { exposeExpiry } from "#workloads/platform/tls/index.ts";

import { memberClock } from "../base/member-clock.ts";
import { nodeTime, nodeTimers, systemTime, type Time } from "../base/timers.ts";
import { gatewayInvoker, type DeliveryRoutes } from "../events/deliver.ts";
import { Events } from "../events/events.ts";
import type { Callers } from "../invoke/function-call.ts";
import { gatewayDataOf } from "../invoke/inner/output.ts";
import { CountedRuns } from "../invoke/counted-runs.ts";
import { FailedAttempts } from "../invoke/durable/failed-attempts.ts";
import { InnerFunctions } from "../invoke/inner/inner-functions.ts";
import { gatewayLeadersOf } from "../invoke/turns/leaders.ts";
import type { FixedMember } from "../member/fixed-member.ts";
import { Member, STANDALONE_OWNER } from "../member/member.ts";
import { withNodeNames } from "../member/node-names.ts";
import { Peers } from "../member/peers.ts";
import { ordinalOf } from "../meta/fixed-layout.ts";
import { hasData } from "../inspect/has-data.ts";
import { contentDigest, withGeneration } from "../meta/spec.ts";
import { SlotMover } from "../moves/slot-mover.ts";
import { Calls } from "../serve/calls.ts";
import { ZenohServing, type ZenohHost } from "../serve/zenoh/serving.ts";
import { sweepExpired } from "../shards/expiry-sweeper.ts";
import { keepIndexes } from "../shards/indexes.ts";
import { MstShard } from "../shards/mst/mst-shard.ts";
import { RaftShard } from "../shards/raft/raft-shard.ts";
import type { Shard } from "../shards/shard.ts";
import { DataDir } from "../storage/data-dir.ts";
import { callersOf, openTls, type MemberTls } from "./certificates.ts";
import { checkConnections } from "./connections.ts";
import { awaitMajority, handOver } from "./leaving.ts";
import { membershipOf, openFixedMember, type Membership } from "./membership.ts";
import { OdgmMetrics, type ShardLag } from "./metrics.ts";
import type { ServerOptions, Servers } from "./servers.ts";
import { closeServers, startHealth, startServers } from "./servers.ts";
import { observeSites } from "./site-metrics.ts";
import { parseCollections, warnOfOptions } from "./standalone.ts";

/** The configuration and process resources that the program needs. */
export interface OdgmOptions extends ServerOptions {
  /** Issues and verifies credentials instead of the certificates, as in `oaas dev`. */
  readonly callers?: Callers;
  /** Whether the stored calls of a class must wait, as in `oaas dev` until it has loaded. */
  readonly isHeld?: (cls: string) => boolean;
  /** Replaces the clock for the deletion of unused files, which takes days in real time. */
  readonly cleanupTime?: Time;
  /**
   * Called when a commit or sync has failed. It must end the process at once, because no further
   * call may be answered.
   */
  readonly onStoreFailure: (cause: unknown) => void;
}

/** A running ODGM process. */
export interface RunningOdgm {
  /** The ports that the program listens on. A 0 in the configuration selects a free port. */
  readonly ports: {
    readonly grpc: number;
    readonly link: number | undefined;
    readonly admin: number | undefined;
    readonly health: number | undefined;
  };
  /**
   * In standalone mode, replaces the collection of this name, regardless of its generation number.
   * Throws if it is refused.
   */
  readonly serve: (wanted: CollectionSpec) => Promise<void>;
  /** The current generation of each collection. */
  collections(): readonly CollectionSpec[];
  /** The id rule of a stored collection; undefined if the store has none of this name. */
  objectIdsOf(cls: string): ObjectIds | undefined;
  /** Whether this member stores objects, pending calls or dead letters of the collection. */
  hasData(cls: string): boolean;
  /** The shutdown steps, in the order in which they must run. */
  readonly shutdown: readonly ShutdownStep[];
}

/** The time that running calls have to finish once new calls are refused. */
const DRAIN_MS = 5000;

/** Starts the program. If it throws, the process must exit to release the started parts. */
export async function startOdgm(options: OdgmOptions): Promise<RunningOdgm> {
  const { config, log, cleanupTime = systemTime } = options;
  const { member, metrics, tls, fixed } = await startMember(options);
  observeMember(metrics, member);
  const isHeld = (cls: string): boolean =>
    member.clockGate?.mustWait("timer") === true || options.isHeld?.(cls) === true;
  const mover = new SlotMover(member, log, nodeTimers);
  const upkeep = [sweepExpired, keepIndexes].map((start) => start(member, nodeTime, log));
  const functions = new FunctionPool();
  // Fixed members have only Public functions, and hand them no credentials.
  // A private collection has no functions, and hides no entry from its client.
  const hasCallers = !fixed && config.isPrivate !== true;
  const callers = options.callers ?? (hasCallers ? tls && callersOf(tls, member) : undefined);
  const parts = { member, metrics, functions, callers };
  const routes = routesOf(config, parts, () => context.calls);
  const events = startEvents({ config, log, isHeld }, { ...parts, routes }, () => context.calls);
  const gatewayData = gatewayDataOf(config);
  const leaders = gatewayLeadersOf(config);
  const inner = new InnerFunctions({
    routes,
    gatewayData,
    log,
    time: nodeTime,
    collection: (cls) => member.collection(cls),
    specOf: (cls) => member.collections.find(({ name }) => name === cls)?.spec,
    call: (...one) => context.calls.handle(...one),
    leaders: () => context.calls.leaders,
  });
  const issuer = tls?.peers.identity ?? "";
  const host = { functions, inner, events, callers, log, cleanupTime, issuer, isHeld };
  const counts = callCountsOf(metrics, callers?.namespace ?? "", log);
  const calls: Calls = new Calls(member, config, { ...host, ...counts, askGateway: leaders?.ask });
  metrics.storedCalls.observe(member, calls.census, counts.runs);
  const context = { calls, metrics, callers };
  const connections = checkConnections(member, config);
  const servers = await startServers(options, { member, context, tls, fixed, connections });
  fixed?.member.start();
  const zenoh = startZenoh({ routers: config.zenohRouters, member, services: context, log });
  const health = await startHealth(options, metrics, functions.use, member, fixed?.member);
  const ports = portsOf(servers, health);
  log.info("serving", { role: config.role.kind, ...ports });
  return {
    ports,
    serve: (wanted) => serveAnew(member, wanted),
    collections: () => member.collections.map(({ spec }) => spec),
    objectIdsOf: (cls) => member.collections.find(({ name }) => name === cls)?.objectIds,
    hasData: (cls) =>
      member.collections.some((one) => one.name === cls && one.ownShards.some(hasData)),
    shutdown: [
      { name: "majority", run: () => awaitMajority(member, log, config.stopWaitMs) },
      { name: "greetings", run: () => fixed?.member.close() },
      { name: "connection checks", run: () => connections?.close() },
      { name: "moves", run: () => mover.close() },
      { name: "invocations", run: () => calls.drain() },
      { name: "upkeep", run: () => upkeep.forEach((stop) => stop()) },
      { name: "leadership", run: () => handOver(member, calls) },
      { name: "events", run: () => events.close() },
      { name: "zenoh queries", run: () => zenoh?.withdrawQueries() },
      { name: "listeners", run: () => closeServers(servers, DRAIN_MS) },
      // Close Zenoh after the links: while peers see this member, they leave publications to it.
      { name: "zenoh", run: () => zenoh?.close(DRAIN_MS) },
      { name: "calls", run: () => calls.close() },
      { name: "functions", run: () => functions.close() },
      { name: "gateway", run: () => gatewayData?.close() },
      { name: "questions", run: () => leaders?.close() },
      { name: "peers", run: () => member.peers.close() },
      { name: "store", run: () => member.close() },
      { name: "health", run: () => health?.close() },
      { name: "certificates", run: () => tls?.folder.close() },
    ],
  };
}

/** Opens the store in the role that the configuration asks for. */
async function startMember(options: OdgmOptions) {
  const { config, log } = options;
  for (const name of config.notServed) log.warn("setting without effect", { name });
  const { role } = config;
  const dataDir = DataDir.lock(config.dataDir, log);
  const membership =
    role.kind === "standalone" ? membershipOf(role, await dataDir.storedOwner()) : undefined;
  const tls: MemberTls | undefined = await openTls(role, membership, log);
  const metrics = new OdgmMetrics("gridOf" in role || membership !== undefined);
  if (tls !== undefined) exposeExpiry(metrics.registry, tls.folder);
  // This is set once the store is open, because the store holds the roster.
  let fixedMember: FixedMember | undefined = undefined;
  const member = await Member.start({
    dataDir,
    ...ownerOf(role, membership),
    peers: new Peers({ tls: tls?.peers, log, namesStores: membership !== undefined }),
    metrics,
    log: membership ? withNodeNames(log, (text) => fixedMember?.nodeOf(text)) : log,
    storageLimit: config.storageLimit,
    storageCapacityBytes: config.storageCapacityBytes,
    events: config.events,
    feedBytes: config.isPrivate === true ? feedBytes() : undefined,
    onStoreFailure: (cause) => {
      dataDir.noteFailure(cause);
      options.onStoreFailure(cause);
    },
  });
  const fixed = membership && {
    member: await openFixedMember(member, membership, log),
    linkListen: membership.linkListen,
  };
  fixedMember = fixed?.member;
  if (role.kind === "standalone" && !fixed) await prepareStandalone(member, role, log);
  return { member, metrics, tls, fixed };
}

function startZenoh(host: ZenohHost): ZenohServing | undefined {
  return host.routers.length === 0 ? undefined : new ZenohServing(host);
}

/** The memory for change feeds: 64 MiB, but at most a sixteenth of the container's limit. */
function feedBytes(): number {
  return Math.min(64 * 2 ** 20, (process.constrainedMemory() || Infinity) / 16);
}

function portsOf(
  { grpc, link, admin }: Servers,
  health: { readonly port: number } | undefined,
): RunningOdgm["ports"] {
  return { grpc: grpc.port, link: link?.port, admin: admin?.port, health: health?.port };
}

async function serveAnew(member: Member, wanted: CollectionSpec): Promise<void> {
  const served = member.collections.find(({ name }) => name === wanted.collection);
  const generation = (served?.spec.generation ?? 0n) + 1n;
  await member.apply(withGeneration(wanted, generation));
}

function ownerOf(role: OdgmRole, membership: Membership | undefined) {
  if (membership !== undefined) {
    const { owner, nodes, position } = membership;
    return { owner, fixedOrdinal: ordinalOf(nodes, position) };
  }
  return role.kind === "standalone"
    ? { owner: STANDALONE_OWNER }
    : { owner: { collection: role.collection, ordinal: role.ordinal }, gridOf: role.gridOf };
}

async function prepareStandalone(
  member: Member,
  role: Extract<OdgmRole, { kind: "standalone" }>,
  log: Logger,
): Promise<void> {
  if (role.members !== undefined) {
    const why =
      "this program runs alone, as no member has an address and no collection has replicas";
    for (const name of [ODGM_ENV.nodeId, ODGM_ENV.members]) {
      log.warn("setting without effect", { name: `${name}: ${why}` });
    }
  }
  const wanted = role.collections === undefined ? undefined : parseCollections(role.collections);
  for (const spec of wanted ?? []) warnOfOptions(spec, log);
  if (member.storeView.kind === "empty") {
    if (wanted === undefined && !role.format) {
      log.warn("the folder is empty: give --collections or --format");
      return;
    }
    await member.format(STANDALONE_OWNER, randomUUID());
  }
  if (member.storeView.kind !== "ready" || wanted === undefined) return;
  if (member.collections.length === 0) {
    await member.adopt(
      wanted.map((spec) => ({ ...spec, callFormat: spec.callFormat || CALL_FORMAT })),
    );
    return;
  }
  for (const { spec } of member.collections) {
    const callFormat = wanted.find((one) => one.collection === spec.collection)?.callFormat ?? 0;
    if (callFormat > callFormatOf(spec)) await serveAnew(member, { ...spec, callFormat });
  }
  const digestOf = (spec: CollectionSpec): string => contentDigest({ ...spec, callFormat: 0 });
  const kept = member.collections.map(({ spec }) => digestOf(spec)).join();
  if (kept !== wanted.map(digestOf).join()) {
    log.warn("the stored collections differ from the given ones; the stored ones are used", {
      collections: member.collections.map(({ name }) => name),
    });
  }
}

interface CallParts {
  readonly member: Member;
  readonly functions: FunctionPool;
  readonly callers: Callers | undefined;
}

/** The routes to the functions that this program calls by itself. */
function routesOf(
  { gateway }: OdgmConfig,
  { member, functions, callers }: CallParts,
  calls: () => Calls,
): DeliveryRoutes {
  return {
    // Local calls skip the rules, so the classes of a grid call each other through the gateway.
    serves: (cls, caller) =>
      (!member.isGrid || cls === caller) && member.collections.some(({ name }) => name === cls),
    gateway: gateway && gatewayInvoker(`${gateway.host}:${gateway.port}`, functions),
    local: { invoke: (...one) => calls().invoker.invoke(...one) },
    credentialOf: callers && ((cls) => callers.issue(cls)),
    namespace: callers?.namespace,
  };
}

function startEvents(
  { config, log, isHeld }: Pick<OdgmOptions, "config" | "log" | "isHeld">,
  parts: {
    readonly member: Member;
    readonly metrics: OdgmMetrics;
    readonly routes: DeliveryRoutes;
  },
  calls: () => Calls,
): Events {
  const { member, metrics, routes } = parts;
  return new Events({
    collections: () => member.collections,
    routes,
    call: (...one) => calls().handle(...one),
    defaults: config.events,
    time: nodeTime,
    log,
    observerOf: (collection) => metrics.eventsOf(collection),
    isHeld,
  });
}

/**
 * How far the other replicas of a partition lag behind this one, or this one behind them, if there
 * are other replicas.
 */
function lagOf(shard: Shard): ShardLag {
  if (shard instanceof MstShard) return { lagSeconds: shard.lagMs / 1000 };
  const others = shard instanceof RaftShard ? shard.view().members : [];
  if (others.length === 0) return {};
  return { lagEntries: Math.max(...others.map(({ lagEntries }) => lagEntries)) };
}

function observeMember(metrics: OdgmMetrics, member: Member): void {
  observeSites(metrics.registry, member);
  metrics.observe(() => ({
    shards: member.collections.flatMap((collection) =>
      collection.ownShards.map((shard) => {
        const { partition, objects } = shard;
        return { collection: collection.name, partition, objects, ...lagOf(shard) };
      }),
    ),
    storage: member.diskUsage,
    generation: member.appliedSpec?.generation ?? 0n,
    full: member.storeView.kind === "ready" && !member.mayGrow,
    groups: member.groupStats,
    clockSkewMs: memberClock.skewMs,
  }));
}

function callCountsOf({ runs, shed, storedCalls }: OdgmMetrics, namespace: string, log: Logger) {
  return {
    runs: new CountedRuns(runs, namespace, nodeTime.clock),
    failures: new FailedAttempts((cls) => storedCalls.attemptFailed(cls)),
    onDropped: () => storedCalls.dropped.inc(),
    onShed: (cls: string, fn: string) => shed.count(namespace, cls, fn, log),
  };
}
