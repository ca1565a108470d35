// Segments in memory, for tests and the simulation. A segment may have any size, so that a few
// chunks fill it, and a test can make any call wait or fail.
import { crc32 } from "node:zlib";

import { assert } from "#api/base/index.ts";
import type { SegmentRoom } from "#workloads/core/s3/layout/entries.ts";

import {
  CHUNK_ALIGNMENT_BYTES,
  MAX_CHUNK_BYTES,
  SEGMENT_NAME,
  SegmentError,
  type ChunkPlace,
  type ChunkRange,
  type SegmentInfo,
  type SegmentRef,
  type Segments,
  type SegmentWriter,
} from "../segments/port.ts";

/** A call on the segment `name`, which is empty for "list". */
export interface SegmentCall {
  readonly kind: "create" | "append" | "read" | "seal" | "remove" | "list";
  readonly name: string;
}

/** Decides when and whether a call takes effect; `effect` does the work and gives the result. */
export type SegmentGate = <T>(call: SegmentCall, effect: () => T) => Promise<T>;

/** One segment. A test damages a chunk by changing its bytes. */
export interface MemoryVolume {
  readonly id: string;
  readonly sizeBytes: number;
  /** The volume's chunks, by offset. */
  readonly chunks: Map<number, Uint8Array>;
  sealed: boolean;
  /** The content of a volume of records. A test damages a record by setting it to undefined. */
  records?: (Uint8Array | undefined)[];
  keyCheck?: string | undefined;
}

/** The in-memory volumes that the gateways of one store share. */
export class MemoryDisks {
  readonly volumes = new Map<string, MemoryVolume>();
  /** `create` throws NO_SPACE if all segments together would exceed it. */
  capacityBytes = Infinity;
  /** See `SegmentRoom`. */
  spread = 2;
  /** The number of segments that have ever been created, from which their ids are derived. */
  created = 0;

  get usedBytes(): number {
    return [...this.volumes.values()].reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  }

  /** Reads a chunk, as `Segments.read` does. */
  read({ name, id }: SegmentRef, place: ChunkPlace): Uint8Array {
    const volume = this.volumes.get(name);
    if (volume?.id !== id) throw new SegmentError("NOT_FOUND", `segment ${name} does not exist`);
    const chunk = volume.chunks.get(place.offset);
    if (chunk?.length === place.storedBytes && BigInt(crc32(chunk)) === place.hash) {
      return new Uint8Array(chunk);
    }
    throw new SegmentError("DAMAGED", `no copy of ${name} has the chunk at ${place.offset}`);
  }
}

/** One gateway's access to the disks. */
export class MemorySegments implements Segments {
  readonly disks: MemoryDisks;
  /** A test sets this to simulate a passphrase. No data is encrypted. */
  keyCheck: string | undefined;
  failedProbes: number | undefined;
  /** The gate through which every call passes. */
  gate: SegmentGate = (_call, effect) => Promise.resolve().then(effect);

  constructor(disks = new MemoryDisks()) {
    this.disks = disks;
  }

  /** Lets the next call of this kind throw UNAVAILABLE, with or without its effect. */
  failNext(kind: SegmentCall["kind"], takesEffect = false): void {
    const { gate } = this;
    this.gate = async (call, effect) => {
      if (call.kind !== kind) return gate(call, effect);
      this.gate = gate;
      if (takesEffect) await gate(call, effect);
      throw new SegmentError("UNAVAILABLE", `${kind} was not answered`);
    };
  }

  adoptKey(keyCheck: string): Promise<boolean> {
    return Promise.resolve(keyCheck === this.keyCheck);
  }

  create(name: string, sizeBytes: number): Promise<SegmentWriter> {
    assert(SEGMENT_NAME.test(name), "the name of a segment is a DNS label");
    const { disks } = this;
    return this.gate({ kind: "create", name }, () => {
      if (disks.volumes.has(name)) throw new SegmentError("EXISTS", `segment ${name} exists`);
      if (disks.usedBytes + sizeBytes > disks.capacityBytes) {
        throw new SegmentError("NO_SPACE", `the disks have no room for ${sizeBytes} bytes`);
      }
      disks.created += 1;
      const id = `00000000-0000-4000-8000-${disks.created.toString(16).padStart(12, "0")}`;
      const volume: MemoryVolume = { id, sizeBytes, chunks: new Map(), sealed: false };
      disks.volumes.set(name, volume);
      return new MemoryWriter(this, name, volume);
    });
  }

