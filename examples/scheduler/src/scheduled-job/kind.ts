// Ties the types of ScheduledJob to its place in the API.
import { defineKind } from "oaas-operator/runtime";

import type { ScheduledJob } from "./v1.ts";

/** Identifies the kind to the API server, and types the objects that are read. */
export const SCHEDULED_JOB_V1 = defineKind<ScheduledJob>({
  group: "jobs.example.com",
  version: "v1",
  kind: "ScheduledJob",
  plural: "scheduledjobs",
  namespaced: true,
});
