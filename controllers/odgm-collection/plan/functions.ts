// The functions of a collection's objects, as its members and the gateways call them.
import type {
  Access,
  Concurrency,
  FunctionProtocol,
  OdgmCollectionSpec,
} from "#api/oaas/v1alpha1/index.ts";
import { effectiveBinding, effectiveRoute } from "#api/oaas/v1alpha1/index.ts";
import type { Problem } from "#controllers/objects/index.ts";
import { classIdIn, invalid, unsupported } from "#controllers/objects/index.ts";

/** One function: its route combined with the settings of its binding. */
export interface RoutedFunction {
  readonly name: string;
  /** Empty if the function has no workload. */
  readonly url: string;
  /** JSON of the macro that the members run; empty if the function is not a macro. */
  readonly macro: string;
  /** Name of the builtin that the members run; empty if the function is not a builtin. */
  readonly builtin: string;
  /** Wire id of the class in which the result is stored as an object; empty if it is not stored. */
  readonly outputClass: string;
  /** "Http"; empty for gRPC, as in generations without it. */
  readonly protocol: string;
  /** The function is external, and receives no credential. */
  readonly external: boolean;
  /** A method of a class, which its runner serves. */
  readonly method: boolean;
  /** The gateway calls the function directly, without a data pod. */
  readonly stateless: boolean;
  /** Every call is stored before it starts, and retried until it ends. */
  readonly durable: boolean;
  /** A durable call keeps its object between attempts. */
  readonly hold: boolean;
  /** Maximum number of attempts of a durable call; 0 means no limit. */
  readonly attempts: number;
  /** A durable method that takes no turn, and the code that serves it. */
  readonly workflow: boolean;
  readonly codeRevision: string;
  /** The HTTP methods of a method that gets a Request. */
  readonly http: string[];
  /** Only one replica of a partition calls the function at a time. */
  readonly standby: boolean;
  /** Ordinals of the members that are preferred for calling a standby function. */
  readonly activeOrdinals: readonly number[];
  readonly disabled: boolean;
  readonly access: Access;
  readonly timeoutMs: number;
  /** Maximum number of concurrent calls from one caller; 0 means no limit. */
  readonly maxConcurrency: number;
  /** Time in addition to `timeoutMs` that a call waits for a first pod; 0 means no waiting. */
  readonly wakeTimeoutMs: number;
  readonly immutable: boolean;
  readonly concurrency: Concurrency;
  readonly defaultRoute: boolean;
  /** A CEL expression that a call must satisfy; empty if there is no condition. */
  readonly condition: string;
  /** Defaults for the request options that the caller omits. */
  readonly defaultArgs: Readonly<Record<string, string>>;
  /** Arguments without which a call is refused. */
  readonly requiredVariables: string[];
  /** How long the result of a stored call is kept; 0 means the member's default. */
  readonly resultTtlSeconds: number;
}

/** The protocol as generations and routes encode it: empty for gRPC. */
export function routedProtocol(protocol: FunctionProtocol): string {
  return protocol === "Grpc" ? "" : protocol;
}

/** The functions that have a route, in the order of `routes`. */
export function routedFunctions({
  collection,
  routes,
  resolvedClass,
}: OdgmCollectionSpec): readonly RoutedFunction[] {
  const { functions = [], triggers = [] } = resolvedClass ?? {};
  return (routes ?? []).map((given) => {
    const { name, url = "", stateless, standby, disabled, ...route } = effectiveRoute(given);
    const found = functions.find((binding) => binding.name === name);
    const binding = effectiveBinding(found ?? { name }, undefined);
    // Data pods never see a call that a gateway makes directly, so a function with a trigger or a
    // standby replica cannot be stateless.
    const hasTrigger = triggers.some(({ source }) => source.function === name);
    const macro = given.macro === undefined ? "" : JSON.stringify(given.macro);
    const builtin = given.builtin ?? "";
    const isInner = macro !== "" || builtin !== "";
    const outputClass = binding.outputClass && classIdIn(collection, binding.outputClass);
    // Members create the object. A repeated call would create another, so it is not immutable.
    const creates = outputClass !== undefined;
    return {
      name,
      url: isInner ? "" : url,
      macro,
      builtin,
      outputClass: outputClass ?? "",
      protocol: routedProtocol(route.protocol),
      method: given.method ?? false,
      external: given.external ?? false,
      stateless: stateless && !hasTrigger && !standby && !isInner && !creates,
      durable: given.durable ?? false,
      hold: given.hold ?? false,
      attempts: given.attempts ?? 0,
      workflow: given.workflow ?? false,
      codeRevision: given.codeRevision ?? "",
      http: [...(given.http ?? [])],
      standby,
      activeOrdinals: standby ? (given.activeGroup ?? []).map((number) => number - 1) : [],
      disabled,
      timeoutMs: route.timeoutMs,
      maxConcurrency: route.maxConcurrency,
      wakeTimeoutMs: given.wakeTimeoutMs ?? 0,
      access: binding.access,
      immutable: binding.immutable && !creates,
      concurrency: binding.concurrency,
      defaultRoute: binding.defaultRoute,
      condition: binding.condition,
      defaultArgs: binding.defaultArgs,
      requiredVariables: [...(given.requiredVariables ?? [])],
      // No default is filled in, because that would change the generation of existing collections.
      resultTtlSeconds: given.asyncResultTtlSeconds ?? 0,
    };
  });
}

/** Returns a problem for each route whose durable settings the members cannot serve. */
export function durableProblems(spec: OdgmCollectionSpec): readonly Problem[] {
  return (spec.routes ?? []).flatMap((route, at): readonly Problem[] => {
    const { name, durable, stateless } = route;
    const path = `spec.routes[${at}]`;
    if (durable !== true) {
      const field = (["hold", "attempts", "workflow"] as const).find((one) => route[one]);
      if (field === undefined) return [];
      return [
        invalid(`${path}.${field}`, `${name} is not durable: set durable, or remove ${field}`),
      ];
    }
    if (spec.shardType === "Mst") {
      const fix = "remove durable, or deploy a new class with shardType Basic or Raft";
      return [unsupported(path, `${name} is durable, but Mst shards record no calls: ${fix}`)];
    }
    const binding = spec.resolvedClass?.functions?.find((one) => one.name === name);
    if (stateless !== true && binding?.immutable !== true) return [];
    const setting = stateless === true ? "stateless" : "immutable";
    const why = `${name} is durable, so its calls are stored with an object that they may change`;
    return [invalid(path, `${why}: remove ${setting}`)];
  });
}
