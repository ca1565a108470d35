// How long a partition keeps the result of a call. A call that is repeated after that runs again,
// so the result must outlive the caller's retries.
import type { CollectionFunction } from "#api/gen/oaas-admin_pb.ts";
import {
  DURABLE_RETRY_MS,
  parseRetrier,
  RETRIED_BY_HEADER,
} from "#api/workload/oaas/calls/durable.ts";

import type { DataCall } from "../../base/call.ts";

const DAY_MS = 24 * 3_600_000;
/** How long a result is kept by default. This is also the minimum for a durable function. */
const DEFAULT_MS = 3_600_000;
/**
 * Covers the retries of a durable caller, plus two days in which the caller is down or disabled.
 */
const NESTED_MS = DURABLE_RETRY_MS + 2 * DAY_MS;
/** Covers the week for which a send is retried, plus a day. */
export const SENT_MS = 8 * DAY_MS;

/**
 * Returns the time to live of a call's result, a multiple of one second. Sends to ordinary
 * functions get no more than other calls, because they can be too many to keep for a week.
 */
export function resultTtlMsOf(
  fn: Pick<CollectionFunction, "durable" | "resultTtlSeconds" | "workflow">,
  headers: DataCall["headers"],
): number {
  const configuredMs = fn.resultTtlSeconds === 0 ? DEFAULT_MS : fn.resultTtlSeconds * 1000;
  const retrier = parseRetrier(headers[RETRIED_BY_HEADER]);
  if (fn.workflow || retrier === "outside") return Math.max(configuredMs, SENT_MS);
  if (retrier === "durable") return Math.max(configuredMs, NESTED_MS);
  if (!fn.durable) return configuredMs;
  // Clients poll for the result of a durable call, or repeat the call to keep waiting.
  return Math.max(configuredMs, retrier === "send" ? SENT_MS : DEFAULT_MS);
}
