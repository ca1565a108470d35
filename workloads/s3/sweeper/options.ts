// The dependencies and settings of a sweeper.
import type { Clock, Logger, Rng, Scheduler } from "#api/base/index.ts";
import { systemClock, systemRng, systemScheduler } from "#workloads/platform/clock/index.ts";

import type { Index } from "../index/port.ts";
import type { Segments } from "../segments/port.ts";
import type { Placements } from "../store/placement.ts";

/** The length of a day for the purpose of expiry. */
export const DAY_MS = 86_400_000;

/** Times and bounds. Only `reclaimDelayMs` and `clockSkewMs` bear on the safety of data. */
export interface SweeperSettings {
  /** The minimum time between the scan that finds a segment unreferenced and its deletion. */
  readonly reclaimDelayMs: number;
  /** A backup counts as begun after a scan only if it began this much later. */
  readonly clockSkewMs: number;
  /** The pause between two sweeps. */
  readonly intervalMs: number;
  /** The pause while space is short, and after compaction has moved chunks. */
  readonly shortIntervalMs: number;
  /** How often the election entry is renewed or read, and the heartbeats are read. */
  readonly beatMs: number;
  /** An election entry that has not changed for this long is taken over. */
  readonly leaseMs: number;
  /** A gateway whose heartbeat has not changed for this long loses its segments. */
  readonly silenceMs: number;
  /** An upload that is older than this is aborted. */
  readonly uploadAgeMs: number;
  /** The number of entries in one page of a scan. */
  readonly pageEntries: number;
  /** Memory for the keys that one round of compaction works on. */
  readonly compactionKeyBytes: number;
  /** The number of segments that one round empties while uploads may not create any. */
  readonly reserveVictims: number;
}

/** The arguments of `startSweeper`. */
export interface SweeperOptions {
  readonly index: Index;
  readonly segments: Segments;
  /** The open segments of this gateway's store, into which compaction writes. */
  readonly placements: Placements;
  readonly log: Logger;
  /** See `Journal.allowsReclaim`. Without a journal, it is always true. */
  readonly allowsReclaim?: () => Promise<boolean>;
  /** An hour by default. A shorter delay also shortens the time between sweeps. */
  readonly reclaimDelayMs?: number;
  readonly tuning?: Partial<Omit<SweeperSettings, "reclaimDelayMs">>;
  readonly clock?: Clock;
  readonly rng?: Rng;
  readonly scheduler?: Scheduler;
}

/** The options with their defaults. */
export interface SweeperContext extends Required<
  Omit<SweeperOptions, "reclaimDelayMs" | "tuning">
> {
  /** Names this process in the election entry. */
  readonly id: string;
  readonly settings: SweeperSettings;
  /**
   * Segments in which compaction could not read a chunk. It moves a segment to the end at each
   * failure; a sweep removes those that no entry refers to.
   */
  readonly unreadable: Set<string>;
}

const HOUR_MS = 3_600_000;

/** Fills in the defaults and generates the id. */
export function contextOf(options: SweeperOptions): SweeperContext {
  const { index, segments, placements, log, reclaimDelayMs = HOUR_MS } = options;
  const { clock = systemClock, rng = systemRng, scheduler = systemScheduler } = options;
  const intervalMs = Math.min(HOUR_MS, Math.max(10_000, reclaimDelayMs));
  const defaults: SweeperSettings = {
    reclaimDelayMs,
    clockSkewMs: 60_000,
    intervalMs,
    shortIntervalMs: Math.min(60_000, intervalMs),
    beatMs: 10_000,
    leaseMs: 60_000,
    silenceMs: 120_000,
    uploadAgeMs: 7 * DAY_MS,
    pageEntries: 1024,
    compactionKeyBytes: 32 * 2 ** 20,
    reserveVictims: 8,
  };
  const settings = Object.assign(defaults, options.tuning);
  const id = randomHex({ rng });
  const unreadable = new Set<string>();
  const { allowsReclaim = () => Promise.resolve(true) } = options;
  return {
    allowsReclaim,
    index,
    segments,
    placements,
    log,
    clock,
    rng,
    scheduler,
    id,
    settings,
    unreadable,
  };
}

/** Draws 96 random bits as hexadecimal text. */
export function randomHex({ rng }: { readonly rng: Rng }): string {
  return Buffer.from(rng.bytes(12)).toString("hex");
}
