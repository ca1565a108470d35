import type { ScheduledJobV2, SpecV2 } from "./v2.ts";

/** A ScheduledJob for tests. */
export function report(spec: Omit<SpecV2, "jobTemplate">, image = "report"): ScheduledJobV2 {
  const template = { spec: { containers: [{ name: "main", image }] } };
  return {
    apiVersion: "jobs.example.com/v2",
    kind: "ScheduledJob",
    metadata: { namespace: "default", name: "report" },
    spec: { ...spec, jobTemplate: { spec: { template } } },
  };
}
