// Identifies a cluster by the uid of its namespace kube-system, which lives as long as the cluster.
import { errorReasons, type Logger } from "#api/base/index.ts";

import type { Client } from "../client/client.ts";
import { KINDS } from "../kinds/builtin.ts";
import { sleep, systemTimers, type Timers } from "../base/timers.ts";

const RETRY_MS = 2_000;

/**
 * Reads the uid of the cluster; undefined if `signal` aborts first. Retries, with a warning in the
 * log, while the API server does not answer.
 */
export async function readClusterUid(
  client: Client,
  log: Logger,
  signal: AbortSignal,
  timers: Timers = systemTimers,
): Promise<string | undefined> {
  while (!signal.aborted) {
    try {
      const found = await client.get(KINDS.Namespace, { namespace: "", name: "kube-system" });
      if (found !== undefined) return found.metadata.uid;
      log.warn("namespace kube-system is not there, trying again");
    } catch (cause) {
      log.warn("the API server does not answer, trying again", { error: errorReasons(cause) });
    }
    await sleep(timers, RETRY_MS, signal);
  }
  return undefined;
}
