// Whether a cluster is new enough for an operator, asked once at its start: an older one drops
// fields of its kinds without a word, and its caches would never fill.
import type { Logger } from "#api/base/index.ts";
import { errorMessage } from "#api/base/index.ts";

import type { Client } from "../client/client.ts";

/** Lowest Kubernetes version for the project's kinds: since 1.31 CRDs have `selectableFields`. */
export const KUBERNETES_MIN = "1.31";

/**
 * Throws, with what to do, if the API server is older than `min` (`MAJOR.MINOR`). A server that
 * does not tell its version passes, with a line in the log.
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
