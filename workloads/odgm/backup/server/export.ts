// Exports a partition as of one moment, for a backup. Outside a cut, the store copies the range to
// a separate file, and the export is read from there.
import { setTimeout as delay } from "node:timers/promises";

import { create } from "@bufbuild/protobuf";

import type { ExportPart, ExportRequest } from "#api/gen/oaas-backup_pb.ts";
import { BackupRecordSchema, ExportPartSchema } from "#api/gen/oaas-backup_pb.ts";
import { callRanges, isPendingCall, slotOfCall } from "#workloads/core/grid/backup/index.ts";
import { isRestoredKey } from "#workloads/core/grid/invocations/index.ts";
import { decodeObject, objectExists } from "#workloads/core/grid/merge/index.ts";
import { ledgerKey, SlotLedger } from "#workloads/core/grid/moves/index.ts";
import { slotOf } from "#workloads/core/grid/slots/index.ts";
import type { StoreRange, StoreSnapshot, StoreWrite } from "#workloads/core/grid/store/index.ts";
import {
  afterShard,
  decodeRecord,
  decodeVersionFloor,
  firstObject,
  isVersionFloorKey,
  parseKey,
  RECORD_KIND,
} from "#workloads/core/grid/store/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import { refuse } from "../../base/errors.ts";
import type { ServedCollection } from "../../member/collection.ts";
import type { Member } from "../../member/member.ts";
import { MstShard } from "../../shards/mst/mst-shard.ts";
import type { Shard } from "../../shards/shard.ts";
import type { SlotPlaces } from "../../shards/slots.ts";

/** The timeout for all previously acknowledged writes of the partition to become readable. */
const READABLE_MS = 10_000;
const PULL_LOOK_MS = 50;
/** The approximate size of one part. A larger value is a part of its own. */
const PART_BYTES = 256 * 1024;
/** The size of the shard number that prefixes every key. */
const NUMBER_BYTES = 4;

type Pages = AsyncIterable<readonly StoreWrite[]>;
type Ledger = SlotPlaces["ledger"];

/** Implements `oaas.Backup/Export`. Throws if the request is refused. */
export async function* exportPartition(
  member: Member,
  asked: Pick<ExportRequest, "collection" | "partition" | "withCalls">,
): AsyncGenerator<ExportPart> {
  const { withCalls } = asked;
  const collection = member.collection(asked.collection);
  const shard = leadingShard(collection, asked.partition);
  const isMst = shard instanceof MstShard;
  await (isMst ? pulledFromAll(shard) : everythingAnswered(shard));
  // Calls are not copied from Mst: each Mst replica has its own events, and Mst partitions have no
  // invocations.
  const snapshot = await copyOf(member, { collection, shard, withCalls: withCalls && !isMst });
  try {
    const ledger = (shard.slots ?? shard.places)?.ledger;
    yield* exportItems(snapshot.items(), { ledger, isMst, withCalls });
  } finally {
    await snapshot.discard();
  }
}

/** The keys that an export of the shard with this number reads. */
export function exportedRange(number: number, withCalls: boolean): StoreRange {
  const start = withCalls ? callRanges(number)[0].start : firstObject(number, "");
  return { start, end: afterShard(number) };
}

/** Turns the items of an {@link exportedRange} into the parts of an export. */
export async function* exportItems(
  pages: Pages,
  of: { readonly ledger: Ledger | undefined; readonly isMst: boolean; readonly withCalls: boolean },
): AsyncGenerator<ExportPart> {
  const { ledger, isMst, withCalls } = of;
  const counts = { records: 0n, objects: 0n, callRecords: 0n, pendingCalls: 0n };
  const end = { withCalls, ...counts, versionFloor: 0n };
  // Older releases cannot restore the version floor as a record, so it goes into the last part.
  const isWanted = (item: StoreWrite): boolean => {
    if (!isVersionFloorKey(item.key.subarray(NUMBER_BYTES))) return belongsTo(ledger, item);
    end.versionFloor = BigInt(decodeVersionFloor(valueOf(item)));
    return false;
  };
  for await (const part of partsOf(pages, isWanted)) {
    const calls = part.filter(isOwnRecord);
    end.records += BigInt(part.length);
    end.objects += BigInt(part.filter((item) => isObject(item, isMst)).length);
    end.callRecords += BigInt(calls.length);
    end.pendingCalls += BigInt(calls.filter(({ key }) => isPendingCall(key)).length);
    yield create(ExportPartSchema, { records: part.map(recordOf) });
  }
  yield create(ExportPartSchema, { end });
}

