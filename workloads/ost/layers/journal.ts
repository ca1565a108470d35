// The redo journal that all layers of a disk share. Making a block durable in a sparse file takes
// two slow syncs, one for the data with its allocation and one for the index. The journal's file is
// written in full when it is made, so a record takes one fast sync, shared by all that wait.
//
// Records go into one half until it is full. The other half then takes over, and a checkpoint
// syncs the layers that the full half names and empties it. journal-format.ts has the format.
import { closeSync, fstatSync } from "node:fs";

import { assert } from "#api/base/index.ts";
import type { ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import {
  GroupSync,
  openOrCreate,
  replaceFile,
  syncData,
  writeFullySync,
} from "#workloads/platform/files/index.ts";

import type { DiskContext } from "../store/context.ts";
import { isBadSector } from "../disk/read-blocks.ts";
import { Running } from "../volumes/running.ts";
import type { HalfHeader, JournalRecord } from "./journal-format.ts";
import {
  encodeHalfHeader,
  encodeRecord,
  HALF_HEADER_BYTES,
  newHalfHeader,
  recordBytes,
} from "./journal-format.ts";
import { PAGE_BYTES, readHalf, recoveredOf, type Recovered } from "./journal-recovery.ts";
import { encodeRoster, ROSTER_AT } from "./journal-roster.ts";

const MIB = 1 << 20;
/** A half that does not fill up is checkpointed after this time. */
const CHECKPOINT_AFTER_MS = 5_000;

/** A layer, as the journal needs it. */
export interface Journaled {
  readonly id: ObjectId;
  /** Puts a durable record into the page cache of the layer's file. */
  apply(record: JournalRecord): Promise<void>;
  /** Makes all applied records durable in the layer's file. */
  sync(): Promise<void>;
}

interface Half {
  readonly position: number;
  header: HalfHeader;
  usedBytes: number;
  /** The records at the end of `usedBytes` that the next sync writes, all in one call. */
  readonly waiting: JournalRecord[];
  /** The part of `usedBytes` that is known to be durable. */
  syncedBytes: number;
  /** A buffer that starts with the used bytes of the page in which the next record begins. */
  readonly tail: Buffer;
  /** The layers that the records of this half name. */
  readonly layers: Set<Journaled>;
  /** The records that are appended but not yet applied. */
  readonly applying: Running;
}

/** The size of a new journal: 1/256 of the disk, at least 2 and at most 64 MiB. */
export function journalBytesOf(diskBytes: number): number {
  return 2 * Math.min(32, Math.max(1, Math.floor(diskBytes / 512 / MIB))) * MIB;
}

/** Makes an empty journal, durably. */
export async function createJournal(path: string, diskBytes: number): Promise<void> {
  const halfBytes = journalBytesOf(diskBytes) / 2;
  const bytes = Buffer.alloc(2 * halfBytes);
  for (const order of [0, 1]) bytes.set(encodeHalfHeader(newHalfHeader(order)), order * halfBytes);
  await replaceFile(path, bytes);
}

/**
 * The redo journal, opened with {@link Journal.open}. Any failure of the journal makes the disk
 * suspect.
 */
export class Journal {
  readonly #fd: number;
  readonly #halfBytes: number;
  readonly #disk: DiskContext;
  readonly #sync: GroupSync;
  #active: Half;
  #other: Half;
  /** Defined while `#other` has records. `#rotate` sets it, and the checkpoint's end resets it. */
  #checkpoint: Promise<void> | undefined;
  /** The timer, which is defined while `#active` has records. */
  #timer: NodeJS.Timeout | undefined;

  private constructor(fd: number, disk: DiskContext) {
    this.#fd = fd;
    this.#disk = disk;
    this.#halfBytes = fstatSync(fd).size / 2;
    this.#active = emptyHalf(0);
    this.#other = emptyHalf(this.#halfBytes);
    this.#sync = new GroupSync(async () => {
      disk.assertWritable();
      this.#writeWaiting(this.#other);
      this.#writeWaiting(this.#active);
      const startedAtMs = performance.now();
      await syncData(fd);
      disk.syncTook(performance.now() - startedAtMs);
    });
  }

  /**
   * Replays the records of the last run, and empties the journal. `replay` must make the records
   * durable in their layers, and durably refuse the layers that may lack some.
   */
  static async open(
    path: string,
    disk: DiskContext,
    replay: (recovered: Recovered) => Promise<void>,
  ): Promise<Journal> {
    const journal = new Journal(openOrCreate(path), disk);
    const halves = [journal.#active, journal.#other];
    // A killed process may have left records in the page cache only.
    await syncData(journal.#fd);
    const found = [];
    for (const half of halves) {
      const read = await readHalf(journal.#fd, half.position, journal.#halfBytes);
      found.push({ half, read, order: read.content?.order ?? 0 });
    }
    found.sort((a, b) => a.order - b.order);
    await replay(recoveredOf(found.map(({ read }) => read)));
    // The older half is emptied first: replaying it alone would undo records of the newer one.
    let order = Math.max(...found.map((one) => one.order));
    for (const { half, read } of found) {
      // Only a write of the whole page replaces a bad sector.
      for (const at of read.unreadable) {
        writeFullySync(journal.#fd, Buffer.alloc(PAGE_BYTES), half.position + at);
      }
      await journal.#empty(half, (order += 1));
    }
    if (journal.#other.header.order < journal.#active.header.order) journal.#swap();
    return journal;
  }

  /** Makes the record durable and then applies it. A record is at most 512 KiB. */
  async commit(layer: Journaled, record: JournalRecord): Promise<void> {
    const lengthBytes = recordBytes(record);
    assert(HALF_HEADER_BYTES + lengthBytes <= this.#halfBytes, "a record fits into a half");
    for (;;) {
      this.#disk.assertWritable();
      if (this.#active.usedBytes + lengthBytes <= this.#halfBytes) break;
      if (this.#checkpoint === undefined) this.#rotate();
      else await this.#checkpoint;
    }
    const half = this.#active;
    await half.applying.run(async () => {
      try {
        half.waiting.push(record);
        half.usedBytes += lengthBytes;
        this.#timer ??= setTimeout(() => void this.checkpoint(), CHECKPOINT_AFTER_MS).unref();
        this.#enroll(half, layer);
        const { usedBytes } = half;
        await this.#sync.wait();
        half.syncedBytes = Math.max(half.syncedBytes, usedBytes);
        await layer.apply(record);
      } catch (cause: unknown) {
        this.#disk.fail("journal of layers", cause);
        throw cause;
      }
    });
  }

  /** Resolves when no record from before the call can be replayed, or the disk has failed. */
  async checkpoint(): Promise<void> {
    const { header } = this.#active;
    await this.#checkpoint;
    const isStillActive = this.#active.header === header;
    if (isStillActive && this.#active.layers.size > 0 && this.#checkpoint === undefined) {
      this.#rotate();
    }
    await this.#checkpoint;
  }

  /** Checkpoints and closes the journal, so that no replay is needed. No commit may follow. */
  async close(): Promise<void> {
    await this.checkpoint();
    clearTimeout(this.#timer);
    const halves = [this.#active, this.#other];
    try {
      // This write needs no sync. If it is lost, a start merely has less proof that damage hides no
      // record.
      for (const half of halves.some(({ layers }) => layers.size > 0) ? [] : halves) {
        this.#writeHeaderPage(half, { ...half.header, isClosed: true }, []);
      }
    } catch (cause: unknown) {
      this.#disk.fail("closing the journal of layers", cause);
    }
    closeSync(this.#fd);
  }

  /** Adds a layer to the half's roster, which the sync of the layer's record makes durable. */
  #enroll(half: Half, layer: Journaled): void {
    if (half.layers.has(layer)) return;
    half.layers.add(layer);
    this.#writeHeaderPage(half, half.header, half.layers);
  }

  /** Writes the whole page, because a bad sector refuses a write of a part. */
  #writeHeaderPage({ position }: Half, header: HalfHeader, layers: Iterable<Journaled>): void {
    const page = Buffer.alloc(HALF_HEADER_BYTES);
    page.set(encodeHalfHeader(header));
    page.set(encodeRoster(header.salt, layers), ROSTER_AT);
    writeFullySync(this.#fd, page, position);
  }

  #writeWaiting(half: Half): void {
    const records = half.waiting.splice(0);
    if (records.length === 0) return;
    const lengthBytes = records.reduce((sum, record) => sum + recordBytes(record), 0);
    const bytes = this.#disk.buffers.take(lengthBytes);
    const head = { salt: half.header.salt, syncedBytes: half.syncedBytes };
    let at = 0;
    for (const record of records) {
      encodeRecord(record, head, bytes.subarray(at, (at += recordBytes(record))));
    }
    const start = half.usedBytes - lengthBytes;
    const tailBytes = start % PAGE_BYTES;
    const endBytes = tailBytes + lengthBytes;
    try {
      writeFullySync(this.#fd, bytes, half.position + start);
    } catch (cause: unknown) {
      if (!isBadSector(cause)) throw cause;
      // The records begin or end within a bad sector, which only a write of the page replaces.
      const parts = [half.tail.subarray(0, tailBytes), bytes];
      const pages = Buffer.concat(parts, Math.ceil(endBytes / PAGE_BYTES) * PAGE_BYTES);
      writeFullySync(this.#fd, pages, half.position + start - tailBytes);
    }
    if (endBytes < PAGE_BYTES) half.tail.set(bytes, tailBytes);
    else half.tail.set(bytes.subarray(lengthBytes - (endBytes % PAGE_BYTES)));
    this.#disk.buffers.give(bytes);
  }

  #swap(): void {
    [this.#active, this.#other] = [this.#other, this.#active];
  }

  #rotate(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#swap();
    this.#checkpoint = this.#retire(this.#other).finally(() => (this.#checkpoint = undefined));
  }

  /** After a failure the records stay, and the disk's state refuses further ones. */
  async #retire(half: Half): Promise<void> {
    try {
      await half.applying.ended();
      this.#disk.assertWritable();
      for (const layer of half.layers) await layer.sync();
      await this.#empty(half, this.#active.header.order + 1);
    } catch (cause: unknown) {
      this.#disk.fail("checkpoint of layers", cause);
    }
  }

  async #empty(half: Half, order: number): Promise<void> {
    half.header = newHalfHeader(order);
    this.#writeHeaderPage(half, half.header, []);
    await this.#sync.wait();
    half.usedBytes = HALF_HEADER_BYTES;
    half.syncedBytes = 0;
    half.layers.clear();
  }
}

function emptyHalf(position: number): Half {
  const usedBytes = HALF_HEADER_BYTES;
  return {
    position,
    header: newHalfHeader(0),
    usedBytes,
    waiting: [],
    syncedBytes: 0,
    tail: Buffer.alloc(PAGE_BYTES),
    layers: new Set(),
    applying: new Running(),
  };
}
