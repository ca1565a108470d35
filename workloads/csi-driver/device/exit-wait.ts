// Decides how long a driver that is told to stop waits for its mounts, unmounts and write-backs.
// Its exit fails the volume of each one that still runs (exit-guard.ts), while waiting only delays
// new mounts, because the driver goes on serving. So it waits as long as they make progress.

/** The longest wait in all, below the grace period of config/csi/node.yaml. */
export const EXIT_WAIT_MS = 570_000;
/** The wait for an operation whose volume does not answer. It outlasts a restart of a target. */
export const STALL_MS = 60_000;
/** The wait for work that does no I/O on a volume, and so loses nothing by the exit. */
export const IDLE_MS = 15_000;
const LOOK_MS = 500;

/** The time limits of one exit, which begin with the construction. */
export class ExitWait {
  readonly #progress: () => number | undefined;
  readonly #endMs = performance.now() + EXIT_WAIT_MS;

  /** `progress` changes whenever an operation advances, and is undefined while none runs. */
  constructor(progress: () => number | undefined) {
    this.#progress = progress;
  }

  /** The time until the driver must exit. */
  get leftMs(): number {
    return this.#endMs - performance.now();
  }

  /** True if `work` resolves, and false once it has stalled or the time is over. */
  for(work: Promise<unknown>): Promise<boolean> {
    let seen = this.#progress();
    let seenAtMs = performance.now();
    const late = Promise.withResolvers<boolean>();
    const timer = setInterval(() => {
      const now = this.#progress();
      if (now !== seen) [seen, seenAtMs] = [now, performance.now()];
      const limitMs = now === undefined ? IDLE_MS : STALL_MS;
      if (this.leftMs <= 0 || performance.now() - seenAtMs >= limitMs) late.resolve(false);
    }, LOOK_MS);
    return Promise.race([work.then(() => true), late.promise]).finally(() => clearInterval(timer));
  }
}
