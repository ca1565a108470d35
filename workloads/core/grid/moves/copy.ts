import type { Hasher } from "#api/base/index.ts";
import { slotOf } from "#workloads/core/grid/slots/index.ts";
import type { ObjectChange } from "#workloads/core/grid/store/index.ts";
import {
  afterObject,
  afterShard,
  byteText,
  decodeRecord,
  entryKey,
  eventKey,
  objectKey,
  parseKey,
  RECORD_KIND,
  textBytes,
} from "#workloads/core/grid/store/index.ts";

import type { PartChange } from "./commands.ts";
import type { RecordReader } from "./machine.ts";
import { recordKeyOf } from "./machine.ts";

/** Decides whether and when a shard's bookkeeping record (empty object id) moves with a slot. */
export interface RecordSlots {
  /**
   * The result is one of:
   *
   * - a slot number: the record is copied with that slot.
   * - `{ last: slot }`: the record is copied with that slot, but only after the cut-over.
   * - `"last"`: the record is copied after the cut-over of every move, whatever its slots.
   * - undefined: the record stays at the source.
   */
  (key: Uint8Array, value: Uint8Array): number | "last" | { readonly last: number } | undefined;
}

/** The target size of a part, chosen to fit into a Raft log entry of 96 KiB. */
const PART_BYTES = 64 * 1024;
/** A larger value is split into pieces of this size, because a Raft command is limited to 1 MiB. */
const PIECE_BYTES = 512 * 1024;
/** The most keys that one step scans, so that a step does not block the event loop. */
const KEYS_MAX = 2_000;
/** The lowest record kind of a shard's bookkeeping records; scans start there. */
const FIRST_KIND = 1;
/**
 * A changed object with at most this many entries is resent whole, which every release can apply.
 * Of a larger one, only the changed records are resent.
 */
const WHOLE_ENTRIES_MAX = 1_000;

/** The keys of an object's changed entries, or "all" after its deletion. */
type ChangedEntries = Set<string> | "all";

/** The result of one step of a copy. */
export interface CopyStep {
  /** The parts to send, in order. Empty if this step found no record of the moving slots. */
  readonly parts: readonly (readonly PartChange[])[];
  /** True if another step is needed. After false, only later writes can leave more to send. */
  readonly more: boolean;
}

/**
 * Tracks which records the source still has to send in one attempt of a move. It first scans all
 * records in key order while writes continue, then resends the records written meanwhile.
 *
 * The class does no I/O. Its driver asks it for parts, and must report every write from before the
 * first part is read.
 */
export class SlotCopy {
  private readonly hasher: Hasher;
  private readonly isMoving: (slot: number) => boolean;
  private readonly slotOfRecord: RecordSlots;
  private readonly wholeEntriesMax: number;
  /** The key at which the initial scan resumes. Set by `scan`; undefined before the first step. */
  private scanCursor: Uint8Array | undefined;
  private isScanned = false;
  /** Objects written since the last `queueChanges`. Their new values may not be readable yet. */
  private readonly changedIds = new Map<string, ChangedEntries>();
  /** The same for bookkeeping records, each key as its `byteText`. */
  private readonly changedKeys = new Set<string>();
  /** Objects to resend. `queueChanges` adds them; `resendChanged` removes each when it is done. */
  private resendIds: (readonly [string, ChangedEntries])[] = [];
  private resendKeys: string[] = [];
  /**
   * The key at which to resume the last object of `resendIds` if it did not fit into one step. Set
   * and reset by `resendObject`; undefined between objects.
   */
  private objectCursor: Uint8Array | undefined;
  /**
   * The changed records of a large object that are still to be resent. `resendEntries` sets them,
   * and `resendChanged` sends them before it turns to the next object.
   */
  private entryKeys: Uint8Array[] = [];
  /** The key at which `last` resumes its scan of the bookkeeping records. */
  private finalCursor: Uint8Array | undefined;

  constructor(
    hasher: Hasher,
    isMoving: (slot: number) => boolean,
    slotOfRecord: RecordSlots,
    wholeEntriesMax = WHOLE_ENTRIES_MAX,
  ) {
    this.wholeEntriesMax = wholeEntriesMax;
    this.hasher = hasher;
    this.isMoving = isMoving;
    this.slotOfRecord = slotOfRecord;
  }

