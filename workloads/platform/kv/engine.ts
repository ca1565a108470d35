import { assert, errorMessage } from "#api/base/index.ts";
import {
  byteText,
  Gaps,
  mergedPage,
  openSealed,
  Overlay,
  readSealed,
  RESERVED_KEYS_START,
  SnapshotError,
  StoreError,
  writeBytes,
  type CommitOptions,
  type CommitOutcome,
  type KvEngine,
  type KvStats,
  type Layer,
  type ScanOptions,
  type ScrubReport,
  type StoreCondition,
  type StoreDamage,
  type StoreItem,
  type StorePin,
  type StoreRange,
  type StoreSnapshot,
  type StoreUsage,
  type StoreValue,
  type StoreWrite,
  type TextRange,
} from "#workloads/core/grid/store/index.ts";

import { SerialQueue } from "../serial/index.ts";
import { checkpointLayer } from "./checkpoint-layer.ts";
import { CheckpointWriter } from "./checkpoint-writer.ts";
import { damagedValue } from "./damaged-value.ts";
import type { EngineParts } from "./engine-parts.ts";
import { expiryRecords, sweepExpired } from "./expiry.ts";
import { checkKeys, clipped } from "./key-rules.ts";
import { Pins } from "./pins.ts";
import type { SegmentLog } from "./segment-log.ts";
import { restoreSnapshot, takeSnapshot } from "./snapshots.ts";
import { SyncSpeed } from "./sync-speed.ts";

/** A commit that waits to be appended to the log. */
interface Pending {
  readonly writes: readonly StoreWrite[];
  readonly sync: boolean;
  readonly isAlone?: boolean;
  /** Called in the event loop turn in which the writes become readable. */
  readonly applied: () => void;
  readonly failed: (cause: StoreError) => void;
}

/** An overlay that takes no more changes, and waits for its checkpoint. */
interface Frozen {
  readonly overlay: Overlay;
  /** The end of the log when it was frozen. */
  readonly end: { readonly position: number; readonly sequence: number };
  readonly written: () => void;
}

/**
 * The storage engine. A log makes commits durable, an overlay holds the log's content in memory,
 * and a checkpoint stores the values for the long term. Reads consult the active overlay, then the
 * frozen ones that are being checkpointed, then the checkpoint. All commits of one event loop
 * turn share one frame and one sync; commits that arrive meanwhile form the next frame. One
 * checkpoint runs at a time.
 *
 * Opened by open.ts.
 */
export class LogEngine implements KvEngine {
  readonly #parts: EngineParts;
  readonly #log: SegmentLog;
  readonly #writer: CheckpointWriter;
  readonly #rest: Layer;
  readonly #failureCallbacks: ((cause: StoreError) => void)[] = [];
  #active: Overlay;
  /** Newest first: one per checkpoint and new pin. `#freeze` adds, and `#writeFrozen` removes. */
  readonly #frozen: Frozen[] = [];
  /** Resolves when the write of the oldest frozen overlay has ended. */
  #thaw: Promise<void> | undefined;
  /** The next frame waits for this. Set by `#pace`, and reset by `#room`. */
  #paced: Promise<void> | undefined;
  #queue: Pending[] = [];
  #inflight: readonly Pending[] = [];
  /** Indexes of the writes that are accepted but not yet readable, by key; built on first use. */
  #accepted: Map<string, number | undefined> | undefined;
  #isRunning = false;
  readonly #maintenance = new SerialQueue();
  #isMaintaining = false;
  readonly #gaps = new Gaps();
  /**
   * Keys that `#read` has lately not found in any layer. One call asks for the same few of them
   * several times. A key leaves when a frame sets it, which is the only way for it to get a value.
   */
  readonly #absent = new Set<string>();
  readonly #pins: Pins;
  readonly #snapshots = new SerialQueue();
  readonly #restoring = new SerialQueue();
  #cancelMark: (() => void) | undefined;
  #broken: StoreError | undefined;
  /** Set by `close` to stop new maintenance. `#isClosed` follows and stops new commits. */
  #isEnding = false;
  #isClosed = false;
  #lastSyncMs = 0;
  readonly #speed = new SyncSpeed();
  #damagedValues = 0;

