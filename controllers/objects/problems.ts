// Problems in a user's document, which are all found at once and reported with their paths.

import {
  builtinOf,
  effectiveFunction,
  effectiveKey,
  parseSchedule,
  provisionProtocol,
  type FunctionBinding,
  type FunctionSpec,
  type KeySpec,
  type KeyType,
  type ShardType,
  type Timer,
} from "#api/oaas/v1alpha1/index.ts";
import { REASONS, type FieldProblem } from "#api/meta/index.ts";
import { conditionProblem } from "#api/workload/oaas/classes/condition.ts";
import { ENTRY_WANTED, entryValueOfJson } from "#api/workload/oaas/classes/entry-values.ts";
import { readFlow } from "#api/workload/oaas/flow/index.ts";

/** A problem that validation finds in the user's document. */
export interface Problem extends FieldProblem {
  /**
   * Invalid: the spec contradicts itself or an object that it refers to. Unsupported: the spec is
   * valid, but asks for a feature that this operator does not offer.
   */
  readonly reason: typeof REASONS.Invalid | typeof REASONS.Unsupported;
}

/** An {@link REASONS.Invalid} problem. */
export function invalid(path: string, message: string): Problem {
  return { reason: REASONS.Invalid, path, message };
}

/** An {@link REASONS.Unsupported} problem. */
export function unsupported(path: string, message: string): Problem {
  return { reason: REASONS.Unsupported, path, message };
}

/** Formats a count for a message, such as "1 replica" or "2 replicas". */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

const DESCRIBED_MAX = 20;

/** One message for a list of problems: "path: message; path: message; and 3 more". */
export function describeProblems(problems: readonly FieldProblem[]): string {
  const parts = problems.slice(0, DESCRIBED_MAX).map(({ path, message }) => `${path}: ${message}`);
  const rest = problems.length - parts.length;
  return parts.join("; ") + (rest > 0 ? `; and ${rest} more` : "");
}

/**
 * Combines all problems into one refusal; undefined if there are none. Invalid takes precedence
 * over Unsupported, because an invalid document stays invalid when more features are supported. No
 * problem is dropped silently.
 */
export function refusalOf(
  found: readonly Problem[],
):
  | { readonly reason: string; readonly message: string; readonly problems: readonly Problem[] }
  | undefined {
  const isInvalid = ({ reason }: Problem): boolean => reason === REASONS.Invalid;
  const problems = [...found.filter(isInvalid), ...found.filter((one) => !isInvalid(one))];
  const [first] = problems;
  return first && { reason: first.reason, message: describeProblems(problems), problems };
}

/** Finds values of the function at `path` that are valid but not supported yet. */
export function unsupportedFunctionValues(fn: FunctionSpec, path: string): readonly Problem[] {
  const found: Problem[] = [];
  const { type } = effectiveFunction(fn);
  if (type === "Builtin" && builtinOf(fn.name) === undefined) {
    const message =
      "data pods serve the Builtin functions new, get, update, delete, add, remove, list";
    found.push(unsupported(`${path}.name`, message));
  }
  if (fn.macro !== undefined) {
    const read = readFlow(fn.macro);
    const problems = read.kind === "invalid" ? read.problems : [];
    found.push(...problems.map((p) => invalid(`${path}.macro.${p.path}`, p.message)));
  }
  const { concurrency, targetCpuUtilization } = fn.scale ?? fn.provision?.code?.scale ?? {};
  if (concurrency !== undefined && targetCpuUtilization !== undefined) {
    const scale = fn.scale === undefined ? `${path}.provision.code.scale` : `${path}.scale`;
    const message = `pods follow one measure; remove this or ${scale}.targetCpuUtilization`;
    found.push(invalid(`${scale}.concurrency`, message));
  }
  const address = addressProblem(fn);
  if (address !== undefined) {
    found.push(unsupported(`${path}.provision.staticUrl`, address));
  }
  return found;
}