/** Resolves once this Mst replica has every write that any replica answered before the call. */
export async function pulledFromAll(shard: Shard): Promise<void> {
  const beganMs = performance.now();
  // `lagMs` is the age of the oldest among the last completed pulls, rounded.
  while (shard.lagMs > 0 && shard.lagMs + 1 >= performance.now() - beganMs) {
    if (performance.now() - beganMs > READABLE_MS) {
      throw refuse("STALE", `partition ${shard.partition}: another replica does not answer`);
    }
    await delay(PULL_LOOK_MS);
  }
}

/**
 * Returns this member's replica of the partition if it is the leading one, and otherwise throws a
 * refusal.
 */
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

/** Resolves once every write that was acknowledged before this call can be read on this replica. */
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
  of: { readonly collection: ServedCollection; readonly shard: Shard; readonly withCalls: boolean },
): Promise<StoreSnapshot> {
  const { collection, shard, withCalls } = of;
  const number = (): number => shard.slots?.reader.number ?? shard.number;
  const before = number();
  const isArriving = (): boolean =>
    ((shard.slots ?? shard.places)?.ledger.incoming.length ?? 0) > 0;
  const moment = { isRight: false, isArriving: false };
  const engine = await member.drainedEngine();
  const snapshot = await engine.snapshot(exportedRange(before, withCalls), () => {
    const isServed = collection.shards.includes(shard) && shard.lead.kind === "here";
    moment.isRight = isServed && number() === before;
    // A restore or a move can have finished in memory, while the store lacks its last records.
    const stored = shard.slots && SlotLedger.decode(engine.get(ledgerKey(before))?.value);
    moment.isArriving = isArriving() || (stored?.incoming.length ?? 0) > 0;
  });
  if (moment.isRight && !moment.isArriving && !isArriving()) return snapshot;
  await snapshot.discard();
  const { partition } = shard;
  throw moment.isRight
    ? refuse("SLOT_MOVING", `objects are still on their way to partition ${partition}`)
    : refuse("NOT_LEADER", `partition ${partition} has another leader since`);
}

async function* partsOf(
  pages: Pages,
  isWanted: (item: StoreWrite) => boolean,
): AsyncGenerator<readonly StoreWrite[]> {
  let part: StoreWrite[] = [];
  let bytes = 0;
  for await (const items of pages) {
    for (const item of items.filter(isWanted)) {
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

/**
 * Whether a record is an object or a call of the partition's slots. A move leaves records of other
 * slots behind.
 */
function belongsTo(ledger: Ledger | undefined, item: StoreWrite): boolean {
  if (!isOwnRecord(item)) {
    if (ledger?.hasGoneSlots !== true) return true;
    return ledger.markOf(slotOf(xxh3, parseKey(item.key).id)).kind !== "gone";
  }
  if (isRestoredKey(item.key)) return true;
  const slot = slotOfCall(xxh3, item.key, valueOf(item));
  return slot !== undefined && ledger?.markOf(slot).kind !== "gone";
}

/** Records of the partition itself have the empty id. */
function isOwnRecord({ key }: StoreWrite): boolean {
  return key[NUMBER_BYTES] === 0;
}

function isObject(item: StoreWrite, isMst: boolean): boolean {
  if (isOwnRecord(item) || parseKey(item.key).kind !== RECORD_KIND.object) return false;
  if (!isMst) return !decodeRecord(valueOf(item)).tombstone;
  const state = decodeObject(valueOf(item));
  return state !== undefined && objectExists(state);
}

function recordOf(item: StoreWrite) {
  const key = item.key.subarray(NUMBER_BYTES);
  return create(BackupRecordSchema, { key, value: valueOf(item) });
}

/** Returns the value of a snapshot's record. A snapshot holds only whole values. */
function valueOf({ value }: StoreWrite): Uint8Array {
  return value instanceof Uint8Array ? value : new Uint8Array(0);
}
