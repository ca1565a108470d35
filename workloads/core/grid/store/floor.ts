// The version floor of a partition: the highest version of any tombstone that it has purged. An
// object without a record counts its versions from there, so no version of an id is used twice.
//
//   protobuf fields: 1 floor
import { scanFields, WireWriter } from "#workloads/core/net/protobuf/index.ts";

import { objectKey, RECORD_KIND, recordKey } from "./keys.ts";
import type { StoreValue } from "./port.ts";
import { decodeRecord } from "./record.ts";

interface FloorReader {
  readonly number: number;
  get(key: Uint8Array): StoreValue | undefined;
}

interface FloorWriter extends FloorReader {
  set(key: Uint8Array, value: Uint8Array | undefined): void;
}

/** Whether a key without its shard number is that of the floor. */
export function isVersionFloorKey(key: Uint8Array): boolean {
  return key[0] === 0 && key[1] === RECORD_KIND.versionFloor;
}

/** The partition's floor; 0 if it has none. */
export function readVersionFloor(reader: FloorReader): number {
  const stored = reader.get(floorKey(reader.number));
  return stored === undefined ? 0 : decodeVersionFloor(stored.value);
}

/** Raises the floor to that of another partition, whose slots arrive with this record. */
export function adoptVersionFloor(record: Uint8Array, writer: FloorWriter): void {
  raiseFloor(decodeVersionFloor(record), writer);
}

/**
 * Deletes the records of those objects that are tombstones, and raises the floor to their versions.
 * All its writes must become visible and durable together.
 */
export function purgeTombstones(ids: readonly string[], writer: FloorWriter): void {
  let highest = 0;
  for (const id of ids) {
    const key = objectKey(writer.number, id);
    const stored = writer.get(key);
    const record = stored && decodeRecord(stored.value);
    if (record?.tombstone !== true) continue;
    highest = Math.max(highest, record.version);
    writer.set(key, undefined);
  }
  raiseFloor(highest, writer);
}

function raiseFloor(floor: number, writer: FloorWriter): void {
  if (floor <= readVersionFloor(writer)) return;
  writer.set(floorKey(writer.number), encodeVersionFloor(floor));
}

/** The record of a floor, with a key that has no shard number. */
export function versionFloorRecord(floor: number): {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
} {
  return { key: floorKey(0).subarray(4), value: encodeVersionFloor(floor) };
}

function encodeVersionFloor(floor: number): Uint8Array {
  return new WireWriter().varint(1, floor).finish();
}

function floorKey(shard: number): Uint8Array {
  return recordKey(shard, "", RECORD_KIND.versionFloor);
}

/** The floor that a record holds. */
export function decodeVersionFloor(record: Uint8Array): number {
  let floor = 0;
  scanFields(record, (number, varint) => {
    if (number === 1) floor = varint;
  });
  return floor;
}
