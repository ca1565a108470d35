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
  textBytes,
} from "#workloads/core/grid/store/index.ts";

import type { PartChange } from "./commands.ts";
import { recordKeyOf, type MirroredRecords, type RecordReader } from "./machine.ts";
import { PartBuilder } from "./part-builder.ts";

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

/** How one attempt treats the bookkeeping records of its shard. */
export interface CopyRules {
  readonly slotOfRecord: RecordSlots;
  /** The record kinds that are never sent after the cut-over. The final scan skips them. */
  readonly earlyKinds: readonly number[];
  /**
   * These records are mirrored, regardless of `slotOfRecord`. The target must have deleted those of
   * earlier attempts. Undefined if the move cannot mirror.
   */
  readonly mirrored: MirroredRecords | undefined;
}

/** With this many reported changes, the driver should queue them even during the initial scan. */
const ROUND_CHANGES = 10_000;
/** The most changes that are held between two rounds. A copy that needs more has failed. */
const TRACKED_MAX = 250_000;
/** While changes wait for resending, the initial scan gets one step in this many. */
const SCAN_PERIOD = 4;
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
 * Tracks which records the source still has to send in one attempt of a move. It scans all
 * records in key order while writes continue, and resends the records written meanwhile. The two
 * alternate, so the memory for changes depends on the write rate and not on the partition's size.
 *
 * The class does no I/O. Its driver asks it for parts, and must report every write from before the
 * first part is read.
 */
