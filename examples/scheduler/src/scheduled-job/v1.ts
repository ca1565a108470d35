import type { JobTemplateSpec } from "kubernetes-types/batch/v1.js";
import type { Int32, KubeResource, StatusBase, Time } from "oaas-operator/meta";

/**
 * A Job that runs on a schedule.
 *
 * @crd {
 *   group: "jobs.example.com", version: "v1", scope: "Namespaced",
 *   plural: "scheduledjobs", singular: "scheduledjob", storage: true,
 * }
 * @printcolumns [{name: "Ready", condition: "Ready"}]
 */
export interface ScheduledJob extends KubeResource<ScheduledJobSpec, ScheduledJobStatus> {
  readonly apiVersion: "jobs.example.com/v1";
  readonly kind: "ScheduledJob";
}

/** The desired runs. */
export interface ScheduledJobSpec {
  /**
   * A cron expression in UTC. With six fields, the first is for seconds.
   * @maxLength 100
   */
  readonly schedule: string;
  /**
   * Whether a due run starts beside an unfinished one, waits for it, or replaces it.
   * @default "Allow"
   */
  readonly overlap?: "Allow" | "Forbid" | "Replace";
  /** The number of successful Jobs to keep; 3 if not set. */
  readonly keepSucceeded?: Limit;
  /** The number of failed Jobs to keep; 1 if not set. */
  readonly keepFailed?: Limit;
  /** The Job of each run. */
  readonly jobTemplate: JobTemplateSpec;
}

/**
 * A number of Jobs. The newest Job always stays, because it shows that its run has started.
 * @minimum 1
 */
export type Limit = Int32;

/** The observed runs. */
export interface ScheduledJobStatus extends StatusBase {
  /** The time at which the newest run was due. */
  readonly lastRun?: Time;
  /** The number of unfinished Jobs. */
  readonly active?: Int32;
}
