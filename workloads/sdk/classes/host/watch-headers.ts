// Tells the gateway, for a watch, which version a readonly method has read, what it has queried,
// and who may see its result. Rows are never read from a replica that lags, so no row is older than
// that version.
import {
  QUERIES_HEADER,
  READ_VERSION_HEADER,
  SHAREABLE_HEADER,
} from "#api/workload/oaas/calls/watch.ts";

import { wasCallerRead } from "../../call-context.ts";
import { FunctionError } from "../../errors.ts";
import type { Answer } from "../../serve.ts";
import type { Run } from "./run.ts";

/**
 * The answer or application error of a run, with the headers of api/workload/oaas/calls/watch.ts.
 */
export async function withWatchHeaders(answering: Promise<Answer>, run: Run): Promise<Answer> {
  try {
    const answer = await answering;
    // An error leaves them out, because it ends the watch and its headers reach the client.
    const queries = JSON.stringify(run.queries?.classes ?? []);
    return {
      ...answer,
      headers: { ...answer.headers, ...headersOf(run), [QUERIES_HEADER]: queries },
    };
  } catch (cause: unknown) {
    if (!(cause instanceof FunctionError) || cause.code !== "APP_ERROR") throw cause;
    throw new FunctionError(cause.code, cause.message, cause.cause, { headers: headersOf(run) });
  }
}

function headersOf({ version, dependsOnCaller }: Run): Readonly<Record<string, string>> {
  const isShareable = !dependsOnCaller && !wasCallerRead();
  return { [READ_VERSION_HEADER]: String(version), [SHAREABLE_HEADER]: String(isShareable) };
}
