// Each export is a controller. The operator runs them all, and its rights are derived from them.
export { controller as scheduledJob } from "./scheduled-job/controller.ts";
export { controller as calendarEntry } from "./calendar-entry/controller.ts";
export { controller as jobQuota } from "./job-quota/controller.ts";
