// Clears the dirty marks of regions that are no longer being written, and takes checkpoints. Both
// keep a resync short: the marks bound the work of a takeover, and the changes since the last
// checkpoint that of a returning replica (changed-ranges.ts).
//
// A pass flushes the replicas once, however many marks it clears, and holds no lock while it does.
// A region's mark is cleared only if every write to it ended before that flush began.
import { REGION_BYTES, type TargetObject } from "#workloads/core/rawstor/ost/index.ts";

import type { CopyLink } from "./copy-link.ts";
import { allEnded } from "./layer-link.ts";
import type { Membership } from "./membership.ts";
import { regionAt, RegionSet } from "./region-set.ts";
import type { Resync } from "./resync.ts";
import { isUnanswered } from "./slow-replica.ts";
import type { VolumeIo } from "./volume-io.ts";

/**
 * The interval between passes. A mark is cleared after its region was not written for one such
 * interval.
 */
export const CLEAN_INTERVAL_MS = 5_000;
/** The marks of 16 GiB are cleared with one lock and one request. */
const BATCH_REGIONS = 8192;
/** Reads queue behind a lock that waits for a stalled write, so the pass soon gives up. */
const LOCK_TIMEOUT_MS = 2_000;

/** The dependencies of {@link DirtyCleaner}. */
export interface DirtyCleanerParts {
  readonly membership: Membership;
  readonly io: VolumeIo;
  readonly resync: Resync;
  /** Receives the error of a failed pass. It rethrows an error that is a bug. */
  readonly onError: (cause: unknown) => void;
}

/** One per open volume. Its passes must not overlap. */
export class DirtyCleaner {
  readonly #parts: DirtyCleanerParts;
  /** The regions to which a write was sent since the last pass began. */
  #written = new RegionSet();
  #passAtMs = -Infinity;
  /** The current replicas, if the last pass left nothing to do on them; otherwise empty. */
  #settledLinks: readonly CopyLink[] = [];
  /** The replicas that took the last checkpoint. Emptied when marks are cleared. */
  #checkpointedLinks: readonly CopyLink[] = [];
  /** Counts the attempts to take a checkpoint. Two different checkpoints must never share an id. */
  #checkpointCount = 0;

  constructor(parts: DirtyCleanerParts) {
    this.#parts = parts;
  }

  /** Call it before a write or discard is sent to a replica, or while its range is locked. */
  record(offset: number, lengthBytes: number): void {
    const last = regionAt(offset + lengthBytes - 1);
    for (let region = regionAt(offset); region <= last; region += 1) this.#written.add(region);
  }

  /** Runs a pass if one is due. */
  async step(): Promise<void> {
    const { time } = this.#parts.membership.options;
    if (time.nowMs() < this.#passAtMs + CLEAN_INTERVAL_MS) return;
    await this.#tryPass(this.#written);
  }

  /** Runs a pass that also clears the marks of regions which were just written. */
  clearAll(): Promise<void> {
    return this.#tryPass(new RegionSet());
  }

  async #tryPass(busy: RegionSet): Promise<void> {
    const { membership, onError } = this.#parts;
    const links = membership.currentLinks;
    if (this.#written.size === 0 && areSame(links, this.#settledLinks)) return;
    this.#written = new RegionSet();
    this.#settledLinks = [];
    try {
      if (await this.#pass(links, busy)) this.#settledLinks = links;
    } catch (cause: unknown) {
      // The marks can wait for a target that is restarting. Its replica has missed nothing.
      if (!isUnanswered(cause)) onError(cause);
    }
    this.#passAtMs = membership.options.time.nowMs();
  }

  /** Returns whether nothing is left to do. */
  async #pass(links: readonly CopyLink[], busy: RegionSet): Promise<boolean> {
    const { io, resync } = this.#parts;
    const marked = RegionSet.of(await onEach(links, (object) => object.dirtyRegions()));
    const idle = [...marked].filter((region) => !busy.has(region) && !resync.isPending(region));
    const batches = [...Map.groupBy(idle, (region) => Math.floor(region / BATCH_REGIONS)).values()];
    // A lock is granted once the writes that were sent before it have ended.
    for (const batch of batches) (await lockAround(io, batch))();
    if (batches.length > 0) await allEnded(links.map((link) => link.flush()));
    let keptCount = marked.size;
    for (const batch of batches) keptCount -= await this.#clear(links, batch);
    return (await this.#takeCheckpoint(links)) && keptCount === 0;
  }

  /** Clears the marks of regions that were not written during this pass; returns their count. */
  async #clear(links: readonly CopyLink[], batch: readonly number[]): Promise<number> {
    const release = await lockAround(this.#parts.io, batch);
    try {
      const regions = batch.filter((region) => !this.#written.has(region));
      if (regions.length === 0) return 0;
      this.#checkpointedLinks = [];
      // Without marks, a replica that has lost writes would look complete to the next client. Each
      // retry checks again, because another request may have found the loss meanwhile.
      const hasLoss = (): boolean => links.some((link) => link.hasLostWrites);
      await onEach(links, (object) => (hasLoss() ? Promise.resolve() : object.clean(regions)));
      return hasLoss() ? 0 : regions.length;
    } finally {
      release();
    }
  }

  /** Takes a checkpoint if one would shorten a resync. Returns false if that has to wait. */
  async #takeCheckpoint(links: readonly CopyLink[]): Promise<boolean> {
    if (areSame(links, this.#checkpointedLinks)) return true;
    if (await this.#isOldCheckpointNeeded()) return false;
    this.#checkpointCount += 1;
    const id = `${this.#parts.membership.options.holder}/${String(this.#checkpointCount)}`;
    await onEach(links, (object) => object.takeCheckpoint(id));
    this.#checkpointedLinks = links;
    return true;
  }

  /** Whether an out-of-date replica may have a checkpoint, which newer ones would displace. */
  async #isOldCheckpointNeeded(): Promise<boolean> {
    const { spec, links, writeSet } = this.#parts.membership;
    for (const { target, state, retiring } of spec.copies) {
      if (state === "Current" || retiring === true) continue;
      const link = writeSet.has(target) ? links.get(target) : undefined;
      const ids = await link?.run((object) => object.checkpoints());
      if (ids?.length !== 0) return true;
    }
    return false;
  }
}

function onEach<T>(
  links: readonly CopyLink[],
  use: (object: TargetObject) => Promise<T>,
): Promise<readonly T[]> {
  return allEnded(links.map((link) => link.run(use)));
}

/** Locks the range from the first of some ascending regions to the last. */
function lockAround(io: VolumeIo, regions: readonly number[]): Promise<() => void> {
  const [first = 0] = regions;
  const count = (regions.at(-1) ?? first) - first + 1;
  return io.lock(first * REGION_BYTES, count * REGION_BYTES, LOCK_TIMEOUT_MS);
}

function areSame(links: readonly CopyLink[], others: readonly CopyLink[]): boolean {
  return links.length === others.length && links.every((link) => others.includes(link));
}
