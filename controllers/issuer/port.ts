// The Issuer controller's port for reading the documents of providers.

import type { ProviderAddress } from "#api/workload/oaas/access/issuer-provider.ts";

import type { Fetched } from "./plan.ts";

/** Reads the documents of providers. */
export interface IssuerPort {
  /**
   * Sends a GET with a timeout and a size limit, and follows no redirect. Rejects only if `signal`
   * aborts. Equal failures have equal messages, so that a repeated check writes no status.
   */
  fetch(url: string, provider: ProviderAddress, signal: AbortSignal): Promise<Fetched>;
  /** The `iss` claim of this cluster's service account tokens; undefined if it is unknown. */
  clusterIssuerUrl(): Promise<string | undefined>;
}
