// Every gateway runs a sweeper, and the elected one works. Four loops run side by side, so that a
// long sweep delays neither the renewal of the election nor the sealing of abandoned segments.
import { backoffMs, errorMessage } from "#api/base/index.ts";

import { Candidate, type Term, TermEndedError } from "./election.ts";
import { contextOf, type SweeperContext, type SweeperOptions } from "./options.ts";
import { Scrubber } from "./scrub.ts";
import { GatewayWatch } from "./sealing.ts";
import { sweep, type Swept } from "./sweep.ts";

/** The statistics of this process as the sweeper, for metrics. */
export interface SweeperStats {
  readonly isElected: boolean;
  /** A gateway has found no room for a segment. Only the elected sweeper knows that. */
  readonly isShort: boolean;
  readonly sweeps: number;
  readonly failedSweeps: number;
  readonly movedChunks: number;
}

/** A running sweeper. */
export interface Sweeper {
  stats(): SweeperStats;
  /** Waits for running calls and resigns. Call it before the store and the ports are closed. */
  close(): Promise<void>;
}

/** Starts to campaign. It writes nothing to an index without a store marker, and never throws. */
export function startSweeper(options: SweeperOptions): Sweeper {
  return new Loops(contextOf(options));
}

/** The last sweep of this process. Times are monotonic. */
interface LastSweep {
  /** The latest time at which the next sweep begins. */
  readonly nextMs: number;
  /** The time at which the next sweep begins while space is short. */
  readonly earliestMs: number;
}

class Loops implements Sweeper {
  readonly #context: SweeperContext;
  readonly #candidate: Candidate;
  readonly #loops: readonly Promise<void>[];
  readonly #sleepers = new Set<() => void>();
  readonly #stats = { sweeps: 0, failedSweeps: 0, movedChunks: 0 };
  /** The last term that `#elect` won. It may have ended. */
  #elected:
    | { readonly term: Term; readonly watch: GatewayWatch; readonly scrubber: Scrubber }
    | undefined;
  #last: LastSweep = { nextMs: -Infinity, earliestMs: -Infinity };
  /** Failed sweeps since the last good one. */
  #failures = 0;
  #isClosed = false;

  constructor(context: SweeperContext) {
    this.#context = context;
    this.#candidate = new Candidate(context);
    this.#loops = [
      this.#loop("the election", () => this.#elect()),
      this.#loop("sealing", async () => {
        if (this.#elected?.term.hasEnded === false) await this.#elected.watch.look();
      }),
      this.#loop("a sweep", () => this.#sweepIfDue()),
      this.#loop("a scrub", async () => {
        if (this.#elected?.term.hasEnded === false) await this.#elected.scrubber.look();
      }),
    ];
  }

  stats(): SweeperStats {
    const { sweeps, failedSweeps, movedChunks } = this.#stats;
    const isElected = this.#elected?.term.hasEnded === false;
    const isShort = isElected && this.#elected?.watch.isShort === true;
    return { isElected, isShort, sweeps, failedSweeps, movedChunks };
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#elected?.term.end();
    for (const wake of this.#sleepers) wake();
    await Promise.all(this.#loops);
    await this.#elected?.term.resign().catch((cause: unknown) => this.#warn("resigning", cause));
  }

  async #loop(name: string, step: () => Promise<void>): Promise<void> {
    while (!this.#isClosed) {
      await step().catch((cause: unknown) => this.#warn(name, cause));
      await this.#sleep();
    }
  }

  async #elect(): Promise<void> {
    if (this.#elected?.term.hasEnded === false) return this.#elected.term.renew();
    const term = await this.#candidate.campaign();
    if (term === undefined) return;
    if (this.#isClosed) term.end();
    const scrubber = new Scrubber(this.#context, term);
    this.#elected = { term, scrubber, watch: new GatewayWatch(this.#context, term) };
    this.#context.log.info("this gateway is the sweeper");
  }

  async #sweepIfDue(): Promise<void> {
    if (this.#elected?.term.hasEnded !== false) return;
    const { term, watch } = this.#elected;
    const { clock, settings, log } = this.#context;
    const startedMs = clock.monotonicMs();
    const isPressed = watch.isShort || term.isIndexFull;
    if (startedMs < (isPressed ? this.#last.earliestMs : this.#last.nextMs)) return;
    let swept: Swept;
    try {
      swept = await sweep(this.#context, term, watch.isShort);
    } catch (cause: unknown) {
      const policy = { baseMs: settings.beatMs, maxMs: settings.intervalMs };
      const nextMs = clock.monotonicMs() + backoffMs(policy, this.#failures);
      this.#last = { nextMs, earliestMs: nextMs };
      this.#failures += 1;
      this.#stats.failedSweeps += 1;
      throw cause;
    }
    const { report, movedChunks, wantsReserve, dueMs } = swept;
    // The pause is at least as long as the scan, so scanning takes at most half of the time.
    const scanMs = Math.min(settings.intervalMs, report.finishedMs - report.startedMs);
    const pauseMs = Math.max(settings.shortIntervalMs, scanMs);
    const waitMs = movedChunks > 0 || wantsReserve ? 0 : dueMs - clock.nowMs();
    const endedMs = clock.monotonicMs();
    const nextMs = endedMs + Math.max(pauseMs, Math.min(settings.intervalMs, waitMs));
    this.#last = { nextMs, earliestMs: endedMs + pauseMs };
    this.#failures = 0;
    this.#stats.sweeps += 1;
    this.#stats.movedChunks += movedChunks;
    const { entries, liveBytes, segmentBytes, reclaimableBytes } = report;
    log.debug("swept", { entries, liveBytes, segmentBytes, reclaimableBytes, movedChunks });
  }

  /** Sleeps for one heartbeat interval, or until `close`. */
  #sleep(): Promise<void> {
    const { scheduler, settings } = this.#context;
    if (this.#isClosed) return Promise.resolve();
    return new Promise((resolve) => {
      const wake = (): void => {
        cancel();
        this.#sleepers.delete(wake);
        resolve();
      };
      const cancel = scheduler.schedule(settings.beatMs, wake);
      this.#sleepers.add(wake);
    });
  }

  #warn(what: string, cause: unknown): void {
    const { log } = this.#context;
    if (cause instanceof TermEndedError) log.debug(`${what} stopped: ${cause.message}`);
    else log.warn(`${what} failed`, { error: errorMessage(cause), cause });
  }
}
