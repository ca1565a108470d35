// Checks once at start-up that the cluster is new enough for the operator. An older cluster
// silently drops fields of the operator's kinds, and the caches would never sync.
import { errorMessage, type Logger } from "#api/base/index.ts";

import type { Client } from "../client/client.ts";

/** Lowest Kubernetes version for the project's kinds: since 1.31 CRDs have `selectableFields`. */
export const KUBERNETES_MIN = "1.31";

/**
 * Throws an error with advice if the API server is older than `min` (`MAJOR.MINOR`). A server that
 * does not report its version passes, with a warning in the log.
 */
export async function assertServerVersion(client: Client, min: string, log: Logger): Promise<void> {
  let version: Awaited<ReturnType<Client["serverVersion"]>>;
  try {
    version = await client.serverVersion();
  } catch (cause) {
    log.warn("the version of the API server is not known", { error: errorMessage(cause) });
    return;
  }
  const [major = 0, minor = 0] = min.split(".").map(Number);
  if (version.major > major || (version.major === major && version.minor >= minor)) return;
  throw new Error(
    `this cluster runs Kubernetes ${version.text}, ${min} is the lowest that is supported: ` +
      "upgrade the cluster",
  );
}
