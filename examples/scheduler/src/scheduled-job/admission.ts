// The defaults and checks that a schema cannot express.
import { defineAdmission, type FieldProblem } from "oaas-operator/runtime/webhooks";

import { SCHEDULED_JOB_V1 } from "./kind.ts";
import { parseSchedule } from "./plan.ts";

/** Completes and checks a ScheduledJob before it is stored. */
export const admission = defineAdmission({
  kind: SCHEDULED_JOB_V1,
  default(given) {
    const object = structuredClone(given);
    // Defaulting runs before the schema is checked, so required fields may be missing.
    const pod = object.spec?.jobTemplate?.spec?.template?.spec;
    if (pod) pod.restartPolicy ??= "Never";
    return object;
  },
  validate({ metadata, spec }) {
    const problems: FieldProblem[] = [];
    const cron = parseSchedule(spec.schedule);
    if (cron instanceof Error) problems.push({ path: "spec.schedule", message: cron.message });
    // A Job's name has at most 63 characters, and the time takes 11.
    if ((metadata.name ?? "").length > 52) {
      problems.push({ path: "metadata.name", message: "must have at most 52 characters" });
    }
    return problems;
  },
});
