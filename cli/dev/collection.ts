// The objects of a class as the grid keeps them in `oaas dev`: one partition, and methods that are
// called as in the cluster.
import { create } from "@bufbuild/protobuf";

import { CollectionSpecSchema, type CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import type { DurableCalls, IndexDefinition } from "#api/oaas/v1alpha1/index.ts";
import { DEFAULT_FUNCTION_TIMEOUT_MS } from "#api/oaas/v1alpha1/index.ts";
import { callTimeoutOf, type CodeMethod } from "#api/workload/oaas/classes/code.ts";
import { ODGM_SLOTS } from "#api/workload/oaas/programs/odgm.ts";
import type { ObjectIds } from "#api/workload/oaas/classes/object-ids.ts";
import { CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";
import { methodRouteOf, withMethods } from "#controllers/class-runtime/plan/methods.ts";
import { routedFunctions } from "#controllers/odgm-collection/plan/functions.ts";

/** A class as `oaas dev` serves it. */
export interface ServedClass {
  /** Wire id "package.Class". */
  readonly name: string;
  /** The URL at which its methods are served, as http://host:port. */
  readonly url: string;
  /** The revision that its process reports. */
  readonly revision?: string;
  readonly methods: readonly CodeMethod[];
  readonly indexes?: readonly IndexDefinition[];
}

/** The collection of a class; without methods for one whose file is gone. */
export function collectionOf(
  { name, url, revision, methods, indexes = [] }: ServedClass,
  objectIds: ObjectIds,
  durableCalls?: DurableCalls,
): CollectionSpec {
  const resolvedClass = { functions: withMethods([], "code", methods) };
  const routes = methods.map((method) => ({
    name: method.name,
    url,
    stateless: method.stateless,
    timeoutMs: callTimeoutOf(method.timeoutMs, DEFAULT_FUNCTION_TIMEOUT_MS),
    ...methodRouteOf(method, durableCalls, revision),
  }));
  return create(CollectionSpecSchema, {
    collection: name,
    package: name.slice(0, name.lastIndexOf(".")),
    partitioning: "Hashed",
    hashVersion: ODGM_SLOTS.hashVersion,
    shardType: "Basic",
    objectIds: objectIds === "Exact" ? objectIds : "",
    persistent: true,
    resolvedClassJson: indexes.length === 0 ? "" : JSON.stringify({ indexes }),
    callFormat: CALL_FORMAT,
    disabled: methods.length === 0,
    members: [{ id: 1n, ordinal: 0 }],
    partitions: [{ partition: 0, members: [1n] }],
    slots: [{ first: 0, last: ODGM_SLOTS.count - 1, partition: 0 }],
    functions: [...routedFunctions({ collection: name, routes, resolvedClass })],
  });
}
