// The log of deferred writes (writes.ts). It is written without a sync, so it protects answered
// writes against a crash of the process, just as the page cache protects all other writes.
//
// A slot is a page with a header, followed by the data. Whole pages are written, so that the kernel
// never reads one first. Header, little-endian:
//
//   0 XXH3 of the rest of the slot u64 | 8 sequence f64 | 16 offset f64 | 24 length u32
//   32 the id of the object as text | 68 the boot id of the kernel as text
//
// The header is written after the data, so only a power loss tears a slot. An invalid slot that
// does not name another boot is therefore an answered write that is lost.
//
// A slot is cleared in the turn in which its write is applied. Every sync of the object covers that
// clearing, so a slot that reappears after a power loss never overwrites durable data.
import { closeSync, existsSync, fstatSync, ftruncateSync } from "node:fs";
import { join } from "node:path";

import { assert } from "#api/base/index.ts";
import { parseObjectId, type ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import {
  FilesError,
  GroupSync,
  openOrCreate,
  readFully,
  syncData,
  toFilesError,
  writeFullySync,
} from "#workloads/platform/files/index.ts";
import { xxh3Direct } from "#workloads/platform/hash/blocks.ts";

import type { Continuity } from "../disk/continuity.ts";
import type { DiskState } from "../disk/disk-state.ts";
import type { GroupName } from "../disk/intents.ts";
import { BLOCK_BYTES, GROUP_BYTES } from "../disk/layout.ts";
import { bootId } from "../volumes/boot.ts";

/** The largest write that is deferred. For larger ones, the wait matters little. */
export const DEFERRED_BYTES_MAX = 64 << 10;
/** How many writes of one disk may be deferred at a time. Further writes wait for the disk. */
const DEFERRED_COUNT_MAX = 512;
const SLOT_BYTES = BLOCK_BYTES + DEFERRED_BYTES_MAX;
const ID_AT = 32;
const ID_END = ID_AT + 36;
const BOOT_END = ID_END + 36;
/** How long the log stays unused after it could not be created. */
const ENABLE_RETRY_MS = 10_000;
const FILE = "deferred";
const blankHeader = Buffer.alloc(BLOCK_BYTES);

/** A write that was answered and is not applied yet. The log owns `payload`. */
export interface LoggedWrite {
  readonly slot: number;
  readonly sequence: number;
  readonly id: ObjectId;
  readonly offset: number;
  readonly payload: Uint8Array;
}

/** Reads the writes that the last run left, oldest first. Throws FilesError if one is lost. */
export async function readDeferredLog({ folder }: Continuity): Promise<readonly LoggedWrite[]> {
  const path = join(folder, FILE);
  if (!existsSync(path)) return [];
  const fd = openOrCreate(path);
  const length = Math.ceil(fstatSync(fd).size / SLOT_BYTES);
  const slots = await Promise.allSettled(Array.from({ length }, (_, slot) => readSlot(fd, slot)));
  try {
    // The last run may have cleared slots without syncing them.
    if (length > 0) await syncData(fd);
  } finally {
    closeSync(fd);
  }
  const writes = slots.flatMap((slot) => {
    if (slot.status === "rejected") throw slot.reason;
    return slot.value ?? [];
  });
  return writes.sort((a, b) => a.sequence - b.sequence);
}

/** Reads no more than the slot uses, so that a bad sector in the rest does no harm. */
async function readSlot(fd: number, slot: number): Promise<LoggedWrite | undefined> {
  const bytes = Buffer.alloc(SLOT_BYTES);
  const header = bytes.subarray(0, BLOCK_BYTES);
  await readFully(fd, header, slot * SLOT_BYTES);
  if (header.subarray(ID_AT, BOOT_END).every((byte) => byte === 0)) return undefined;
  const used = bytes.subarray(0, BLOCK_BYTES + bytes.readUInt32LE(24));
  const payload = used.subarray(BLOCK_BYTES);
  await readFully(fd, payload, slot * SLOT_BYTES + BLOCK_BYTES);
  const id = parseObjectId(bytes.toString("latin1", ID_AT, ID_END));
  if (id !== undefined && bytes.readBigUInt64LE(0) === xxh3Direct(used.subarray(8))) {
    return { slot, sequence: bytes.readDoubleLE(8), id, offset: bytes.readDoubleLE(16), payload };
  }
  const boot = bytes.toString("latin1", ID_END, BOOT_END);
  if (!/^[0-9a-f-]{36}$/.test(boot) || boot === (await bootId())) {
    throw toFilesError(`read slot ${String(slot)}`, new Error("wrong checksum"));
  }
  writeFullySync(fd, blankHeader, slot * SLOT_BYTES);
  return undefined;
}

/** The log of one disk. It is created when a write could first have been deferred. */
export class DeferredLog {
  readonly #continuity: Continuity;
  readonly #state: DiskState;
  readonly #path: string;
  /** The writes in the log by slot. `append` adds an entry and `clear` deletes it. */
  readonly #writes = new Map<number, LoggedWrite>();
  readonly #free: number[] = [];
  readonly #sync = new GroupSync(() => this.#syncNow());
  #fd: number | undefined;
  #sequence: number;
  /** The boot id of the kernel. Set by `#enable`. */
  #boot = "";
  /**
   * Whether the log is enabled. `#enable` sets it once an older release would no longer claim to
   * have the logged writes.
   */
  #isEnabled = false;
  #enabling: Promise<void> = Promise.resolve();
  /** The earliest time of the next attempt to enable the log; Infinity during an attempt. */
  #enableAtMs = 0;

  constructor(continuity: Continuity, state: DiskState, left: readonly LoggedWrite[]) {
    this.#continuity = continuity;
    this.#state = state;
    this.#path = join(continuity.folder, FILE);
    this.#sequence = left.at(-1)?.sequence ?? 0;
    for (const write of left) this.#writes.set(write.slot, write);
    for (let slot = DEFERRED_COUNT_MAX - 1; slot >= 0; slot--) {
      if (!this.#writes.has(slot)) this.#free.push(slot);
    }
  }

  /** The writes in the log, oldest first. */
  get writes(): readonly LoggedWrite[] {
    return [...this.#writes.values()];
  }

  /** The groups that the writes in the log belong to. */
  get groups(): readonly GroupName[] {
    return this.writes.map(({ id, offset }) => ({ id, group: Math.floor(offset / GROUP_BYTES) }));
  }

  /** Whether `append` may be called now. The first call starts to create the log. */
  hasRoom(nowMs: number): boolean {
    if (!this.#isEnabled && nowMs >= this.#enableAtMs) this.#enabling = this.#enable(nowMs);
    return this.#isEnabled && this.#free.length > 0;
  }

  /** Logs a copy of a write of whole blocks. Throws FilesError. */
  append(id: ObjectId, offset: number, data: Uint8Array): LoggedWrite {
    const slot = this.#free.at(-1);
    assert(slot !== undefined, "the log has room");
    const sequence = (this.#sequence += 1);
    const bytes = Buffer.allocUnsafe(BLOCK_BYTES + data.byteLength).fill(0, 0, BLOCK_BYTES);
    bytes.writeDoubleLE(sequence, 8);
    bytes.writeDoubleLE(offset, 16);
    bytes.writeUInt32LE(data.byteLength, 24);
    bytes.write(id, ID_AT, "latin1");
    bytes.write(this.#boot, ID_END, "latin1");
    bytes.set(data, BLOCK_BYTES);
    bytes.writeBigUInt64LE(xxh3Direct(bytes.subarray(8)), 0);
    writeFullySync(this.#open(), data, slot * SLOT_BYTES + BLOCK_BYTES);
    writeFullySync(this.#open(), bytes.subarray(0, BLOCK_BYTES), slot * SLOT_BYTES);
    this.#free.pop();
    const write = { slot, sequence, id, offset, payload: bytes.subarray(BLOCK_BYTES) };
    this.#writes.set(slot, write);
    return write;
  }

  /** Removes a write that was applied. Durable with the next `sync`. Throws FilesError. */
  clear(write: LoggedWrite): void {
    if (this.#writes.get(write.slot) !== write) return;
    this.#erase(write.slot);
    this.#writes.delete(write.slot);
    this.#free.push(write.slot);
  }

  /** Durably removes the writes of a released object, whose id a new object may take. */
  async forget(id: ObjectId): Promise<void> {
    for (const write of this.writes) if (write.id === id) this.clear(write);
    if (this.#fd !== undefined) await this.sync();
  }

  /** A failure marks the disk as suspect, because a later sync would not repeat the writes. */
  sync(): Promise<void> {
    return this.#sync.wait();
  }

  /**
   * Clears the free slots again if a sync has ever failed. The page cache may show a slot as clear
   * while the disk still has its write, which a later start would apply over newer data.
   */
  async clearFreeSlots(): Promise<void> {
    if (this.#state.failedSyncs === 0 || !existsSync(this.#path)) return;
    try {
      const { size } = fstatSync(this.#open());
      for (const slot of this.#free) if (slot * SLOT_BYTES < size) this.#erase(slot);
      await this.sync();
    } catch (cause: unknown) {
      if (!(cause instanceof FilesError)) throw cause;
      this.#state.fail("clearing of the log of deferred writes", cause);
    }
  }

  /** Call it once all applied writes are durable. Writes that remain wait for the next start. */
  async close(): Promise<void> {
    await this.#enabling;
    if (this.#fd === undefined) return;
    if (this.#writes.size === 0 && this.#state.state !== "Failed") {
      ftruncateSync(this.#fd, 0);
      await this.sync();
      await this.#state.announceDeferring(false).catch((cause) => this.#noteFailure(cause));
    }
    closeSync(this.#fd);
  }

  async #enable(nowMs: number): Promise<void> {
    this.#enableAtMs = Infinity;
    try {
      this.#boot = await bootId();
      await this.#continuity.establish();
      this.#open();
      await this.#state.announceDeferring(true);
      this.#isEnabled = true;
    } catch (cause: unknown) {
      this.#enableAtMs = nowMs + ENABLE_RETRY_MS;
      this.#noteFailure(cause);
    }
  }

  async #syncNow(): Promise<void> {
    try {
      await syncData(this.#open());
    } catch (cause: unknown) {
      this.#state.fail("sync of the log of deferred writes", cause);
      throw cause;
    }
  }

  #noteFailure(cause: unknown): void {
    if (!(cause instanceof FilesError)) throw cause;
    this.#state.noteFailure(cause);
  }

  #erase(slot: number): void {
    writeFullySync(this.#open(), blankHeader, slot * SLOT_BYTES);
  }

  #open(): number {
    return (this.#fd ??= openOrCreate(this.#path));
  }
}
