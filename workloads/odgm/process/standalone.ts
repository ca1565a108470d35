// ODGM_COLLECTION: upstream's JSON list of CreateCollectionRequest, as the collections of a program
// without an operator. Unsupported fields are refused by name, except for options.
import { create } from "@bufbuild/protobuf";

import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import {
  CollectionMemberSchema,
  CollectionSpecSchema,
  PartitionAssignmentSchema,
} from "#api/gen/oaas-admin_pb.ts";
import { nearestName, PlatformError, type Logger } from "#api/base/index.ts";
import { idleOptionWarning, unknownOptionWarning } from "#api/workload/oaas/programs/options.ts";
import { CALL_FORMAT, FIRST_CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";
import { PARTITIONS_MAX } from "#workloads/core/grid/meta/index.ts";

import { spreadReplicas, type FixedNode, type PlacedCollection } from "../meta/fixed-layout.ts";

/** The JSON is invalid. The message names the path of the problem. */
export class CollectionsError extends PlatformError {
  override readonly name = "CollectionsError";
  override readonly code = "ODGM_COLLECTIONS";
}

/** Upstream's names of shard types. */
const SHARD_TYPES: ReadonlyMap<string, "Basic" | "Mst" | "Raft"> = new Map([
  ...["", "basic", "none", "single"].map((name) => [name, "Basic"] as const),
  ["mst", "Mst"],
  ["raft", "Raft"],
]);

/** Fields of upstream's messages, and our `protocol` and `call_format`; null means absent. */
const FIELDS = {
  collection: [
    ...["name", "partition_count", "replica_count", "shard_assignments", "shard_type"],
    ...["options", "invocations", "call_format"],
  ],
  assignment: ["primary", "replica", "shard_ids"],
  invocations: ["fn_routes", "disabled_fn"],
  route: ["url", "protocol", "stateless", "standby", "active_group", "wasm_module_url"],
} as const;

/** One element of the list in ODGM_COLLECTION. */
interface CollectionRequest {
  readonly path: string;
  /** The spec without members and partitions. Its active groups name node ids. */
  readonly content: CollectionSpec;
  readonly partitions: number;
  readonly replicas: number;
  /** Not validated here, because a program that runs alone does not read them. */
  readonly assignments: unknown;
}

/**
 * The collections of a program that runs alone, as generation 1 each. Throws
 * {@link CollectionsError}, as the other functions of this file do.
 */
export function parseCollections(text: string): readonly CollectionSpec[] {
  return parseRequests(text).map((request) => {
    const { content, partitions } = request;
    checkReplicas(request, 1);
    return create(CollectionSpecSchema, {
      ...content,
      members: [create(CollectionMemberSchema, { id: 1n, ordinal: 0 })],
      partitions: Array.from({ length: partitions }, (_, partition) =>
        create(PartitionAssignmentSchema, {
          partition,
          members: [1n],
          // A placeholder for this program's store, whose incarnation is not known yet.
          founders: content.shardType === "Raft" ? ["alone"] : [],
        }),
      ),
    });
  });
}

/** True if a collection asks for more than one replica. */
export function wantsReplicas(text: string): boolean {
  return parseRequests(text).some(({ replicas }) => replicas > 1);
}

/** The collections of fixed members, with their replicas placed. */
export function placeCollections(
  text: string,
  nodes: readonly FixedNode[],
): readonly PlacedCollection[] {
  return parseRequests(text).map((request) => {
    const { path, content, partitions, replicas } = request;
    checkReplicas(request, nodes.length);
    const functions = content.functions.map((fn) => {
      const at = `${path}.invocations.fn_routes.${fn.name}.active_group`;
      const activeGroup = fn.activeGroup.map((id) => BigInt(positionOf(id, nodes, at) + 1));
      return { ...fn, activeGroup };
    });
    const holders =
      parseAssignments(request, nodes) ??
      spreadReplicas({ partitions, replicas, members: nodes.length });
    return { content: { ...content, functions }, holders };
  });
}

/** Logs each option of the collection that is unknown or has no effect. */
export function warnOfOptions(spec: CollectionSpec, log: Logger): void {
  const shardType = SHARD_TYPES.get(spec.shardType.toLowerCase());
  for (const [name, value] of Object.entries(spec.options)) {
    const reason = unknownOptionWarning(name) ?? idleOptionWarning({ name, value }, shardType);
    if (reason === undefined) continue;
    log.warn("option without effect", { collection: spec.collection, reason });
  }
}

function parseRequests(text: string): readonly CollectionRequest[] {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (cause: unknown) {
    throw new CollectionsError("not JSON", { cause });
  }
  const requests = asList(value, "$").map((item, at) => parseRequest(item, `$[${at}]`));
  const names = requests.map(({ content }) => content.collection);
  const twice = names.find((name, at) => names.indexOf(name) !== at);
  if (twice !== undefined) throw new CollectionsError(`collection ${twice} is named twice`);
  return requests;
}

function parseRequest(value: unknown, path: string): CollectionRequest {
  const item = asRecord(value, path, FIELDS.collection);
  const collection = asText(item["name"], `${path}.name`);
  if (collection === "") throw new CollectionsError(`${path}.name: is required`);
  const partitions = asCount(item["partition_count"] ?? 1, `${path}.partition_count`);
  const replicas = Math.max(1, asCount(item["replica_count"] ?? 1, `${path}.replica_count`));
  if (partitions < 1 || partitions > PARTITIONS_MAX) {
    throw new CollectionsError(
      `${path}.partition_count: 1 to ${PARTITIONS_MAX}, not ${partitions}`,
    );
  }
  const typeName = asText(item["shard_type"] ?? "", `${path}.shard_type`);
  const shardType = SHARD_TYPES.get(typeName);
  if (shardType === undefined) {
    throw new CollectionsError(
      `${path}.shard_type: "${typeName}" is not supported in standalone mode`,
    );
  }
  if (shardType === "Basic" && replicas > 1) {
    throw new CollectionsError(
      `${path}.replica_count: ${replicas} replicas are not supported by this shard_type; ` +
        "use raft or mst",
    );
  }
  const content = create(CollectionSpecSchema, {
    collection,
    package: collection.includes(".") ? collection.slice(0, collection.lastIndexOf(".")) : "",
    generation: 1n,
    partitioning: "Explicit",
    shardType,
    persistent: true,
    callFormat: asCallFormat(item["call_format"] ?? 0, `${path}.call_format`),
    options: parseOptions(item["options"], `${path}.options`),
    functions: parseFunctions(item["invocations"], `${path}.invocations`),
  });
  return { path, content, partitions, replicas, assignments: item["shard_assignments"] };
}

function checkReplicas({ path, replicas }: CollectionRequest, members: number): void {
  if (replicas <= members) return;
  throw new CollectionsError(
    `${path}.replica_count: ${replicas} replicas need as many members in ODGM_MEMBERS`,
  );
}

/** The placement that `shard_assignments` asks for; undefined if it is absent or empty. */
function parseAssignments(
  request: CollectionRequest,
  nodes: readonly FixedNode[],
): PlacedCollection["holders"] | undefined {
  const path = `${request.path}.shard_assignments`;
  const list = asList(request.assignments ?? [], path);
  if (list.length === 0) return undefined;
  if (list.length !== request.partitions) {
    throw new CollectionsError(`${path}: needs one entry per partition, ${request.partitions}`);
  }
  return list.map((value, partition) => {
    const at = `${path}[${partition}]`;
    const item = asRecord(value, at, FIELDS.assignment);
    const holders = asList(item["replica"], `${at}.replica`).map((id) =>
      positionOf(id, nodes, `${at}.replica`),
    );
    if (holders.length !== request.replicas || new Set(holders).size < holders.length) {
      throw new CollectionsError(`${at}.replica: must name ${request.replicas} different members`);
    }
    if (item["primary"] === undefined || item["primary"] === null) return holders;
    // Upstream's primary is the id of a shard, not of a member.
    const shardIds = asList(item["shard_ids"] ?? [], `${at}.shard_ids`);
    const primary = holders[shardIds.indexOf(item["primary"])];
    if (primary === undefined) throw new CollectionsError(`${at}.primary: is not in shard_ids`);
    return [primary, ...holders.filter((holder) => holder !== primary)];
  });
}

function positionOf(id: unknown, nodes: readonly FixedNode[], path: string): number {
  const position = nodes.findIndex((node) => node.id === String(id));
  if (position >= 0) return position;
  throw new CollectionsError(`${path}: ${String(id)} is not in ODGM_MEMBERS`);
}

function parseOptions(value: unknown, path: string): Record<string, string> {
  const entries = Object.entries(asRecord(value ?? {}, path));
  return Object.fromEntries(entries.map(([name, text]) => [name, asText(text, `${path}.${name}`)]));
}

function parseFunctions(value: unknown, path: string) {
  if (value === undefined || value === null) return [];
  const invocations = asRecord(value, path, FIELDS.invocations);
  const disabledPath = `${path}.disabled_fn`;
  const disabled = new Set(
    asList(invocations["disabled_fn"] ?? [], disabledPath).map((name) =>
      asText(name, disabledPath),
    ),
  );
  const routes = asRecord(invocations["fn_routes"] ?? {}, `${path}.fn_routes`);
  return Object.entries(routes).map(([name, route]) => {
    const at = `${path}.fn_routes.${name}`;
    const item = asRecord(route, at, FIELDS.route);
    const url = asText(item["url"] ?? "", `${at}.url`);
    const wasm = item["wasm_module_url"];
    if (url.startsWith("wasm://") || (wasm !== undefined && wasm !== null)) {
      throw new CollectionsError(`${at}: WASM functions are not supported`);
    }
    const protocol = asProtocol(item["protocol"] ?? "Grpc", `${at}.protocol`);
    return {
      name,
      // A gRPC call uses the path of its method, so the URL's own path is removed.
      url: protocol === "" ? url.replace(/^(\w+:\/\/[^/]+)\/.+$/, "$1") : url,
      protocol,
      stateless: asFlag(item["stateless"] ?? false, `${at}.stateless`),
      standby: asFlag(item["standby"] ?? false, `${at}.standby`),
      activeGroup: asList(item["active_group"] ?? [], `${at}.active_group`).map((id) =>
        BigInt(asCount(id, `${at}.active_group`)),
      ),
      disabled: disabled.has(name),
      access: "Public",
      concurrency: "Shared",
    };
  });
}

/** Refuses fields that are not among those given. */
function asRecord(
  value: unknown,
  path: string,
  known?: readonly string[],
): Readonly<Record<string, unknown>> {
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    throw new CollectionsError(`${path}: must be an object`);
  }
  const unknown = known && Object.keys(value).find((name) => !known.includes(name));
  if (known !== undefined && unknown !== undefined) {
    const hint = nearestName(unknown, known) ?? `one of ${known.join(", ")}`;
    throw new CollectionsError(`${path}.${unknown}: unknown field; did you mean ${hint}?`);
  }
  return value as Readonly<Record<string, unknown>>;
}

