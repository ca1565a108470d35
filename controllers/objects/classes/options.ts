// The condition SpecWarning, which lists options without effect and risky defaults.

import type { ConditionDraft, FieldProblem, NamedValue } from "#api/meta/index.ts";
import { conditions, REASONS } from "#api/meta/index.ts";
import {
  durableCallsWarning,
  type ClassBody,
  type CollectionShape,
  type ShardType,
} from "#api/oaas/v1alpha1/index.ts";
import { idleOptionWarning, unknownOptionWarning } from "#api/workload/oaas/programs/options.ts";

import { describeProblems } from "../problems.ts";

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
    const at = `${path}[${index}]`;
    const unknown = unknownOptionWarning(option.name);
    if (unknown !== undefined)
      return [{ reason: REASONS.UnknownOption, path: at, message: unknown }];
    const message = idleOptionWarning(option, shardType);
    return message === undefined ? [] : [{ reason: REASONS.NoEffect, path: at, message }];
  });
}

/** The warning of {@link durableCallsWarning}, at the path of its field. */
export function durableCallsWarnings(
  ...given: Parameters<typeof durableCallsWarning>
): readonly FieldProblem[] {
  const message = durableCallsWarning(...given);
  if (message === undefined) return [];
  return [{ reason: REASONS.ImplicitDurableCalls, path: "spec.durableCalls", message }];
}

/** The warning for Strong on several Mst replicas, which the API server refuses only when new. */
export function strongMstWarnings(
  { consistency }: ClassBody = {},
  { shardType, replicas = 1 }: CollectionShape = {},
): readonly FieldProblem[] {
  if (consistency !== "Strong" || shardType !== "Mst" || replicas === 1) return [];
  const message =
    "several Mst replicas cannot answer Strong reads, so every read fails; set consistency None, " +
    "or copy the objects into a class with shardType Raft";
  return [{ reason: REASONS.Unsupported, path: "spec.resolvedClass.consistency", message }];
}

/** The condition SpecWarning, or nothing if there are no warnings. */
export function specWarning(warnings: readonly FieldProblem[]): readonly ConditionDraft[] {
  const [first] = warnings;
  if (first === undefined) return [];
  const message = describeProblems(warnings);
  return [{ type: conditions.SPEC_WARNING, status: "True", reason: first.reason, message }];
}
