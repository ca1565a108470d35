// Keeps a range of the checkpoint readable as it was at one moment, while later checkpoints change
// it. The transaction that first changes a key also stores the key's previous state among the
// engine's own keys. Nothing is held in memory, and no read transaction stays open.
//
//   key    | reserved | "p" | key |
//   value  | the previous sealed value; empty if the key did not exist |
//
// These records never pass through the log, and are useless after a restart.
import {
  byteText,
  mergedPage,
  openSealed,
  sealValue,
  textBytes,
  type Layer,
  type MergedPage,
  type SealedWrite,
  type StoreRange,
  type TextRange,
} from "#workloads/core/grid/store/index.ts";

import { reservedKey } from "./checkpoint-meta.ts";
import { checkpointLayer } from "./checkpoint-layer.ts";
import { damagedValue } from "./damaged-value.ts";
import type { EngineBackend } from "./engine-parts.ts";

/** The keys of all preserved records. */
export const PRESERVED_KEYS: StoreRange = { start: reservedKey("p"), end: reservedKey("q") };

const PREFIX = byteText(PRESERVED_KEYS.start);
const PREFIX_END = byteText(PRESERVED_KEYS.end);
const ABSENT = new Uint8Array(0);

/**
 * Reads a range once, in ascending order, as the checkpoint held it at one moment. At that moment
 * the checkpoint must hold no preserved records, and from then on every transaction must include
 * what {@link preserve} returns for its keys.
 */
export class PreservedRange {
  readonly #backend: Pick<EngineBackend, "checkpoint" | "crc32">;
  readonly #current: Layer;
  /** The keys that have not been read. `read` advances it; undefined at the end. */
  #unread: TextRange | undefined;

  constructor(backend: Pick<EngineBackend, "checkpoint" | "crc32">, range: TextRange) {
    this.#backend = backend;
    this.#current = checkpointLayer(backend.checkpoint);
    this.#unread = range;
  }

  /** The record to write along with a change of this key; undefined if none is needed. */
  preserve(text: string): SealedWrite | undefined {
    const unread = this.#unread;
    if (unread === undefined || text < unread.start) return undefined;
    if (unread.end !== undefined && text >= unread.end) return undefined;
    const { checkpoint, crc32 } = this.#backend;
    const key = textBytes(PREFIX + text);
    if (checkpoint.get(key) !== undefined) return undefined;
    const value = checkpoint.get(textBytes(text)) ?? ABSENT;
    return { key, sealed: sealValue(crc32, { key, value, index: 0 }) };
  }

  /** The next items, which may be none; undefined at the end. Throws STORE_DAMAGED. */
  read(limit: number): MergedPage["items"] | undefined {
    if (this.#unread === undefined) return undefined;
    // Both layers are read in one turn, and therefore from the same transaction.
    const layers = [this.#preserved, this.#current];
    const { items, rest } = mergedPage(layers, this.#unread, { reverse: false, limit });
    this.#unread = rest;
    return items;
  }

  readonly #preserved: Layer = {
    page: ({ start, end }, options) => {
      const range = { start: PREFIX + start, end: end === undefined ? PREFIX_END : PREFIX + end };
      return this.#current.page(range, options).map((record) => {
        const key = record.key.subarray(PREFIX.length);
        const opened = record.sealed && openSealed(this.#backend.crc32, record.key, record.sealed);
        if (opened === undefined) throw damagedValue(key);
        const sealed = opened.value.byteLength === 0 ? undefined : opened.value;
        return { text: record.text.slice(PREFIX.length), key, sealed };
      });
    },
  };
}
