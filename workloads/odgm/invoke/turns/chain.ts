// The chain of a call, which determines its age when a deadlock is resolved and stays the same when
// the call restarts.
import {
  chainOf,
  newChain,
  withChain,
  withoutLockNames,
} from "#workloads/core/grid/call-metadata/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import type { DataCall } from "../../base/call.ts";
import { randomText } from "../../base/random-text.ts";

const RANDOM_BYTES = 6;

/** Whether the call was refused in a cycle or has given way. Such a failure is never a result. */
export function isLockConflict(result: Uint8Array | GrpcFailure): result is GrpcFailure {
  return result instanceof GrpcFailure && result.code === "LOCK_CONFLICT";
}

/** Returns the headers with a chain: the call's own, or a new one that begins at this time. */
export function chained(headers: DataCall["headers"], atMs = Date.now()): DataCall["headers"] {
  if (chainOf(headers) !== undefined) return headers;
  // Lock names without a chain are forged, so the call holds no lock.
  return withChain(withoutLockNames(headers), newChain(atMs, randomText(RANDOM_BYTES)));
}
