// The routing table of the gateways, from the collections' specs and the generations that their
// meta groups committed. Pure, except for the class that remembers the last table.
import { create, equals, fromJsonString, toJson } from "@bufbuild/protobuf";

import { assert, yamlSafeJson } from "#api/base/index.ts";
import type { ClsRouting, ClsRoutingTable, IssuerRoute } from "#api/gen/oprc-route_pb.ts";
import {
  AccessModifier,
  ClsRoutingSchema,
  ClsRoutingTableSchema,
  ExactIdsSchema,
  FunctionRouteSchema,
  IssuerRouteSchema,
  Partitioning,
  PartitionRoutingSchema,
  SlotRangeSchema,
} from "#api/gen/oprc-route_pb.ts";
import type { Access, ClassRuntime } from "#api/oaas/v1alpha1/index.ts";
import {
  effectiveBinding,
  effectiveFunction,
  provisionProtocol,
  requiredVariablesOf,
} from "#api/oaas/v1alpha1/index.ts";
import { routeName } from "#api/workload/oaas/classes/class-address.ts";
import { collectionNames, podOwnerName } from "#api/workload/oaas/programs/odgm-names.ts";
import { ODGM_PORTS, ODGM_SLOTS } from "#api/workload/oaas/programs/odgm.ts";
import { samplingRatioOf } from "#api/workload/tracing.ts";
import { bindingsOf, concurrencyOf, latencyGoalOf } from "#controllers/class-runtime/plan.ts";
import { wakeTimeoutOf } from "#controllers/class-runtime/plan/sleep.ts";
import { routedFunctions, routedProtocol } from "#controllers/odgm-collection/plan/functions.ts";
import { collectionIdentity } from "#controllers/odgm-collection/plan/san.ts";

import type { ClassAddresses } from "./address-records.ts";
import type { RouteSource } from "./grpc/routing-server.ts";
import { sameIssuers } from "./issuers/routes.ts";
import { switchedOff, withAccess } from "./route-access.ts";
import { withConfinement, type UrlScopes } from "./route-confinement.ts";
import { checkRoute } from "./route-limits.ts";
import { joinSites } from "./route-sites.ts";
import type { OnRouteFailure, RoutedClass, RoutedClasses, RoutedCollection } from "./routed.ts";
import { collectionAccess, runtimeAccess } from "./routed.ts";

const ACCESS: Readonly<Record<Access, AccessModifier>> = {
  Public: AccessModifier.PUBLIC,
  Internal: AccessModifier.INTERNAL,
  Private: AccessModifier.PRIVATE,
};

/**
 * The entry of one class; `before` is the one that it had. `younger` are the other objects of its
 * namespace that claim the class, among which it may have sites.
 */
export function classRoute(
  oldest: RoutedClass,
  clusterUid: string,
  before?: ClsRouting,
  younger: readonly RoutedClass[] = [],
): ClsRouting {
  const routeOf = (one: RoutedClass): ClsRouting =>
    one.kind === "collection" ? collectionRoute(one, clusterUid) : functionsRoute(one.runtime);
  const { first, route } = joinSites(oldest, younger, { clusterUid, routeOf });
  if (first.kind === "collection") {
    const access = collectionAccess(first.collection, first.committed);
    return withAccess(route, access, first.disabled, before);
  }
  const { runtime } = first;
  return withAccess(route, runtimeAccess(runtime), runtime.spec.state === "Disabled", before);
}

