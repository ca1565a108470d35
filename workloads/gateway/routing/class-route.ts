// One class of the routing table, validated and indexed once, so that a call costs only a few
// lookups.
import { errorMessage } from "#api/base/index.ts";
import type { ClsRouting, Confinement, FunctionRoute } from "#api/gen/oprc-route_pb.ts";
import { AccessModifier, Partitioning } from "#api/gen/oprc-route_pb.ts";
import { rulesDigest } from "#api/workload/oaas/access/class-access.ts";
import type { Condition } from "#api/workload/oaas/classes/condition.ts";
import { conditionOf, encodeDefaultArgs } from "#workloads/core/net/rest/index.ts";
import { makeSlotTable, type SlotTable } from "#workloads/core/grid/slots/index.ts";

import { policyOf, type ClassPolicy } from "../access/policy.ts";
import { nearestFirst, ownSiteOf, type SiteMember } from "./sites.ts";

/** Who may call a function. */
export type FunctionAccess = "Public" | "Internal" | "Private";

/** One function binding of a class. */
export interface FunctionTarget {
  readonly name: string;
  /** The function's URL (http://host:port), or empty if the function has no workload. */
  readonly url: string;
  /** "Http", or empty for gRPC. */
  readonly protocol: string;
  readonly stateless: boolean;
  /** Set if the function is not a workload of the class, so that it receives no credential. */
  readonly external: boolean;
  /**
   * The addresses to which the gateway may connect to call the function. Undefined allows any
   * address.
   */
  readonly confinement?: Confinement | undefined;
  readonly access: FunctionAccess;
  readonly disabled: boolean;
  /** The timeout of a call. With 0, the gateway's default applies. */
  readonly timeoutMs: number;
  /** Set if the function changes no state, so that a call may be retried. */
  readonly immutable: boolean;
  /** True if the data pods store and retry the function's calls. */
  readonly durable: boolean;
  /** The HTTP methods of a method that only its `http` route calls; empty for other functions. */
  readonly http: readonly string[];
  /** Maximum concurrent calls from this gateway; 0 for no limit. */
  readonly maxConcurrency: number;
  /**
   * How long a call may wait for the function's first pod, in addition to `timeoutMs`. With 0,
   * calls do not wait.
   */
  readonly wakeTimeoutMs: number;
  /** The goal for the 95th percentile of call latency, or 0 if there is no goal. */
  readonly latencyGoalMs: number;
  /** Options that a caller may leave out; see `encodeDefaultArgs`. */
  readonly defaultArgs: Uint8Array;
  /** Arguments without which a call is refused. */
  readonly requiredVariables: readonly string[];
  /** The condition that a call must satisfy; undefined if there is none. */
  readonly condition: Condition | undefined;
  /** Changes whenever the same object and request could give another result, as with new code. */
  readonly revision: string;
}

/** A member that holds a partition. */
export interface ReplicaLink {
  readonly member: bigint;
  /** The replica's address, as host:port. */
  readonly address: string;
}

/** The validated and indexed routing entry of one class. */
export interface ClassRoute extends ClassPolicy {
  /** The name in the table, prefixed by the namespace unless the class has the short address. */
  readonly name: string;
  /** Namespaces in which this name means their own class, whether or not that is served now. */
  readonly otherNamespaces: ReadonlySet<string>;
  readonly generation: bigint;
  readonly partitionCount: number;
  /**
   * The owner of each of the 4096 slots. Undefined for an Explicit class, whose callers choose the
   * partition.
   */
  readonly slots: SlotTable | undefined;
  /**
   * For each partition, the link address (host:port) of its owner, or of its nearest replica for an
   * Mst class with sites.
   */
  readonly links: readonly string[];
  /** Every member that holds a partition, by partition and nearest first; may be empty. */
  readonly replicas: readonly (readonly ReplicaLink[])[];
  /** "Basic", "Mst" or "Raft"; empty for a class without data. */
  readonly shardType: string;
  /** Whether a partition's replicas have a leader that takes the writes. */
  readonly hasLeaders: boolean;
  /** The address (host:port) of a link that answers for every partition. */
  readonly anyLink: string;
  /** The URI SAN in the certificates of the members of the gateway's own site. */
  readonly linkIdentity: string;
  /** The members of all sites, by address. Empty for a class with one environment. */
  readonly siteMembers: ReadonlyMap<string, SiteMember>;
  readonly disabled: boolean;
  readonly functions: ReadonlyMap<string, FunctionTarget>;
  /** Changes when other code serves the class; empty for a class without code. */
  readonly codeRevision: string;
  /** Origins of web pages that may call the class, in addition to those of the gateway. */
  readonly origins: readonly string[];
  /** The digest of the access rules, reported to the operator; undefined for an open class. */
  readonly rulesDigest?: string | undefined;
  /**
   * The fraction of calls that begin a sampled trace. If undefined, the gateway's own ratio
   * applies.
   */
  readonly samplingRatio?: number | undefined;
}

