// Whether a store can read its data, and whether its parts have all their replicas.
import { conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";
import { S3_NAMESPACE } from "#api/workload/s3/s3.ts";
import { counted, oneLine } from "#controllers/objects/index.ts";

import { conditionOf, type Trouble } from "../plan/model.ts";
import type { ObservedStore } from "../plan/store.ts";
import { gatewayShortage } from "./gateways.ts";
import { conditionFor } from "./ready.ts";

const LIST_SEGMENTS = `kubectl get rvol -n ${S3_NAMESPACE}`;

/** Set while segments or objects cannot be read. Silent targets alone are no loss. */
export function unreadableData({ segments, report }: ObservedStore): Trouble | undefined {
  const { lost, unreachable } = segments;
  const known = report.kind === "known" ? report.value : undefined;
  const [missing, damaged] = [known?.scan?.missingSegments ?? 0, known?.damagedObjects ?? 0];
  const isLost = lost > 0 || missing > 0 || damaged > (known?.unavailableObjects ?? 0);
  return joined(isLost ? REASONS.Lost : REASONS.Unreachable, [
    damaged > 0 &&
      `${counted(damaged, "object")} cannot be read: see status.damage of the S3Buckets`,
    missing > 0 && `at the last scan, objects referred to ${counted(missing, "missing segment")}`,
    lost > 0 && `${counted(lost, "lost segment")}: ${LIST_SEGMENTS}`,
    unreachable > 0 &&
      `${counted(unreachable, "segment")} without an available current copy: ${LIST_SEGMENTS}`,
  ]);
}

/** The condition Redundant of a store. Its message names every part that lacks a replica. */
export function redundantCondition(observed: ObservedStore): ConditionDraft {
  const { total, degraded } = observed.segments;
  const type = conditions.REDUNDANT;
  const unreadable = unreadableData(observed);
  const trouble = joined(unreadable?.reason ?? REASONS.Degraded, [
    indexShortage(observed),
    crowdedIndex(observed),
    gatewayShortage(observed),
    degraded > 0 && `${counted(degraded, "segment")} without all copies: ${LIST_SEGMENTS}`,
    unreadable?.message,
  ]);
  if (total === 0 && (trouble === undefined || !observed.hasRecord)) {
    return { type, status: "Unknown", reason: REASONS.NoData, message: "it has no segments" };
  }
  return conditionFor(type, trouble, "segments, index and gateways have all their replicas");
}

function indexShortage({ index }: ObservedStore): string | undefined {
  const replicated = conditionOf(index, conditions.FULLY_REPLICATED);
  if (replicated?.status === "True") return undefined;
  return `the index lacks a replica: ${oneLine(replicated?.message ?? "none has reported yet")}`;
}

function crowdedIndex({ store, index }: ObservedStore): string | undefined {
  const apart = conditionOf(index, conditions.REPLICAS_APART);
  if (apart?.status !== "False" || store.spec.index?.spread === "Soft") return undefined;
  const mend = "move one, or accept that with spec.index.spread: Soft";
  return `replicas of the index are not apart: ${apart.message}; ${mend}`;
}

function joined(
  reason: string,
  parts: readonly (string | false | undefined)[],
): Trouble | undefined {
  const message = parts.filter((part) => typeof part === "string").join("; ");
  return message === "" ? undefined : { reason, message };
}
