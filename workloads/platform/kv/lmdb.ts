// The checkpoint on LMDB. A commit is durable before it resolves (`overlappingSync: false`; with
// the default, readers see a commit whose sync has failed). A failed commit is never retried,
// because the state on disk is then unknown. LMDB has no page checksums, so every value is sealed
// with its own.
import { statfs } from "node:fs/promises";
import { dirname } from "node:path";

import { open, type RootDatabase } from "lmdb";

import { errorMessage } from "#api/base/index.ts";
import type {
  Checkpoint,
  ScanOptions,
  SealedItem,
  SealedWrite,
  StoreRange,
  StoreUsage,
} from "#workloads/core/grid/store/index.ts";
import { StoreError } from "#workloads/core/grid/store/index.ts";

import { bufferOf } from "../bytes/index.ts";
import { FilesError, initialMapBytes, releaseMapped } from "../files/index.ts";
import { needsPadding, padFreeTree } from "./free-tree-padding.ts";

/** A file of sealed values. */
export class LmdbFile implements Checkpoint {
  readonly #path: string;
  readonly #db: RootDatabase<Uint8Array, Uint8Array>;
  readonly #nowMs: () => number;
  #broken = false;
  /** Set by `#padIfNeeded`; never reset. */
  #isPadded = false;
  #runningCommits = 0;
  #reader: { readonly id: string; readonly sinceMs: number } | undefined;
  /** Bytes scanned or written since the mapped pages were last released. */
  #passedBytes = 0;

