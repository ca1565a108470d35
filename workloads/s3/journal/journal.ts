// Every gateway of a cluster runs a journal: it campaigns for the writer's lease, answers for the
// state of the journal, and recovers the index when the operator asks for that.
import { errorMessage } from "#api/base/index.ts";
import type {
  S3JournalReport,
  S3RecoveryReport,
  S3RecoveryRequest,
} from "#api/workload/s3/s3-journal.ts";
import { STORE_KEY } from "#workloads/core/s3/layout/entries.ts";
import { systemClock, systemRng, systemScheduler } from "#workloads/platform/clock/index.ts";

import { readMarker } from "../store/context.ts";
import {
  JOURNAL_TUNING,
  type JournalContext,
  type JournalTuning,
  repeat,
  sleep,
} from "./context.ts";
import { JournalError } from "./errors.ts";
import { LeaseWatch } from "./lease.ts";
import { recover } from "./recovery.ts";
import {
  journalIdOf,
  needsCheckpoint,
  readWriterState,
  RECOVERED,
  RECOVERED_KEY,
  RECOVERY,
  RECOVERY_KEY,
  WRITER,
  WRITER_KEY,
} from "./state.ts";
import { readHead } from "./tenure.ts";
import { listVolumes } from "./volumes.ts";
import { takeOver, type Writer } from "./writer.ts";

/** The caller keeps ownership of the index and the segments, and closes them after the journal. */
export interface JournalOptions
  extends
    Pick<JournalContext, "store" | "index" | "segments" | "log">,
    Partial<Pick<JournalContext, "clock" | "rng" | "scheduler">> {
  readonly tuning?: Partial<JournalTuning>;
}

/** One gateway's part in the journal. The index may still be empty or down when it starts. */
export class Journal {
  readonly #context: JournalContext;
  readonly #closing = new AbortController();
  readonly #watch = new LeaseWatch();
  readonly #campaigning: Promise<void>;
  /** The writer of this gateway, from its election until it has ended and closed its volumes. */
  #writer: Writer | undefined;
  /** Set when this gateway's tenure has ended, so that others get the lease first. */
  #isYielding = false;
  /** Why this gateway's last takeover failed; reset when the lease changes. */
  #takeOverProblem: string | undefined;
  /** The running attempt of a recovery, and why the last one failed. */
  #recovering: Promise<void> | undefined;
  #recoveryProblem: string | undefined;

  constructor(options: JournalOptions) {
    const { store, index, segments, log } = options;
    const { clock = systemClock, rng = systemRng, scheduler = systemScheduler } = options;
    const tuning = Object.assign({}, JOURNAL_TUNING, options.tuning);
    this.#context = { store, index, segments, log, clock, rng, scheduler, tuning };
    const { signal } = this.#closing;
    const loop = { name: "the election of the journal's writer", pauseMs: tuning.beatMs, signal };
    this.#campaigning = repeat(this.#context, loop, () => this.#campaign());
  }

  get isWriter(): boolean {
    return this.#writer?.isActive === true;
  }

  /** The state of the journal of an initialized index. Throws IndexError or StoreError. */
  async report(): Promise<S3JournalReport> {
    const { index, tuning } = this.#context;
    const [marker, state, recovered] = await Promise.all([
      readMarker(index),
      readWriterState(index),
      index.get(RECOVERED_KEY),
    ]);
    const why = this.#takeOverProblem === undefined ? "" : `: ${this.#takeOverProblem}`;
    const isSilent = state === undefined || this.#watch.silentBeats > tuning.silentBeats;
    const silence = state
      ? "no gateway renews the lease of the journal"
      : "the journal is starting";
    const problem = isSilent ? silence + why : state.problem;
    const checkpointMs = state?.checkpoints.at(-1)?.finishedMs;
    return {
      id: journalIdOf(marker),
      ...(problem !== undefined && { problem }),
      ...(checkpointMs !== undefined && { checkpointMs }),
      ...(recovered && { recovered: RECOVERED.decode(recovered) }),
    };
  }

  /**
   * Whether the segments that are unreferenced now may be deleted: no recovery can return to an
   * earlier state, or the journal is starved and needs their room. Waits for the next record.
   */
  async allowsReclaim(): Promise<boolean> {
    const context = this.#context;
    const { index, clock, tuning } = context;
    const volumes = await listVolumes(context, journalIdOf(await readMarker(index)));
    if (volumes.every(({ role }) => role !== "checkpoint")) return true;
    const head = await readHead(context);
    const untilMs = clock.monotonicMs() + tuning.idleMs + tuning.lagMs;
    while (clock.monotonicMs() < untilMs && !this.#closing.signal.aborted) {
      const state = await readWriterState(index);
      if (state?.position.history !== head.history) return false;
      if (!state.isBinding || state.isStarved === true) return true;
      if (needsCheckpoint(state)) return false;
      if (state.position.sequence >= head.sequence) return true;
      await sleep(context, tuning.beatMs, this.#closing.signal);
    }
    return false;
  }

  /** Begins an attempt unless one runs, and resolves at its end. A failure goes into the report. */
  recover(request: S3RecoveryRequest): Promise<void> {
    return (this.#recovering ??= this.#recover(request).finally(() => {
      this.#recovering = undefined;
    }));
  }

  /** The progress of a recovery at any gateway, and the last failure at this one. */
  async recoveryReport(): Promise<S3RecoveryReport | undefined> {
    const value = await this.#context.index.get(RECOVERY_KEY);
    const problem = this.#recoveryProblem;
    const entries = value === undefined ? 0 : RECOVERY.decode(value).state.entries;
    if (problem !== undefined) return { entries, problem };
    return value === undefined && this.#recovering === undefined ? undefined : { entries };
  }

  /** Copies the last changes and resigns. A running recovery is abandoned. */
  async close(): Promise<void> {
    this.#closing.abort();
    await Promise.all([this.#campaigning, this.#recovering]);
    await this.#writer?.close();
  }

  async #recover(request: S3RecoveryRequest): Promise<void> {
    try {
      await recover(this.#context, request, this.#closing.signal);
      this.#recoveryProblem = undefined;
    } catch (cause: unknown) {
      const error = errorMessage(cause);
      this.#recoveryProblem = hasLostLease(cause) ? undefined : error;
      this.#context.log.warn("the recovery of the index has stopped", { error, cause });
    }
  }

  async #campaign(): Promise<void> {
    const { index, tuning } = this.#context;
    const value = await index.get(WRITER_KEY);
    this.#watch.see(value);
    if (this.#watch.silentBeats === 0) this.#takeOverProblem = undefined;
    if (value !== undefined) this.#recoveryProblem = undefined;
    if (this.#writer !== undefined) return;
    const isFree = value === undefined || WRITER.decode(value).isReleased;
    if (!isFree) this.#isYielding = false;
    if ((!isFree || this.#isYielding) && this.#watch.silentBeats < tuning.silentBeats) return;
    const marker = await index.get(STORE_KEY);
    if (marker === undefined) return;
    try {
      this.#writer = await takeOver(this.#context, marker, value);
    } catch (cause: unknown) {
      if (hasLostLease(cause)) return;
      this.#takeOverProblem = errorMessage(cause);
      throw cause;
    }
    void this.#writer.ended.then(() => ([this.#writer, this.#isYielding] = [undefined, true]));
  }
}

function hasLostLease(cause: unknown): boolean {
  return cause instanceof JournalError && cause.code === "LEASE_ENDED";
}