export class SlotCopy {
  private readonly hasher: Hasher;
  private readonly isMoving: (slot: number) => boolean;
  private readonly rules: CopyRules;
  private readonly wholeEntriesMax: number;
  /** The key at which the initial scan resumes. Set by `scan`; undefined before the first step. */
  private scanCursor: Uint8Array | undefined;
  private isScanned = false;
  private steps = 0;
  /** The entry keys in `changedIds`. `changed` raises it, and `queueChanges` resets it. */
  private changedEntries = 0;
  /** Set by `hasRoom` when a change could not be tracked; never reset. */
  private isOverrun = false;
  /** Objects written since the last `queueChanges`. Their new values may not be readable yet. */
  private readonly changedIds = new Map<string, ChangedEntries>();
  /** The keys of the changed bookkeeping records, each as its `byteText`. */
  private readonly changedKeys = new Set<string>();
  /** Objects to resend. `queueChanges` adds them; `resendChanged` removes each when it is done. */
  private readonly resendIds: (readonly [string, ChangedEntries])[] = [];
  private readonly resendKeys: string[] = [];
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
    rules: CopyRules,
    wholeEntriesMax = WHOLE_ENTRIES_MAX,
  ) {
    this.wholeEntriesMax = wholeEntriesMax;
    this.hasher = hasher;
    this.isMoving = isMoving;
    this.rules = rules;
  }

  /** The number of objects and bookkeeping records written since the last `queueChanges`. */
  get changes(): number {
    return this.changedIds.size + this.changedKeys.size;
  }

  /** True if the driver should call `queueChanges` before the next step. */
  get needsRound(): boolean {
    return !this.hasResends && this.changes + this.changedEntries >= ROUND_CHANGES;
  }

  /** True if writers have outpaced the copy, so that it has missed changes and must not be used. */
  get hasFailed(): boolean {
    return this.isOverrun;
  }

  /** True once the initial scan has covered all records. */
  get hasScanned(): boolean {
    return this.isScanned;
  }

  /** Reports a write to an object. Objects outside the moving slots are ignored. */
  changed(id: string, changes: readonly ObjectChange[]): void {
    if (!this.isMoving(slotOf(this.hasher, id)) || !this.hasRoom()) return;
    const isCleared = changes.some(({ kind }) => kind === "clear");
    const keys = isCleared ? "all" : (this.changedIds.get(id) ?? new Set<string>());
    this.changedIds.set(id, keys);
    if (keys === "all") return;
    const before = keys.size;
    for (const change of changes) if (change.kind === "entry") keys.add(change.key);
    this.changedEntries += keys.size - before;
  }

  /**
   * Reports a write to one of the shard's bookkeeping records. Only those to resend are tracked.
   * For a deletion, `before` must still have the record, whose value names its slot.
   */
  recordChanged(
    key: Uint8Array,
    value: Uint8Array | undefined,
    before: Pick<RecordReader, "get">,
  ): void {
    const known = value ?? (this.isMirrored(key[5]) ? before.get(key)?.value : undefined);
    if (known === undefined || !this.movesWithSlots(key, known) || !this.hasRoom()) return;
    this.changedKeys.add(byteText(key));
  }

  private hasRoom(): boolean {
    this.isOverrun ||= this.changes + this.changedEntries >= TRACKED_MAX;
    return !this.isOverrun;
  }

  /**
   * Queues the reported writes for resending. The driver must wait until those writes are readable
   * before it calls `next`, and must not call this while earlier changes wait for resending.
   */
  queueChanges(): void {
    for (const object of this.changedIds) this.resendIds.push(object);
    for (const key of this.changedKeys) this.resendKeys.push(key);
    this.changedIds.clear();
    this.changedKeys.clear();
    this.changedEntries = 0;
  }

  /** Reads the next parts: from the queued changes or from the initial scan. */
  next(reader: RecordReader): CopyStep {
    const builder = new PartBuilder();
    this.steps += 1;
    const isScanDue = !this.hasResends || this.steps % SCAN_PERIOD === 0;
    if (!this.isScanned && isScanDue) this.scan(reader, builder);
    else this.resendChanged(reader, builder);
    return { parts: builder.parts, more: !this.isScanned || this.hasResends };
  }

  private get hasResends(): boolean {
    return this.resendIds.length + this.resendKeys.length + this.entryKeys.length > 0;
  }

  /** Reads the next parts of the bookkeeping records that are sent only after the cut-over. */
  last(reader: RecordReader): CopyStep {
    const builder = new PartBuilder();
    const { number } = reader;
    const start = this.finalCursor ?? recordKeyOf(number, FIRST_KIND, "");
    let scannedKeys = 0;
    for (const { key, value } of reader.scan({ start, end: afterBookkeeping(number) })) {
      const kind = key[5] ?? 0;
      if (this.rules.earlyKinds.includes(kind) || this.isMirrored(kind)) {
        this.finalCursor = recordKeyOf(number, kind + 1, "");
        return { parts: builder.parts, more: true };
      }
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

  private isMirrored(kind = 0): boolean {
    return this.rules.mirrored?.hasKind(kind) === true;
  }

  private movesWithSlots(key: Uint8Array, value: Uint8Array): boolean {
    const { mirrored, slotOfRecord } = this.rules;
    const slot = this.isMirrored(key[5]) ? mirrored?.slotOf(key, value) : slotOfRecord(key, value);
    return typeof slot === "number" && this.isMoving(slot);
  }

  private movesAfterCutOver(key: Uint8Array, value: Uint8Array): boolean {
    const slot = this.rules.slotOfRecord(key, value);
    return slot === "last" || (typeof slot === "object" && this.isMoving(slot.last));
  }

  private resendChanged(reader: RecordReader, builder: PartBuilder): void {
    for (let keys = 0; !builder.isFull; keys += 1) {
      if (keys === KEYS_MAX) return;
      const text = this.resendKeys.pop();
      if (text === undefined) break;
      const key = textBytes(text);
      const stored = reader.get(key);
      if (stored !== undefined && this.movesWithSlots(key, stored.value))
        builder.put(key, stored.value);
      else if (this.isMirrored(key[5])) builder.putOrRemove(key, undefined);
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

  /** Begins to resend only the changed records of an object. False if it must be resent whole. */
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

function idOf(key: Uint8Array): string {
  return key[4] === 0 ? "" : parseKey(key).id;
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
