import { PlatformError, type Rng } from "#api/base/index.ts";

import type { Disk, DiskFile } from "../backend.ts";

/** The faults that the disk injects. They may be changed while it is in use. */
export interface DiskFaults {
  /** The capacity for all files, in bytes. Writes beyond it fail with FILES_NO_SPACE. */
  capacityBytes?: number;
  /** If true, syncs report success without making the data durable. */
  lieAboutSync?: boolean;
  /** The next write, sync or read fails, once. */
  failNext?: "write" | "sync" | "read";
  /** A hook that every sync awaits, so that a test can delay syncs. */
  beforeSync?: () => Promise<void>;
  /**
   * Called in every inline sync. Only files that are opened while it is set support inline syncs.
   */
  beforeInlineSync?: () => void;
}

/** The power supply of a machine. It fails after a set number of operations, for all its disks. */
export class Power {
  /** The number of operations that remain until the power fails. */
  left = Number.POSITIVE_INFINITY;

  get isOff(): boolean {
    return this.left <= 0;
  }

  /** Counts one operation. Throws if the power has failed. */
  spend(): void {
    this.left -= 1;
    if (this.isOff) throw new MemoryDiskError("FILES_IO", "the power has failed");
  }
}

/** Thrown by the disk; the code is FILES_NO_SPACE or FILES_IO. */
export class MemoryDiskError extends PlatformError {
  override readonly name = "MemoryDiskError";
  override readonly code: "FILES_NO_SPACE" | "FILES_IO";

  constructor(code: "FILES_NO_SPACE" | "FILES_IO", message: string) {
    super(message);
    this.code = code;
  }
}

type Change =
  | { readonly kind: "write"; readonly at: number; readonly bytes: Uint8Array }
  | { readonly kind: "truncate"; readonly length: number };

interface Inode {
  durable: Uint8Array;
  content: Uint8Array;
  pending: Change[];
}

interface NameChange {
  readonly name: string;
  readonly inode: Inode | undefined;
  /** The file's previous name. */
  readonly from?: string;
}

const SECTOR_BYTES = 512;

/**
 * An in-memory disk that loses, tears or corrupts data and fills up on request. In a crash, each
 * unsynced write is independently kept, dropped or torn in sectors, which also reorders them. A
 * prefix of the unsynced name changes survives.
 */
export class MemoryDisk implements Disk {
  readonly faults: DiskFaults = {};
  readonly power: Power;
  readonly #durable = new Map<string, Inode>();
  readonly #names = new Map<string, Inode>();
  #pending: NameChange[] = [];

  constructor(power: Power = new Power()) {
    this.power = power;
  }

