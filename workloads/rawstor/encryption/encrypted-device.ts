// A device that encrypts each block of 4 KiB with AES-256-XTS before the device below sees it. The
// tweak is the block's number in the volume, so copies, snapshots and clones move ciphertext and
// need no key. A stored block of zeros is a hole, and reads as zeros.
//
// A write that covers a part of a block reads that block first. Even a device with 4 KiB sectors
// gets such writes, because FUSE splits a large request at the page boundaries of its memory.
import type { BlockRequest } from "#workloads/core/rawstor/ost/index.ts";
import { ShortSet } from "#workloads/core/rawstor/volume/index.ts";
import { XTS_BLOCK_BYTES as BLOCK_BYTES, XtsCipher } from "#workloads/platform/xts/index.ts";

import type { DeviceHealth, RemoteDevice } from "../block-device.ts";
import { completeWith, NO_DATA, SubmittedBlocks, submitTo } from "../block-request.ts";
import { payloads } from "../payloads.ts";
import { RunningCalls, type Completion } from "../running-calls.ts";
import { systemTime } from "../system-time.ts";

const ZEROS = Buffer.alloc(BLOCK_BYTES);

/** A running write or discard, widened to whole blocks. */
interface Change {
  readonly from: number;
  readonly to: number;
  readonly isPartial: boolean;
  readonly request: BlockRequest;
  readonly call: Completion;
  /** The number of earlier changes that must end first. The change starts when it reaches 0. */
  blockerCount: number;
  /** The later changes that count this one among their blockers. */
  readonly followers: Change[];
}

/** Encrypts with a data key of 64 bytes. Closing it closes `device`. */
export class EncryptedDevice extends SubmittedBlocks implements RemoteDevice {
  readonly #device: RemoteDevice;
  readonly #cipher: XtsCipher;
  readonly #calls = new RunningCalls(systemTime);
  readonly #changes = new ShortSet<Change>();
  /** How many of `#changes` are partial. While there is none, whole blocks need not wait. */
  #partialCount = 0;

  constructor(device: RemoteDevice, dataKey: Uint8Array) {
    super();
    this.#device = device;
    this.#cipher = new XtsCipher(dataKey);
  }

  get sizeBytes(): number {
    return this.#device.sizeBytes;
  }

  get health(): DeviceHealth {
    return this.#device.health;
  }

