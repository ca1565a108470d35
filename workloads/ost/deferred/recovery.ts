// Handles deferred writes when a target starts and stops.
import { errorMessage, type Logger } from "#api/base/index.ts";
import { FilesError } from "#workloads/platform/files/index.ts";

import type { Continuity } from "../disk/continuity.ts";
import { OstError } from "../errors.ts";
import type { ObjectTable } from "../store/object-table.ts";
import { readDeferredLog, type DeferredLog, type LoggedWrite } from "./log.ts";

/** The writes that the last run left. If they cannot be read, clients learn that they are lost. */
export async function readLeftWrites(
  continuity: Continuity,
  logger: Logger,
): Promise<readonly LoggedWrite[]> {
  try {
    return await readDeferredLog(continuity);
  } catch (cause: unknown) {
    if (!(cause instanceof FilesError)) throw cause;
    logger.error("the log of deferred writes is unreadable; unflushed writes may be lost", {
      error: errorMessage(cause),
    });
    await continuity.discard();
    return [];
  }
}

/** Applies the writes that the last run left. Those of an unreadable object stay in the log. */
export async function resumeDeferredWrites(log: DeferredLog, table: ObjectTable): Promise<void> {
  await log.clearFreeSlots();
  for (const { id, offset, payload } of log.writes) {
    // The object is gone, or its file was replaced by a smaller one.
    const sizeBytes = table.has(id) ? (table.find(id)?.sizeBytes ?? Infinity) : 0;
    if (offset + payload.byteLength > sizeBytes) await log.forget(id);
  }
  for (const write of log.writes) table.find(write.id)?.resume(write);
  await settleAll(table);
}

/** Applies all deferred writes. One that fails stays in the log, and fails its object's flushes. */
export async function settleAll(table: ObjectTable): Promise<void> {
  for (const object of table.objects) {
    try {
      await object.settle();
    } catch (cause: unknown) {
      if (!(cause instanceof OstError || cause instanceof FilesError)) throw cause;
    }
  }
}