function collectionRoute(routed: RoutedCollection, clusterUid: string): ClsRouting {
  const { collection, committed } = routed;
  const namespace = collection.metadata.namespace ?? "";
  const name = podOwnerName(collection);
  const members = new Map(committed.members.map((member) => [member.id, member]));
  const goals = new Map(collection.spec.routes?.map((route) => [route.name, route.latencyGoalMs]));
  const functions = routedFunctions(collection.spec).map((fn) =>
    create(FunctionRouteSchema, {
      name: fn.name,
      url: fn.url,
      protocol: fn.protocol,
      external: fn.external,
      stateless: fn.stateless,
      durable: fn.durable,
      http: fn.http,
      access: ACCESS[fn.access],
      disabled: fn.disabled,
      timeoutMs: fn.timeoutMs,
      immutable: fn.immutable,
      defaultRoute: fn.defaultRoute,
      condition: fn.condition,
      defaultArgs: fn.defaultArgs,
      requiredVariables: fn.requiredVariables,
      maxConcurrency: fn.maxConcurrency,
      wakeTimeoutMs: fn.wakeTimeoutMs,
      latencyGoalMs: goals.get(fn.name) ?? 0,
    }),
  );
  return create(ClsRoutingSchema, {
    name: collection.spec.collection,
    partitions: committed.partitions.length,
    routing: committed.partitions.map((partition) => {
      const owner = members.get(partition.members[0] ?? 0n);
      const data = { url: owner?.dataUrl ?? "", linkAddress: owner?.linkAddress ?? "" };
      const replicas = partition.members.flatMap((id) => {
        const linkAddress = members.get(id)?.linkAddress ?? "";
        return linkAddress === "" ? [] : [{ member: id, linkAddress }];
      });
      return create(PartitionRoutingSchema, { data, replicas });
    }),
    generation: committed.generation,
    partitioning: committed.partitioning === "Hashed" ? Partitioning.HASHED : Partitioning.EXPLICIT,
    slots: committed.slots.map(({ first, last, partition }) =>
      create(SlotRangeSchema, { first, last, partition }),
    ),
    functions,
    linkAddress: `${collectionNames(namespace, name).service}.${namespace}.svc:${ODGM_PORTS.link}`,
    linkIdentity: collectionIdentity(clusterUid, { namespace, name }),
    exactIds: exactIdsOf(committed.objectIds),
    package: committed.package,
    shardType: committed.shardType,
    codeRevision: routed.codeRevision ?? "",
    ...samplingRatioOf(collection.spec.telemetry),
  });
}

/**
 * The entry of a class without data. Every function is called at its own address, also on an
 * object: there is no state that a member would have to load. One partition without a member
 * stands for the data that is not there.
 */
function functionsRoute(runtime: ClassRuntime): ClsRouting {
  const { spec, status, metadata } = runtime;
  const urls = new Map(status?.functions?.map((fn) => [fn.name, fn.url ?? ""]));
  const sleeps = new Map(status?.functions?.map((fn) => [fn.name, fn.sleep]));
  const functions = bindingsOf(runtime).map((given) => {
    const target = (spec.functions ?? []).find((fn) => fn.name === (given.function ?? given.name));
    const binding = effectiveBinding(given, target);
    const url = urls.get(binding.function) ?? "";
    const hard = [spec.constraints, target?.constraints].map((limits) => limits?.hardLatencyMs);
    const timeout = target === undefined ? 0 : effectiveFunction(target).timeoutMs;
    const { rollback: good, frozenProtocol } =
      status?.functions?.find(({ name }) => name === binding.function) ?? {};
    const protocol = frozenProtocol ?? good?.protocol ?? provisionProtocol(target?.provision);
    return create(FunctionRouteSchema, {
      name: binding.name,
      url,
      protocol: routedProtocol(protocol),
      stateless: true,
      access: ACCESS[binding.access],
      disabled: url === "",
      timeoutMs:
        good?.timeoutMs ?? Math.min(timeout, ...hard.filter((limit) => limit !== undefined)),
      immutable: binding.immutable,
      defaultRoute: binding.defaultRoute,
      condition: binding.condition,
      defaultArgs: binding.defaultArgs,
      requiredVariables: [...requiredVariablesOf(target)],
      maxConcurrency: concurrencyOf(target, spec.constraints),
      wakeTimeoutMs: target && sleeps.get(target.name) ? wakeTimeoutOf(target, runtime) : 0,
      latencyGoalMs: latencyGoalOf(target, spec.requirements) ?? 0,
    });
  });
  return create(ClsRoutingSchema, {
    name: spec.class,
    partitions: 1,
    generation: BigInt(metadata.generation ?? 0),
    partitioning: Partitioning.HASHED,
    slots: [create(SlotRangeSchema, { first: 0, last: ODGM_SLOTS.count - 1, partition: 0 })],
    functions,
    exactIds: exactIdsOf(spec.resolvedClass?.objectIds),
    package: packageOf(spec.class),
    ...samplingRatioOf(spec.telemetry),
  });
}

function exactIdsOf(objectIds: string | undefined): ClsRouting["exactIds"] {
  return objectIds === "Exact" ? create(ExactIdsSchema) : undefined;
}

