// The port through which the Environment controller learns about other clusters.
import type { Environment } from "#api/oaas/v1alpha1/index.ts";
import type { Source } from "#controllers/runtime/index.ts";

import type { ObservedSite } from "./plan/site.ts";

/** The operator's knowledge of other clusters. As a source, it wakes their Environments. */
export interface SitesPort extends Source {
  /** The result of the last probe of an Environment with a kubeconfig; never waits. */
  observe(environment: Environment): ObservedSite;
}
