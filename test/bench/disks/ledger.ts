// Remembers every write. A block names its own number and version, so a reader can tell which write
// it sees and whether that one is recent enough.

/** The size of every write. */
export const BLOCK_BYTES = 4096;

/** Writes the content of a version to a block. */
export type WriteBlock = (block: number, version: number) => Promise<void>;

/** The versions that a volume or a snapshot may hold. */
export interface Expected {
  /** The oldest acceptable version of each block. A block without an entry may have version 0. */
  readonly oldest: ReadonlyMap<number, number>;
  readonly newest: number;
}

/** Version 0 is a block that was never written. */
export function contentOf(block: number, version: number): Buffer {
  if (version === 0) return Buffer.alloc(BLOCK_BYTES);
  const label = Buffer.alloc(8);
  label.writeUInt32LE(version, 0);
  label.writeUInt32LE(block, 4);
  return Buffer.alloc(BLOCK_BYTES, label);
}

/** The version that `bytes` hold, or undefined if they are outdated, too new or damaged. */
export function acceptedVersionOf(
  block: number,
  bytes: Uint8Array,
  expected: Expected,
): number | undefined {
  if (bytes.byteLength !== BLOCK_BYTES) return undefined;
  const version = new DataView(bytes.buffer, bytes.byteOffset).getUint32(0, true);
  const isInRange = version >= (expected.oldest.get(block) ?? 0) && version <= expected.newest;
  return isInRange && contentOf(block, version).equals(bytes) ? version : undefined;
}

/** The record of all writes. One counter numbers the versions of all blocks. */
export class Ledger {
  /** The last acknowledged version of each block. */
  readonly acknowledged = new Map<number, number>();
  /** The blocks of writes that are in flight or have failed. They get no further write. */
  readonly unsettled = new Set<number>();
  lastVersion = 0;

  /** The range of versions that the volume may hold now. */
  get expected(): Expected {
    return { oldest: this.acknowledged, newest: this.lastVersion };
  }

  async write(write: WriteBlock, block: number): Promise<void> {
    const version = (this.lastVersion += 1);
    this.unsettled.add(block);
    await write(block, version);
    this.acknowledged.set(block, version);
    this.unsettled.delete(block);
  }
}
