// Finds the objects whose pending calls a backup has, and its export therefore lacks.
import { isPendingCall, storeKeyOf } from "#workloads/core/grid/backup/index.ts";
import { isWaitingEvent, objectOfEvent } from "#workloads/core/grid/events/index.ts";
import {
  INVOCATION_KINDS,
  objectOfInvocation,
  parseIndexKey,
} from "#workloads/core/grid/invocations/index.ts";
import { parseKey } from "#workloads/core/grid/store/index.ts";
import type { StoredPartition } from "#workloads/odgm/backup/job/export-lines.ts";
import { readPartition } from "#workloads/odgm/backup/job/partition-file.ts";
import type { BackupStore } from "#workloads/odgm/backup/job/store.ts";

/** Up to `limit` sorted names: CLASS/ID, or CLASS for a call without an object. */
export async function objectsWithPendingCalls(
  store: BackupStore,
  partitions: readonly StoredPartition[],
  limit: number,
): Promise<readonly string[]> {
  const names = new Set<string>();
  for (const { id, collection, file } of partitions) {
    if (names.size === limit || (file.pendingCalls ?? 0) === 0) continue;
    for await (const object of ownersIn(store, `${id}/${file.path}`)) {
      if (names.size < limit) names.add(collection.collection + (object && `/${object}`));
    }
  }
  return [...names].toSorted();
}

/** The index of pending calls follows the calls that it names, so the file is read twice. */
async function* ownersIn(store: BackupStore, path: string): AsyncGenerator<string> {
  const pending = new Set<string>();
  for await (const { key, value } of callRecords(store, path)) {
    if (isWaitingEvent(key)) yield objectOfEvent(value) ?? "";
    else if (isPendingCall(key)) pending.add(parseIndexKey(key).id);
  }
  for await (const { key, value } of callRecords(store, path)) {
    const isCall = key[5] === INVOCATION_KINDS.first;
    if (isCall && pending.delete(parseKey(key).entryKey)) yield objectOfInvocation(key, value);
  }
}

async function* callRecords(store: BackupStore, path: string) {
  for await (const { records } of readPartition(store, path)) {
    for (const { key, value } of records) if (key[0] === 0) yield { key: storeKeyOf(key), value };
  }
}
