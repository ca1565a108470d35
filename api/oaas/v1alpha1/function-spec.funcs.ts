// The defaults of a function's fields, and the parsing of references to classes and functions.

import type { FunctionProtocol } from "./pod-parts.ts";
import type {
  BuiltinFunction,
  FunctionSpec,
  FunctionState,
  FunctionType,
  Provision,
} from "./function-spec.ts";
import type { Scale } from "./scale.ts";

/** Default timeout of a function call. */
export const DEFAULT_FUNCTION_TIMEOUT_MS = 30_000;

/**
 * A function with its defaults filled in. Replica counts are not included, because they depend on
 * the template.
 */
export interface EffectiveFunction {
  readonly type: FunctionType;
  readonly immutable: boolean;
  readonly timeoutMs: number;
  readonly asyncResultTtlSeconds: number;
  readonly state: FunctionState;
}

/** `spec` with its defaults. */
export function effectiveFunction(spec: FunctionSpec): EffectiveFunction {
  return {
    type: spec.type ?? "Task",
    immutable: spec.immutable ?? false,
    timeoutMs: spec.timeoutMs ?? DEFAULT_FUNCTION_TIMEOUT_MS,
    asyncResultTtlSeconds: spec.asyncResultTtlSeconds ?? 3600,
    state: spec.state ?? "Enabled",
  };
}

/** The operation of the Builtin function with this name; undefined if none is served. */
export function builtinOf(name: string): BuiltinFunction | undefined {
  const operation = name.slice(name.lastIndexOf(".") + 1);
  return Object.hasOwn(BUILTINS, operation) ? BUILTINS[operation] : undefined;
}

const BUILTINS: Readonly<Partial<Record<string, BuiltinFunction>>> = {
  new: "New",
  get: "Get",
  update: "Update",
  delete: "Delete",
  add: "Add",
  remove: "Remove",
  list: "List",
};

/** The protocol of a function, for any kind of provision. */
export function provisionProtocol(provision: Provision | undefined): FunctionProtocol {
  const { deployment, knative, staticProtocol } = provision ?? {};
  return (deployment ?? knative)?.protocol ?? staticProtocol ?? "Grpc";
}

/** A reference to a class or function of a package. */
export interface PackageMember {
  readonly package: string;
  readonly name: string;
}

/** Wire id of a class: "<package>.<Class>". */
export function wireClassId(member: PackageMember): string {
  return `${member.package}.${member.name}`;
}

/** Parses "Class" or "package.Class" relative to `ownPackage`. The last dot is the separator. */
export function parseClassRef(ref: string, ownPackage: string): PackageMember {
  const dot = ref.lastIndexOf(".");
  if (dot < 0) return { package: ownPackage, name: ref };
  return { package: ref.slice(0, dot), name: ref.slice(dot + 1) };
}

/** The target of a trigger or timer, with the wire name of its class. */
export function qualifyTarget<T extends { readonly class?: string }>(
  target: T,
  ownPackage: string,
): T {
  if (target.class === undefined) return target;
  return { ...target, class: wireClassId(parseClassRef(target.class, ownPackage)) };
}

/**
 * Parses "function" or "package/function" relative to `ownPackage`. Function names may contain
 * dots.
 */
export function parseFunctionRef(ref: string, ownPackage: string): PackageMember {
  const slash = ref.indexOf("/");
  if (slash < 0) return { package: ownPackage, name: ref };
  return { package: ref.slice(0, slash), name: ref.slice(slash + 1) };
}

/** Calls in flight per pod at which Knative adds pods by default. */
const KNATIVE_TARGET = 100;

/** The scale settings of a function. For `code` and `knative`, they are nested in that section. */
export function functionScale(spec: FunctionSpec): Scale {
  const { code, knative } = spec.provision ?? {};
  if (knative === undefined) return spec.scale ?? code?.scale ?? {};
  const { minScale: min = 0, maxScale: max = 0, concurrency = 0 } = knative;
  return { min, ...(max === 0 ? {} : { max }), concurrency: concurrency || KNATIVE_TARGET };
}

/** The idle time after which the function scales to zero; undefined if it never does. */
export function idleSecondsOf(spec: FunctionSpec): number | undefined {
  const { min, idleSeconds = 300 } = functionScale(spec);
  return min === 0 && spec.state !== "Frozen" ? idleSeconds : undefined;
}

/** Names of the variables without which a call is refused. */
export function requiredVariablesOf(spec: FunctionSpec | undefined): readonly string[] {
  return (spec?.variables ?? []).filter((one) => one.required === true).map(({ name }) => name);
}
