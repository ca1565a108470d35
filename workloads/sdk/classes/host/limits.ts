// The errors of exceeded limits. No retry can mend them, so they end a durable call, also one
// further up the chain. Libraries use the code LIMIT_EXCEEDED for passing faults, so the host
// recognizes its own errors by their identity.
import { EFFECT_BYTES_MAX, LATER_MAX } from "#api/workload/oaas/calls/write-limits.ts";
import { GrpcFailure } from "#workloads/platform/grpc/index.ts";

import { ObjectError } from "../../errors.ts";
import type { Batch } from "../../object-client.ts";
import { isRowKey } from "../state/row-keys.ts";
import { batchBytes, entryBytes } from "../state/write-size.ts";

const exceeded = new WeakSet<object>();

/** Marks an error as that of an exceeded limit, and gives it the code that methods can test. */
export function overLimit<T extends Error>(error: T): T {
  exceeded.add(error);
  return Object.assign(error, { code: "LIMIT_EXCEEDED" });
}

/** Whether this very error, and not a cause of it, reports an exceeded limit. */
export function isLimitError(error: unknown): boolean {
  if (error instanceof GrpcFailure) return error.details.isWriteTooLarge;
  return typeof error === "object" && error !== null && exceeded.has(error);
}

/** Throws for a write with too many calls. A member would refuse it after the runner's answer. */
export function assertQueuedCalls(count: number): void {
  if (count > LATER_MAX) throw overLimit(new Error(`one write queues at most ${LATER_MAX} calls`));
}

/**
 * Adds the largest entry and its size to the refusal of a large write. Returns others as they are.
 */
export function withSizes(error: unknown, batch: Batch): unknown {
  if (!(error instanceof ObjectError) || !isLimitError(error.cause)) return error;
  const parts = Object.entries(batch.set ?? {}).map(([key, value]) => ({
    name: `the ${isRowKey(key) ? "row" : "field"} ${JSON.stringify(key)}`,
    bytes: entryBytes(key, value, batch.notes?.get(key)),
  }));
  const sends = { name: "the sends", bytes: batchBytes({ later: batch.later ?? [] }) };
  const { name, bytes } = parts.reduce((a, b) => (b.bytes > a.bytes ? b : a), sends);
  const size = `${batchBytes(batch)} bytes as JSON, in which binary data grows by a third`;
  const fix = bytes > EFFECT_BYTES_MAX ? ": split that value, or store it as a File" : "";
  const text = `the changes have ${size}, with ${bytes} for ${name}${fix}; ${error.message}`;
  return new ObjectError(error.code, text, { cause: error.cause });
}
