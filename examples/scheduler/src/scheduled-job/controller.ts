// Carries out the decisions of plan.ts, and reports them.
import { defineController, keyOf, KINDS, type Rendered } from "oaas-operator/runtime";

import { SCHEDULED_JOB_V1 } from "./kind.ts";
import { jobsIn, lastRunMs, plan, type Observed, type Plan } from "./plan.ts";

/** Starts the Jobs of each ScheduledJob, and deletes old ones. */
export const controller = defineController({
  name: "scheduled-job",
  kind: SCHEDULED_JOB_V1,
  children: [{ kind: KINDS.Job }],
  observe(key, reader): Observed | undefined {
    const parent = reader.get(SCHEDULED_JOB_V1, key);
    return parent && { parent, jobs: reader.owned(KINDS.Job, parent.metadata.uid) };
  },
  plan,
  render,
  requeueAfterMs(_observed, planned, now) {
    if (planned instanceof Error || planned.next === null) return undefined;
    return planned.next.getTime() - now.getTime();
  },
  events(_observed, planned, outcome) {
    if (planned instanceof Error || !planned.start || outcome.kind !== "applied") return [];
    return [{ type: "Normal", reason: "RunStarted", message: `started Job ${planned.start}` }];
  },
  computeStatus(observed, _planned, outcome) {
    const lastMs = lastRunMs(observed);
    const active = jobsIn(observed, "Active").length;
    return {
      fields: lastMs === 0 ? { active } : { active, lastRun: new Date(lastMs).toISOString() },
      conditions: [
        outcome.kind === "applied"
          ? { type: "Ready", status: "True", reason: "Scheduled", message: "runs are scheduled" }
          : { type: "Ready", status: "False", reason: "Delayed", message: "runs are delayed" },
      ],
    };
  },
});

function render({ parent }: Observed, planned: Plan | Error): Rendered {
  if (planned instanceof Error) {
    return { refused: { reason: "BadSchedule", path: "spec.schedule", message: planned.message } };
  }
  const kept = planned.keep.map((object) => ({ object, createOnly: true }));
  if (planned.start === undefined) return kept;
  const { metadata, spec } = parent.spec.jobTemplate;
  const object = {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { ...metadata, name: planned.start, namespace: keyOf(parent).namespace },
    spec,
  };
  return [...kept, { object, createOnly: true }];
}
