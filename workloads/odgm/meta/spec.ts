// Encodes and compares the content of generations. workloads/core/grid/meta validates it.
import { createHash } from "node:crypto";

import { clone, create, fromBinary, toBinary, toJson } from "@bufbuild/protobuf";

import { CollectionSpecSchema, type CollectionSpec } from "#api/gen/oaas-admin_pb.ts";

/** SHA-256 (hex) of the content, ignoring the generation number and the order of maps. */
export function contentDigest(spec: CollectionSpec): string {
  const content = clone(CollectionSpecSchema, spec);
  content.generation = 0n;
  const text = JSON.stringify(sortKeys(toJson(CollectionSpecSchema, content)));
  return createHash("sha256").update(text).digest("hex");
}

/** Returns a copy of the spec with this generation number. */
export function withGeneration(spec: CollectionSpec, generation: bigint): CollectionSpec {
  return create(CollectionSpecSchema, { ...spec, generation });
}

/** Encodes a generation for storage. */
export function encodeSpec(spec: CollectionSpec): Uint8Array {
  return toBinary(CollectionSpecSchema, spec);
}

/** Decodes a generation that {@link encodeSpec} has encoded. */
export function decodeSpec(bytes: Uint8Array): CollectionSpec {
  return fromBinary(CollectionSpecSchema, bytes);
}

function sortKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sortKeys);
  if (typeof value !== "object" || value === null) return value;
  const sorted = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(sorted.map(([key, item]) => [key, sortKeys(item)]));
}
