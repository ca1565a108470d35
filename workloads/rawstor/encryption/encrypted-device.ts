// A device that encrypts each block of 4 KiB with AES-256-XTS before the device below sees it. The
// tweak is the block's number in the volume, so copies, snapshots and clones move ciphertext and
// need no key. A stored block of zeros is a hole, and reads as zeros.
//
// A write that covers a part of a block reads that block first. Even a device with 4 KiB sectors
// gets such writes, because FUSE splits a large request at the page boundaries of its memory.
import { XTS_BLOCK_BYTES as BLOCK_BYTES, XtsCipher } from "#workloads/platform/xts/index.ts";

import type { DeviceHealth, RemoteDevice } from "../block-device.ts";
import { payloads } from "../payloads.ts";
import { RunningCalls } from "../running-calls.ts";
import { systemTime } from "../system-time.ts";

const ZEROS = Buffer.alloc(BLOCK_BYTES);

/** A running write or discard, widened to whole blocks. */
interface Change {
  readonly from: number;
  readonly to: number;
  readonly isPartial: boolean;
  readonly done: Promise<void>;
}

/** Encrypts with a data key of 64 bytes. Closing it closes `device`. */
export class EncryptedDevice implements RemoteDevice {
  readonly #device: RemoteDevice;
  readonly #cipher: XtsCipher;
  readonly #calls = new RunningCalls(systemTime);
  readonly #changes = new Set<Change>();
  /** How many of `#changes` are partial. While there is none, whole blocks need not wait. */
  #partialCount = 0;

  constructor(device: RemoteDevice, dataKey: Uint8Array) {
    this.#device = device;
    this.#cipher = new XtsCipher(dataKey);
  }

  get sizeBytes(): number {
    return this.#device.sizeBytes;
  }

  get health(): DeviceHealth {
    return this.#device.health;
  }

  read(offset: number, lengthBytes: number): Promise<Uint8Array> {
    return this.#run(offset, lengthBytes, async () => {
      const from = floor(offset);
      const blocks = await this.#readBlocks(from, ceil(offset + lengthBytes) - from);
      if (blocks.byteLength === lengthBytes) return blocks;
      return blocks.subarray(offset - from, offset - from + lengthBytes);
    });
  }

  write(offset: number, data: Uint8Array, options?: { readonly sync?: boolean }): Promise<void> {
    return this.#change(offset, data.byteLength, () => this.#write(offset, data, options));
  }

  discard(offset: number, lengthBytes: number): Promise<void> {
    return this.#change(offset, lengthBytes, async () => {
      const end = offset + lengthBytes;
      const from = Math.min(ceil(offset), end);
      const to = Math.max(floor(end), from);
      if (offset < from) await this.#write(offset, ZEROS.subarray(0, from - offset));
      if (from < to) await this.#device.discard(from, to - from);
      if (to < end) await this.#write(to, ZEROS.subarray(0, end - to));
    });
  }

  flush(): Promise<void> {
    return this.#device.flush();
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

  #run<T>(offset: number, lengthBytes: number, call: () => Promise<T>): Promise<T> {
    return this.#calls.run({ offset, lengthBytes, sizeBytes: this.sizeBytes }, call);
  }

  /**
   * Runs `apply` after the earlier changes of the same blocks if either is partial. Otherwise a
   * partial write could store old bytes over those of the other change.
   */
  #change(offset: number, lengthBytes: number, apply: () => Promise<void>): Promise<void> {
    return this.#run(offset, lengthBytes, () => {
      if (lengthBytes === 0) return Promise.resolve();
      const from = floor(offset);
      const to = ceil(offset + lengthBytes);
      const isPartial = to - from !== lengthBytes;
      const earlier =
        isPartial || this.#partialCount > 0
          ? [...this.#changes]
              .filter((one) => (isPartial || one.isPartial) && one.from < to && from < one.to)
              .map((one) => one.done)
          : [];
      const done = earlier.length === 0 ? apply() : Promise.allSettled(earlier).then(apply);
      const change = { from, to, isPartial, done };
      this.#changes.add(change);
      this.#partialCount += Number(isPartial);
      const forget = (): void => {
        this.#changes.delete(change);
        this.#partialCount -= Number(isPartial);
      };
      done.then(forget, forget);
      return done;
    });
  }

  async #write(
    offset: number,
    data: Uint8Array,
    options?: { readonly sync?: boolean },
  ): Promise<void> {
    const from = floor(offset);
    const end = offset + data.byteLength;
    const blocks = payloads.take(ceil(end) - from);
    const isWhole = blocks.byteLength === data.byteLength;
    if (!isWhole) {
      const edges = new Set([offset, end].filter((at) => at !== floor(at)).map(floor));
      for (const at of edges) blocks.set(await this.#readBlocks(at, BLOCK_BYTES), at - from);
      blocks.set(data, offset - from);
    }
    this.#cipher.encrypt(from / BLOCK_BYTES, isWhole ? data : blocks, blocks);
    await this.#device.write(from, blocks, options);
    payloads.give(blocks);
  }

  /** Decrypts in place, each run of blocks between holes with one call. */
  async #readBlocks(offset: number, lengthBytes: number): Promise<Uint8Array> {
    const data = await this.#device.read(offset, lengthBytes);
    for (let from = 0, at = 0; at <= lengthBytes; at += BLOCK_BYTES) {
      if (at < lengthBytes && !isHole(data, at)) continue;
      if (from < at) {
        const run = at - from === lengthBytes ? data : data.subarray(from, at);
        this.#cipher.decrypt((offset + from) / BLOCK_BYTES, run, run);
      }
      from = at + BLOCK_BYTES;
    }
    return data;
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