  submit(request: BlockRequest): void {
    if (request.kind === "flush") return submitTo(this.#device, request);
    const call = this.#calls.accept(request, this.sizeBytes);
    if (call === undefined) return;
    if (request.kind === "read") this.#read(request.offset, request.lengthBytes, call);
    else if (request.lengthBytes === 0) call.complete(undefined, NO_DATA);
    else this.#addChange(request, call);
  }

  resized(): Promise<number> {
    return this.#device.resized();
  }

  abort(): void {
    this.#device.abort();
  }

  async close(): Promise<void> {
    await this.#calls.close(() => this.abort());
    this.#cipher.close();
    await this.#device.close();
  }

  #read(offset: number, lengthBytes: number, call: Completion): void {
    const from = floor(offset);
    submitTo(this.#device, {
      kind: "read",
      offset: from,
      lengthBytes: ceil(offset + lengthBytes) - from,
      data: NO_DATA,
      isSync: false,
      complete: (error, blocks) => {
        if (error !== undefined) return call.complete(error, NO_DATA);
        this.#decrypt(from, blocks);
        if (blocks.byteLength === lengthBytes) call.complete(undefined, blocks);
        else call.complete(undefined, blocks.subarray(offset - from, offset - from + lengthBytes));
      },
    });
  }

  /**
   * Starts a change after the earlier changes of the same blocks if either is partial. Otherwise a
   * partial write could store old bytes over those of the other change.
   */
  #addChange(request: BlockRequest, call: Completion): void {
    const from = floor(request.offset);
    const to = ceil(request.offset + request.lengthBytes);
    const isPartial = to - from !== request.lengthBytes;
    const change: Change = { from, to, isPartial, request, call, blockerCount: 0, followers: [] };
    if (isPartial || this.#partialCount > 0) {
      for (const earlier of this.#changes.values()) {
        if (!(isPartial || earlier.isPartial) || earlier.from >= to || from >= earlier.to) continue;
        earlier.followers.push(change);
        change.blockerCount += 1;
      }
    }
    this.#changes.add(change);
    this.#partialCount += Number(isPartial);
    if (change.blockerCount === 0) this.#start(change);
  }

  #start(change: Change): void {
    const { kind, offset, lengthBytes, data, isSync } = change.request;
    const end: Completion = { complete: (error) => this.#end(change, error) };
    if (kind === "discard") completeWith(end, this.#discard(offset, lengthBytes));
    else if (change.isPartial) completeWith(end, this.#writePartial(offset, data, isSync));
    else this.#writeBlocks(offset, data, isSync, end);
  }

  #end(change: Change, error: Error | undefined): void {
    this.#changes.delete(change);
    this.#partialCount -= Number(change.isPartial);
    for (const follower of change.followers) {
      follower.blockerCount -= 1;
      if (follower.blockerCount === 0) this.#start(follower);
    }
    change.call.complete(error, NO_DATA);
  }

  #writeBlocks(offset: number, plain: Uint8Array, isSync: boolean, call: Completion): void {
    const data = payloads.take(plain.byteLength);
    this.#cipher.encrypt(offset / BLOCK_BYTES, plain, data);
    const complete: Completion["complete"] = (error) => {
      if (error === undefined) payloads.give(data);
      call.complete(error, NO_DATA);
    };
    submitTo(this.#device, {
      kind: "write",
      offset,
      lengthBytes: data.byteLength,
      data,
      isSync,
      complete,
    });
  }

  /** Reads the blocks at the edges first, and writes whole blocks. */
  async #writePartial(offset: number, data: Uint8Array, sync = false): Promise<void> {
    const from = floor(offset);
    const end = offset + data.byteLength;
    const blocks = payloads.take(ceil(end) - from);
    for (const at of new Set([offset, end].filter((one) => one !== floor(one)).map(floor))) {
      const edge = await this.#device.read(at, BLOCK_BYTES);
      this.#decrypt(at, edge);
      blocks.set(edge, at - from);
    }
    blocks.set(data, offset - from);
    this.#cipher.encrypt(from / BLOCK_BYTES, blocks, blocks);
    await this.#device.write(from, blocks, { sync });
    payloads.give(blocks);
  }

  async #discard(offset: number, lengthBytes: number): Promise<void> {
    const end = offset + lengthBytes;
    const from = Math.min(ceil(offset), end);
    const to = Math.max(floor(end), from);
    if (offset < from) await this.#writePartial(offset, ZEROS.subarray(0, from - offset));
    if (from < to) await this.#device.discard(from, to - from);
    if (to < end) await this.#writePartial(to, ZEROS.subarray(0, end - to));
  }

  /** Decrypts in place, each run of blocks between holes with one call. */
  #decrypt(offset: number, data: Uint8Array): void {
    const lengthBytes = data.byteLength;
    for (let from = 0, at = 0; at <= lengthBytes; at += BLOCK_BYTES) {
      if (at < lengthBytes && !isHole(data, at)) continue;
      if (from < at) {
        const run = at - from === lengthBytes ? data : data.subarray(from, at);
        this.#cipher.decrypt((offset + from) / BLOCK_BYTES, run, run);
      }
      from = at + BLOCK_BYTES;
    }
  }
}

function isHole(data: Uint8Array, at: number): boolean {
  return data[at] === 0 && ZEROS.compare(data, at, at + BLOCK_BYTES) === 0;
}

function floor(offset: number): number {
  return offset - (offset % BLOCK_BYTES);
}

function ceil(offset: number): number {
  return floor(offset + BLOCK_BYTES - 1);
}
