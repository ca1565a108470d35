// The options of data pods. Every name and value is accepted, because upstream's documents carry
// options that mean nothing here; those without effect are listed in the condition SpecWarning.

import { nearestName } from "#api/base/index.ts";
import type { ConditionDraft, FieldProblem, NamedValue } from "#api/meta/index.ts";
import { conditions, REASONS } from "#api/meta/index.ts";
import type { ShardType } from "#api/oaas/v1alpha1/index.ts";

import { describeProblems } from "./problems.ts";

/** The values that data pods understand, and their description for a message. */
interface Values {
  readonly accepts: (value: string) => boolean;
  readonly text: string;
}

interface KnownOption {
  readonly values: Values;
  /** Undefined: it acts on every shard type. */
  readonly shardTypes?: readonly ShardType[];
}

const FLAG: Values = { accepts: (value) => /^(true|false)$/.test(value), text: "true or false" };
const NUMBER: Values = { accepts: (value) => !Number.isNaN(Number(value)), text: "a number" };
const POSITIVE: Values = { accepts: (value) => Number(value) > 0, text: "a number above 0" };
const LOCAL: Values = { accepts: (value) => value === "Local", text: "Local" };

/** The options that data pods read. */
const KNOWN_OPTIONS: ReadonlyMap<string, KnownOption> = new Map<string, KnownOption>([
  ["cas", { values: LOCAL, shardTypes: ["Mst"] }],
  ["invoke_only_primary", { values: FLAG, shardTypes: ["Mst", "Raft"] }],
  ["leaseReads", { values: FLAG, shardTypes: ["Raft"] }],
  ["logEntriesMax", { values: POSITIVE, shardTypes: ["Raft"] }],
  ["mst_sync_interval", { values: POSITIVE, shardTypes: ["Mst"] }],
  ["offload_max_pool_size", { values: NUMBER }],
  ["pool_max_idle_lifetime", { values: NUMBER }],
  ["pool_max_lifetime", { values: NUMBER }],
]);

/** Upstream's options that data pods do not read, with the reason. */
const IDLE_OPTIONS: ReadonlyMap<string, string> = new Map([
  ["batch_size", "writes are batched automatically"],
  ["enable_metrics", "metrics are always served"],
  ["raft_init_leader_only", "the operator chooses the first members of a Raft group"],
  ["raft_net_leader_only", "every replica accepts calls and forwards them to its leader"],
  ["timeout_ms", "set timeoutMs of a function instead"],
]);

/**
 * The options in the list at `path` that have no effect. `shardType` is undefined for a class
 * without data pods.
 */
export function optionWarnings(
  options: readonly NamedValue[] | undefined,
  path: string,
  shardType: ShardType | undefined,
): readonly FieldProblem[] {
  return (options ?? []).flatMap((option, index): readonly FieldProblem[] => {
    const { name } = option;
    const at = `${path}[${index}]`;
    if (!KNOWN_OPTIONS.has(name) && !IDLE_OPTIONS.has(name)) {
      const known = [...KNOWN_OPTIONS.keys()];
      const nearest = nearestName(name, known);
      const hint = nearest ? `did you mean ${nearest}?` : `known are ${known.join(", ")}`;
      return [{ reason: REASONS.UnknownOption, path: at, message: `${name} is unknown; ${hint}` }];
    }
    const why = IDLE_OPTIONS.get(name) ?? whyIneffective(option, shardType);
    if (why === undefined) return [];
    return [{ reason: REASONS.NoEffect, path: at, message: `${name} has no effect: ${why}` }];
  });
}

function whyIneffective(
  { name, value }: NamedValue,
  shardType: ShardType | undefined,
): string | undefined {
  if (shardType === undefined) return "the class has no data pods";
  const { values, shardTypes } = KNOWN_OPTIONS.get(name) ?? {};
  if (shardTypes?.includes(shardType) === false) {
    return `it is for shardType ${shardTypes.join(" or ")}, not ${shardType}`;
  }
  return values?.accepts(value) === false ? `its value must be ${values.text}` : undefined;
}

/** The condition SpecWarning, or nothing if there are no warnings. */
export function specWarning(warnings: readonly FieldProblem[]): readonly ConditionDraft[] {
  const [first] = warnings;
  if (first === undefined) return [];
  const message = describeProblems(warnings);
  return [{ type: conditions.SPEC_WARNING, status: "True", reason: first.reason, message }];
}