  constructor(parts: EngineParts) {
    this.#parts = parts;
    this.#log = parts.log;
    this.#log.whenFailed((cause) => this.#fail(cause));
    this.#active = parts.overlay;
    this.#writer = new CheckpointWriter(parts);
    this.#rest = checkpointLayer(parts.checkpoint);
    this.#pins = new Pins(parts, {
      writer: this.#writer,
      freeze: (atMoment, written) => this.#freeze(atMoment, written),
      writeFrozen: () => this.#maintain(() => this.#writeFrozen()),
      ending: () =>
        this.#broken ?? (this.#isEnding ? new SnapshotError("the store is closing") : undefined),
      fail: (cause) => this.#fail(cause),
      turn: () => this.#turn(),
    });
  }

  get damage(): StoreDamage | undefined {
    const message = this.#writer.damage;
    return message === undefined ? undefined : { message };
  }

  get(key: Uint8Array, text?: string): StoreValue | undefined {
    this.#assertWell();
    const value = this.#read(key, text);
    return value === undefined ? undefined : this.#alive(value);
  }

  getMany(keys: readonly Uint8Array[]): readonly (StoreValue | undefined)[] {
    return keys.map((key) => this.get(key));
  }

  *scan(range: StoreRange, options: ScanOptions = {}): Iterable<StoreItem> {
    const { reverse = false } = options;
    let left = options.limit ?? Number.POSITIVE_INFINITY;
    let limit = Math.min(FIRST_PAGE, left);
    let rest: TextRange | undefined = clipped(range);
    while (rest !== undefined && left > 0) {
      this.#assertWell();
      rest = this.#gaps.skip(rest, reverse);
      if (rest === undefined) return;
      const page = mergedPage(this.#layers(), rest, { reverse, limit });
      if (limit === LAST_PAGE && page.items.length === 0 && page.rest !== undefined) {
        this.#gaps.noteEmpty(rest, page.rest, reverse);
      }
      for (const item of page.items) {
        const value = this.#alive(this.#unseal(item));
        if (value === undefined) continue;
        yield { key: item.key, ...value };
        left -= 1;
        if (left === 0) return;
      }
      rest = page.rest;
      limit = Math.min(limit * 4, LAST_PAGE);
    }
  }

  async count(range: StoreRange): Promise<number> {
    let count = 0;
    let rest: TextRange | undefined = clipped(range);
    while (rest !== undefined) {
      this.#assertWell();
      const page = mergedPage(this.#layers(), rest, { reverse: false, limit: LAST_PAGE });
      for (const item of page.items) if (this.#alive(this.#unseal(item)) !== undefined) count += 1;
      rest = page.rest;
      await this.#turn();
    }
    return count;
  }

  commit(writes: readonly StoreWrite[], options: CommitOptions = {}): Promise<void> {
    return new Promise((resolve, reject) => {
      checkKeys(writes);
      this.#enqueue(writes, options, resolve, reject);
    });
  }

  commitIf(
    conditions: readonly StoreCondition[],
    writes: readonly StoreWrite[],
    options: CommitOptions = {},
  ): Promise<CommitOutcome> {
    return new Promise((resolve, reject) => {
      checkKeys(writes);
      this.#assertWell();
      for (const condition of conditions) {
        const actual = this.#acceptedIndex(condition.key);
        if (actual === condition.index) continue;
        // Report the refusal only after the writes that caused it are durable.
        this.#enqueue([], options, () => resolve({ kind: "refused", condition, actual }), reject);
        return;
      }
      this.#enqueue(writes, options, () => resolve({ kind: "committed" }), reject);
    });
  }

  snapshot(range: StoreRange, atMoment: () => void = NOTHING): Promise<StoreSnapshot> {
    return this.#snapshots.run(async () => {
      const pin = await this.pin([range], atMoment);
      return await takeSnapshot(this.#parts, pin.items(0)).finally(() => pin.release());
    });
  }

  pin(ranges: readonly StoreRange[], atMoment: () => void = NOTHING): Promise<StorePin> {
    return this.#pins.take(ranges, atMoment);
  }

  restore(range: StoreRange, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    return this.#restoring.run(() => restoreSnapshot(this.#parts, this, { range, chunks }));
  }

  checkpoint(): Promise<void> {
    return this.#maintain(async () => {
      await this.#freeze(NOTHING, NOTHING);
      await this.#writeFrozen();
    });
  }

  sweep(): Promise<number> {
    return sweepExpired(this, {
      nowMs: this.#parts.timers.nowMs(),
      expiryOf: (key) => this.#read(key)?.expiresAtMs,
      isPending: (key) => this.#pendingIndexes()?.has(byteText(key)) === true,
      page: (rest, limit) => mergedPage(this.#layers(), rest, { reverse: false, limit }).items,
    });
  }

  async scrub(pauseMs = 0): Promise<ScrubReport> {
    let checked = 0;
    let damaged = 0;
    let rest: StoreRange | undefined = { start: new Uint8Array(1), end: RESERVED_KEYS_START };
    while (rest !== undefined) {
      this.#assertWell();
      const page = this.#parts.checkpoint.page(rest, { reverse: false, limit: LAST_PAGE });
      for (const { key, sealed } of page) {
        if (openSealed(this.#parts.crc32, key, sealed) === undefined) damaged += 1;
      }
      checked += page.length;
      const last = page.length < LAST_PAGE ? undefined : page.at(-1)?.key;
      rest = last === undefined ? undefined : { start: Buffer.concat([last, ZERO]), end: rest.end };
      await (pauseMs === 0 ? this.#turn() : this.#pause(pauseMs));
    }
    this.#damagedValues = Math.max(this.#damagedValues, damaged);
    return { checked, damaged };
  }

  async clearDamage(): Promise<void> {
    await this.#maintain(() => this.#writer.clearDamage());
  }

  usage(): StoreUsage {
    const rest = this.#parts.checkpoint.usage();
    const liveBytes = this.#overlays().reduce((sum, one) => sum + one.liveBytes, rest.liveBytes);
    return { liveBytes, fileBytes: Math.max(rest.fileBytes, liveBytes) };
  }

  stats(): KvStats {
    return {
      logBytes: this.#log.bytesSince(this.#writer.position),
      overlayKeys: this.#overlays().reduce((sum, { size }) => sum + size, 0),
      checkpoints: this.#writer.count,
      checkpointStepMsMax: this.#writer.stepMsMax,
      lastSyncMs: this.#lastSyncMs,
      readerAgeMs: this.#parts.checkpoint.readerAgeMs(),
      damagedValues: this.#damagedValues,
      waitsForSpace: this.#log.waitsForSpace,
    };
  }

  whenFailed(callback: (cause: StoreError) => void): void {
    if (this.#broken === undefined) this.#failureCallbacks.push(callback);
    else callback(this.#broken);
  }

  async close(): Promise<void> {
    if (this.#isEnding) return;
    this.#isEnding = true;
    this.#cancelMark?.();
    if (this.#broken === undefined) {
      await this.#snapshots.drained();
      await this.#pins.drained();
      await this.#maintenance.drained();
      await this.#restoring.drained();
    }
    // Set before the last frames: a commit queued behind them would write to a closed file.
    this.#isClosed = true;
    if (this.#broken === undefined) {
      // The last frame records that all earlier frames are durable.
      await this.#closingFrame();
      if (!this.#log.isMarked) await this.#closingFrame();
    }
    await this.#log.close();
    await this.#parts.checkpoint.close();
  }

  /** Commits without checking the keys, so that reserved keys can be written. */
  commitReserved(writes: readonly StoreWrite[], options: CommitOptions = {}): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#enqueue(writes, options, resolve, reject);
    });
  }

  #enqueue(
    writes: readonly StoreWrite[],
    { sync = true, isAlone = false }: CommitOptions,
    applied: () => void,
    failed: (cause: StoreError) => void,
  ): void {
    this.#assertWell();
    assert(!this.#isClosed, "nothing is committed to a closed store");
    const all = expiryRecords(writes);
    if (this.#accepted !== undefined) note(this.#accepted, all);
    this.#push({ writes: all, sync, isAlone, applied, failed });
  }

  /** Syncs all accepted commits of a store that accepts no more. */
  #closingFrame(): Promise<void> {
    return new Promise((applied, failed) => {
      this.#assertWell();
      this.#push({ writes: [], sync: true, applied, failed });
    });
  }

  #push(pending: Pending): void {
    this.#queue.push(pending);
    if (this.#isRunning) return;
    this.#isRunning = true;
    void this.#run();
  }

  async #run(): Promise<void> {
    // All commits of this turn share a frame.
    await (this.#queue[0]?.isAlone === true ? Promise.resolve() : this.#turn());
    try {
      while (this.#queue.length > 0) await this.#flush();
    } catch (cause: unknown) {
      this.#fail(cause);
      return;
    }
    // Reset in the same turn as the last check of the queue, so that no commit is stranded.
    this.#isRunning = false;
    this.#markSoon();
  }

  async #flush(): Promise<void> {
    await this.#room();
    const commits = this.#takeFrame();
    this.#inflight = commits;
    const records = await this.#log.append(commits.flatMap(({ writes }) => writes));
    if (commits.some(({ sync }) => sync)) await this.#sync();
    for (const record of records) {
      const text = this.#active.apply(record);
      if (record.sealed === undefined) continue;
      this.#gaps.noteSet(text);
      this.#absent.delete(text);
    }
    this.#pace(records.length);
    this.#inflight = [];
    this.#accepted = undefined;
    for (const { applied } of commits) applied();
    const { checkpointBytes } = this.#parts.limits;
    const isDue = this.#active.removedKeys >= REMOVED_MAX || this.#logBytes() >= checkpointBytes;
    if (this.#isMaintaining || this.#isEnding || !isDue) return;
    this.checkpoint().catch((cause: unknown) => this.#fail(cause));
  }

  /** Takes whole commits from the queue, up to the size of a frame. */
  #takeFrame(): readonly Pending[] {
    let bytes = 0;
    let count = 0;
    for (const { writes } of this.#queue) {
      for (const write of writes) bytes += writeBytes(write);
      if (count > 0 && bytes > this.#parts.limits.frameBytes) break;
      count += 1;
    }
    return this.#queue.splice(0, count);
  }

  async #sync(): Promise<void> {
    const { monotonicMs } = this.#parts.timers;
    const startedMs = monotonicMs();
    // Never sync inline during a checkpoint, which keeps the disk busy.
    const isAlone = !this.#isMaintaining && this.#inflight.every((one) => one.isAlone);
    const isInline = isAlone && this.#speed.isFast(startedMs);
    await this.#log.sync(isInline);
    this.#lastSyncMs = monotonicMs() - startedMs;
    this.#speed.note(this.#lastSyncMs, startedMs + this.#lastSyncMs, isInline);
  }

  /**
   * Slows down writers that outrun a checkpoint, so that the overlay stays small and no commit has
   * to wait for a whole checkpoint.
   */
  #pace(keys: number): void {
    if (this.#active.size <= this.#parts.limits.unpacedKeysMax || keys === 0) return;
    if (this.#frozen.length === 0 || this.#thaw === undefined) return;
    this.#paced = Promise.race([this.#thaw, this.#writer.awaitKeys(PACE * keys)]);
  }

  /** Applies backpressure: waits while the log is too far ahead of the running checkpoint. */
  async #room(): Promise<void> {
    if (this.#paced !== undefined) await this.#paced;
    this.#paced = undefined;
    const { logBytesMax } = this.#parts.limits;
    if (this.#frozen.length > 0 && this.#logBytes() > logBytesMax) await this.#thaw;
  }

  #logBytes(): number {
    return this.#log.bytesSince(this.#writer.position);
  }

  /** Schedules an empty frame, which records in an idle log that the last frame was synced. */
  #markSoon(): void {
    this.#cancelMark?.();
    if (this.#log.isMarked) return;
    this.#cancelMark = this.#parts.timers.schedule(this.#parts.limits.markMs, () => {
      if (this.#broken !== undefined || this.#isEnding || this.#isRunning) return;
      this.#enqueue([], { sync: false }, NOTHING, NOTHING);
    });
  }

  /** Resolves when all earlier commits are durable and can be read. */
  #barrier(atMoment: () => void): Promise<void> {
    return new Promise((resolve, reject) => {
      const applied = (): void => {
        atMoment();
        resolve();
      };
      this.#enqueue([], { sync: true }, applied, reject);
    });
  }

  #maintain<T>(work: () => Promise<T>): Promise<T> {
    return this.#maintenance.run(async () => {
      this.#assertWell();
      this.#isMaintaining = true;
      try {
        return await work();
      } finally {
        this.#isMaintaining = false;
      }
    });
  }

  /** Makes everything that can be read now durable, and moves it to a frozen overlay. */
  #freeze(atMoment: () => void, written: () => void): Promise<void> {
    return this.#barrier(() => {
      const end = { position: this.#log.end, sequence: this.#log.sequence };
      this.#frozen.unshift({ overlay: this.#active, end, written });
      this.#active = new Overlay();
      atMoment();
    });
  }

  async #writeFrozen(): Promise<void> {
    const isUrgent = (): boolean => this.#logBytes() > this.#parts.limits.logBytesMax;
    for (const { overlay, end, written } of this.#frozen.toReversed()) {
      const { promise, resolve } = Promise.withResolvers<void>();
      this.#thaw = promise;
      this.#writer.aim(end);
      try {
        await this.#writer.write(overlay, isUrgent);
      } catch (cause: unknown) {
        this.#fail(cause);
        throw cause;
      } finally {
        resolve();
      }
      this.#frozen.pop();
      written();
    }
    await this.#log.trim(this.#writer.position);
  }

  #overlays(): readonly Overlay[] {
    return [this.#active, ...this.#frozen.map(({ overlay }) => overlay)];
  }

  #layers(): readonly Layer[] {
    return [...this.#overlays(), this.#rest];
  }

  #read(key: Uint8Array, text = byteText(key)): ReturnType<typeof readSealed> | undefined {
    if (this.#absent.has(text)) return undefined;
    let record = this.#active.get(text);
    for (const { overlay } of this.#frozen) record ??= overlay.get(text);
    if (record !== undefined) return record.sealed && readSealed(record.sealed);
    const sealed = this.#parts.checkpoint.get(key);
    if (sealed !== undefined) return this.#unseal({ key, sealed });
    if (this.#absent.size >= ABSENT_KEYS_MAX) this.#absent.clear();
    this.#absent.add(text);
    return undefined;
  }

  #unseal({ key, sealed }: { readonly key: Uint8Array; readonly sealed: Uint8Array }) {
    const opened = openSealed(this.#parts.crc32, key, sealed);
    if (opened !== undefined) return opened;
    this.#damagedValues += 1;
    throw damagedValue(key);
  }

  #alive({ value, index, expiresAtMs }: ReturnType<typeof readSealed>): StoreValue | undefined {
    if (expiresAtMs === undefined) return { value, index };
    return expiresAtMs <= this.#parts.timers.nowMs() ? undefined : { value, index, expiresAtMs };
  }

  #acceptedIndex(key: Uint8Array): number | undefined {
    const pending = this.#pendingIndexes();
    const text = byteText(key);
    return pending?.has(text) === true ? pending.get(text) : this.get(key)?.index;
  }

  #pendingIndexes(): ReadonlyMap<string, number | undefined> | undefined {
    if (!this.#isRunning) return undefined;
    if (this.#accepted === undefined) {
      this.#accepted = new Map();
      for (const { writes } of [...this.#inflight, ...this.#queue]) note(this.#accepted, writes);
    }
    return this.#accepted;
  }

  #turn(): Promise<void> {
    return new Promise((resolve) => this.#parts.timers.soon(resolve));
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.#parts.timers.schedule(ms, resolve);
    });
  }

  #assertWell(): void {
    if (this.#broken !== undefined) throw this.#broken;
  }

  #fail(cause: unknown): void {
    if (this.#broken !== undefined) return;
    const text = `commit failed: ${errorMessage(cause)}`;
    const broken = new StoreError("STORE_SUSPECT", text, cause);
    this.#broken = broken;
    this.#cancelMark?.();
    for (const callback of this.#failureCallbacks) callback(broken);
    for (const { failed } of [...this.#inflight, ...this.#queue.splice(0)]) failed(broken);
    this.#inflight = [];
  }
}

/** The most keys that the engine remembers as absent. */
const ABSENT_KEYS_MAX = 2_048;
/** Sizes of the first page of a scan, which is often the only one, and of the largest page. */
const FIRST_PAGE = 4;
const LAST_PAGE = 256;
/**
 * This many removed keys start a checkpoint. They take little space in the log, but until they are
 * checkpointed the first scan of their range steps over them.
 */
const REMOVED_MAX = 20_000;
/** Keys that a checkpoint must write per newly committed key. Above 1, so the backlog shrinks. */
const PACE = 2;
const ZERO = new Uint8Array(1);
const NOTHING = (): void => undefined;

function note(accepted: Map<string, number | undefined>, writes: readonly StoreWrite[]): void {
  for (const { key, value, index } of writes) {
    accepted.set(byteText(key), value === undefined ? undefined : index);
  }
}
