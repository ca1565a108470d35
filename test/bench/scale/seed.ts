// Generates a backup of the benchmark's objects. Restoring it loads them through the Raft logs in
// parts of a thousand records, which costs far less than one call per object.
import { create, toBinary } from "@bufbuild/protobuf";

import { ExportPartSchema, type ExportPart } from "#api/gen/oaas-backup_pb.ts";
import { ValDataSchema } from "#api/gen/oprc-data_pb.ts";
import { ObjectInvocationRequestSchema } from "#api/gen/oprc-invoke_pb.ts";
import { SYSTEM_ENTRY } from "#api/workload/oaas/classes/code.ts";
import { ALARM_NAME_PREFIX, ALARM_OPTION } from "#api/workload/oaas/calls/write-limits.ts";
import { COLLECTION } from "#test/conformance/odgm/support/members.ts";
import {
  encodeManifest,
  formatOf,
  idOf,
  isPendingCall,
  MANIFEST_NAME,
  partitionPath,
  storeKeyOf,
} from "#workloads/core/grid/backup/index.ts";
import { INVOCATION_KINDS, queueLater } from "#workloads/core/grid/invocations/index.ts";
import { slotOf } from "#workloads/core/grid/slots/index.ts";
import { encodeRecord, objectKey, parseKey, type Entry } from "#workloads/core/grid/store/index.ts";
import { FolderStore } from "#workloads/odgm/backup/job/folder-store.ts";
import { writePartition } from "#workloads/odgm/backup/job/partition-file.ts";
import { textChunks } from "#workloads/odgm/backup/job/store.ts";
import { KEY_OPTION } from "#workloads/odgm/invoke/inner/send.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import { ALARM_METHOD, hasAlarm, objectIdOf, textJsonOf, type Population } from "./objects.ts";

/** The name of the collection in backups. */
export const BACKUP_NAME = "cart";

const PART_RECORDS = 1_000;
/** Alarms are due after a year, so none fires while the data is kept. */
const ALARM_AFTER_MS = 365 * 86_400_000;
/** Keys in a backup lack the number of the shard. */
const SHARD_BYTES = 4;

/** A record of a backup. */
export interface SeedRecord {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** Writes a backup with one file into the folder. A restore spreads it over the partitions. */
export async function writeSeed(folder: string, records: Iterable<SeedRecord>): Promise<void> {
  const store = new FolderStore(folder);
  const nowMs = Date.now();
  const [id, at] = [idOf(nowMs), new Date(nowMs).toISOString()];
  const path = partitionPath(BACKUP_NAME, 0);
  const file = await writePartition(store, `${id}/${path}`, partsOf(records));
  const collections = [
    {
      name: BACKUP_NAME,
      collection: COLLECTION,
      shardType: "Raft",
      partitioning: "Hashed",
      partitions: 1,
      files: [{ ...file, partition: 0, path, at }],
    },
  ];
  const format = formatOf(collections);
  const manifest = { format, id, startedAt: at, finishedAt: at, program: "bench", collections };
  await store.write(`${id}/${MANIFEST_NAME}`, textChunks(encodeManifest(manifest)));
}

/** All records in the order of their keys: alarms, the index of alarms, objects. */
export function* seedRecords(population: Population, nowMs: number): Generator<SeedRecord> {
  yield* alarmRecords(population, INVOCATION_KINDS.first, nowMs);
  yield* alarmRecords(population, INVOCATION_KINDS.waiting, nowMs);
  for (let number = 0; number < population.objects; number += 1) {
    yield objectRecord(number, number < population.expired ? nowMs : undefined);
  }
}

async function* partsOf(all: Iterable<SeedRecord>): AsyncGenerator<ExportPart> {
  let records: SeedRecord[] = [];
  let [count, objects, pendingCalls] = [0, 0, 0];
  for (const record of all) {
    count += 1;
    if (record.key[0] !== 0) objects += 1;
    else if (isPendingCall(storeKeyOf(record.key))) pendingCalls += 1;
    if (records.push(record) < PART_RECORDS) continue;
    yield create(ExportPartSchema, { records });
    records = [];
  }
  const end = {
    records: BigInt(count),
    objects: BigInt(objects),
    withCalls: true,
    callRecords: BigInt(count - objects),
    pendingCalls: BigInt(pendingCalls),
  };
  yield create(ExportPartSchema, { records, end });
}

function* alarmRecords({ objects }: Population, kind: number, nowMs: number) {
  for (let number = 0; number < objects; number += 1) {
    if (hasAlarm(number)) yield* recordsOfAlarm(number, kind, nowMs);
  }
}

/** Runs the code with which a partition stores an alarm, and keeps the records of one kind. */
function recordsOfAlarm(number: number, kind: number, nowMs: number): readonly SeedRecord[] {
  const object = objectIdOf(number);
  const options = { [KEY_OPTION]: `key-${object}`, [ALARM_OPTION]: object };
  const call = { clsId: COLLECTION, fnId: ALARM_METHOD, objectId: object, options };
  const schema = ObjectInvocationRequestSchema;
  const request = toBinary(schema, create(schema, call));
  const records: SeedRecord[] = [];
  const set = (key: Uint8Array, value: Uint8Array | undefined): void => {
    if (value === undefined || parseKey(key).kind !== kind) return;
    records.push({ key: key.slice(SHARD_BYTES), value });
  };
  queueLater(
    [{ name: ALARM_NAME_PREFIX + ALARM_METHOD, afterMs: ALARM_AFTER_MS + number, request }],
    { object, slot: slotOf(xxh3, object) },
    { number: 0, get: () => undefined, scan: () => [], set },
    nowMs,
  );
  return records;
}

function objectRecord(number: number, objectMs: number | undefined): SeedRecord {
  const id = objectIdOf(number);
  const inline = [entryOf("count", "0"), entryOf("text", textJsonOf(number))];
  if (hasAlarm(number)) {
    inline.unshift(entryOf(SYSTEM_ENTRY, JSON.stringify({ alarms: { [ALARM_METHOD]: id } })));
  }
  return recordOfObject(id, inline, objectMs);
}

/** The only record of an object with these entries, which must be in the order of their keys. */
export function recordOfObject(
  id: string,
  inline: readonly Entry[],
  objectMs?: number,
): SeedRecord {
  const value = encodeRecord({
    version: 1,
    tombstone: false,
    entryCount: inline.length,
    hasEvent: false,
    inline,
    expiry: objectMs === undefined ? undefined : { objectMs, entries: new Map() },
  });
  return { key: objectKey(0, id).slice(SHARD_BYTES), value };
}

/** The entry of a field. */
export function entryOf(key: string, json: string): Entry {
  return {
    key,
    value: toBinary(ValDataSchema, create(ValDataSchema, { data: Buffer.from(json) })),
  };
}
