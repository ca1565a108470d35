// Splits a byte stream into Zenoh batches, regardless of chunk boundaries, and reassembles
// fragmented messages that are larger than a batch.
import { BATCH_BYTES_MAX, type ReadTransport } from "./transport.ts";

const LENGTH_BYTES = 2;
const NONE = new Uint8Array(0);

/** Splits a byte stream into batches. It buffers less than one batch. */
export class BatchCutter {
  #rest: Uint8Array = NONE;

  /** Returns the batches that this chunk completes. They may be views of the chunk. */
  push(chunk: Uint8Array): readonly Uint8Array[] {
    const bytes = join([this.#rest, chunk]);
    const batches: Uint8Array[] = [];
    let at = 0;
    while (at + LENGTH_BYTES <= bytes.byteLength) {
      const start = at + LENGTH_BYTES;
      const end = start + (bytes[at] ?? 0) + ((bytes[at + 1] ?? 0) << 8);
      if (end > bytes.byteLength) break;
      batches.push(bytes.subarray(start, end));
      at = end;
    }
    this.#rest = bytes.subarray(at);
    return batches;
  }
}

/** Prefixes a batch with its length, as it is sent on a stream. */
export function withLength(batch: Uint8Array): Uint8Array {
  const length = batch.byteLength;
  const bytes = new Uint8Array(LENGTH_BYTES + Math.min(length, BATCH_BYTES_MAX));
  bytes[0] = length & 0xff;
  bytes[1] = length >> 8;
  bytes.set(batch, LENGTH_BYTES);
  return bytes;
}

type Fragment = Extract<ReadTransport, { kind: "fragment" }>;

/**
 * The result of adding a fragment: a whole message, an incomplete one, or one that is too large.
 */
export type Assembled =
  | { readonly kind: "whole"; readonly bytes: Uint8Array }
  | { readonly kind: "part" }
  | { readonly kind: "too-large" };

const PART = { kind: "part" } as const;

/** Reassembles the fragmented messages of one channel. It never buffers more than its limit. */
export class Assembly {
  readonly #bytesMax: number;
  readonly #isMarked: boolean;
  #parts: Uint8Array[] = [];
  #bytes = 0;
  /** Number of the fragment that comes next; undefined between messages. */
  #next: number | undefined;
  /** True while the remaining fragments of an oversized message are being skipped. */
  #isSkipping = false;

  /** `isMarked` is true if the peer marks the first fragment of each message. */
  constructor(bytesMax: number, isMarked: boolean) {
    this.#bytesMax = bytesMax;
    this.#isMarked = isMarked;
  }

  /**
   * Adds a fragment. `next` is the sequence number that follows this fragment's. A fragment whose
   * predecessors are missing is skipped.
   */
  push(fragment: Fragment, next: number): Assembled {
    const { sequence, isFirst, isDropped, hasMore, payload } = fragment;
    const begins = isFirst || (!this.#isMarked && this.#next === undefined);
    if (begins) this.#clear();
    if (isDropped || (!begins && this.#next !== sequence)) {
      this.#clear();
      return PART;
    }
    this.#next = next;
    if (!this.#isSkipping && this.#bytes + payload.byteLength > this.#bytesMax) {
      this.#parts = [];
      this.#isSkipping = hasMore;
      if (!hasMore) this.#clear();
      return { kind: "too-large" };
    }
    if (!this.#isSkipping) this.#parts.push(payload);
    this.#bytes += payload.byteLength;
    if (hasMore) return PART;
    const whole = this.#isSkipping ? PART : { kind: "whole" as const, bytes: join(this.#parts) };
    this.#clear();
    return whole;
  }

  #clear(): void {
    this.#parts = [];
    this.#bytes = 0;
    this.#next = undefined;
    this.#isSkipping = false;
  }
}

function join(parts: readonly Uint8Array[]): Uint8Array {
  const filled = parts.filter(({ byteLength }) => byteLength > 0);
  const [first = NONE] = filled;
  if (filled.length <= 1) return first;
  const bytes = new Uint8Array(filled.reduce((sum, { byteLength }) => sum + byteLength, 0));
  let at = 0;
  for (const part of filled) {
    bytes.set(part, at);
    at += part.byteLength;
  }
  return bytes;
}