function asList(value: unknown, path: string): readonly unknown[] {
  if (Array.isArray(value)) return value;
  throw new CollectionsError(`${path}: must be a list`);
}

function asText(value: unknown, path: string): string {
  if (typeof value === "string") return value;
  throw new CollectionsError(`${path}: must be a string`);
}

/** Parses a protocol into the form of a route, in which gRPC is the empty string. */
function asProtocol(value: unknown, path: string): string {
  if (value === "Grpc") return "";
  if (value === "Http") return value;
  throw new CollectionsError(`${path}: must be "Grpc" or "Http"`);
}

/** Parses a call format. 0 means that none is given. */
function asCallFormat(value: unknown, path: string): number {
  const isWhole = typeof value === "number" && Number.isInteger(value);
  if (isWhole && value >= 0 && value <= CALL_FORMAT) return value;
  throw new CollectionsError(`${path}: must be from ${FIRST_CALL_FORMAT} to ${CALL_FORMAT}`);
}

function asFlag(value: unknown, path: string): boolean {
  if (typeof value === "boolean") return value;
  throw new CollectionsError(`${path}: must be true or false`);
}

function asCount(value: unknown, path: string): number {
  if (typeof value === "number" && Number.isSafeInteger(value) && value >= 0) return value;
  throw new CollectionsError(`${path}: must be a whole number`);
}