function packageOf(className: string): string {
  return className.slice(0, Math.max(0, className.lastIndexOf(".")));
}

/**
 * The table, sorted by name. A class that owns its short address is listed under it. The others are
 * named with their namespace, so older gateways without namespace support do not find them. Where
 * two objects of one namespace claim one class and are not its sites, the older one is served.
 * Entries that did not change are the objects of `before`. Unknown classes keep the entry that they
 * had, but switching them off takes effect at once, and so do the rules of an accepted spec.
 */
export function routingTable(
  { routed, unknown }: RoutedClasses,
  { clusterUid, addresses, issuers = [], scopes, onFailure }: TableContext,
  before: ClsRoutingTable | undefined,
): ClsRoutingTable {
  const placed = (route: ClsRouting, namespace: string): ClsRouting => {
    const cls = bareName(route.name);
    const address = addresses.get(cls);
    const name = routeName(cls, namespace, address?.owner);
    const otherNamespaces = name === cls ? [...(address?.others ?? [])] : [];
    const confined = withConfinement(route, scopes?.(namespace, cls));
    return create(ClsRoutingSchema, { ...confined, name, namespace, otherNamespaces });
  };
  // Tables written by older operators have no namespace in their entries, so use the owner's.
  const known = new Map(
    before?.clss.map((route) => {
      const cls = bareName(route.name);
      return [`${route.namespace || (addresses.get(cls)?.owner ?? "")}/${cls}`, route];
    }),
  );
  const routes = new Map<string, ClsRouting>();
  const add = (cls: string, namespace: string, build: (old?: ClsRouting) => ClsRouting): void => {
    const key = `${namespace}/${cls}`;
    const old = known.get(key);
    const unlessSame = (route: ClsRouting): ClsRouting =>
      old !== undefined && equals(ClsRoutingSchema, old, route) ? old : route;
    try {
      const route = unlessSame(placed(build(old), namespace));
      if (route !== old) checkRoute(route);
      routes.set(key, route);
    } catch (cause: unknown) {
      onFailure?.({ cls, namespace }, cause);
      routes.set(key, unlessSame(placed(failedRoute(cls, old), namespace)));
    }
  };
  const oldestFirst = [...routed].sort((a, b) => compare(ageKey(a), ageKey(b)));
  const claims = Map.groupBy(oldestFirst, (entry) => `${namespaceOf(entry)}/${classOf(entry)}`);
  for (const [oldest, ...younger] of claims.values()) {
    assert(oldest !== undefined, "a group has an entry");
    add(classOf(oldest), namespaceOf(oldest), (old) =>
      classRoute(oldest, clusterUid, old, younger),
    );
  }
  for (const { cls, namespace, disabled, access } of unknown) {
    const key = `${namespace}/${cls}`;
    if (routes.has(key) || (!known.has(key) && !disabled)) continue;
    add(cls, namespace, (old) => {
      const kept = old ?? disabledRoute(cls);
      if (access !== undefined) return withAccess(kept, access, disabled, old);
      return disabled ? switchedOff(kept) : kept;
    });
  }
  const clss = [...routes.values()].sort((a, b) => compare(a.name, b.name));
  const unchanged =
    before?.clss.length === clss.length &&
    clss.every((route, i) => route === before.clss[i]) &&
    sameIssuers(before.issuers, issuers);
  return unchanged ? before : create(ClsRoutingTableSchema, { clss, issuers: [...issuers] });
}

/** The inputs of a routing table besides the classes. */
export interface TableContext {
  readonly clusterUid: string;
  readonly addresses: ClassAddresses;
  readonly issuers?: readonly IssuerRoute[];
  /** The URL scopes; present only under `--restrict-function-urls`. */
  readonly scopes?: UrlScopes | undefined;
  readonly onFailure?: OnRouteFailure;
}

/** The class name without its namespace prefix. */
function bareName(name: string): string {
  return name.slice(name.indexOf("/") + 1);
}

/**
 * The entry of a disabled class with no other data, so that callers get "disabled", not "no class".
 */
function disabledRoute(name: string): ClsRouting {
  return create(ClsRoutingSchema, {
    name,
    partitions: 1,
    disabled: true,
    package: packageOf(name),
  });
}

/**
 * Replaces an entry that cannot be built. It leads to no data pod, so outdated keys open nothing.
 * It keeps the former rules, because `withAccess` falls back to those.
 */
