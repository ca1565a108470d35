// Computes the status condition for the field `telemetry`.
import { conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";
import { effectiveTelemetry, type Telemetry } from "#api/oaas/v1alpha1/index.ts";
import { OTEL_ENV, type Collector } from "#api/workload/tracing.ts";

/** The gateway and shared data pods ignore a class's `telemetry.enabled`; every message says so. */
const OTHER_EXPORTERS =
  "a gateway or shared data pods that trace export spans with object ids for every class";

/** The status with the condition TelemetryConfigured, if the spec has `telemetry`. */
export function withTelemetry<Status extends { readonly conditions: readonly ConditionDraft[] }>(
  status: Status,
  telemetry: Telemetry | undefined,
  collector: Collector | undefined,
): Status {
  if (telemetry === undefined) return status;
  const condition = conditionOf(telemetry, collector);
  const message = `${condition.message}; ${OTHER_EXPORTERS}`;
  return { ...status, conditions: [...status.conditions, { ...condition, message }] };
}

function conditionOf(telemetry: Telemetry, collector: Collector | undefined): ConditionDraft {
  const type = conditions.TELEMETRY_CONFIGURED;
  if (!effectiveTelemetry(telemetry, collector?.isDefault === true).enabled) {
    const message = "the pods are given no collector unless telemetry.enabled is true";
    return { type, status: "False", reason: REASONS.Disabled, message };
  }
  if (collector === undefined) {
    const fix = `set the chart's tracing.endpoint, or the operator's ${OTEL_ENV.endpoint}`;
    const message = `the operator knows no collector to give to the pods: ${fix}`;
    return { type, status: "False", reason: REASONS.NoCollector, message };
  }
  const message = "the pods are given the operator's collector";
  return { type, status: "True", reason: REASONS.Available, message };
}
