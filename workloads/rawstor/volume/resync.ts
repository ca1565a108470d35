// The part of a takeover that runs while the volume already serves. The current replicas all have
// every acknowledged write, but may differ where a write of the previous client was interrupted.
// Either content is valid there, as long as no reader has seen it. So a pending region is made
// identical before it is read, and all of them before a snapshot is cut or a replica is rebuilt.
// Writes need not wait, because they go to all replicas.
import { RawstorError } from "../errors.ts";
import { CopyError } from "./copy-link.ts";
import { equalize } from "./equalize.ts";
import { allEnded } from "./layer-link.ts";
import type { Membership } from "./membership.ts";
import { pause } from "./ports.ts";
import { rangesOf, regionAt, type RegionSet } from "./region-set.ts";
import type { VolumeIo } from "./volume-io.ts";

/** The number of regions that are resynced at a time in the background. */
const BATCH_REGIONS = 16;
const RETRY_MS = 250;

/** The dependencies of {@link Resync}. */
export interface ResyncParts {
  readonly membership: Membership;
  readonly io: VolumeIo;
  /** The regions in which the current replicas may differ. The resync deletes them one by one. */
  readonly pending: RegionSet;
  /** Reports a replica that failed in the background. One that is only slow stays in the map. */
  readonly onFailed: (target: string, cause: CopyError) => void;
  /** Reports a replica that failed while a read waited for it, so that it is left out. */
  readonly onReadFailed: (target: string, cause: CopyError) => void;
}

/** Methods throw RawstorError if the volume is fenced or closed, or if a lock times out. */
export class Resync {
  readonly #parts: ResyncParts;
  /** The running attempt for each region. `#attempt` adds an entry and deletes it at its end. */
  readonly #attempts = new Map<number, Promise<CopyError | undefined>>();
  /** Where the background work continues; replaced when it reaches the end. */
  #cursor: Generator<number, void>;

  constructor(parts: ResyncParts) {
    this.#parts = parts;
    this.#cursor = parts.pending[Symbol.iterator]();
  }

  /** Whether the current replicas are identical. Once true, it stays true. */
  get isDone(): boolean {
    return this.#parts.pending.size === 0;
  }

  isPending(region: number): boolean {
    return this.#parts.pending.has(region);
  }

  /** Resyncs the next few regions. Returns false if a replica failed. */
  async step(): Promise<boolean> {
    const { membership, pending, onFailed } = this.#parts;
    if (membership.currentLinks.length < 2) for (const region of pending) pending.delete(region);
    const batch: number[] = [];
    for (let next = this.#cursor.next(); next.done !== true; next = this.#cursor.next()) {
      if (batch.push(next.value) === BATCH_REGIONS) break;
    }
    if (batch.length < BATCH_REGIONS) this.#cursor = pending[Symbol.iterator]();
    const results = await allEnded(batch.map((region) => this.#attempt(region, onFailed)));
    return results.every(Boolean);
  }

  /** Resyncs all remaining regions. */
  async finish(): Promise<void> {
    while (!this.isDone) {
      if (this.#parts.membership.isClosing || !(await this.step())) {
        throw new RawstorError("RAWSTOR_UNREACHABLE", "the copies cannot be made equal now");
      }
    }
  }

  /** Resyncs the regions of a range, so that it may be read from any current replica. */
  async resolve(offset: number, lengthBytes: number, timeoutMs: number): Promise<void> {
    const { time } = this.#parts.membership.options;
    const deadlineAtMs = time.nowMs() + timeoutMs;
    const last = regionAt(offset + lengthBytes - 1);
    for (let region = regionAt(offset); region <= last; region += 1) {
      while (this.isPending(region)) await this.#attemptUntil(region, deadlineAtMs);
    }
  }

  /** Waits for one attempt, and for a pause if it fails. Only `deadlineAtMs` causes a timeout. */
  async #attemptUntil(region: number, deadlineAtMs: number): Promise<void> {
    const { time } = this.#parts.membership.options;
    if (time.nowMs() >= deadlineAtMs) {
      throw new RawstorError("RAWSTOR_TIMEOUT", "not enough copies have answered in time");
    }
    const attempt = this.#attempt(region, this.#parts.onReadFailed).catch((cause: unknown) => {
      if (cause instanceof RawstorError && cause.code === "RAWSTOR_TIMEOUT") return false;
      throw cause;
    });
    const later = pause(time, RETRY_MS);
    if ((await Promise.race([attempt, later])) === false) await later;
  }

  /** Starts or joins an attempt. If a replica fails, it calls `report` and returns false. */
  async #attempt(region: number, report: ResyncParts["onFailed"]): Promise<boolean> {
    const attempt =
      this.#attempts.get(region) ??
      this.#equalize(region).finally(() => this.#attempts.delete(region));
    this.#attempts.set(region, attempt);
    const failure = await attempt;
    if (failure !== undefined) report(failure.target, failure);
    return failure === undefined;
  }

  async #equalize(region: number): Promise<CopyError | undefined> {
    const { membership, io, pending } = this.#parts;
    const [range] = rangesOf([region], membership.spec.sizeBytes);
    if (range !== undefined && membership.currentLinks.length > 1) {
      const release = await io.lock(range.offset, range.lengthBytes);
      try {
        await equalize(membership.currentLinks, [range], membership.options.time);
      } catch (cause: unknown) {
        if (cause instanceof CopyError) return cause;
        throw cause;
      } finally {
        release();
      }
    }
    pending.delete(region);
    return undefined;
  }
}