function failedRoute(name: string, old: ClsRouting | undefined): ClsRouting {
  const protection = old?.protection;
  const functions = (old?.functions ?? []).map(({ name: fn, allow, external }) =>
    create(FunctionRouteSchema, { name: fn, allow, external, disabled: true }),
  );
  return switchedOff(create(ClsRoutingSchema, { ...disabledRoute(name), protection, functions }));
}

function classOf(routed: RoutedClass): string {
  return routed.kind === "collection"
    ? routed.collection.spec.collection
    : routed.runtime.spec.class;
}

function namespaceOf(routed: RoutedClass): string {
  const { metadata } = routed.kind === "collection" ? routed.collection : routed.runtime;
  return metadata.namespace ?? "";
}

function ageKey(routed: RoutedClass): string {
  const { metadata } = routed.kind === "collection" ? routed.collection : routed.runtime;
  return `${metadata.creationTimestamp ?? ""} ${metadata.namespace ?? ""} ${metadata.name ?? ""}`;
}

function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/** The size limit of the routes file, just below the 1 MiB that a ConfigMap holds. */
const ROUTES_BYTES_MAX = 1_040_000;

/** The text of the ConfigMap of routes, and the classes that did not fit into it. */
export interface RoutesFile {
  readonly text: string;
  readonly omitted: readonly ClsRouting[];
}

/**
 * Proto3 JSON, one class or issuer per line. If the table is too large, the namespaces that take
 * the most room lose their largest classes. A file that cannot be written would keep the revoked
 * keys of every namespace; an omitted class is only unknown until a gateway reaches the operator.
 */
export function routesFile(table: ClsRoutingTable): RoutesFile {
  const issuers = table.issuers.map((one) => yamlSafeJson(toJson(IssuerRouteSchema, one)));
  const textOf = (lines: readonly string[]): string =>
    `{"clss":[\n${lines.join(",\n")}\n],"issuers":[\n${issuers.join(",\n")}\n]}\n`;
  const entries = table.clss.map((route) => {
    const line = yamlSafeJson(toJson(ClsRoutingSchema, route));
    return { route, line, bytes: Buffer.byteLength(`${line},\n`) };
  });
  const used = new Map<string, number>();
  const ranked = entries
    .toSorted((a, b) => a.bytes - b.bytes)
    .map(({ route, bytes }) => {
      const namespaceBytes = (used.get(route.namespace) ?? 0) + bytes;
      used.set(route.namespace, namespaceBytes);
      return { route, bytes, namespaceBytes };
    })
    .sort((a, b) => a.namespaceBytes - b.namespaceBytes);
  let room = ROUTES_BYTES_MAX - Buffer.byteLength(textOf([]));
  const omitted = new Set<ClsRouting>();
  for (const { route, bytes } of ranked) {
    if (bytes > room) omitted.add(route);
    else room -= bytes;
  }
  const lines = entries.filter(({ route }) => !omitted.has(route)).map(({ line }) => line);
  return { text: textOf(lines), omitted: [...omitted] };
}

/** The text of {@link routesFile}. */
export function routesJson(table: ClsRoutingTable): string {
  return routesFile(table).text;
}

/** Parses the output of {@link routesJson}; undefined if the text is not a routing table. */
export function parseRoutesJson(text: string): ClsRoutingTable | undefined {
  try {
    return fromJsonString(ClsRoutingTableSchema, text, { ignoreUnknownFields: true });
  } catch {
    return undefined;
  }
}

/** Holds the newest routing table and notifies listeners when it changes. */
export class RouteTable implements RouteSource {
  #table: ClsRoutingTable | undefined;
  #before: ClsRoutingTable | undefined;
  readonly #listeners = new Set<() => void>();

  current(): ClsRoutingTable | undefined {
    return this.#table;
  }

  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Starts from a table that was written before; only before the first update. */
  seed(table: ClsRoutingTable): void {
    this.#before ??= table;
  }

  /** Recomputes the table, and notifies the listeners only if it changed. */
  update(classes: RoutedClasses, context: TableContext): void {
    const next = routingTable(classes, context, this.#before);
    this.#before = next;
    if (next === this.#table) return;
    this.#table = next;
    for (const listener of this.#listeners) listener();
  }
}
