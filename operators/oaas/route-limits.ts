// Limits on one class's entry in the routing table. All entries share one stream and one file, so
// an entry that cannot be encoded would stop the updates of every namespace. A generation is
// reported by a data pod, whose image a tenant may choose, so its size is not trusted either. Pure.
import { toBinary, toJson } from "@bufbuild/protobuf";

import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { ClsRoutingSchema, type ClsRouting } from "#api/gen/oprc-route_pb.ts";

/**
 * Size limits of a generation, well above the schemas' 4,096 partitions with 9 replicas per site.
 */
const GENERATION_LIMITS = { sites: 64, members: 16_384, partitions: 16_384, replicas: 262_144 };

const ROUTE_BYTES_MAX = 16 * 1024 * 1024;
/** The approximate size of a field name in JSON. */
const FIELD_BYTES = 16;

/** Throws a RangeError if the generation is too large to build an entry from. */
export function checkGeneration({ sites, members, partitions }: CollectionSpec): void {
  const check = (name: keyof typeof GENERATION_LIMITS, count: number): void => {
    const limit = GENERATION_LIMITS[name];
    if (count > limit) throw new RangeError(`its data pods report over ${limit} ${name}`);
  };
  check("sites", sites.length);
  check("members", members.length);
  check("partitions", partitions.length);
  check(
    "replicas",
    partitions.reduce((sum, partition) => sum + partition.members.length, 0),
  );
}

/** Throws if the entry is too large, or has a value that the stream or the file cannot carry. */
export function checkRoute(route: ClsRouting): void {
  if (bytesOf(route) > ROUTE_BYTES_MAX) {
    throw new RangeError(`its entry has more than ${ROUTE_BYTES_MAX} bytes`);
  }
  toBinary(ClsRoutingSchema, route);
  toJson(ClsRoutingSchema, route);
}

/**
 * Estimates the size of a value without copying text, because an entry may repeat a long address
 * many times.
 */
function bytesOf(value: unknown): number {
  if (typeof value === "string") return value.length;
  if (typeof value !== "object" || value === null) return 0;
  return Object.entries(value)
    .filter(([name]) => name !== "$typeName")
    .reduce((sum, [, field]) => sum + FIELD_BYTES + bytesOf(field), 0);
}
