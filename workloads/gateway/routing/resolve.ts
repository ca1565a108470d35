// Decides where a call goes from the routing table alone: it validates the call, checks access and
// finds the partition. Pure. The error for an invalid call is the same on REST and gRPC, except for
// "no partition given", which each front end reports itself.
import { create } from "@bufbuild/protobuf";

import type { Hasher } from "#api/base/index.ts";
import { FailureDetailsSchema, Method } from "#api/gen/oaas-stream_pb.ts";
import { parseId } from "#api/workload/oaas/classes/object-ids.ts";
import { mayCall, type CallHeaders } from "#workloads/core/grid/call-metadata/index.ts";
import { GrpcCode, type CallFault } from "#workloads/core/net/rest/index.ts";
import { slotOf } from "#workloads/core/grid/slots/index.ts";

import { isInspection } from "../access/operations.ts";
import { mayReach, RULES_CHANGED, type Pass } from "../access/pass.ts";
import type { ClassRoute, FunctionTarget, ReplicaLink } from "./class-route.ts";
import { findClass, noClass, type Caller, type ClassSubject } from "./find-class.ts";
import type { SiteMember } from "./sites.ts";
import type { Routes } from "./table.ts";

/** A call before it is routed. */
export interface CallSubject extends ClassSubject {
  readonly method: Method;
  /** Undefined if the caller named no partition. */
  readonly partition: number | undefined;
  /**
   * True for gRPC, which cannot express an absent partition. For a Hashed class, 0 then means "not
   * given".
   */
  readonly zeroIsNone: boolean;
  /** The object's partition according to a member. It overrides the routing table. */
  readonly moved?: number;
  /** The object's id. It is empty for methods without an object. */
  readonly object: string;
  readonly fn: string;
  /** The invocation id. It identifies the stored result, and places a call without an object. */
  readonly invocation?: string | undefined;
  /** True if a class only seals the key `invocation`, in which case no function runs. */
  readonly isSeal?: boolean;
  /**
   * True for a request to an `http` route. It reaches only `http` methods, and they get no other.
   */
  readonly isHttp?: boolean | undefined;
  /**
   * `isPublicOnly` is set when a class delivers a trigger that was written from outside its
   * package.
   */
  readonly headers?: Pick<CallHeaders, "isPublicOnly"> | undefined;
  /** The guard's permission; without one the call reaches no protected class. */
  readonly pass?: Pass | undefined;
}

/** A call that goes to the owner of a partition. */
export interface MemberDestination {
  readonly kind: "member";
  /** The class's name in the table, which is unique across namespaces. */
  readonly name: string;
  /** Empty if the namespace is unknown. */
  readonly namespace: string;
  readonly partition: number;
  readonly address: string;
  /** The URI SAN in the certificate of every member that `siteMembers` does not list. */
  readonly identity: string;
  /** The members of all sites, by address; absent or empty for a class with one environment. */
  readonly siteMembers?: ReadonlyMap<string, SiteMember>;
  readonly generation: bigint;
  /**
   * The address of a member that answers for every partition or forwards to another replica. It may
   * be empty.
   */
  readonly anyAddress: string;
  /** Every member that holds the partition, as far as the table says; the nearest first. */
  readonly replicas: readonly ReplicaLink[];
  /** Whether one of the replicas is a leader that takes the writes. */
  readonly hasLeader: boolean;
  /** The table says that the class has Exact ids. */
  readonly exactIds: boolean;
  /** The address to ask if the slot has moved; undefined if the caller chose the partition. */
  readonly reroute: string | undefined;
  /** The function that will run. Its limits apply to the call. */
  readonly fn: FunctionTarget | undefined;
}

/** Result of {@link resolveCall}. */
export type Destination =
  | MemberDestination
  | {
      readonly kind: "function";
      /** The class, without its namespace. */
      readonly cls: string;
      /** The namespace of the class; empty if it is unknown. */
      readonly namespace: string;
      readonly partition: number;
      readonly fn: FunctionTarget;
    }
  | { readonly kind: "fault"; readonly fault: CallFault };

function refuse(code: number, reason: string, message: string): Destination {
  return { kind: "fault", fault: { code, reason, message } };
}

