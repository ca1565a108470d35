// The index of a standalone gateway: one folder, used by one process, on odgm's storage engine.
//
//   key 0x00        | format version u8 |
//   key 0x01 + key  the value of an entry
//
// Every commit has a number, under which the engine stores its values. It also rewrites the format
// record, so numbers keep rising over restarts, and an unchanged number proves an unchanged value.
import { closeSync, mkdirSync } from "node:fs";
import { dirname, join, resolve } from "node:path";

import { errorMessage } from "#api/base/index.ts";
import type { KvEngine, StoreCondition, StoreWrite } from "#workloads/core/grid/store/index.ts";
import { lockExclusive, openOrCreate, syncDirectory } from "#workloads/platform/files/index.ts";
import { openLogStore } from "#workloads/platform/kv/index.ts";

import type { Index, IndexBatch, IndexEntry, IndexOutcome, IndexPage, IndexScan } from "./port.ts";
import { checkBatch, checkKey, checkScan, IndexError } from "./port.ts";

const FORMAT_VERSION = 1;
const FORMAT_KEY = Uint8Array.of(0);
const FORMAT_RECORD = Uint8Array.of(FORMAT_VERSION);
const ENTRY_PREFIX = "\u0001";
/** No UTF-8 text contains this byte, so a prefix with it sorts after all keys with that prefix. */
const ABOVE_TEXT = Uint8Array.of(0xff);
/** A page ends with the value that brings it to this size. */
const PAGE_BYTES_MAX = 4 * 1024 * 1024;
/** The engine waits while the disk is full; a caller waits at most this long. */
const COMMIT_TIMEOUT_MS = 30_000;

/**
 * Opens the index in this folder, which is created if it is absent. Throws UNAVAILABLE if another
 * process uses the folder, if it is damaged, or if a newer release has written it.
 */
export async function openLocalIndex(folder: string): Promise<Index> {
  let lockFd: number | undefined;
  try {
    mkdirSync(folder, { recursive: true });
    lockFd = openOrCreate(join(folder, "lock"));
    if (!lockExclusive(lockFd)) throw new Error("another process is using it");
    return new LocalIndex(await openEngineIn(folder), lockFd);
  } catch (cause: unknown) {
    if (lockFd !== undefined) closeSync(lockFd);
    throw new IndexError("UNAVAILABLE", `index folder ${folder}: ${errorMessage(cause)}`, cause);
  }
}

async function openEngineIn(folder: string): Promise<KvEngine> {
  const opened = await openLogStore({ folder });
  if (opened.kind === "damaged") throw new Error(`it is damaged: ${opened.message}`);
  const { engine } = opened;
  try {
    const version = engine.get(FORMAT_KEY)?.value[0] ?? FORMAT_VERSION;
    if (version !== FORMAT_VERSION) {
      throw new Error(`it has format version ${version}; use the release that wrote it`);
    }
    await syncDirectory(folder);
    await syncDirectory(dirname(resolve(folder)));
    return engine;
  } catch (cause: unknown) {
    await engine.close();
    throw cause;
  }
}

class LocalIndex implements Index {
  readonly #engine: KvEngine;
  readonly #lockFd: number;
  /** The number of the latest commit that the engine was given. */
  #commits: number;
  /** The promise of closing the index, set by the first call of `close`. */
  #closing: Promise<void> | undefined;

  constructor(engine: KvEngine, lockFd: number) {
    this.#engine = engine;
    this.#lockFd = lockFd;
    this.#commits = engine.get(FORMAT_KEY)?.index ?? 0;
  }

