// The identity of the kind OdgmCollection, and the defaults of its fields.

import { OAAS_GROUP, type KindId } from "../../meta/index.ts";

import { effectiveCollection, type EffectiveCollection } from "./collection-spec.funcs.ts";
import { DEFAULT_FUNCTION_TIMEOUT_MS } from "./function-spec.funcs.ts";
import type { FunctionRoute, OdgmCollectionSpec } from "./odgm-collection.ts";
import type { FunctionProtocol } from "./pod-parts.ts";
import type { DeletionPolicy } from "./requirements.ts";
import { DEFAULT_DELETION_POLICY } from "./requirements.funcs.ts";

/** Group, version and names of the kind OdgmCollection. */
export const ODGM_COLLECTION = {
  group: OAAS_GROUP,
  version: "v1alpha1",
  kind: "OdgmCollection",
  plural: "odgmcollections",
  namespaced: true,
} as const satisfies KindId;

/** A collection with its defaults filled in. */
export interface EffectiveOdgmCollection extends EffectiveCollection {
  readonly persistent: boolean;
  /** True if the data is kept in memory, and so is lost with its pod. */
  readonly inMemory: boolean;
  readonly deletionPolicy: DeletionPolicy;
  readonly suspend: boolean;
}

/** `spec` with its defaults. */
export function effectiveOdgmCollection(spec: OdgmCollectionSpec): EffectiveOdgmCollection {
  const collection = effectiveCollection(spec);
  const inMemory = collection.storage.provider === "Memory";
  return {
    ...collection,
    persistent: spec.resolvedClass?.persistent ?? true,
    inMemory,
    // Data in memory is lost with the pods, so it cannot be retained.
    deletionPolicy: inMemory ? "Delete" : (spec.deletionPolicy ?? DEFAULT_DELETION_POLICY),
    suspend: spec.suspend ?? false,
  };
}

/** A route with its defaults filled in. */
export interface EffectiveRoute {
  readonly name: string;
  /** Undefined only if disabled. */
  readonly url: string | undefined;
  readonly protocol: FunctionProtocol;
  readonly stateless: boolean;
  readonly standby: boolean;
  readonly disabled: boolean;
  readonly timeoutMs: number;
  /** The limit of concurrent calls; 0 for no limit. */
  readonly maxConcurrency: number;
  readonly asyncResultTtlSeconds: number;
}

/** `route` with its defaults. */
export function effectiveRoute(route: FunctionRoute): EffectiveRoute {
  return {
    name: route.name,
    url: route.url,
    protocol: route.protocol ?? "Grpc",
    stateless: route.stateless ?? false,
    standby: route.standby ?? false,
    disabled: route.disabled ?? false,
    timeoutMs: route.timeoutMs ?? DEFAULT_FUNCTION_TIMEOUT_MS,
    maxConcurrency: route.maxConcurrency ?? 0,
    asyncResultTtlSeconds: route.asyncResultTtlSeconds ?? 3600,
  };
}
