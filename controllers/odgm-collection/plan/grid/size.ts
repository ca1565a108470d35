// The generation of a grid is one entry of a Raft log, which holds at most 1 MiB. A larger one
// could not be committed, and would block every change and every repair of all classes.
import { toBinary } from "@bufbuild/protobuf";

import { CollectionSpecSchema, type CollectionSpec } from "#api/gen/oaas-admin_pb.ts";

/**
 * Size limit for the specs of all classes. The rest of the entry is reserved for member changes.
 */
const SPECS_BYTES_MAX = 768 * 1024;

/** How many bytes the specs of classes may add to this generation of a grid. */
export function roomBytes(committed: CollectionSpec | undefined): number {
  return Math.max(0, SPECS_BYTES_MAX - sizeBytes(committed));
}

/** How many bytes the next generation of a class adds; 0 if there is none, or it is smaller. */
export function growthBytes(
  current: CollectionSpec | undefined,
  next: CollectionSpec | undefined,
): number {
  if (next === undefined || next === current) return 0;
  return Math.max(0, sizeBytes(next) - sizeBytes(current));
}

function sizeBytes(spec: CollectionSpec | undefined): number {
  return spec === undefined ? 0 : toBinary(CollectionSpecSchema, spec).byteLength;
}
