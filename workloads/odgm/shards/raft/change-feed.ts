// The recent batches of a private collection's object, as one replica has applied them. They are
// kept only in memory. A position in the feed is derived from the stored state, so all replicas
// agree on it, also after a restart. Its digest tells apart two states of the same version, which
// arise when members are started from older copies of their volumes.
import { assert, type Hasher } from "#api/base/index.ts";
import type { Entry, ObjectWrite } from "#workloads/core/grid/store/index.ts";
import { compareBytes, firstObject } from "#workloads/core/grid/store/index.ts";
import { WireWriter } from "#workloads/core/net/protobuf/index.ts";

import type { GroupReader } from "../../raft/group.ts";
import { stateRanges } from "../../raft/keys.ts";
import { StateDigest } from "../../raft/state-digest.ts";
import { objectReader } from "../objects.ts";

/** The memory that a kept batch takes in addition to its encoding. */
const BATCH_OVERHEAD_BYTES = 384;
/** See `max_bytes` of oaas.ReadChangesRequest. */
const ITEM_BYTES = 32;

/** The version of the object, and the digest of all objects of its partition. */
export interface FeedPosition {
  readonly version: number;
  readonly digest: bigint;
}

/** Consecutive batches, each an encoded oaas.AppliedBatch, and the position after them. */
export interface FeedPage {
  readonly batches: readonly Uint8Array[];
  readonly through: FeedPosition;
  readonly more: boolean;
}

interface KeptBatch {
  readonly before: FeedPosition;
  readonly after: FeedPosition;
  readonly encoded: Uint8Array;
  /** What the batch counts towards the limit of a page. */
  readonly pageBytes: number;
}

/** The feed of one replica. It follows the object that was written last, which never expires. */
export class ChangeFeed {
  readonly #bytesMax: number;
  readonly #hasher: Hasher;
  readonly #writer = new WireWriter();
  /** An unbroken chain that ends at the applied state, by the version before each batch. */
  readonly #batches = new Map<number, KeptBatch>();
  /** The start of the chain; undefined if it is empty. */
  #oldest: KeptBatch | undefined;
  #bytes = 0;
  /** The followed object and its position. Set by `record`, and unset by `reset`. */
  #followed: { readonly id: string; readonly head: FeedPosition } | undefined;

  /** `hasher` is that of the state's digest. */
  constructor(bytesMax: number, hasher: Hasher) {
    this.#hasher = hasher;
    this.#bytesMax = bytesMax;
  }

  /** Forgets all batches. Must be called whenever objects change outside of {@link record}. */
  reset(): void {
    this.#batches.clear();
    this.#oldest = undefined;
    this.#followed = undefined;
    this.#bytes = 0;
  }

  /** Calls `store`, which stores the changes of the write, and keeps a copy of the write. */
  record(write: ObjectWrite, state: GroupReader, store: () => void): void {
    const { id } = write;
    if (id !== this.#followed?.id) this.reset();
    const before = this.head(id, state);
    const bookkeeping = before.digest ^ digestOf(state);
    store();
    const record = objectReader(state).record(id);
    const after = { version: record?.version ?? 0, digest: digestOf(state) ^ bookkeeping };
    if (write.kind === "delete" || after.version <= before.version) {
      this.reset();
      return;
    }
    const writer = this.#writer.reset();
    for (const entry of write.sets) writer.message(1, writeEntry, entry);
    for (const key of write.deletes) writer.text(2, key);
    const encoded = new Uint8Array(writer.finish());
    const pageBytes = encoded.byteLength + ITEM_BYTES * (write.sets.length + write.deletes.length);
    this.#followed = { id, head: after };
    this.#keep({ before, after, encoded, pageBytes });
  }

  /** The position of the applied state. Throws STORE_DAMAGED. */
  head(id: string, state: GroupReader): FeedPosition {
    if (id === this.#followed?.id) return this.#followed.head;
    const version = objectReader(state).record(id)?.version ?? 0;
    return { version, digest: objectsDigestOf(state, this.#hasher) };
  }

  /**
   * The batches after a position, within `bytesMax` unless the first alone is larger. Undefined if
   * the feed does not have them. Throws STORE_DAMAGED.
   */
  read(
    id: string,
    state: GroupReader,
    after: FeedPosition,
    bytesMax: number,
  ): FeedPage | undefined {
    let next = id === this.#followed?.id ? this.#batches.get(after.version) : undefined;
    let through = next?.before ?? this.head(id, state);
    if (through.version !== after.version || through.digest !== after.digest) return undefined;
    const batches: Uint8Array[] = [];
    for (let bytes = 0; next !== undefined; next = this.#batches.get(through.version)) {
      bytes += next.pageBytes;
      if (bytes > bytesMax && batches.length > 0) break;
      batches.push(next.encoded);
      through = next.after;
    }
    return { batches, through, more: next !== undefined };
  }

  #keep(batch: KeptBatch): void {
    this.#batches.set(batch.before.version, batch);
    this.#bytes += batch.encoded.byteLength + BATCH_OVERHEAD_BYTES;
    let oldest: KeptBatch | undefined = this.#oldest ?? batch;
    while (oldest !== undefined && this.#bytes > this.#bytesMax) {
      this.#batches.delete(oldest.before.version);
      this.#bytes -= oldest.encoded.byteLength + BATCH_OVERHEAD_BYTES;
      oldest = this.#batches.get(oldest.after.version);
    }
    this.#oldest = oldest;
  }
}

function writeEntry(writer: WireWriter, { key, value }: Entry): void {
  writer.text(1, key).bytes(2, value);
}

function digestOf({ digest }: GroupReader): bigint {
  assert(digest !== undefined, "the feed reads the state of a replica");
  return digest;
}

/** Leaves out the bookkeeping records, because sessions also change when no object does. */
function objectsDigestOf(state: GroupReader, hasher: Hasher): bigint {
  const sum = new StateDigest(hasher, { bytes: 0, digest: digestOf(state) });
  const [beforeLog, afterLog] = stateRanges(state.number);
  const rest = { start: afterLog.start, end: firstObject(state.number, "") };
  for (const { key, value } of [...state.scan(beforeLog), ...state.scan(rest)]) {
    // The first record holds the digest, and is not part of it.
    if (compareBytes(key, beforeLog.start) !== 0) sum.remove(key, value);
  }
  return sum.digest;
}
