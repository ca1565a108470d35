// Starts the processes of classes, one of them before it is needed.
import type { ChildProcess } from "node:child_process";

import { startHost, type ClassHostOptions } from "./class-process.ts";

/** A process that is started in advance, to load the class that is saved next. */
export class SpareHost {
  readonly #options: ClassHostOptions;
  #spare: ChildProcess | undefined;
  #isClosed = false;

  constructor(options: ClassHostOptions) {
    this.#options = options;
  }

  /** Returns the waiting process, or starts a new one. */
  take(): ChildProcess {
    const spare = this.#spare;
    this.#spare = undefined;
    return spare?.connected === true ? spare : startHost(this.#options);
  }

  /** Starts a spare process for the next save. */
  prepare(): void {
    if (!this.#isClosed) this.#spare ??= startHost(this.#options);
  }

  /** Ends the waiting process, whose environment is out of date. */
  discard(): void {
    this.#spare?.kill("SIGKILL");
    this.#spare = undefined;
  }

  close(): void {
    this.#isClosed = true;
    this.discard();
  }
}
