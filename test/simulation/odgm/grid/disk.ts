// The disk of a simulated machine, as one process sees it. It lives in memory, and syncs take time.
// It tracks which bytes are covered by a later synced frame, because a flipped bit there counts as
// damage and can never be mistaken for a torn tail.
import { assert, type Rng } from "#api/base/index.ts";
import type { Disk, DiskFile } from "#workloads/core/grid/store/index.ts";
import { MemoryCheckpoint } from "#workloads/core/grid/store/testing/memory-checkpoint.ts";
import { MemoryDisk, Power } from "#workloads/core/grid/store/testing/memory-disk.ts";

import type { Loop } from "./loop.ts";

/** The range of a sync's duration, in milliseconds. */
export interface DiskSpeed {
  fromMs: number;
  toMs: number;
}

/** Tracks how much of the written data is durable. */
interface Marked {
  written: number;
  /** The end of the written data at the last sync (`synced`) and at the one before (`vouched`). */
  synced: number;
  vouched: number;
}

/** The contents of a machine's disk. */
export class Backend {
  disk: MemoryDisk;
  checkpoint: MemoryCheckpoint;
  readonly speed: DiskSpeed = { fromMs: 0.3, toMs: 2 };
  private marks = new Map<string, Marked>();

  constructor() {
    const power = new Power();
    this.disk = new MemoryDisk(power);
    this.checkpoint = new MemoryCheckpoint(power);
  }

  get power(): Power {
    return this.disk.power;
  }

  /**
   * Makes the power fail after `operations` more operations, or never if that is infinite. Returns
   * false if it has already failed. It returns only with {@link loseTail}, although the process may
   * not have noticed yet.
   */
  failPowerAfter(operations: number): boolean {
    if (this.power.isOff) return false;
    this.power.left = operations;
    return true;
  }

  /** Replaces the disk's contents with those that survive a power failure. */
  loseTail(rng: Rng): void {
    const power = new Power();
    const { capacityBytes } = this.disk.faults;
    const rest = this.checkpoint.faults.capacityBytes;
    this.disk = this.disk.crash(rng, power);
    this.checkpoint = this.checkpoint.crash(power);
    if (capacityBytes !== undefined) this.disk.faults.capacityBytes = capacityBytes;
    if (rest !== undefined) this.checkpoint.faults.capacityBytes = rest;
  }

  /** Detaches the disk from its ended process, and keeps the data that the process wrote. */
  disown(): void {
    delete this.disk.faults.failNext;
    delete this.checkpoint.faults.failNext;
  }

  /** Opens the disk and the checkpoint for one process. */
  openedBy(loop: Loop, rng: Rng): { readonly disk: Disk; readonly checkpoint: MemoryCheckpoint } {
    const { disk, checkpoint, speed } = this;
    const wait = (): Promise<void> =>
      loop.sleep(speed.fromMs + rng.next() * (speed.toMs - speed.fromMs));
    checkpoint.faults.beforeCommit = wait;
    return { disk: new TimedDisk(disk, { loop, wait, backend: this }), checkpoint };
  }

  wrote(name: string, end: number): void {
    const marked = this.marked(name);
    marked.written = Math.max(marked.written, end);
  }

  synced(name: string, upTo: number): void {
    const marked = this.marked(name);
    if (upTo <= marked.synced) return;
    marked.vouched = marked.synced;
    marked.synced = upTo;
  }

  writtenTo(name: string): number {
    return this.marked(name).written;
  }

  forget(name: string): void {
    this.marks.delete(name);
  }

  /** Records that a process has read and synced the whole disk. */
  reopened(): void {
    this.marks = new Map();
  }

  private marked(name: string): Marked {
    let marked = this.marks.get(name);
    if (marked === undefined) {
      marked = { written: 0, synced: 0, vouched: 0 };
      this.marks.set(name, marked);
    }
    return marked;
  }

  /** Flips a bit of the log that was acknowledged; false if there is none. */
  rotLog(rng: Rng): boolean {
    const places = [...this.marks].filter(([, { vouched }]) => vouched > 0);
    const place = places[Math.floor(rng.next() * places.length)];
    if (place === undefined) return false;
    const [name, { vouched }] = place;
    this.disk.flipBit(name, Math.floor(rng.next() * vouched));
    return true;
  }

  /** Flips a bit of a value at rest; false if there is none that a store may lose. */
  rotCheckpoint(rng: Rng): boolean {
    const all = this.checkpoint.page(EVERYTHING, { reverse: false, limit: PAGE });
    const item = all[Math.floor(rng.next() * all.length)];
    if (item === undefined) return false;
    this.checkpoint.flipBit(item.key);
    return true;
  }

  /** Limits the disk's free space to `leftBytes`. Undefined removes the limit. */
  fill(leftBytes: number | undefined): void {
    const { disk, checkpoint } = this;
    if (leftBytes === undefined) {
      delete disk.faults.capacityBytes;
      delete checkpoint.faults.capacityBytes;
      return;
    }
    disk.faults.capacityBytes = disk.usedBytes + leftBytes;
    checkpoint.faults.capacityBytes = checkpoint.usage().liveBytes + leftBytes;
  }
}

/** The key range of the shards, without the record of the store's identity. */
const EVERYTHING = { start: new Uint8Array(1), end: new Uint8Array(4).fill(0xff) };
const PAGE = 2_000;

interface Timing {
  readonly loop: Loop;
  readonly backend: Backend;
  /** Waits for the duration of a sync. */
  readonly wait: () => Promise<void>;
}

/** A disk whose syncs take time. Once its process has ended, it does nothing more. */
class TimedDisk implements Disk {
  private readonly inner: MemoryDisk;
  private readonly timing: Timing;
  /** The current name of each file, keyed by the name under which it was opened. */
  private readonly called = new Map<string, { name: string }>();

  constructor(inner: MemoryDisk, timing: Timing) {
    this.inner = inner;
    this.timing = timing;
  }

  names(): Promise<readonly string[]> {
    return this.inner.names();
  }

  async create(name: string, bytes: number): Promise<DiskFile> {
    this.check();
    this.timing.backend.forget(name);
    return this.file(name, await this.inner.create(name, bytes));
  }

  async open(name: string): Promise<DiskFile> {
    return this.file(name, await this.inner.open(name));
  }

  async remove(name: string): Promise<void> {
    this.check();
    this.timing.backend.forget(name);
    await this.inner.remove(name);
  }

  async rename(from: string, to: string): Promise<void> {
    this.check();
    this.timing.backend.forget(from);
    await this.inner.rename(from, to);
    const called = this.called.get(from);
    if (called === undefined) return;
    this.called.delete(from);
    this.called.set(to, called);
    called.name = to;
  }

  async syncNames(): Promise<void> {
    await this.timing.wait();
    await this.inner.syncNames();
  }

  private check(): void {
    assert(!this.timing.loop.isOver, "a process that has ended writes nothing");
  }

  private file(name: string, file: DiskFile): DiskFile {
    const { wait, backend } = this.timing;
    const called = { name };
    this.called.set(name, called);
    return {
      get size() {
        return file.size;
      },
      read: (at, length) => file.read(at, length),
      write: async (at, bytes) => {
        this.check();
        await file.write(at, bytes);
        backend.wrote(called.name, at + bytes.byteLength);
      },
      truncate: (length) => file.truncate(length),
      sync: async () => {
        const upTo = backend.writtenTo(called.name);
        await wait();
        await file.sync();
        backend.synced(called.name, upTo);
      },
      close: () => file.close(),
    };
  }
}