  /** The number of objects and bookkeeping records written since the last `queueChanges`. */
  get changes(): number {
    return this.changedIds.size + this.changedKeys.size;
  }

  /** True once the initial scan has covered all records. */
  get hasScanned(): boolean {
    return this.isScanned;
  }

  /** Reports a write to an object. Objects outside the moving slots are ignored. */
  changed(id: string, changes: readonly ObjectChange[]): void {
    if (!this.isMoving(slotOf(this.hasher, id))) return;
    const isCleared = changes.some(({ kind }) => kind === "clear");
    const keys = isCleared ? "all" : (this.changedIds.get(id) ?? new Set<string>());
    this.changedIds.set(id, keys);
    if (keys === "all") return;
    for (const change of changes) if (change.kind === "entry") keys.add(change.key);
  }

  /**
   * Reports a write to one of the shard's bookkeeping records. Only those to resend are tracked.
   */
  recordChanged(key: Uint8Array, value: Uint8Array | undefined): void {
    if (value === undefined || !this.movesWithSlots(key, value)) return;
    this.changedKeys.add(byteText(key));
  }

  /**
   * Queues the reported writes for resending. The driver must wait until those writes are readable
   * before it calls `next`.
   */
  queueChanges(): void {
    this.resendIds = [...this.resendIds, ...this.changedIds];
    for (const key of this.changedKeys) this.resendKeys.push(key);
    this.changedIds.clear();
    this.changedKeys.clear();
  }

  /** Reads the next parts: from the initial scan until it is complete, then from queued changes. */
  next(reader: RecordReader): CopyStep {
    const builder = new PartBuilder();
    if (!this.isScanned) this.scan(reader, builder);
    else this.resendChanged(reader, builder);
    return { parts: builder.parts, more: !this.isScanned || this.hasResends };
  }

  private get hasResends(): boolean {
    return this.resendIds.length + this.resendKeys.length + this.entryKeys.length > 0;
  }

  /** Reads the next parts of the bookkeeping records that are sent only after the cut-over. */
  last(reader: RecordReader): CopyStep {
    const builder = new PartBuilder();
    const { start, end } = bookkeepingRange(reader.number);
    let scannedKeys = 0;
    for (const { key, value } of reader.scan({ start: this.finalCursor ?? start, end })) {
      if (this.movesAfterCutOver(key, value)) builder.put(key, value);
      scannedKeys += 1;
      if (!builder.isFull && scannedKeys < KEYS_MAX) continue;
      this.finalCursor = successor(key);
      return { parts: builder.parts, more: true };
    }
    return { parts: builder.parts, more: false };
  }

  private scan(reader: RecordReader, builder: PartBuilder): void {
    const { number } = reader;
    const start = this.scanCursor ?? recordKeyOf(number, FIRST_KIND, "");
    let scannedKeys = 0;
    let known: { readonly id: string; readonly isMoving: boolean } | undefined;
    for (const { key, value } of reader.scan({ start, end: afterShard(number) })) {
      const id = idOf(key);
      if (id === "") {
        if (this.movesWithSlots(key, value)) builder.put(key, value);
      } else {
        if (known?.id !== id) known = { id, isMoving: this.isMoving(slotOf(this.hasher, id)) };
        if (known.isMoving) builder.record(id, key, value);
      }
      scannedKeys += 1;
      if (!builder.isFull && scannedKeys < KEYS_MAX) continue;
      this.scanCursor = successor(key);
      return;
    }
    this.isScanned = true;
  }

  private movesWithSlots(key: Uint8Array, value: Uint8Array): boolean {
    const slot = this.slotOfRecord(key, value);
    return typeof slot === "number" && this.isMoving(slot);
  }

  private movesAfterCutOver(key: Uint8Array, value: Uint8Array): boolean {
    const slot = this.slotOfRecord(key, value);
    return slot === "last" || (typeof slot === "object" && this.isMoving(slot.last));
  }

