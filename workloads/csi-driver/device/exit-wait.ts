// Decides how long a driver that is told to stop waits for its mounts, unmounts and write-backs.
// Its exit fails the volume of each one that still runs (exit-guard.ts), while waiting only delays
// new mounts, because the driver goes on serving. So it also waits for a volume that is silent.

/** The default of the longest wait, below the grace period of config/csi/node.yaml. */
export const EXIT_WAIT_SECONDS = 570;
/** The wait for work that does no I/O on a volume, and so loses nothing by the exit. */
export const IDLE_MS = 15_000;
const LOOK_MS = 500;

/** The time limits of one exit, which begin with the construction. */
export class ExitWait {
  readonly #isBusy: () => boolean;
  readonly #endMs: number;

  /** `isBusy` tells whether an operation waits for the I/O of a volume. */
  constructor(limitMs: number, isBusy: () => boolean) {
    this.#isBusy = isBusy;
    this.#endMs = performance.now() + limitMs;
  }

  /** The time until the driver must exit. */
  get leftMs(): number {
    return this.#endMs - performance.now();
  }

  /** True if `work` resolves, and false once it has done no I/O for long or the time is over. */
  for(work: Promise<unknown>): Promise<boolean> {
    let busyAtMs = performance.now();
    const late = Promise.withResolvers<boolean>();
    const timer = setInterval(() => {
      if (this.#isBusy()) busyAtMs = performance.now();
      if (this.leftMs <= 0 || performance.now() - busyAtMs >= IDLE_MS) late.resolve(false);
    }, LOOK_MS);
    return Promise.race([work.then(() => true), late.promise]).finally(() => clearInterval(timer));
  }
}
