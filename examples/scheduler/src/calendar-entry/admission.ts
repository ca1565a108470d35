// Gives each new CalendarEntry its finalizer before it is stored.
import { defineAdmission } from "oaas-operator/runtime/webhooks";

import { FINALIZER } from "./controller.ts";
import { CALENDAR_ENTRY_V1 } from "./kind.ts";

/** Lets no deletion overtake the finalizer. */
export const entryAdmission = defineAdmission({
  kind: CALENDAR_ENTRY_V1,
  default(entry, { old }) {
    if (old !== undefined) return entry;
    const finalizers = [...new Set(entry.metadata.finalizers).add(FINALIZER)];
    return { ...entry, metadata: { ...entry.metadata, finalizers } };
  },
});
