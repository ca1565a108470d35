import { CHECKSUM_BLOCK_BYTES } from "#workloads/core/rawstor/ost/index.ts";

import { RawstorError } from "../errors.ts";
import { CopyError } from "./copy-link.ts";
import type { Piece } from "./equalize.ts";
import type { Membership } from "./membership.ts";
import { salvage, writeSink } from "./salvage.ts";
import type { VolumeIo } from "./volume-io.ts";

/** The interval at which each target is asked for its list of damaged blocks. */
const POLL_INTERVAL_MS = 60_000;

/** The dependencies of {@link BlockRepair}. */
export interface BlockRepairParts {
  readonly membership: Membership;
  readonly io: VolumeIo;
  readonly onWritten: (range: Piece) => void;
  /** Reports a replica that failed during a repair, so that it is left out of the map. */
  readonly onFailed: (target: string, cause: CopyError) => void;
}

/**
 * Repairs unreadable blocks and checksum errors by rewriting the blocks from another replica.
 * The damage is found either by a request or by a target's scrub, whose results this class polls.
 */
export class BlockRepair {
  readonly #parts: BlockRepairParts;
  /**
   * For each target, when to poll it next and at which block number its damage list continues.
   * `step` updates the entry after each poll; a target without an entry is due at once.
   */
  readonly #nextPoll = new Map<string, { readonly atMs: number; readonly block: number }>();

  constructor(parts: BlockRepairParts) {
    this.#parts = parts;
  }

  /** Whether every current replica was polled recently and its repairable blocks were rewritten. */
  get isDone(): boolean {
    return this.#dueTarget() === undefined;
  }

  /** Polls one target for damaged blocks and repairs them. Returns false if no poll was due. */
  async step(): Promise<boolean> {
    const target = this.#dueTarget();
    if (target === undefined) return false;
    const next = await this.#repairPage(target, this.#nextPoll.get(target)?.block ?? 0);
    const nowMs = this.#parts.membership.options.time.nowMs();
    const paused = { atMs: nowMs + POLL_INTERVAL_MS, block: 0 };
    this.#nextPoll.set(target, typeof next === "number" ? { atMs: nowMs, block: next } : paused);
    return true;
  }

  /**
   * Repairs all blocks that the other current replicas list as damaged, while `leaving` can still
   * be a source. Throws RawstorError if a replica that stays fails or has no room.
   */
  async repairOthers(leaving: string): Promise<void> {
    for (const target of this.#currentTargets().filter((one) => one !== leaving)) {
      let next = await this.#repairPage(target, 0);
      while (typeof next === "number") next = await this.#repairPage(target, next);
      if (next === "failed" && !this.#parts.membership.isRetiring(target)) {
        const message = `${leaving} is kept until the damaged blocks of ${target} are repaired`;
        throw new RawstorError("RAWSTOR_UNREACHABLE", message);
      }
    }
  }

  /**
   * Rewrites the blocks of a range on `targets` from another current replica. Returns false if a
   * replica is unavailable or the range cannot be locked. A block that is damaged on every source
   * is skipped, so that it does not hold up the repair of later blocks.
   */
  async repair(targets: readonly string[], offset: number, lengthBytes: number): Promise<boolean> {
    const { membership, io, onWritten } = this.#parts;
    const from = Math.floor(offset / CHECKSUM_BLOCK_BYTES) * CHECKSUM_BLOCK_BYTES;
    const end = Math.ceil((offset + lengthBytes) / CHECKSUM_BLOCK_BYTES) * CHECKSUM_BLOCK_BYTES;
    const range = { offset: from, lengthBytes: Math.min(membership.spec.sizeBytes, end) - from };
    const isDone = await this.#catchFailure(async () => {
      const release = await io.lock(range.offset, range.lengthBytes);
      try {
        const current = this.#currentTargets().flatMap((one) => membership.links.get(one) ?? []);
        const damaged = current.filter(({ target }) => targets.includes(target));
        const sources = current.filter((link) => !damaged.includes(link));
        for (const run of await salvage(sources, range)) {
          if (run.data === undefined) continue;
          onWritten(run);
          for (const link of damaged) await writeSink(link).write(run.offset, run.data);
        }
        return true;
      } finally {
        release();
      }
    });
    return isDone ?? false;
  }

  /** Repairs one page of a target's list from block `first` on. Returns where the next begins. */
  async #repairPage(target: string, first: number): Promise<number | "done" | "failed"> {
    const { membership } = this.#parts;
    const link = membership.links.get(target);
    const blocks = await this.#catchFailure(() => link?.run((one) => one.damagedBlocks(first)));
    if (blocks === undefined) return "failed";
    for (const block of blocks) {
      const offset = block * CHECKSUM_BLOCK_BYTES;
      if (membership.isClosing) return "failed";
      if (!(await this.repair([target], offset, CHECKSUM_BLOCK_BYTES))) return "failed";
    }
    const last = blocks.at(-1);
    return last === undefined ? "done" : last + 1;
  }

  #currentTargets(): readonly string[] {
    const { members } = this.#parts.membership.members;
    return members.flatMap(({ target, state }) => (state === "Current" ? [target] : []));
  }

  /**
   * The next target to poll for damaged blocks. Undefined while the volume has only one current
   * replica, because there is then no other replica to repair from.
   */
  #dueTarget(): string | undefined {
    const nowMs = this.#parts.membership.options.time.nowMs();
    const current = this.#currentTargets();
    if (current.length < 2) return undefined;
    return current.find((target) => (this.#nextPoll.get(target)?.atMs ?? -Infinity) <= nowMs);
  }

  /**
   * Runs a repair operation and returns undefined if it fails. The target keeps listing the damaged
   * blocks, so the next poll retries them.
   */
  async #catchFailure<T>(run: () => Promise<T> | undefined): Promise<T | undefined> {
    try {
      return await run();
    } catch (cause: unknown) {
      if (!(cause instanceof CopyError || cause instanceof RawstorError)) throw cause;
      // A replica without room for the repair has missed no write, so it stays.
      if (cause instanceof CopyError && cause.failure !== "full") {
        this.#parts.onFailed(cause.target, cause);
      }
      return undefined;
    }
  }
}
