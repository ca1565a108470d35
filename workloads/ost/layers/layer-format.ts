// The file of a layer, `layers/<object id>.<layer id>`. Groups lie where they do in an object file.
//
//   0            header, 4 KiB: one line of sealed JSON within the first sector, then zeros
//   4096         group 0: index page 4 KiB, then 2 MiB of data; and so on (../disk/layout.ts)
//   fileBytes    group bitmap, padded to 4 KiB: sectors of 504 bytes of bits and their XXH3
//   last 4 KiB   the header again
//
// An index page has 512 entries u64, little-endian: the XXH3 of the block, or the header's `absent`
// value if the layer does not hold the block. A block of zeros takes no space. A page counts only
// if the bit of its group is set. Damage therefore never looks like an absent block.
import type { ChainLayer } from "#workloads/core/rawstor/ost/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import { fileBytes, groupCount, HEADER_BYTES } from "../disk/layout.ts";
import { decodeSealed, encodeSealed } from "../volumes/sealed.ts";

/** The unit that a disk writes atomically. */
export const SECTOR_BYTES = 512;
const BITS_BYTES = SECTOR_BYTES - 8;
const SECTOR_GROUPS = BITS_BYTES * 8;

/** The fields of a layer's header. */
export interface LayerHeader extends ChainLayer {
  /**
   * Orders layers with the same sequence: the layer that was created later has the higher serial.
   */
  readonly serial: number;
  /** The index entry of an absent block, as hex. It is random, so that no client can forge it. */
  readonly absent: string;
  /** The disk space that the file may grow to without asking for more. */
  readonly reservedBytes: number;
  /**
   * The time at which the layer was set back to `filling`, in RFC 3339 format. It has no meaning in
   * other states.
   */
  readonly refusedSince?: string;
}

/** Encodes the first sector of a layer's header. */
export function encodeLayerHeader(header: LayerHeader): Buffer {
  const sector = Buffer.alloc(SECTOR_BYTES);
  sector.set(encodeSealed({ ...header }));
  return sector;
}

/** Decodes a layer's header; undefined if the sector is damaged. */
export function decodeLayerHeader(sector: Buffer): LayerHeader | undefined {
  // The checksum shows that these are the fields of `encodeLayerHeader`.
  return decodeSealed(sector.subarray(0, sector.indexOf(0))) as LayerHeader | undefined;
}

/** Returns the positions of the group bitmap and of the second header, which follows it. */
export function trailerOf(sizeBytes: number): {
  readonly bitmapAt: number;
  readonly bitmapBytes: number;
  readonly headerAt: number;
} {
  const bitmapAt = fileBytes(sizeBytes);
  const bitmapBytes = Math.ceil(groupCount(sizeBytes) / SECTOR_GROUPS) * SECTOR_BYTES;
  const headerAt = bitmapAt + Math.ceil(bitmapBytes / HEADER_BYTES) * HEADER_BYTES;
  return { bitmapAt, bitmapBytes, headerAt };
}

/** A page of the bitmap, and its place within the bitmap. */
export interface BitmapPage {
  readonly at: number;
  readonly bytes: Buffer;
}

/** Which groups of a layer have an index page. */
export class GroupBitmap {
  readonly #bytes: Buffer;
  /** The places of sectors that have changed since `takeChanges`. */
  readonly #changed = new Set<number>();
  /**
   * Whether a stored sector of the bitmap was damaged. Its bits are then all set, so that a read
   * consults the index pages of those groups instead of taking them for empty.
   */
  readonly wasDamaged: boolean = false;

  /** Adopts the stored bytes, or creates an empty bitmap of this many bytes. */
  constructor(stored: Buffer | number) {
    this.#bytes = typeof stored === "number" ? Buffer.alloc(stored) : stored;
    for (let at = 0; at < this.#bytes.byteLength; at += SECTOR_BYTES) {
      const bits = this.#bytes.subarray(at, at + BITS_BYTES);
      if (xxh3(bits) === this.#bytes.readBigUInt64LE(at + BITS_BYTES)) continue;
      this.#changed.add(at);
      if (typeof stored === "number") continue;
      bits.fill(0xff);
      this.wasDamaged = true;
    }
  }

  has(group: number): boolean {
    return ((this.#bytes[byteOf(group)] ?? 0) & (1 << (group & 7))) !== 0;
  }

  set(group: number, hasPage: boolean): void {
    const at = byteOf(group);
    const [before, bit] = [this.#bytes[at] ?? 0, 1 << (group & 7)];
    this.#bytes[at] = hasPage ? before | bit : before & ~bit;
    this.#changed.add(at - (at % SECTOR_BYTES));
  }

  /** Returns copies of all pages, and marks them all as unchanged. */
  takeAll(): readonly BitmapPage[] {
    for (let at = 0; at < this.#bytes.byteLength; at += SECTOR_BYTES) this.#changed.add(at);
    return this.takeChanges();
  }

  /**
   * Returns copies of the pages that have changed since the last call. Writing whole pages replaces
   * bad sectors.
   */
  takeChanges(): readonly BitmapPage[] {
    const places = new Set([...this.#changed].map((at) => at - (at % HEADER_BYTES)));
    this.#changed.clear();
    return [...places].map((at) => {
      const bytes = Buffer.alloc(HEADER_BYTES);
      const usedBytes = this.#bytes.copy(bytes, 0, at, at + HEADER_BYTES);
      for (let from = 0; from < usedBytes; from += SECTOR_BYTES) {
        bytes.writeBigUInt64LE(xxh3(bytes.subarray(from, from + BITS_BYTES)), from + BITS_BYTES);
      }
      return { at, bytes };
    });
  }
}

function byteOf(group: number): number {
  return Math.floor(group / SECTOR_GROUPS) * SECTOR_BYTES + ((group % SECTOR_GROUPS) >> 3);
}