/**
 * Resolves a call for a gateway that has no routing table and one odgm for all classes. Callers
 * must name the partition.
 */
export function resolveStandalone(
  { address }: { readonly address: string },
  subject: CallSubject,
): Destination {
  const { cls, namespace } = subject;
  if (namespace !== undefined) {
    const message = `a standalone odgm has no namespaces: request "${cls}" without a namespace`;
    return refuse(GrpcCode.notFound, "NO_CLASS", message);
  }
  if (subject.isHttp === true) {
    const message = "a gateway without a routing table serves no http methods";
    return refuse(GrpcCode.unimplemented, "UNSUPPORTED", message);
  }
  const invokesClass = subject.method === Method.INVOKE_FN;
  if (subject.partition === undefined && !invokesClass && !isInspection(subject.method)) {
    const message = "a standalone odgm needs the partition in the request";
    return refuse(GrpcCode.invalidArgument, "PARTITION_REQUIRED", message);
  }
  return {
    kind: "member",
    name: cls,
    namespace: "",
    partition: subject.partition ?? 0,
    address,
    identity: "",
    generation: 0n,
    anyAddress: "",
    replicas: [],
    hasLeader: false,
    exactIds: false,
    reroute: undefined,
    fn: undefined,
  };
}

/**
 * These methods need no pass, because the gateway calls them for itself or for the members of a
 * class.
 */
const OWN_METHODS: ReadonlySet<number> = new Set([
  Method.READ_FEED,
  Method.SYNC_PRESENCE,
  Method.OPEN_SESSION,
  Method.AWAIT_INDEXES,
  Method.AWAIT_VERSION,
  Method.READ_STREAM,
  Method.READ_STREAMS,
  Method.ASK_LEADER,
]);
/** The stored calls of a disabled class can still be inspected and cancelled. */
const WHILE_DISABLED: ReadonlySet<number> = new Set([
  Method.LIST_CALLS,
  Method.GET_CALL,
  Method.CANCEL_CALL,
  Method.ASK_LEADER,
]);

/** Decides where a call goes. */
export function resolveCall(routes: Routes, subject: CallSubject, hash: Hasher): Destination {
  const route = findClass(routes, subject);
  if (route === undefined) {
    if (!routes.loaded) {
      return refuse(GrpcCode.unavailable, "NO_ROUTES", "no routing table was loaded yet");
    }
    return { kind: "fault", fault: noClass(routes, subject) };
  }
  if (!mayReach(subject.pass, route) && !OWN_METHODS.has(subject.method)) {
    return { kind: "fault", fault: RULES_CHANGED };
  }
  if (route.disabled && !WHILE_DISABLED.has(subject.method)) {
    return refuse(GrpcCode.unavailable, "CLASS_DISABLED", `class "${route.name}" is disabled`);
  }
  const invokes = subject.method === Method.INVOKE_FN || subject.method === Method.INVOKE_OBJ;
  if (!invokes) return resolveOwner(route, subject, hash, undefined);
  const fn = route.functions.get(subject.fn);
  const refusal =
    fn === undefined ? noFunction(route, subject.fn) : refuseFunction(route, fn, subject);
  const isDenied = refusal?.kind === "fault" && refusal.fault.reason === "ACCESS_DENIED";
  if (subject.isSeal === true && !isDenied) {
    return hasMembers(route) ? resolveOwner(route, subject, hash, undefined) : notRecorded(route);
  }
  if (refusal !== undefined || fn === undefined) return refusal ?? noFunction(route, subject.fn);
  if (subject.invocation === undefined) return resolveOwner(route, subject, hash, fn);
  // The invocation's result is stored in a partition, so that partition's owner makes the call.
  if (hasMembers(route)) return resolveOwner(route, subject, hash, { ...fn, stateless: false });
  if (fn.immutable) return resolveOwner(route, { ...subject, invocation: undefined }, hash, fn);
  return notRecorded(route);
}

function hasMembers(route: ClassRoute): boolean {
  return route.links.some((link) => link !== "");
}

function notRecorded(route: ClassRoute): Destination {
  const message = `class "${route.name}" has no data pods to record the call in`;
  return refuse(GrpcCode.unimplemented, "UNSUPPORTED", message);
}

