// The entry of a class in the routing table of `oaas dev`, with the rules that the operator would
// give it.
import { create } from "@bufbuild/protobuf";

import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import type { ClsRouting } from "#api/gen/oprc-route_pb.ts";
import { AccessModifier, ClsRoutingSchema, Partitioning } from "#api/gen/oprc-route_pb.ts";
import type { ResolvedClass } from "#api/oaas/v1alpha1/index.ts";
import { accessOf } from "#api/workload/oaas/access/class-access.ts";

import { rulesOf } from "../rules/file.ts";
import type { ProjectRules } from "../rules/parse.ts";
import { DEV_NAMESPACE } from "./callers.ts";

/** The rules of a project. `open`: it has none. `invalid`: every outside call is refused. */
export type DevRules = ProjectRules | "open" | "invalid";

const ACCESS: Readonly<Record<string, AccessModifier>> = {
  Internal: AccessModifier.INTERNAL,
  Private: AccessModifier.PRIVATE,
};

/** The route to a collection of the object grid whose link is at `linkAddress`. */
export function routeOf(spec: CollectionSpec, rules: DevRules, linkAddress: string): ClsRouting {
  const { collection: name, disabled } = spec;
  const { protection, origins, rateLimit, functions } = accessOf(resolvedClassOf(name, rules));
  return create(ClsRoutingSchema, {
    name,
    namespace: DEV_NAMESPACE,
    package: spec.package,
    generation: spec.generation,
    // Every restart of the class is a new generation.
    codeRevision: String(spec.generation),
    partitions: 1,
    partitioning: Partitioning.HASHED,
    slots: spec.slots.map(({ first, last, partition }) => ({ first, last, partition })),
    linkAddress,
    disabled,
    exactIds: spec.objectIds === "Exact" ? { disabled } : undefined,
    protection: protection && { ...protection, disabled },
    origins,
    rateLimit,
    functions: spec.functions.map((fn) => ({
      name: fn.name,
      url: fn.url,
      stateless: fn.stateless,
      immutable: fn.immutable,
      durable: fn.durable,
      http: fn.http,
      access: ACCESS[fn.access] ?? AccessModifier.PUBLIC,
      timeoutMs: fn.timeoutMs,
      allow: functions.find((ruled) => ruled.name === fn.name)?.allow ?? "",
    })),
  });
}

function resolvedClassOf(cls: string, rules: DevRules): ResolvedClass {
  if (rules === "open") return {};
  if (rules === "invalid") return { allow: {} };
  return { ...rulesOf(rules, cls.slice(cls.lastIndexOf(".") + 1)), callers: rules };
}
