import { CHECKSUM_BLOCK_BYTES } from "#workloads/core/rawstor/ost/index.ts";

import { RawstorError } from "../errors.ts";
import { CopyError } from "./copy-link.ts";
import type { Piece } from "./equalize.ts";
import { readAny } from "./equalize.ts";
import type { Membership } from "./membership.ts";
import type { VolumeIo } from "./volume-io.ts";

/** Each target is asked for its damaged blocks so often. */
const ASK_MS = 60_000;

/** What mending works on. */
export interface MendingParts {
  readonly membership: Membership;
  readonly io: VolumeIo;
  readonly onWritten: (range: Piece) => void;
  /** As when a request fails there. */
  readonly onFailed: (target: string, cause: CopyError) => void;
}

/**
 * Rewrites damaged blocks of a copy from another copy: those that a read has met, and those that
 * the scrub of a target has found.
 */
export class Mending {
  readonly #parts: MendingParts;
  /** By target: when to ask it next, and from which block on. */
  readonly #next = new Map<string, { readonly atMs: number; readonly block: number }>();

  constructor(parts: MendingParts) {
    this.#parts = parts;
  }

  /** Whether every current copy was asked lately, and its damage mended where that is possible. */
  get isDone(): boolean {
    return this.#due() === undefined;
  }

  /** Mends one list of one target; false if no target was due. */
  async step(): Promise<boolean> {
    const { membership } = this.#parts;
    const target = this.#due();
    if (target === undefined) return false;
    const first = this.#next.get(target)?.block ?? 0;
    const link = membership.links.get(target);
    const blocks = (await this.#try(() => link?.run((one) => one.damagedBlocks(first)))) ?? [];
    let last: number | undefined;
    // Block by block: another copy may be damaged in the next one.
    for (const block of blocks) {
      const goesOn =
        !membership.isClosing &&
        (await this.mend([target], block * CHECKSUM_BLOCK_BYTES, CHECKSUM_BLOCK_BYTES));
      last = goesOn ? block : undefined;
      if (!goesOn) break;
    }
    const atMs = membership.options.time.nowMs() + (last === undefined ? ASK_MS : 0);
    this.#next.set(target, { atMs, block: last === undefined ? 0 : last + 1 });
    return true;
  }

  /**
   * Writes the blocks of the range to the targets again, if another copy has them. False if a copy
   * is unavailable or the range cannot be locked.
   */
  async mend(targets: readonly string[], offset: number, lengthBytes: number): Promise<boolean> {
    const { membership, io, onWritten } = this.#parts;
    const from = Math.floor(offset / CHECKSUM_BLOCK_BYTES) * CHECKSUM_BLOCK_BYTES;
    const end = Math.ceil((offset + lengthBytes) / CHECKSUM_BLOCK_BYTES) * CHECKSUM_BLOCK_BYTES;
    const range = { offset: from, lengthBytes: Math.min(membership.spec.sizeBytes, end) - from };
    const isDone = await this.#try(async () => {
      const release = await io.lock(range.offset, range.lengthBytes);
      try {
        const others = this.#current().filter((target) => !targets.includes(target));
        const sources = others.flatMap((target) => membership.links.get(target) ?? []);
        if (sources.length === 0) return false;
        const { data } = await readAny(sources, range);
        for (const target of targets) {
          await membership.links.get(target)?.change((object) => object.write(from, data));
        }
        onWritten(range);
        return true;
      } catch (cause: unknown) {
        if (cause instanceof CopyError && cause.failure === "damaged") return true;
        throw cause;
      } finally {
        release();
      }
    });
    return isDone ?? false;
  }

  #current(): readonly string[] {
    const { members } = this.#parts.membership.members;
    return members.flatMap(({ target, state }) => (state === "Current" ? [target] : []));
  }

  /** A single copy has no source for a repair. */
  #due(): string | undefined {
    const nowMs = this.#parts.membership.options.time.nowMs();
    const current = this.#current();
    if (current.length < 2) return undefined;
    return current.find((target) => (this.#next.get(target)?.atMs ?? -Infinity) <= nowMs);
  }

  /** Undefined if it fails. The target still lists the damage then, for the next round. */
  async #try<T>(run: () => Promise<T> | undefined): Promise<T | undefined> {
    try {
      return await run();
    } catch (cause: unknown) {
      if (cause instanceof CopyError) this.#parts.onFailed(cause.target, cause);
      else if (!(cause instanceof RawstorError)) throw cause;
      return undefined;
    }
  }
}