  read(segment: SegmentRef, place: ChunkPlace): Promise<Uint8Array> {
    return this.gate({ kind: "read", name: segment.name }, () => this.disks.read(segment, place));
  }

  async readRange(segment: SegmentRef, place: ChunkPlace, range: ChunkRange): Promise<Uint8Array> {
    return (await this.read(segment, place)).subarray(range.start, range.end);
  }

  seal(name: string): Promise<void> {
    return this.gate({ kind: "seal", name }, () => {
      const volume = this.disks.volumes.get(name);
      if (volume !== undefined) volume.sealed = true;
    });
  }

  remove(name: string): Promise<void> {
    return this.gate({ kind: "remove", name }, () => {
      const volume = this.disks.volumes.get(name);
      if (volume !== undefined) volume.sealed = true;
      this.disks.volumes.delete(name);
    });
  }

  list(): Promise<readonly SegmentInfo[]> {
    return this.gate({ kind: "list", name: "" }, () =>
      [...this.disks.volumes]
        .map(([name, { id, sizeBytes, sealed }]) => ({ name, id, sizeBytes, sealed }))
        .sort((a, b) => (a.name < b.name ? -1 : 1)),
    );
  }

  room(): Promise<SegmentRoom | undefined> {
    const { capacityBytes, usedBytes, spread } = this.disks;
    const freeBytes = Math.max(0, capacityBytes - usedBytes);
    return Promise.resolve({ freeBytes, largestBytes: freeBytes, spread });
  }

  isUnwritten(name: string): Promise<boolean> {
    return this.gate({ kind: "read", name }, () => this.disks.volumes.get(name)?.chunks.size === 0);
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}

class MemoryWriter implements SegmentWriter {
  readonly id: string;
  readonly sizeBytes: number;
  usedBytes = 0;
  readonly #segments: MemorySegments;
  readonly #name: string;
  readonly #volume: MemoryVolume;
  readonly #running = new Set<Promise<unknown>>();
  /** Whether writing has ended. `close` and a failed append set it. */
  #hasEnded = false;

  constructor(segments: MemorySegments, name: string, volume: MemoryVolume) {
    this.#segments = segments;
    this.#name = name;
    this.#volume = volume;
    this.id = volume.id;
    this.sizeBytes = volume.sizeBytes;
  }

  roomFor(bytes: number): boolean {
    return !this.#hasEnded && this.usedBytes + bytes <= this.sizeBytes;
  }

  async append(chunk: Uint8Array): Promise<ChunkPlace> {
    const [name, bytes, offset] = [this.#name, chunk.length, this.usedBytes];
    assert(bytes >= 1 && bytes <= MAX_CHUNK_BYTES, "a chunk has 1 byte to 1 MiB");
    if (this.#hasEnded) throw new SegmentError("SEALED", `the writer of ${name} has ended`);
    if (!this.roomFor(bytes)) throw new SegmentError("FULL", `segment ${name} is full`);
    this.usedBytes += Math.ceil(bytes / CHUNK_ALIGNMENT_BYTES) * CHUNK_ALIGNMENT_BYTES;
    const running = this.#segments.gate({ kind: "append", name }, () => {
      if (this.#volume.sealed) throw new SegmentError("SEALED", `segment ${name} is sealed`);
      this.#volume.chunks.set(offset, new Uint8Array(chunk));
      return { offset, storedBytes: bytes, bytes, hash: BigInt(crc32(chunk)), encoding: 0 };
    });
    this.#running.add(running);
    try {
      return await running;
    } catch (cause: unknown) {
      this.#hasEnded = true;
      throw cause;
    } finally {
      this.#running.delete(running);
    }
  }

  async close(): Promise<void> {
    this.#hasEnded = true;
    await Promise.allSettled(this.#running);
  }
}