  names(): Promise<readonly string[]> {
    return Promise.resolve([...this.#names.keys()].sort());
  }

  async create(name: string, bytes: number): Promise<DiskFile> {
    await this.#fail("write");
    if (this.#names.has(name)) throw new MemoryDiskError("FILES_IO", `${name} exists`);
    this.#reserve(bytes);
    const content = new Uint8Array(bytes);
    const inode: Inode = { durable: new Uint8Array(0), content, pending: [] };
    inode.pending.push({ kind: "truncate", length: bytes });
    this.#names.set(name, inode);
    this.#pending.push({ name, inode });
    return this.#file(inode);
  }

  open(name: string): Promise<DiskFile> {
    const inode = this.#names.get(name);
    if (inode !== undefined) return Promise.resolve(this.#file(inode));
    return Promise.reject(new MemoryDiskError("FILES_IO", `no file ${name}`));
  }

  async remove(name: string): Promise<void> {
    await this.#fail("write");
    if (this.#names.delete(name)) this.#pending.push({ name, inode: undefined });
  }

  async rename(from: string, to: string): Promise<void> {
    await this.#fail("write");
    const inode = this.#names.get(from);
    if (inode === undefined) throw new MemoryDiskError("FILES_IO", `no file ${from}`);
    this.#names.delete(from);
    this.#names.set(to, inode);
    this.#pending.push({ name: to, inode, from });
  }

  async syncNames(): Promise<void> {
    const until = this.#pending.length;
    if (await this.#syncs()) return;
    for (const change of this.#pending.splice(0, until)) setName(this.#durable, change);
  }

  /**
   * Returns a new disk with the state after a power failure: the durable data and any part of the
   * rest. This instance stops working.
   */
  crash(rng: Rng, power: Power): MemoryDisk {
    this.power.left = 0;
    const next = new MemoryDisk(power);
    next.#take(this.#survivors(rng));
    return next;
  }

  #survivors(rng: Rng): ReadonlyMap<string, Inode> {
    const kept = Math.floor(rng.next() * (this.#pending.length + 1));
    for (const change of this.#pending.splice(0, kept)) setName(this.#durable, change);
    this.#pending = [];
    for (const inode of this.#durable.values()) {
      for (const change of inode.pending) inode.durable = keepSome(inode.durable, change, rng);
    }
    return this.#durable;
  }

  #take(files: ReadonlyMap<string, Inode>): void {
    for (const [name, { durable }] of files) {
      const inode = { durable: durable.slice(), content: durable.slice(), pending: [] };
      this.#names.set(name, inode);
      this.#durable.set(name, inode);
    }
  }

  /** Bytes of all files. */
  get usedBytes(): number {
    let used = 0;
    for (const { content } of this.#names.values()) used += content.byteLength;
    return used;
  }

  /** Returns the content of a file, for assertions in tests. */
  bytesOf(name: string): Uint8Array {
    return this.#names.get(name)?.content.slice() ?? new Uint8Array(0);
  }

  /** Flips one bit of a stored file. */
  flipBit(name: string, at: number): void {
    const inode = this.#names.get(name);
    if (inode === undefined || at >= inode.content.byteLength) return;
    inode.content[at] = (inode.content[at] ?? 0) ^ 1;
    inode.durable[at] = (inode.durable[at] ?? 0) ^ 1;
  }

  #file(inode: Inode): DiskFile {
    const persist = (until: number): void => {
      for (const change of inode.pending.splice(0, until)) {
        inode.durable = applied(inode.durable, change);
      }
    };
    const syncInline = (): void => {
      this.faults.beforeInlineSync?.();
      this.power.spend();
      persist(inode.pending.length);
    };
    const file: DiskFile = {
      get size() {
        return inode.content.byteLength;
      },
      read: async (at, length) => {
        await this.#fail("read");
        return inode.content.slice(at, at + length);
      },
      write: async (at, bytes) => {
        await this.#fail("write");
        this.#reserve(at + bytes.byteLength - inode.content.byteLength);
        const change: Change = { kind: "write", at, bytes: bytes.slice() };
        inode.content = applied(inode.content, change);
        inode.pending.push(change);
      },
      truncate: async (length) => {
        await this.#fail("write");
        const change: Change = { kind: "truncate", length };
        inode.content = applied(inode.content, change);
        inode.pending.push(change);
      },
      sync: async () => {
        const until = inode.pending.length;
        if (!(await this.#syncs())) persist(until);
      },
      close: () => undefined,
    };
    return this.faults.beforeInlineSync ? Object.assign(file, { syncInline }) : file;
  }

  /** Simulates a sync. Returns true if the disk only pretends to have synced. */
  async #syncs(): Promise<boolean> {
    await this.faults.beforeSync?.();
    await this.#fail("sync");
    this.power.spend();
    return this.faults.lieAboutSync === true;
  }

  async #fail(what: "write" | "sync" | "read"): Promise<void> {
    await Promise.resolve();
    this.power.spend();
    if (this.faults.failNext !== what) return;
    delete this.faults.failNext;
    throw new MemoryDiskError("FILES_IO", `${what}: EIO`);
  }

  #reserve(bytes: number): void {
    if (bytes <= 0 || this.faults.capacityBytes === undefined) return;
    if (this.usedBytes + bytes > this.faults.capacityBytes) {
      throw new MemoryDiskError("FILES_NO_SPACE", "write: ENOSPC");
    }
  }
}

function setName(names: Map<string, Inode>, { name, inode, from }: NameChange): void {
  if (from !== undefined) names.delete(from);
  if (inode === undefined) names.delete(name);
  else names.set(name, inode);
}

function applied(content: Uint8Array, change: Change): Uint8Array {
  switch (change.kind) {
    case "truncate": {
      const next = new Uint8Array(change.length);
      next.set(content.subarray(0, change.length), 0);
      return next;
    }
    case "write": {
      const end = change.at + change.bytes.byteLength;
      let next = content;
      if (end > content.byteLength) {
        next = new Uint8Array(end);
        next.set(content, 0);
      }
      next.set(change.bytes, change.at);
      return next;
    }
  }
}

function keepSome(durable: Uint8Array, change: Change, rng: Rng): Uint8Array {
  const choice = rng.next();
  if (choice < 0.33) return durable;
  if (choice < 0.66 || change.kind === "truncate") return applied(durable, change);
  let torn = durable;
  for (let at = 0; at < change.bytes.byteLength;) {
    const next = (Math.floor((change.at + at) / SECTOR_BYTES) + 1) * SECTOR_BYTES - change.at;
    const end = Math.min(change.bytes.byteLength, next);
    const bytes = change.bytes.subarray(at, end);
    if (rng.next() < 0.5) torn = applied(torn, { kind: "write", at: change.at + at, bytes });
    at = end;
  }
  return torn;
}