  get(key: string): Promise<Uint8Array | undefined> {
    return new Promise((done) => {
      checkKey(key);
      done(this.#read(() => this.#engine.get(keyOf(key))?.value));
    });
  }

  scan(scan: IndexScan): Promise<IndexPage> {
    return new Promise((done) => {
      const limit = checkScan(scan);
      done(this.#read(() => this.#page(scan, limit)));
    });
  }

  async commit(batch: IndexBatch): Promise<IndexOutcome> {
    checkBatch(batch);
    const endsAtMs = performance.now() + COMMIT_TIMEOUT_MS;
    // Reads see only durable values. The engine refuses the commit if a value that a condition has
    // read is being replaced, and answers when the replacement can be read.
    while (performance.now() < endsAtMs) {
      const seen = this.#read(() => this.#check(batch));
      if (typeof seen === "string") return { committed: false, failed: seen };
      if (await this.#write(seen, batch, endsAtMs)) return { committed: true };
    }
    throw new IndexError("UNAVAILABLE", "the entries of the batch's conditions keep changing");
  }

  close(): Promise<void> {
    this.#closing ??= this.#engine.close().finally(() => closeSync(this.#lockFd));
    return this.#closing;
  }

  #read<T>(read: () => T): T {
    if (this.#closing !== undefined) throw new IndexError("UNAVAILABLE", "the index is closed");
    try {
      return read();
    } catch (cause: unknown) {
      throw new IndexError("UNAVAILABLE", `the index has failed: ${errorMessage(cause)}`, cause);
    }
  }

  #page({ prefix, after }: IndexScan, limit: number): IndexPage {
    const first = keyOf(prefix);
    const next = after === undefined ? first : keyOf(`${after}\u0000`);
    const start = next.compare(first) > 0 ? next : first;
    const end = Buffer.concat([first, ABOVE_TEXT]);
    const entries: IndexEntry[] = [];
    if (start.compare(end) >= 0) return { entries, more: false };
    let bytes = 0;
    for (const { key, value } of this.#engine.scan({ start, end }, { limit: limit + 1 })) {
      if (entries.length === limit || bytes >= PAGE_BYTES_MAX) return { entries, more: true };
      entries.push({ key: Buffer.from(key).toString("utf8", ENTRY_PREFIX.length), value });
      bytes += value.byteLength;
    }
    return { entries, more: false };
  }

  /** Returns the key of the first failing condition, or else the conditions for the engine. */
  #check({ conditions }: IndexBatch): string | readonly StoreCondition[] {
    const seen: StoreCondition[] = [];
    for (const { key: text, equals } of conditions) {
      const key = keyOf(text);
      const stored = this.#engine.get(key);
      const holds =
        stored === undefined || equals === undefined
          ? stored === equals
          : Buffer.compare(stored.value, equals) === 0;
      if (!holds) return text;
      seen.push({ key, index: stored?.index });
    }
    return seen;
  }

  async #write(
    seen: readonly StoreCondition[],
    { set, remove }: IndexBatch,
    endsAtMs: number,
  ): Promise<boolean> {
    if (set.length > 0 && this.#engine.stats().waitsForSpace) {
      throw new IndexError("FULL", "the disk of the index is full");
    }
    this.#commits += 1;
    const index = this.#commits;
    const writes: StoreWrite[] = [
      { key: FORMAT_KEY, value: FORMAT_RECORD, index },
      ...set.map(({ key, value }) => ({ key: keyOf(key), value, index })),
      ...remove.map((key) => ({ key: keyOf(key), value: undefined, index })),
    ];
    const timeout = Promise.withResolvers<never>();
    const giveUp = (): void => timeout.reject(new Error("the disk is full or too slow"));
    const timer = setTimeout(giveUp, endsAtMs - performance.now());
    try {
      const outcome = await Promise.race([this.#engine.commitIf(seen, writes), timeout.promise]);
      return outcome.kind === "committed";
    } catch (cause: unknown) {
      const text = `the batch may have been stored: ${errorMessage(cause)}`;
      throw new IndexError("OUTCOME_UNKNOWN", text, cause);
    } finally {
      clearTimeout(timer);
    }
  }
}

function keyOf(key: string): Buffer {
  return Buffer.from(ENTRY_PREFIX + key);
}
