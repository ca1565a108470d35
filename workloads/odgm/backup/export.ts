// A partition as it is at one moment, for a backup: the store copies the range to a file of its
// own, and what is sent is read from there. So nothing waits for the reader, however slow it is.
import { create } from "@bufbuild/protobuf";

import type { ExportPart } from "#api/gen/oaas-backup_pb.ts";
import { BackupRecordSchema, ExportPartSchema } from "#api/gen/oaas-backup_pb.ts";
import type { StoreSnapshot, StoreWrite } from "#workloads/core/store/index.ts";
import {
  afterShard,
  decodeRecord,
  firstObject,
  parseKey,
  RECORD_KIND,
} from "#workloads/core/store/index.ts";

import { refuse } from "../base/errors.ts";
import type { ServedCollection } from "../member/collection.ts";
import type { Member } from "../member/member.ts";
import { MstShard } from "../shards/mst/mst-shard.ts";
import type { Shard } from "../shards/shard.ts";

/** How long the partition may take until everything that was answered before can be read. */
const READABLE_MS = 10_000;
/** Bytes of one part, about; a larger value is a part of its own. */
const PART_BYTES = 256 * 1024;
/** The shard's number before every key. */
const NUMBER_BYTES = 4;

/** See `oaas.Backup/Export`. Throws the refusal. */
export async function* exportPartition(
  member: Member,
  asked: { readonly collection: string; readonly partition: number },
): AsyncGenerator<ExportPart> {
  const collection = member.collection(asked.collection);
  const shard = leadingShard(collection, asked.partition);
  if (shard instanceof MstShard) {
    throw refuse("UNSUPPORTED", `${asked.collection}: backups of shardType Mst are not served yet`);
  }
  await everythingAnswered(shard);
  const snapshot = await copyOf(member, collection, shard);
  try {
    let records = 0;
    let objects = 0;
    for await (const part of partsOf(snapshot)) {
      records += part.length;
      objects += part.filter(isObject).length;
      yield create(ExportPartSchema, { records: part.map(recordOf) });
    }
    const end = { records: BigInt(records), objects: BigInt(objects) };
    yield create(ExportPartSchema, { end });
  } finally {
    await snapshot.discard();
  }
}

/** The partition's replica here, if it speaks for the partition. Throws the refusal. */
export function leadingShard(collection: ServedCollection, partition: number): Shard {
  const owner = collection.ownerOf(partition);
  const where = `partition ${partition} of ${collection.name}`;
  if (owner.kind === "remote") throw refuse("NOT_LEADER", `${where} has no replica here`);
  const { shard } = owner;
  if (shard.standing.kind !== "ready") {
    throw refuse("SHARD_NOT_READY", `${where}: ${shard.standing.message}`);
  }
  if (shard.lead.kind !== "here") throw refuse("NOT_LEADER", `${where} has its leader elsewhere`);
  return shard;
}

/** Resolves once every write that was answered before the call can be read here. */
function everythingAnswered(shard: Shard): Promise<void> {
  const wish = { strong: true, boundMs: undefined, marks: [], waitMs: READABLE_MS };
  return new Promise<void>((resolve, reject) => {
    shard.whenReadable(wish, (failure) => {
      if (failure === undefined) resolve();
      else reject(failure);
    });
  });
}

async function copyOf(
  member: Member,
  collection: ServedCollection,
  shard: Shard,
): Promise<StoreSnapshot> {
  const number = (): number => shard.slots?.reader.number ?? shard.number;
  const before = number();
  let isRight = false;
  const range = { start: firstObject(before, ""), end: afterShard(before) };
  const snapshot = await member.snapshot(range, () => {
    const isServed = collection.shards.includes(shard) && shard.lead.kind === "here";
    isRight = isServed && number() === before;
  });
  const places = (shard.slots ?? shard.places)?.ledger;
  if (isRight && (places?.incoming.length ?? 0) === 0) return snapshot;
  await snapshot.discard();
  const { partition } = shard;
  throw isRight
    ? refuse("SLOT_MOVING", `objects are still on their way to partition ${partition}`)
    : refuse("NOT_LEADER", `partition ${partition} has another leader since`);
}

async function* partsOf(snapshot: StoreSnapshot): AsyncGenerator<readonly StoreWrite[]> {
  let part: StoreWrite[] = [];
  let bytes = 0;
  for await (const items of snapshot.items()) {
    for (const item of items) {
      const size = item.key.byteLength + valueOf(item).byteLength;
      if (part.length > 0 && bytes + size > PART_BYTES) {
        yield part;
        part = [];
        bytes = 0;
      }
      part.push(item);
      bytes += size;
    }
  }
  if (part.length > 0) yield part;
}

function isObject(item: StoreWrite): boolean {
  return parseKey(item.key).kind === RECORD_KIND.object && !decodeRecord(valueOf(item)).tombstone;
}

function recordOf(item: StoreWrite) {
  const key = item.key.subarray(NUMBER_BYTES);
  return create(BackupRecordSchema, { key, value: valueOf(item) });
}

/** A snapshot holds whole values. */
function valueOf({ value }: StoreWrite): Uint8Array {
  return value instanceof Uint8Array ? value : new Uint8Array(0);
}