function noFunction(route: ClassRoute, name: string): Destination {
  const which = name === "" ? "default function: name one" : `function "${name}"`;
  const message = `class "${route.name}" has no ${which}`;
  return refuse(GrpcCode.notFound, "NO_FUNCTION", message);
}

function refuseFunction(
  route: ClassRoute,
  fn: FunctionTarget,
  subject: CallSubject,
): Destination | undefined {
  const given = subject.headers?.isPublicOnly === true ? undefined : subject.caller;
  const caller = callerWithin(given, route.namespace);
  if (!mayCall(fn.access, subject.cls, caller)) {
    const { cls, namespace = "" } = given ?? {};
    const where = caller === undefined && namespace !== "" ? ` in namespace ${namespace}` : "";
    const from = cls === undefined ? "outside" : `functions of ${cls}${where}`;
    const message = `function "${fn.name}" is ${fn.access} and cannot be called from ${from}`;
    return refuse(GrpcCode.permissionDenied, "ACCESS_DENIED", message);
  }
  if (fn.http.length > 0 !== (subject.isHttp === true)) {
    const [is, route] = fn.http.length > 0 ? ["is", "http"] : ["is not", "invokes"];
    const message = `"${fn.name}" ${is} an http method: call it at ${route}/${fn.name}`;
    return refuse(GrpcCode.notFound, "NO_FUNCTION", message);
  }
  if (fn.disabled) {
    return refuse(
      GrpcCode.failedPrecondition,
      "FUNCTION_DISABLED",
      `function "${fn.name}" is disabled`,
    );
  }
  if (fn.stateless && fn.url === "") {
    return refuse(GrpcCode.notFound, "NO_FUNCTION", `function "${fn.name}" has no workload`);
  }
  return undefined;
}

/** The trusted calling class as this namespace sees it; undefined for one of another namespace. */
export function callerWithin(caller: Caller | undefined, namespace: string): string | undefined {
  if (caller?.isTrusted !== true || isFromElsewhere(caller, namespace)) return undefined;
  return caller.cls;
}

/** Whether the caller is a function of another namespace. */
export function isFromElsewhere(caller: Caller | undefined, namespace: string): boolean {
  const from = caller?.namespace ?? "";
  return from !== "" && namespace !== "" && from !== namespace;
}

function resolveOwner(
  route: ClassRoute,
  subject: CallSubject,
  hash: Hasher,
  fn: FunctionTarget | undefined,
): Destination {
  const none = subject.zeroIsNone && subject.partition === 0 && route.slots !== undefined;
  const isQuestion = subject.method === Method.ASK_LEADER;
  // Classes and their members store references, whose partition is outdated after a slot move.
  const isStored = isQuestion || subject.caller?.isTrusted === true;
  const followsObject = isStored && subject.object !== "" && route.slots !== undefined;
  const given = none || followsObject ? undefined : subject.partition;
  if (given !== undefined && given >= route.partitionCount) {
    const message = `class "${route.name}" has partitions 0 to ${route.partitionCount - 1}`;
    return refuse(GrpcCode.notFound, "NO_PARTITION", message);
  }
  if (isInspection(subject.method)) return resolveInspection(route, subject, hash);
  const { invocation } = subject;
  if (invocation === undefined && subject.method === Method.INVOKE_FN) {
    return destination(route, given ?? 0, given, fn);
  }
  const isOfPartition =
    subject.method === Method.OPEN_SESSION || subject.method === Method.AWAIT_INDEXES;
  if (isOfPartition || (isQuestion && subject.object === "")) {
    return destination(route, given ?? 0, given, fn);
  }
  if (subject.method === Method.READ_STREAMS) return destination(route, given ?? 0, given, fn);
  if (subject.method === Method.LIST_OBJECTS) {
    if (given !== undefined) return destination(route, given, given, undefined);
    // Any member can merge the partitions, in an order that does not change when slots move.
    if (route.slots !== undefined) return destination(route, 0, undefined, undefined);
    return partitionRequired(route);
  }
  if (subject.object === "" && !CLASS_CALLS.has(subject.method)) {
    return refuse(GrpcCode.invalidArgument, "OBJECT_REQUIRED", "the call names no object");
  }
  if (subject.object === "" && invocation !== undefined) {
    return resolvePlace(route, subject, hash, { given, place: invocation, fn });
  }
  const object = parseId(route.objectIds, subject.object);
  if (object.kind === "invalid") return invalidId(object.message, fn);
  return resolvePlace(route, subject, hash, { given, place: object.id, fn });
}

