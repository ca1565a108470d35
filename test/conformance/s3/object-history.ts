// The objects of one bucket after each of a series of batches. Entries are computed from their
// place in the order of keys, so that only the changes take memory.
import { hash, randomInt } from "node:crypto";

import { OBJECT, objectKey, objectPrefix } from "#workloads/core/s3/layout/entries.ts";
import type { IndexEffect } from "#workloads/s3/index/feed.ts";
import type { IndexEntry } from "#workloads/s3/index/port.ts";

const BUCKET = "0123456789abcdef";
const DIGITS = 10;
const SUFFIX = ".jpg";
const BATCH_CHANGES = 20;

/** The keys of all objects begin with this. */
export const OBJECTS = objectPrefix(BUCKET);

function keyOf(place: number): string {
  const name = String(place).padStart(DIGITS, "0");
  return objectKey(BUCKET, `pictures/camera-${name.slice(0, 5)}/IMG_${name}${SUFFIX}`);
}

/** An object with one chunk, a checksum and a content type, in one of 256 segments. */
function entryOf(place: number, batch: number): IndexEntry {
  const hex = hash("sha512", `${place} ${batch}`);
  const number = (at: number, digits: number): number => parseInt(hex.slice(at, at + digits), 16);
  const name = hex.slice(0, 2).repeat(10);
  const segment = { name: `main-${name}`, id: `6f1d3c52-9a47-4be0-8c31-${name.slice(8)}` };
  const bytes = 1 + number(2, 5);
  const [offset, sum] = [4096 * number(7, 5), BigInt(`0x${hex.slice(12, 28)}`)];
  const value = OBJECT.encode({
    version: hex.slice(28, 44),
    sizeBytes: bytes,
    modifiedMs: 2 ** 40 + number(44, 8),
    etag: hex.slice(52, 84),
    checksum: { algorithm: "CRC32", type: "FULL_OBJECT", value: `${hex.slice(84, 89)}A==` },
    headers: [["content-type", "image/jpeg"]],
    content: {
      kind: "chunks",
      chunks: [{ segment, offset, storedBytes: bytes, bytes, hash: sum, encoding: 0 }],
    },
  });
  return { key: keyOf(place), value };
}

/** Before batch 1, every second place has an object. */
export class ObjectHistory {
  /** The number of the last batch. */
  batches = 0;
  readonly #places: number;
  /** The batches that have changed each place, in order. That of a removal is negated. */
  readonly #changes = new Map<number, number[]>();

  constructor(objects: number) {
    this.#places = 2 * objects;
  }

  /** Adds a batch that creates, overwrites and removes objects at random places. */
  nextBatch(): IndexEffect {
    const batch = (this.batches += 1);
    const change = (mark: number): number[] =>
      Array.from({ length: BATCH_CHANGES / 2 }, () => {
        const place = randomInt(this.#places);
        this.#changes.set(place, [...(this.#changes.get(place) ?? []), mark]);
        return place;
      });
    const set = change(batch).map((place) => entryOf(place, batch));
    return { set, remove: change(-batch).map(keyOf) };
  }

  /** Up to `limit` entries as they were after `batch`. `after` is the key of an object. */
  page(batch: number, after: string | undefined, limit: number): IndexEntry[] {
    const entries: IndexEntry[] = [];
    const first = Number(after?.slice(-DIGITS - SUFFIX.length, -SUFFIX.length) ?? -1) + 1;
    for (let place = first; place < this.#places && entries.length < limit; place += 1) {
      const last = this.#changes.get(place)?.findLast((mark) => Math.abs(mark) <= batch);
      if (last === undefined ? place % 2 === 0 : last > 0) entries.push(entryOf(place, last ?? 0));
    }
    return entries;
  }
}
