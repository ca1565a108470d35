// The objects of a class as the grid keeps them in `oaas dev`: one partition, and methods that are
// called as in the cluster.
import { create } from "@bufbuild/protobuf";

import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { CollectionFunctionSchema, CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";
import type { DurableCalls, IndexDefinition } from "#api/oaas/v1alpha1/index.ts";
import { DEFAULT_FUNCTION_TIMEOUT_MS, effectiveHold } from "#api/oaas/v1alpha1/index.ts";
import { callTimeoutOf } from "#api/workload/oaas/classes/code.ts";
import type { CodeMethod } from "#api/workload/oaas/classes/code.ts";
import { ODGM_SLOTS } from "#api/workload/oaas/programs/odgm.ts";
import type { ObjectIds } from "#api/workload/oaas/classes/object-ids.ts";
import { CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";
import { withMethods } from "#controllers/class-runtime/plan/methods.ts";

/** A class as `oaas dev` serves it. */
export interface ServedClass {
  /** Wire id "package.Class". */
  readonly name: string;
  /** The URL at which its methods are served, as http://host:port. */
  readonly url: string;
  readonly methods: readonly CodeMethod[];
  readonly indexes?: readonly IndexDefinition[];
}

/** The collection of a class; without methods for one whose file is gone. */
export function collectionOf(
  { name, url, methods, indexes = [] }: ServedClass,
  objectIds: ObjectIds,
  durableCalls?: DurableCalls,
): CollectionSpec {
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
    functions: withMethods([], "code", methods).map((binding) => {
      const method = methods.find((one) => one.name === binding.name);
      return create(CollectionFunctionSchema, {
        name: binding.name,
        url,
        stateless: binding.stateless ?? false,
        immutable: binding.immutable ?? false,
        durable: method?.durable ?? false,
        hold: method !== undefined && effectiveHold(method, durableCalls),
        attempts: method?.attempts ?? 0,
        method: true,
        workflow: method?.workflow ?? false,
        // Every start of the class has an address of its own.
        codeRevision: method?.workflow === true ? url : "",
        http: [...(method?.http ?? [])],
        access: binding.access ?? "Public",
        timeoutMs: callTimeoutOf(method?.timeoutMs, DEFAULT_FUNCTION_TIMEOUT_MS),
        concurrency: binding.concurrency ?? "Shared",
      });
    }),
  });
}