/** Runners send an invalid id to learn whether a function exists, and whether it is readonly. */
function invalidId(message: string, fn: FunctionTarget | undefined): Destination {
  const fault = { code: GrpcCode.invalidArgument, reason: "INVALID_OBJECT_ID", message };
  if (fn?.immutable !== true) return { kind: "fault", fault };
  const details = create(FailureDetailsSchema, { isReadonly: true });
  return { kind: "fault", fault: { ...fault, details } };
}

/**
 * Any member answers for the stored calls of all partitions. The member of the object's partition
 * is asked first.
 */
function resolveInspection(route: ClassRoute, subject: CallSubject, hash: Hasher): Destination {
  if (route.shardType === "" && route.links.every((link) => link === "")) {
    const message = `class "${route.name}" has no data pods, so it stores no calls`;
    return refuse(GrpcCode.unimplemented, "UNSUPPORTED", message);
  }
  const partition = route.slots?.[slotOf(hash, subject.object)] ?? subject.partition ?? 0;
  const found = destination(route, partition, partition, undefined);
  // The member finds the leaders itself, so its answer does not show that it leads this partition.
  return found.kind === "member" ? { ...found, hasLeader: false } : found;
}

/** The methods that may address a class instead of an object. */
const CLASS_CALLS: ReadonlySet<number> = new Set([Method.INVOKE_FN, Method.GET_INVOCATION]);

/** Resolves the partition that holds the object, or that stores an invocation without one. */
function resolvePlace(
  route: ClassRoute,
  subject: CallSubject,
  hash: Hasher,
  at: {
    readonly given: number | undefined;
    readonly place: string;
    readonly fn: FunctionTarget | undefined;
  },
): Destination {
  const { given, place, fn } = at;
  if (route.slots === undefined) {
    if (given === undefined && subject.object !== "") return partitionRequired(route);
    return destination(route, given ?? 0, given ?? 0, fn);
  }
  const { moved } = subject;
  if (moved !== undefined && moved < route.partitionCount) {
    return destination(route, moved, undefined, fn);
  }
  const owner = route.partitionCount === 1 ? 0 : (route.slots[slotOf(hash, place)] ?? 0);
  if (given !== undefined && given !== owner) {
    const message = `"${place}" belongs to partition ${owner}, not ${given}`;
    return refuse(GrpcCode.failedPrecondition, "WRONG_PARTITION", message);
  }
  return destination(route, owner, given, fn);
}

function partitionRequired(route: ClassRoute): Destination {
  const message = `class "${route.name}" is partitioned by its callers: name the partition`;
  return refuse(GrpcCode.invalidArgument, "PARTITION_REQUIRED", message);
}

function destination(
  route: ClassRoute,
  partition: number,
  given: number | undefined,
  fn: FunctionTarget | undefined,
): Destination {
  const { name, namespace } = route;
  // Members call the URLs that the gateway itself must not call, under the network policies of
  // their namespace.
  const isForMembers = (fn?.confinement?.refusal ?? "") !== "" && hasMembers(route);
  if (fn?.stateless === true && !isForMembers)
    return { kind: "function", cls: route.cls, namespace, partition, fn };
  const address = route.links[partition] ?? "";
  if (address === "") {
    const message = `partition ${partition} of class "${route.name}" has no member yet`;
    return refuse(GrpcCode.unavailable, "SHARD_NOT_READY", message);
  }
  return {
    kind: "member",
    name,
    namespace,
    partition,
    address,
    identity: route.linkIdentity,
    siteMembers: route.siteMembers,
    generation: route.generation,
    anyAddress: route.anyLink,
    replicas: route.replicas[partition] ?? [],
    hasLeader: route.hasLeaders,
    exactIds: route.objectIds === "Exact",
    reroute: given === undefined ? (route.anyLink === "" ? address : route.anyLink) : undefined,
    fn,
  };
}