  /**
   * Opens or makes the file (and `<path>-lock` beside it). The caller holds the lock on the folder,
   * and syncs the folder after the first commit of a new file. Throws STORE_REFUSED if the file is
   * not an LMDB file.
   */
  constructor(path: string, nowMs: () => number) {
    this.#path = path;
    this.#nowMs = nowMs;
    try {
      this.#db = open<Uint8Array, Uint8Array>({
        path,
        noSubdir: true,
        encoding: "binary",
        keyEncoding: "binary",
        overlappingSync: false,
        mapSize: initialMapBytes(MAP_BYTES),
        // `commit` forms the batches itself.
        eventTurnBatching: false,
      });
    } catch (cause: unknown) {
      throw new StoreError("STORE_REFUSED", `${path}: ${errorMessage(cause)}`, cause);
    }
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#db.getBinary(key);
  }

  page(
    range: StoreRange,
    { reverse, limit }: Required<ScanOptions>,
    isHidden?: (key: Uint8Array) => boolean,
  ): readonly SealedItem[] {
    const start = bufferOf(range.start);
    const end = bufferOf(range.end);
    const options = reverse
      ? {
          start: end,
          end: start,
          reverse,
          limit,
          exclusiveStart: true,
          inclusiveEnd: true,
        }
      : { start, end, limit };
    const page: SealedItem[] = [];
    if (isHidden === undefined) {
      for (const { key, value } of this.#db.getRange(options)) page.push({ key, sealed: value });
    } else {
      for (const key of [...this.#db.getKeys(options)]) {
        // Keys and values are read in one turn, and therefore in one transaction.
        page.push({ key, sealed: isHidden(key) ? EMPTY : (this.#db.getBinary(key) ?? EMPTY) });
      }
    }
    for (const { key, sealed } of page) this.#passedBytes += key.byteLength + sealed.byteLength;
    this.#release();
    return page;
  }

  async commit(writes: readonly SealedWrite[]): Promise<void> {
    this.#runningCommits += 1;
    try {
      if (this.#runningCommits === 1) this.#padIfNeeded();
      await this.#db.batch(() => {
        let ignored: Promise<unknown> | undefined;
        for (const { key, sealed } of writes) {
          // A failure also rejects the batch, which is awaited, so these promises can be ignored.
          const done = sealed === undefined ? this.#db.remove(key) : this.#db.put(key, sealed);
          if (done !== ignored) (ignored = done).catch(() => undefined);
          this.#passedBytes += key.byteLength + (sealed?.byteLength ?? 0);
        }
      });
    } catch (cause: unknown) {
      this.#broken = true;
      throw await rootOf(cause);
    } finally {
      this.#runningCommits -= 1;
    }
    // A read earlier in this turn may have pinned the previous transaction.
    this.#db.resetReadTxn();
    this.#release();
  }

  /** No transaction may be writing. If the disk is full, the next commit tries again. */
  #padIfNeeded(): void {
    if (this.#isPadded) return;
    const { free, pageSize } = this.#db.getStats() as LmdbStats;
    if (needsPadding(free, pageSize)) this.#isPadded = padFreeTree(this.#path);
  }

  usage(): StoreUsage {
    // lmdb's types leave the shape of its statistics open.
    const stats = this.#db.getStats() as LmdbStats;
    const pages = treePages(stats.root) + treePages(stats.free);
    return {
      liveBytes: pages * stats.pageSize,
      fileBytes: (stats.lastPageNumber + 1) * stats.pageSize,
    };
  }

  readerAgeMs(): number {
    this.#db.resetReadTxn();
    this.#db.readerCheck();
    const id = oldestReader(this.#db.readerList());
    const nowMs = this.#nowMs();
    if (id === undefined) this.#reader = undefined;
    else if (this.#reader?.id !== id) this.#reader = { id, sinceMs: nowMs };
    return this.#reader === undefined ? 0 : nowMs - this.#reader.sinceMs;
  }

  /**
   * Throws FILES_NO_SPACE unless all pages that the transaction may add fit on the disk. On a full
   * disk LMDB would write partially, report EIO and become unusable.
   */
  async room(writes: readonly SealedWrite[]): Promise<void> {
    const { pageSize } = this.#db.getStats() as LmdbStats;
    const needed = roomFor(writes, pageSize);
    const { liveBytes, fileBytes } = this.usage();
    if (fileBytes - liveBytes >= needed) return;
    const { bavail, bsize } = await statfs(dirname(this.#path));
    if (bavail * bsize >= needed) return;
    const text = `${this.#path}: ${bavail * bsize} bytes of disk are free, ${needed} are needed`;
    throw new FilesError("FILES_NO_SPACE", text);
  }

  /**
   * Releases the mapped pages from time to time. Scans and checkpoints touch the whole file, which
   * would then count towards the process's memory, and LMDB unmaps nothing until it is closed.
   */
  #release(): void {
    if (this.#passedBytes < PASSED_BYTES_MAX) return;
    this.#passedBytes = 0;
    releaseMapped(this.#path);
  }

  async close(): Promise<void> {
    // After a failed commit lmdb would wait for ever.
    if (!this.#broken) await this.#db.close();
  }
}

/**
 * Address space, not memory, reserved for the file's map. If a file outgrows its map, lmdb creates
 * a larger one and keeps the old one, so pages would be mapped and counted twice.
 */
const MAP_BYTES = 64 * 2 ** 30;
const EMPTY = Buffer.alloc(0);
const PASSED_BYTES_MAX = 32 * 2 ** 20;
/**
 * The number of pages that one write may copy. The pages near the root are shared by all writes.
 */
const PAGES_PER_WRITE = 2;
/** Extra room for the list of free pages and for other writers to the same disk. */
const ROOM_BYTES = 1024 * 1024;

/** Bytes that a transaction with these writes may add to a file with such pages. */
export function roomFor(writes: readonly SealedWrite[], pageBytes: number): number {
  let needed = writes.length * PAGES_PER_WRITE * pageBytes + ROOM_BYTES;
  for (const { key, sealed } of writes) needed += key.byteLength + (sealed?.byteLength ?? 0);
  return needed;
}

/** MDB_NOTFOUND and MDB_BAD_VALSIZE. */
const ALLOCATION_CODES: readonly unknown[] = [-30_798, -30_781];

/**
 * True if a store has failed because lmdb read an emptied leaf of its tree of free pages, a rare
 * fault of its page allocator. No write or sync has failed then, and the log
 * has every commit, so the store may be opened again as after a crash.
 */
export function isAllocationFault(failure: unknown): boolean {
  const cause = failure instanceof StoreError ? failure.cause : undefined;
  if (typeof cause !== "object" || cause === null || !("code" in cause)) return false;
  return ALLOCATION_CODES.includes(cause.code);
}

/** The root cause of a failed commit, which lmdb delivers later through a separate promise. */
async function rootOf(cause: unknown): Promise<unknown> {
  if (typeof cause !== "object" || cause === null || !("commitError" in cause)) return cause;
  try {
    await cause.commitError;
    return cause;
  } catch (root: unknown) {
    return root;
  }
}

interface LmdbTree {
  readonly treeDepth: number;
  readonly treeBranchPageCount: number;
  readonly treeLeafPageCount: number;
  readonly overflowPages: number;
}

interface LmdbStats {
  readonly pageSize: number;
  readonly lastPageNumber: number;
  readonly root: LmdbTree;
  readonly free: LmdbTree;
}

function treePages(tree: LmdbTree): number {
  return tree.treeBranchPageCount + tree.treeLeafPageCount + tree.overflowPages;
}

/** The reader of the oldest transaction in LMDB's table (pid, thread, transaction or "-"). */
function oldestReader(table: string): string | undefined {
  let oldest: { readonly id: string; readonly txn: number } | undefined;
  for (const line of table.split("\n")) {
    const [, id, txn] = /^\s*(\d+\s+[0-9a-fA-Fx]+)\s+(\d+)\s*$/.exec(line) ?? [];
    if (id === undefined || txn === undefined) continue;
    if (oldest === undefined || Number(txn) < oldest.txn) {
      oldest = { id: `${id} ${txn}`, txn: Number(txn) };
    }
  }
  return oldest?.id;
}
