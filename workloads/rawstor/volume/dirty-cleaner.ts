import { REGION_BYTES } from "#workloads/core/rawstor/ost/index.ts";

import type { CopyLink } from "./copy-link.ts";
import { allEnded } from "./layer-link.ts";
import type { Membership } from "./membership.ts";
import type { VolumeIo } from "./volume-io.ts";

/** A region's dirty mark is cleared once the region has not been written for this long. */
const CLEAN_AFTER_MS = 30_000;
const CLEAN_BATCH_SIZE = 64;

/** The dependencies of {@link DirtyCleaner}. */
export interface DirtyCleanerParts {
  readonly membership: Membership;
  readonly io: VolumeIo;
  /** The time of the last write to each dirty region, by region number. */
  readonly dirtyRegions: Map<number, number>;
  /** Receives the error of a failed batch. It rethrows an error that is a bug. */
  readonly onError: (cause: unknown) => void;
}

/** Clears the dirty marks of regions that are no longer being written. */
export class DirtyCleaner {
  readonly #parts: DirtyCleanerParts;

  constructor(parts: DirtyCleanerParts) {
    this.#parts = parts;
  }

  /** Clears the marks of one batch of idle regions. Returns false if no mark was cleared. */
  step(): Promise<boolean> {
    const idleSinceMs = this.#parts.membership.options.time.nowMs() - CLEAN_AFTER_MS;
    return this.clearDirtyRegions((writtenAtMs) => writtenAtMs <= idleSinceMs);
  }

  /**
   * Clears the dirty marks of one batch of regions whose last write time satisfies `isIdle`. The
   * regions are locked and all replicas flushed first, so a region without a mark is identical and
   * durable everywhere. Returns false if no mark was cleared.
   */
  async clearDirtyRegions(isIdle: (writtenAtMs: number) => boolean): Promise<boolean> {
    const { dirtyRegions, io } = this.#parts;
    const regions = [...dirtyRegions].flatMap(([region, atMs]) => (isIdle(atMs) ? [region] : []));
    const batch = regions.slice(0, CLEAN_BATCH_SIZE);
    if (batch.length === 0) return false;
    const locks: (() => void)[] = [];
    try {
      // Request all locks at once: a snapshot's lock that came between two of them would deadlock.
      await allEnded(
        batch
          .sort((a, b) => a - b)
          .map(async (region) => locks.push(await io.lock(region * REGION_BYTES, REGION_BYTES))),
      );
      const links = this.#writeSetLinks();
      await Promise.all(links.map((link) => link.flush()));
      // Keep the marks if a replica has lost writes: the map may still list it as current.
      if (links.some((link) => link.hasLostWrites)) return false;
      await Promise.all(links.map((link) => link.run((object) => object.clean(batch))));
      for (const region of batch) dirtyRegions.delete(region);
    } catch (cause: unknown) {
      this.#parts.onError(cause);
      return false;
    } finally {
      for (const release of locks) release();
    }
    return true;
  }

  #writeSetLinks(): readonly CopyLink[] {
    const { membership } = this.#parts;
    return [...membership.links.values()].filter(({ target }) => membership.writeSet.has(target));
  }
}
