// Packs the records that a copy has read into parts, each of which fits into one command.
import { parseKey, RECORD_KIND } from "#workloads/core/grid/store/index.ts";

import type { PartChange } from "./commands.ts";

/** The target size of a part, chosen to fit into a Raft log entry of 96 KiB. */
const PART_BYTES = 64 * 1024;
/** A larger value is split into pieces of this size, because a Raft command is limited to 1 MiB. */
const PIECE_BYTES = 512 * 1024;

/** Collects the changes of one step and groups them into parts. */
export class PartBuilder {
  readonly parts: PartChange[][] = [];
  private totalBytes = 0;
  private bytes = 0;

  get isFull(): boolean {
    return this.totalBytes >= PART_BYTES;
  }

  wipe(id: string): void {
    this.add({ kind: "wipe", id }, id.length);
  }

  /**
   * Adds a record of an object. The object's first record is preceded by a wipe, which removes
   * anything that an earlier attempt left at the target.
   */
  record(id: string, key: Uint8Array, value: Uint8Array): void {
    if (parseKey(key).kind === RECORD_KIND.object) this.wipe(id);
    this.put(key, value);
  }

  /** Adds the record of an object whose entries stay at the target. */
  replace(key: Uint8Array, value: Uint8Array): void {
    this.add({ kind: "replace", key: key.subarray(4), value }, key.byteLength + value.byteLength);
  }

  putOrRemove(key: Uint8Array, value: Uint8Array | undefined): void {
    if (value === undefined) this.add({ kind: "remove", key: key.subarray(4) }, key.byteLength);
    else this.put(key, value);
  }

  put(key: Uint8Array, value: Uint8Array): void {
    const rest = key.subarray(4);
    const piece = (at: number): Uint8Array => value.subarray(at, at + PIECE_BYTES);
    this.add({ kind: "put", key: rest, value: piece(0) }, rest.byteLength + piece(0).byteLength);
    for (let at = PIECE_BYTES; at < value.byteLength; at += PIECE_BYTES) {
      this.add({ kind: "append", key: rest, value: piece(at) }, piece(at).byteLength);
    }
  }

  private add(change: PartChange, bytes: number): void {
    const list = this.parts.at(-1);
    if (list === undefined || this.bytes + bytes > PIECE_BYTES) {
      this.parts.push([change]);
      this.bytes = bytes;
    } else {
      list.push(change);
      this.bytes += bytes;
    }
    this.totalBytes += bytes;
  }
}