/** Why a function cannot be called at its `staticUrl`; undefined if it can or has no such URL. */
function addressProblem({ provision }: FunctionSpec): string | undefined {
  const url = provision?.staticUrl;
  if (url === undefined) return undefined;
  if (provisionProtocol(provision) === "Http") {
    return url.startsWith("http")
      ? undefined
      : "provision.staticProtocol Http needs http:// or https://";
  }
  if (/^(http|grpc):\/\/[^/]+\/?$/.test(url)) return undefined;
  return "gRPC is called at http://host:port; a path or TLS needs provision.staticProtocol Http";
}

const FILE_ON_MST = "File needs one writer, and Mst shards have several; use shardType Raft";

/** Entry types whose concurrent changes are merged between replicas. */
const MERGING: ReadonlySet<string> = new Set(["Counter", "Map", "CrdtMap"]);

/** Why `persistent: false` is refused on Raft shards. */
export const RAFT_PERSISTENT =
  "shardType Raft keeps term, vote and log on disk; leave it out or set true";

/**
 * The problems with the declared entries below `path`: types that do not fit `shardType`, if that
 * is already known, and defaults that are not of their type.
 */
export function keyProblems(
  keys: readonly KeySpec[],
  path: string,
  shardType: ShardType | undefined,
): readonly Problem[] {
  return keys.flatMap((key, index) => {
    const field = `${path}.keys[${index}]`;
    const { type } = effectiveKey(key);
    if (type === "File" && shardType === "Mst") return [unsupported(`${field}.type`, FILE_ON_MST)];
    if (type === "File" && key.default !== undefined) {
      return [invalid(`${field}.default`, "a File cannot have a default; leave it out")];
    }
    if (MERGING.has(type) && shardType !== undefined && shardType !== "Mst") {
      const message = `type ${type} merges on Mst shards only; here use Integer, Json or Bytes`;
      return [unsupported(`${field}.type`, message)];
    }
    if (key.default === undefined || entryValueOfJson(type, key.default) !== undefined) return [];
    return [invalid(`${field}.default`, defaultMessage(type, key.default))];
  });
}

/** Bindings that answer calls which name no function. */
export function defaultRoutes(bindings: readonly FunctionBinding[]): readonly FunctionBinding[] {
  return bindings.filter(({ defaultRoute }) => defaultRoute === true);
}

/** The problems with the bindings below `path`. `shardType` is undefined if not known yet. */
export function bindingProblems(
  bindings: readonly FunctionBinding[],
  path: string,
  shardType: ShardType | undefined,
): readonly Problem[] {
  const [, second] = defaultRoutes(bindings);
  return bindings.flatMap((binding, index) => {
    const at = `${path}.functions[${index}]`;
    const { concurrency = "Shared", condition } = binding;
    const found: Problem[] = [];
    if (binding === second) {
      const message = "another function is already the default route; a class can have only one";
      found.push(invalid(`${at}.defaultRoute`, message));
    }
    const problem = condition === undefined ? undefined : conditionProblem(condition);
    if (problem !== undefined) found.push(invalid(`${at}.condition`, problem));
    if (concurrency !== "Shared" && shardType === "Mst") {
      const message = `${concurrency} needs one writer, and Mst shards have several`;
      found.push(unsupported(`${at}.concurrency`, message));
    }
    return found;
  });
}

function defaultMessage(type: KeyType, given: string): string {
  if (type === "CrdtMap")
    return "a CrdtMap cannot have a default: the first writer creates the document";
  const form = DEFAULT_FORMS[type] ?? ENTRY_WANTED[type];
  return `${JSON.stringify(given)} is not a valid ${type} in JSON: write ${form}`;
}

/** Describes how a default must be written, for the key types whose values need quotes in JSON. */
const DEFAULT_FORMS: Partial<Readonly<Record<KeyType, string>>> = {
  Bytes: 'base64 in quotes, such as "aGk="',
  String: 'text in quotes, such as "hi"',
};

/** The problems with the timers below `path`. The CRD's schema cannot validate a schedule. */
export function timerProblems(
  timers: readonly Timer[] | undefined,
  path: string,
): readonly Problem[] {
  return (timers ?? []).flatMap(({ schedule }, index) => {
    if (schedule === undefined || parseSchedule(schedule) !== undefined) return [];
    const message = `"${schedule}" is never due: give minute, hour, day, month and weekday, in UTC`;
    return [invalid(`${path}.timers[${index}].schedule`, message)];
  });
}
