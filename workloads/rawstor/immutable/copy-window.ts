// Reads one copy of a volume from front to back, in large requests, and keeps only the last answer.
import { randomUUID } from "node:crypto";

import type { MapCopy } from "#api/rawstor/v1alpha1/index.ts";

import { objectIdOf, parseAddress, TIMEOUTS } from "../volume/open-volume.ts";
import { isDamage } from "../volume/salvage.ts";
import type { LocatedVolume } from "./chunk-reader.ts";
import { connectTargetReader, type TargetReader } from "./target-reader.ts";

/** The limit of reading ahead. */
export const WINDOW_BYTES = 4 << 20;

/** One connection, made by the first read. Only one read may run at a time. */
export class CopyWindow {
  readonly copy: MapCopy;
  readonly #volumeId: string;
  readonly #volume: LocatedVolume;
  /** Set by the first request. A target that could not be reached is not asked again. */
  #connecting: Promise<TargetReader> | undefined;
  #reader: TargetReader | undefined;
  /** The last answer and its offset. */
  #held: { offset: number; data: Uint8Array } = { offset: 0, data: new Uint8Array(0) };
  /** How much the next request asks for. It grows with each answer, and damage resets it. */
  #aheadBytes = 0;

  constructor(volumeId: string, volume: LocatedVolume, copy: MapCopy) {
    this.#volumeId = volumeId;
    this.#volume = volume;
    this.copy = copy;
  }

  /** Whole blocks. Rejects as a `TargetReader` does, but never for damage outside the range. */
  async read(offset: number, lengthBytes: number): Promise<Uint8Array> {
    const at = offset - this.#held.offset;
    if (at >= 0 && at + lengthBytes <= this.#held.data.byteLength) {
      return this.#held.data.subarray(at, at + lengthBytes);
    }
    this.#reader = await (this.#connecting ??= this.#connect());
    const restBytes = this.#volume.spec.sizeBytes - offset;
    const askedBytes = Math.max(lengthBytes, Math.min(this.#aheadBytes, restBytes));
    try {
      this.#held = { offset, data: await this.#reader.read(offset, askedBytes) };
    } catch (cause: unknown) {
      this.#aheadBytes = 0;
      if (!isDamage(cause) || askedBytes === lengthBytes) throw cause;
      return this.read(offset, lengthBytes);
    }
    this.#aheadBytes = Math.min(4 * askedBytes, WINDOW_BYTES);
    return this.#held.data.subarray(0, lengthBytes);
  }

  close(): void {
    this.#reader?.close();
  }

  #connect(): Promise<TargetReader> {
    return connectTargetReader({
      address: parseAddress(this.copy.address),
      volume: objectIdOf(this.#volumeId),
      key: this.#volume.key,
      client: `reader-${randomUUID()}`,
      epoch: this.#volume.spec.epoch,
      timeouts: TIMEOUTS,
    });
  }
}
