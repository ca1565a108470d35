// A rollback deletes the pods of the failed version, and their logs hold the only copy of its
// exceptions. So the pass that decides on a rollback reads them, and the next pass adds them to the
// rollback's record. A log that cannot be read delays the rollback by at most READ_MS.

import { errorMessage } from "#api/base/index.ts";
import { oneLine } from "#controllers/objects/index.ts";
import type { Client } from "#controllers/runtime/index.ts";

import { exceptionsOf, type ReadLogs } from "./plan/exceptions.ts";
import { FUNCTION_CONTAINER } from "./render/container.ts";

/** Reads the exceptions of versions that are about to be rolled back. */
export interface LogPort {
  call(call: ReadLogs, signal: AbortSignal): Promise<void>;
  /** What the call with this key has found, if anything. Makes no request. */
  exceptions(key: string): string | undefined;
}

/** A port that reads no logs, for tools that only plan. */
export const NO_LOGS: LogPort = { call: () => Promise.resolve(), exceptions: () => undefined };

const READ_MS = 5_000;
const LOG_END = { container: FUNCTION_CONTAINER, tailLines: "20000", limitBytes: String(4 << 20) };
/** A result is needed only until the next pass has written it to status. */
const RESULTS_MAX = 256;

/** The implementation of `LogPort` that a running operator uses. */
export function kubeLogPort(client: Pick<Client, "getLog">): LogPort {
  const results = new Map<string, string>();
  return {
    exceptions: (key) => results.get(key),
    call: async ({ key, namespace, pods }, stop) => {
      const signal = AbortSignal.any([stop, AbortSignal.timeout(READ_MS)]);
      const reads = await Promise.allSettled(
        pods.map((name) => client.getLog({ namespace, name }, LOG_END, { signal })),
      );
      const failed = reads.find((read) => read.status === "rejected");
      const found =
        exceptionsOf(reads.flatMap((read) => (read.status === "fulfilled" ? read.value : []))) ??
        (failed && oneLine(`unknown, because a log is unreadable: ${errorMessage(failed.reason)}`));
      if (found !== undefined) results.set(key, found);
      const [oldest = ""] = results.keys();
      if (results.size > RESULTS_MAX) results.delete(oldest);
    },
  };
}
