import type { KubeResource } from "oaas-operator/meta";

import type { Limit, ScheduledJobSpec, ScheduledJobStatus } from "./v1.ts";

/**
 * A Job that runs on a schedule.
 *
 * @crd {
 *   group: "jobs.example.com", version: "v2", scope: "Namespaced", kind: "ScheduledJob",
 *   plural: "scheduledjobs", singular: "scheduledjob", storage: false, conversion: "Webhook",
 * }
 * @printcolumns [{name: "Ready", condition: "Ready"}]
 */
export interface ScheduledJobV2 extends KubeResource<SpecV2, ScheduledJobStatus> {
  readonly apiVersion: "jobs.example.com/v2";
  readonly kind: "ScheduledJob";
}

/** The desired runs. */
export interface SpecV2 extends Omit<ScheduledJobSpec, "keepSucceeded" | "keepFailed"> {
  /**
   * The numbers of finished Jobs to keep.
   * @minProperties 1
   */
  readonly history?: { readonly succeeded?: Limit; readonly failed?: Limit };
}