  private resendChanged(reader: RecordReader, builder: PartBuilder): void {
    while (!builder.isFull) {
      const text = this.resendKeys.pop();
      if (text === undefined) break;
      const key = textBytes(text);
      const stored = reader.get(key);
      if (stored !== undefined && this.movesWithSlots(key, stored.value))
        builder.put(key, stored.value);
    }
    while (!builder.isFull) {
      const key = this.entryKeys.pop();
      const object = this.resendIds.at(-1);
      if (key !== undefined) builder.putOrRemove(key, reader.get(key)?.value);
      else if (object === undefined) return;
      else if (this.resendEntries(reader, object, builder)) this.resendIds.pop();
      else if (this.resendObject(reader, object[0], builder)) this.resendIds.pop();
    }
  }

  /** Begins to resend only what has changed of an object. False if it is to be resent whole. */
  private resendEntries(
    reader: RecordReader,
    [id, keys]: readonly [string, ChangedEntries],
    builder: PartBuilder,
  ): boolean {
    if (keys === "all" || this.objectCursor !== undefined) return false;
    const { number } = reader;
    const record = reader.get(objectKey(number, id))?.value;
    if (record === undefined || decodeRecord(record).entryCount <= this.wholeEntriesMax)
      return false;
    builder.replace(objectKey(number, id), record);
    this.entryKeys = [
      eventKey(number, id),
      ...Array.from(keys, (key) => entryKey(number, id, key)),
    ];
    return true;
  }

  /** Adds an object's records to the step. Returns false if the step filled up before the end. */
  private resendObject(reader: RecordReader, id: string, builder: PartBuilder): boolean {
    const { number } = reader;
    const start = this.objectCursor ?? objectKey(number, id);
    if (this.objectCursor === undefined) builder.wipe(id);
    this.objectCursor = undefined;
    for (const { key, value } of reader.scan({ start, end: afterObject(number, id) })) {
      builder.put(key, value);
      if (!builder.isFull) continue;
      this.objectCursor = successor(key);
      return false;
    }
    return true;
  }
}

/** Collects the changes of one step and groups them into parts. */
class PartBuilder {
  readonly parts: PartChange[][] = [];
  private totalBytes = 0;
  private bytes = 0;

  get isFull(): boolean {
    return this.totalBytes >= PART_BYTES;
  }

  wipe(id: string): void {
    this.add({ kind: "wipe", id }, id.length);
  }

  /**
   * Adds a record of an object. The object's first record is preceded by a wipe, which removes
   * anything that an earlier attempt left at the target.
   */
  record(id: string, key: Uint8Array, value: Uint8Array): void {
    if (parseKey(key).kind === RECORD_KIND.object) this.wipe(id);
    this.put(key, value);
  }

  /** Adds the record of an object whose entries stay at the target. */
  replace(key: Uint8Array, value: Uint8Array): void {
    this.add({ kind: "replace", key: key.subarray(4), value }, key.byteLength + value.byteLength);
  }

  putOrRemove(key: Uint8Array, value: Uint8Array | undefined): void {
    if (value === undefined) this.add({ kind: "remove", key: key.subarray(4) }, key.byteLength);
    else this.put(key, value);
  }

  put(key: Uint8Array, value: Uint8Array): void {
    const rest = key.subarray(4);
    const piece = (at: number): Uint8Array => value.subarray(at, at + PIECE_BYTES);
    this.add({ kind: "put", key: rest, value: piece(0) }, rest.byteLength + piece(0).byteLength);
    for (let at = PIECE_BYTES; at < value.byteLength; at += PIECE_BYTES) {
      this.add({ kind: "append", key: rest, value: piece(at) }, piece(at).byteLength);
    }
  }

  private add(change: PartChange, bytes: number): void {
    const list = this.parts.at(-1);
    if (list === undefined || this.bytes + bytes > PIECE_BYTES) {
      this.parts.push([change]);
      this.bytes = bytes;
    } else {
      list.push(change);
      this.bytes += bytes;
    }
    this.totalBytes += bytes;
  }
}

function idOf(key: Uint8Array): string {
  return key[4] === 0 ? "" : parseKey(key).id;
}

function bookkeepingRange(shard: number) {
  return { start: recordKeyOf(shard, FIRST_KIND, ""), end: afterBookkeeping(shard) };
}

function afterBookkeeping(shard: number): Uint8Array {
  const key = recordKeyOf(shard, 0, "").subarray(0, 5);
  key[4] = 1;
  return key;
}

/** Returns the smallest key that sorts after `key`. */
function successor(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.byteLength + 1);
  next.set(key);
  return next;
}
