// A conversion must lose nothing in either direction.
import { defineKind } from "oaas-operator/runtime";
import { defineConversion, spoke } from "oaas-operator/runtime/webhooks";

import { SCHEDULED_JOB_V1 } from "./kind.ts";
import type { ScheduledJobV2 } from "./v2.ts";

/** The second version of the kind. */
export const SCHEDULED_JOB_V2 = defineKind<ScheduledJobV2>({ ...SCHEDULED_JOB_V1, version: "v2" });

/** Converts between v1, which is stored, and v2. */
export const conversion = defineConversion({
  hub: SCHEDULED_JOB_V1,
  spokes: [
    spoke(SCHEDULED_JOB_V1, SCHEDULED_JOB_V2, {
      toHub({ spec, status }) {
        const { history, ...rest } = spec ?? {};
        const limits = { keepSucceeded: history?.succeeded, keepFailed: history?.failed };
        return { spec: spec && { ...rest, ...limits }, status };
      },
      fromHub({ spec, status }) {
        const { keepSucceeded: succeeded, keepFailed: failed, ...rest } = spec ?? {};
        const history = (succeeded ?? failed) === undefined ? undefined : { succeeded, failed };
        return { spec: spec && { ...rest, history }, status };
      },
    }),
  ],
});
