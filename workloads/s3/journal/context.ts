// The dependencies and settings of the journal.
import type { Clock, Logger, Rng, Scheduler } from "#api/base/index.ts";
import { errorMessage } from "#api/base/index.ts";

import type { IndexFeed } from "../index/feed.ts";
import type { Index } from "../index/port.ts";
import type { RecordSegments } from "../segments/record-port.ts";

/** Times and sizes. None of them bears on the correctness of a recovery. */
export interface JournalTuning {
  /** How often changes are copied, and how often a lease is renewed or read. */
  readonly beatMs: number;
  /** A lease is taken over when this many reads in a row have found it unchanged. */
  readonly silentBeats: number;
  /** An idle journal still gets a record this often, which advances its time and position. */
  readonly idleMs: number;
  /** A longer lag is reported as a problem. */
  readonly lagMs: number;
  /** A writer that has failed for this long lets another gateway try. */
  readonly resignMs: number;
  /** The pause between two rounds of checkpointing, trimming and refilling the reserve. */
  readonly upkeepMs: number;
  /** The shortest pause between two verifications, and between two attempts to grow the reserve. */
  readonly verifyMs: number;
  /** How long the disks may need to return the room of a removed volume. */
  readonly releaseMs: number;
  /** After this long without room, the journal no longer holds up the store. */
  readonly starvedMs: number;
  /** A volume of changes is sized to last this long. */
  readonly volumeMs: number;
  /** The size of each volume is a multiple of this, which holds the largest record. */
  readonly unitBytes: number;
  readonly volumeBytesMax: number;
  readonly pageEntries: number;
}

/** The tuning of a real store. */
export const JOURNAL_TUNING: JournalTuning = {
  beatMs: 1000,
  silentBeats: 3,
  idleMs: 10_000,
  lagMs: 5000,
  resignMs: 30_000,
  upkeepMs: 10_000,
  verifyMs: 60_000,
  releaseMs: 30_000,
  starvedMs: 300_000,
  volumeMs: 120_000,
  unitBytes: 2 ** 20,
  volumeBytesMax: 2 ** 30,
  pageEntries: 1024,
};

/** What all parts of the journal share. */
export interface JournalContext {
  /** The name of the S3Store. */
  readonly store: string;
  readonly index: Index & IndexFeed;
  readonly segments: RecordSegments;
  readonly log: Logger;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly scheduler: Scheduler;
  readonly tuning: JournalTuning;
}

/** Resolves after the delay, or as soon as the signal is aborted. */
export function sleep(
  { scheduler }: JournalContext,
  delayMs: number,
  signal: AbortSignal,
): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const wake = (): void => {
      cancel();
      signal.removeEventListener("abort", wake);
      resolve();
    };
    const cancel = scheduler.schedule(delayMs, wake);
    signal.addEventListener("abort", wake);
  });
}

/** Runs `step` until the signal is aborted. Logs a failure, unless it repeats the previous one. */
export async function repeat(
  context: JournalContext,
  loop: { readonly name: string; readonly pauseMs: number; readonly signal: AbortSignal },
  step: () => Promise<void>,
): Promise<void> {
  const { name, pauseMs, signal } = loop;
  let previous: string | undefined;
  while (!signal.aborted) {
    try {
      await step();
      previous = undefined;
    } catch (cause: unknown) {
      const error = errorMessage(cause);
      const isNews = error !== previous && cause !== signal.reason;
      if (isNews) context.log.warn(`${name} failed`, { error, cause });
      previous = error;
    }
    await sleep(context, pauseMs, signal);
  }
}
