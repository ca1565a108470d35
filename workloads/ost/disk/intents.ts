// The write-intent table: which groups may hold torn blocks after a crash. A group is announced
// here, durably, before the first write to it reaches the page cache, and taken back some seconds
// after its last write has been synced. After a crash, only announced groups may have blocks whose
// checksum does not match, and those are sealed again as found; anywhere else a mismatch is damage.
//
// The file never changes its size, so that fdatasync of it is one disk write. Slot, 32 bytes:
//
//   0  id 16 bytes | 16 group u32 | 20 u32 0 | 24 XXH3 of the first 24 bytes u64
//
// A slot that does not match its hash is free: its write was never waited for, so nothing was
// written under it.
import { closeSync } from "node:fs";
import { writeFile } from "node:fs/promises";

import { assert } from "#api/base/index.ts";
import type { ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { GroupSync, openOrCreate, syncData } from "#workloads/platform/files/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import { GROUP_COUNT_MAX } from "./layout.ts";
import { readBlocks, writePart } from "./read-blocks.ts";

const SLOT_BYTES = 32;
/** At most 16 GiB of groups are announced at a time, which bounds the work after a crash. */
export const SLOT_COUNT = 8192;
const TABLE_BYTES = SLOT_BYTES * SLOT_COUNT;

/** A group of an object, identified in a way that stays valid across a restart. */
export interface GroupName {
  readonly id: ObjectId;
  readonly group: number;
}

/** A pair of a handle and a group, packed into one number. */
export type GroupKey = number;

/** Key of a group; unique among all objects of this run of the process. */
export function groupKey(handle: number, group: number): GroupKey {
  return handle * GROUP_COUNT_MAX + group;
}

interface Entry {
  readonly slot: number;
  readonly handle: number;
  readonly group: number;
  durable: boolean;
  touchedAtMs: number;
}

/** Writes a table in which no group is announced. */
export async function writeBlankIntents(path: string): Promise<void> {
  await writeFile(path, Buffer.alloc(TABLE_BYTES), { flush: true, mode: 0o600 });
}

/** The write-intent table of one disk. All methods are synchronous except `announce` and `sync`. */
export class Intents {
  readonly #fd: number;
  /** The content of the file, from which a bad sector is rewritten. */
  readonly #table: Buffer;
  readonly #entries = new Map<GroupKey, Entry>();
  readonly #free: number[] = [];
  readonly #sync: GroupSync;
  readonly #slot = Buffer.alloc(SLOT_BYTES);

  private constructor(
    fd: number,
    table: Buffer,
    taken: ReadonlySet<number>,
    onSync: (ms: number) => void,
  ) {
    this.#fd = fd;
    this.#table = table;
    for (let slot = SLOT_COUNT - 1; slot >= 0; slot--) if (!taken.has(slot)) this.#free.push(slot);
    this.#sync = new GroupSync(async () => {
      const startedAtMs = performance.now();
      await syncData(fd);
      onSync(performance.now() - startedAtMs);
    });
  }

  /**
   * Opens the table and returns the groups that the last run left announced. The caller must seal
   * `left` and then call `forget`; until then those slots are not used.
   */
  static async open(
    path: string,
    onSync: (ms: number) => void,
  ): Promise<{ readonly intents: Intents; readonly left: ReadonlyMap<number, GroupName> }> {
    const fd = openOrCreate(path);
    const table = Buffer.alloc(TABLE_BYTES);
    // An unreadable page counts as empty, so the torn blocks of its groups read as damaged.
    await readBlocks(fd, table, 0);
    const left = new Map<number, GroupName>();
    for (let slot = 0; slot < SLOT_COUNT; slot++) {
      const name = decodeSlot(table.subarray(slot * SLOT_BYTES, (slot + 1) * SLOT_BYTES));
      if (name !== undefined) left.set(slot, name);
    }
    return { intents: new Intents(fd, table, new Set(left.keys()), onSync), left };
  }

  get size(): number {
    return this.#entries.size;
  }

  /** Whether the group may be written now. If so, its idle time restarts. */
  mayWrite(key: GroupKey, nowMs: number): boolean {
    const entry = this.#entries.get(key);
    if (entry?.durable !== true) return false;
    entry.touchedAtMs = nowMs;
    return true;
  }

  has(key: GroupKey): boolean {
    return this.#entries.has(key);
  }

  /**
   * Announces groups of one object; they may be written once it resolves (ask `mayWrite`). False at
   * once if the table is full: withdraw some groups first. Rejects if the sync fails.
   */
  announce(
    object: { readonly id: ObjectId; readonly handle: number },
    groups: readonly number[],
    nowMs: number,
  ): Promise<void> | false {
    const missing = groups.filter((group) => !this.has(groupKey(object.handle, group)));
    if (missing.length > this.#free.length) return false;
    for (const group of missing) {
      const slot = this.#free.pop();
      assert(slot !== undefined, "free slots were counted");
      encodeSlot(this.#slot, { id: object.id, group });
      this.#writeSlot(slot);
      const entry = { slot, handle: object.handle, group, durable: false, touchedAtMs: nowMs };
      this.#entries.set(groupKey(object.handle, group), entry);
    }
    const entries = groups.map((group) => this.#entries.get(groupKey(object.handle, group)));
    return this.#sync.wait().then(() => {
      for (const entry of entries) if (entry !== undefined) entry.durable = true;
    });
  }

  /**
   * Returns up to `most` of the oldest announced groups that were not written since `beforeMs`, by
   * handle.
   */
  idle(beforeMs: number, most: number): ReadonlyMap<number, readonly number[]> {
    const old = [...this.#entries.values()]
      .filter((entry) => entry.durable && entry.touchedAtMs <= beforeMs)
      .sort((a, b) => a.touchedAtMs - b.touchedAtMs)
      .slice(0, most);
    const byHandle = new Map<number, number[]>();
    for (const { handle, group } of old) {
      const groups = byHandle.get(handle);
      if (groups === undefined) byHandle.set(handle, [group]);
      else groups.push(group);
    }
    return byHandle;
  }

  /** Returns the time of the group's last write, or undefined if the group is not announced. */
  touchedAtMs(key: GroupKey): number | undefined {
    return this.#entries.get(key)?.touchedAtMs;
  }

  /**
   * Clears a group's write intent. All writes to the group must be durable. The change is not
   * synced: after a crash the group may still be announced, which only costs recovery time.
   */
  takeBack(key: GroupKey): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    this.#entries.delete(key);
    this.forget(entry.slot);
  }

  /** Frees a slot that `open` found. Its groups have been sealed durably, or are gone. */
  forget(slot: number): void {
    this.#slot.fill(0);
    this.#writeSlot(slot);
    this.#free.push(slot);
  }

  #writeSlot(slot: number): void {
    const [table, at] = [this.#table, slot * SLOT_BYTES];
    table.set(this.#slot, at);
    writePart(this.#fd, { table, position: 0 }, at, at + SLOT_BYTES);
  }

  /** Resolves once all changes of the table so far are durable. */
  sync(): Promise<void> {
    return this.#sync.wait();
  }

  close(): void {
    closeSync(this.#fd);
  }
}

function encodeSlot(slot: Buffer, name: GroupName): void {
  slot.fill(0);
  Buffer.from(name.id.replaceAll("-", ""), "hex").copy(slot, 0);
  slot.writeUInt32LE(name.group, 16);
  slot.writeBigUInt64LE(xxh3(slot.subarray(0, 24)), 24);
}

function decodeSlot(slot: Buffer): GroupName | undefined {
  if (slot.readBigUInt64LE(24) !== xxh3(slot.subarray(0, 24))) return undefined;
  const hex = slot.toString("hex", 0, 16);
  const id = hex.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, "$1-$2-$3-$4-$5");
  return { id: id as ObjectId, group: slot.readUInt32LE(16) };
}
