// Periodic maintenance of a store: sweeps expired values, and slowly verifies every stored checksum
// once a day, so that corruption is found before the value is needed.
import { errorReasons, type Logger } from "#api/base/index.ts";
import type { KvEngine } from "#workloads/core/grid/store/index.ts";

const SWEEP_MS = 10_000;
const SCRUB_MS = 24 * 60 * 60 * 1000;
/**
 * The pause between two steps of a scrub. A step reads 256 values, so a million take seven minutes.
 */
const SCRUB_PAUSE_MS = 100;

/** Runs the maintenance timers until it is closed. */
export class Housekeeping {
  readonly #store: KvEngine;
  readonly #log: Logger;
  readonly #timers: readonly NodeJS.Timeout[];

  constructor(store: KvEngine, log: Logger) {
    this.#store = store;
    this.#log = log;
    this.#timers = [
      setInterval(() => this.#run("sweep", () => this.#sweep()), SWEEP_MS).unref(),
      setInterval(() => this.#run("scrub", () => this.#scrub()), SCRUB_MS).unref(),
    ];
  }

  close(): void {
    for (const timer of this.#timers) clearInterval(timer);
  }

  async #sweep(): Promise<void> {
    const swept = await this.#store.sweep();
    if (swept > 0) this.#log.debug("expired values removed", { swept });
  }

  async #scrub(): Promise<void> {
    const { checked, damaged } = await this.#store.scrub(SCRUB_PAUSE_MS);
    if (damaged > 0) this.#log.error("values are damaged", { checked, damaged });
    else this.#log.info("every checksum holds", { checked });
  }

  /** Runs a task and only logs its errors: a failed store reports that by itself. */
  #run(what: string, work: () => Promise<void>): void {
    work().catch((cause: unknown) => {
      this.#log.warn(`${what} failed`, { error: errorReasons(cause) });
    });
  }
}
