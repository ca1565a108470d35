// Decides when and in which order unused volumes are repaired. The volume with the fewest current
// replicas on running targets goes first. A running repair yields to a more urgent volume, and a
// blocked one yields to any. Little is lost by that, because a rebuild copies only the blocks that
// still differ.
import { backoffMs } from "#api/base/index.ts";
import type { RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { usesFeature } from "#api/workload/rawstor/volume/volume-features.ts";

import { Lane } from "./lane.ts";
import type { MapStore } from "./maps.ts";
import type { Repairs } from "./ports.ts";
import { runningCopiesOf } from "./target-health.ts";

/**
 * How long the map of an unused volume must stay unchanged before a repair starts. The delay gives
 * a restarting client time to reopen the volume.
 */
const REPAIR_DELAY_MS = 30_000;
/**
 * How long a map may stay unchanged under a lease before the holder's repair counts as abandoned.
 * The holder is another mds instance, or the writer of an immutable volume.
 */
const PEER_REPAIR_TIMEOUT_MS = 60_000;
const OFFSET_MAX_MS = 5_000;

/**
 * The total weight of the running repairs. A repair weighs 1 per 256 MiB and at most 8, so 4 large
 * volumes share the bandwidth, and 32 small ones overlap their waits for expiring read leases.
 */
export const REPAIR_CAPACITY = 32;
const WEIGHT_BYTES = 256 << 20;
const WEIGHT_MAX = 8;

/** Ranks from 1 to 16 are numbers of current replicas. A volume with all its replicas follows. */
const REDUNDANT_RANK = 17;
/** The rank of a volume whose last repair was blocked or failed, or that has no running replica. */
const BLOCKED_RANK = 18;
/** How long a volume keeps that rank after a blocked or failed repair. It doubles with each one. */
const DEMOTION = { baseMs: 5 * 60_000, maxMs: 24 * 3_600_000 };

/** The consecutive blocked or failed repairs of a volume. */
interface Blocked {
  /** The targets of its replicas at that time. The record counts only while they are the same. */
  readonly targets: string;
  readonly count: number;
  readonly untilMs: number;
}

/** The repairs of one mds instance. */
export class RepairQueue {
  readonly lane = new Lane(REPAIR_CAPACITY);
  readonly #maps: MapStore;
  readonly #repairs: Repairs;
  /**
   * A random delay for all repairs of this instance, so that instances do not start the same repair
   * at once.
   */
  readonly #offsetMs = Math.random() * OFFSET_MAX_MS;
  /**
   * For each volume that needs a repair, its map's resourceVersion and when that version was first
   * seen. `forget` deletes the entry.
   */
  readonly #unchangedSince = new Map<string, { readonly version: string; readonly atMs: number }>();
  /** When each volume began to wait for its next repair. `run` and `forget` delete the entry. */
  readonly #waitingSinceMs = new Map<string, number>();
  /** The volumes whose last repair was blocked or failed. `run` and `forget` delete the entry. */
  readonly #blocked = new Map<string, Blocked>();
  /** The volume whose repair is ending for a more urgent one. Only one yields at a time. */
  #yielding: string | undefined;

  constructor(maps: MapStore, repairs: Repairs) {
    this.#maps = maps;
    this.#repairs = repairs;
  }

  /** The time until the volume has waited for long enough; 0 or less if it has. */
  dueInMs({ metadata, spec }: RawstorMap, nowMs: number): number {
    const { name: id = "", resourceVersion: version = "" } = metadata;
    const known = this.#unchangedSince.get(id);
    const since = known?.version === version ? known : { version, atMs: nowMs };
    this.#unchangedSince.set(id, since);
    const waitingSinceMs = this.#waitingSinceMs.get(id) ?? nowMs;
    this.#waitingSinceMs.set(id, waitingSinceMs);
    if (spec.lease !== undefined)
      return since.atMs + PEER_REPAIR_TIMEOUT_MS + this.#offsetMs - nowMs;
    // Every snapshot changes the map, and frequent ones must not put off the repair for ever.
    const fromMs = usesFeature(spec, "snapshots") ? waitingSinceMs : since.atMs;
    return Math.max(fromMs + REPAIR_DELAY_MS, since.atMs) + this.#offsetMs - nowMs;
  }

  /** How long the volume still ranks last because of its last repair; 0 or less if it does not. */
  demotedForMs(map: RawstorMap, nowMs: number): number {
    return (this.#blockedOf(map)?.untilMs ?? nowMs) - nowMs;
  }

  /** The rank and weight of a volume's repair in {@link lane}. */
  placeOf(map: RawstorMap, nowMs: number): { readonly rank: number; readonly weight: number } {
    const isBlocked = this.demotedForMs(map, nowMs) > 0;
    const weight = Math.min(WEIGHT_MAX, Math.ceil(map.spec.sizeBytes / WEIGHT_BYTES));
    return { rank: isBlocked ? BLOCKED_RANK : this.#urgencyOf(map), weight };
  }

  /** Drops the state of a volume that is in use, deleted, or needs no repair. */
  forget(id: string): void {
    this.#unchangedSince.delete(id);
    this.#waitingSinceMs.delete(id);
    this.#blocked.delete(id);
  }

  /** Repairs a volume whose turn has come, until it is done or has to yield. */
  async run(map: RawstorMap): Promise<void> {
    const id = map.metadata.name ?? "";
    let isBlocked = false;
    try {
      await this.#repairs.run(id, (isBlockedNow) => {
        isBlocked = isBlockedNow;
        return isBlocked ? this.lane.next() !== undefined : this.#isDisplaced(id);
      });
    } catch (cause: unknown) {
      isBlocked = true;
      throw cause;
    } finally {
      this.#waitingSinceMs.delete(id);
      if (this.#yielding === id) this.#yielding = undefined;
      if (isBlocked) this.#demote(map);
      else this.#blocked.delete(id);
    }
  }

  #blockedOf(map: RawstorMap): Blocked | undefined {
    const blocked = this.#blocked.get(map.metadata.name ?? "");
    return blocked?.targets === targetsOf(map) ? blocked : undefined;
  }

  #demote(map: RawstorMap): void {
    const count = (this.#blockedOf(map)?.count ?? 0) + 1;
    const untilMs = performance.now() + backoffMs(DEMOTION, count - 1);
    this.#blocked.set(map.metadata.name ?? "", { targets: targetsOf(map), count, untilMs });
  }

  #isDisplaced(id: string): boolean {
    const map = this.#maps.get(id);
    if (map === undefined || this.#yielding !== undefined) return false;
    if (this.lane.nextRank >= this.#urgencyOf(map)) return false;
    this.#yielding = id;
    return true;
  }

  #urgencyOf({ spec }: RawstorMap): number {
    const running = runningCopiesOf(this.#maps, spec);
    if (running.length === 0) return BLOCKED_RANK;
    return running.length < spec.policy.copies ? running.length : REDUNDANT_RANK;
  }
}

function targetsOf({ spec }: RawstorMap): string {
  return spec.copies.map(({ target }) => target).join();
}
