// The operator serves these webhooks, and its chart registers them.
import type { Webhook } from "oaas-operator/runtime/webhooks";

import { entryAdmission } from "./calendar-entry/admission.ts";
import { admission } from "./scheduled-job/admission.ts";
import { conversion } from "./scheduled-job/conversion.ts";

/** The operator's admission and conversion webhooks. */
export const webhooks: readonly Webhook[] = [admission, entryAdmission, conversion];
