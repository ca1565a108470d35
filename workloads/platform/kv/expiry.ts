// Expiry of values. Reads hide expired values, and the sweep removes them from the disk. The sweep
// finds them through an index in the reserved key range. An index record is written with its value
// and may outlive it: it is removed when it is due, even if the key has changed since.
//
//   | reserved | "t" | u64 expiry, big-endian | key |
import type { LayerItem, StoreWrite, TextRange } from "#workloads/core/grid/store/index.ts";
import { byteText } from "#workloads/core/grid/store/index.ts";

import { reservedKey } from "./checkpoint-meta.ts";

const EMPTY = new Uint8Array(0);
const INDEX_HEAD = reservedKey("t");
/** Index records examined per turn of the event loop. */
const PAGE = 200;

/** Returns the writes together with an index record for each value that expires. */
export function expiryRecords(writes: readonly StoreWrite[]): readonly StoreWrite[] {
  if (writes.every(({ expiresAtMs }) => expiresAtMs === undefined)) return writes;
  const records = writes.flatMap(({ key, value, expiresAtMs }) => {
    if (expiresAtMs === undefined || value === undefined) return [];
    return [{ key: indexKey(expiresAtMs, key), value: EMPTY, index: 0 }];
  });
  return [...writes, ...records];
}

/** The sweep's read access to the engine. */
export interface SweepView {
  readonly nowMs: number;
  /** The expiry time of the key's current value; undefined if it is absent or never expires. */
  readonly expiryOf: (key: Uint8Array) => number | undefined;
  /** Whether a write of the key is accepted but not yet readable. */
  readonly isPending: (key: Uint8Array) => boolean;
  readonly page: (rest: TextRange, limit: number) => readonly LayerItem[];
}

/** Removes the expired values and returns their number. */
export async function sweepExpired(
  engine: {
    readonly commitReserved: (
      writes: readonly StoreWrite[],
      options: { readonly sync: boolean },
    ) => Promise<void>;
  },
  view: SweepView,
): Promise<number> {
  const end = byteText(indexKey(view.nowMs + 1, EMPTY));
  let start = byteText(INDEX_HEAD);
  let swept = 0;
  for (;;) {
    const items = view.page({ start, end }, PAGE);
    const last = items.at(-1);
    if (last === undefined) return swept;
    const due = items.filter(({ key }) => !view.isPending(keyIn(key)));
    const gone = due.map(({ key }) => keyIn(key)).filter((key) => isOver(view, key));
    swept += new Set(gone.map(byteText)).size;
    const writes = [...due.map(({ key }) => key), ...gone].map((key) => {
      return { key, value: undefined, index: 0 };
    });
    // No sync is needed: values that reappear after a crash are swept again.
    await engine.commitReserved(writes, { sync: false });
    start = `${last.text}\u0000`;
  }
}

function isOver(view: SweepView, key: Uint8Array): boolean {
  const expiresAtMs = view.expiryOf(key);
  return expiresAtMs !== undefined && expiresAtMs <= view.nowMs;
}

function indexKey(expiresAtMs: number, key: Uint8Array): Uint8Array {
  const time = Buffer.alloc(8);
  time.writeBigUInt64BE(BigInt(expiresAtMs));
  return reservedKey("t", time, key);
}

function keyIn(indexed: Uint8Array): Uint8Array {
  return indexed.subarray(INDEX_HEAD.byteLength + 8);
}
