import { conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";

import type { ObservedPackage } from "../plan/observed.ts";

/**
 * Derives TelemetryConfigured from the runtimes. One that lacks a collector takes precedence over
 * one that exports.
 */
export function telemetryConditions({ runtimes }: ObservedPackage): readonly ConditionDraft[] {
  const all = runtimes
    .flatMap(({ status }) => status?.conditions ?? [])
    .filter(({ type }) => type === conditions.TELEMETRY_CONFIGURED);
  const told =
    all.find(({ reason }) => reason === REASONS.NoCollector) ??
    all.find(({ status }) => status === "True") ??
    all[0];
  if (told === undefined) return [];
  return [{ type: told.type, status: told.status, reason: told.reason, message: told.message }];
}