/** Result of {@link indexClass}. */
export type IndexResult =
  | { readonly kind: "ok"; readonly route: ClassRoute }
  | { readonly kind: "invalid"; readonly problem: string };

const PARTITIONS_MAX = 65_536;

/**
 * Checks and indexes an entry of the table. Never throws, so that one class cannot stop the updates
 * of the others. `environment` is the gateway's, and chooses among the sites of the class.
 */
export function indexClass(entry: ClsRouting, environment?: string): IndexResult {
  try {
    return indexOrThrow(entry, environment);
  } catch (cause: unknown) {
    return { kind: "invalid", problem: errorMessage(cause) };
  }
}

/** The digest of the entry's rules and keys; undefined for an open class. */
export function rulesDigestOf(entry: ClsRouting): string | undefined {
  return rulesDigest(entry.namespace, entry.name.replace(/^.*\//, ""), entry);
}

function indexOrThrow(entry: ClsRouting, environment: string | undefined): IndexResult {
  if (entry.name === "") return { kind: "invalid", problem: "a class without a name" };
  const partitionCount = entry.partitions > 0 ? entry.partitions : entry.routing.length;
  if (partitionCount < 1 || partitionCount > PARTITIONS_MAX) {
    return { kind: "invalid", problem: `${partitionCount} partitions` };
  }
  let slots: SlotTable | undefined;
  if (entry.partitioning === Partitioning.HASHED) {
    const made = makeSlotTable(entry.slots, partitionCount);
    if (made.kind === "invalid") return { kind: "invalid", problem: made.message };
    slots = made.table;
  }
  const site = ownSiteOf(entry, environment);
  const replicas = Array.from({ length: partitionCount }, (_, partition) => {
    const listed = (entry.routing[partition]?.replicas ?? [])
      .filter(({ linkAddress }) => linkAddress !== "")
      .map(({ member, linkAddress }) => ({ member, address: linkAddress }));
    return nearestFirst(listed, site);
  });
  const isAnyReplica = entry.shardType === "Mst" && site.members.size > 0;
  const links = replicas.map(([nearest], partition) => {
    const owner = entry.routing[partition]?.data?.linkAddress ?? "";
    if (isAnyReplica && nearest !== undefined) return nearest.address;
    return owner === "" ? site.linkAddress : owner;
  });
  return {
    kind: "ok",
    route: {
      name: entry.name,
      ...policyOf(entry),
      otherNamespaces: new Set(entry.otherNamespaces),
      generation: entry.generation,
      partitionCount,
      slots,
      links,
      replicas,
      shardType: entry.shardType,
      hasLeaders: entry.shardType === "Raft",
      anyLink: site.linkAddress,
      linkIdentity: site.linkIdentity,
      siteMembers: site.members,
      disabled: entry.protection?.disabled ?? entry.exactIds?.disabled ?? entry.disabled,
      functions: new Map(site.functions.map((fn) => [fn.name, indexFunction(fn, entry)])),
      codeRevision: entry.codeRevision,
      origins: entry.origins,
      samplingRatio: entry.samplingRatio,
      rulesDigest: rulesDigestOf(entry),
    },
  };
}

function indexFunction(fn: FunctionRoute, { codeRevision }: ClsRouting): FunctionTarget {
  return {
    name: fn.name,
    url: fn.url,
    protocol: fn.protocol,
    stateless: fn.stateless,
    external: fn.external,
    confinement: fn.confinement,
    access: accessOf(fn.access),
    disabled: fn.disabled,
    timeoutMs: fn.timeoutMs,
    immutable: fn.immutable,
    durable: fn.durable,
    http: fn.http,
    maxConcurrency: fn.maxConcurrency,
    wakeTimeoutMs: fn.wakeTimeoutMs,
    latencyGoalMs: fn.latencyGoalMs,
    defaultArgs: encodeDefaultArgs(fn.defaultArgs),
    requiredVariables: fn.requiredVariables,
    condition: conditionOf(fn.condition),
    revision: JSON.stringify([codeRevision, fn.url, fn.condition, fn.defaultArgs]),
  };
}

/**
 * An unspecified modifier means Public, as upstream. An unknown modifier gets the most restrictive
 * access.
 */
function accessOf(modifier: AccessModifier): FunctionAccess {
  switch (modifier) {
    case AccessModifier.UNSPECIFIED:
    case AccessModifier.PUBLIC:
      return "Public";
    case AccessModifier.INTERNAL:
      return "Internal";
    default:
      return "Private";
  }
}
