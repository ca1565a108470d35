// A signal ends a whole run: its programs are stopped, no new ones start, and the exit code names
// the signal.
import { constants } from "node:os";

const SIGNALS: readonly NodeJS.Signals[] = ["SIGINT", "SIGTERM", "SIGHUP"];

/** Listens for termination signals until {@link close} is called. */
export class Signals {
  readonly #ended = new AbortController();
  #first: NodeJS.Signals | undefined;
  readonly #listen = (signal: NodeJS.Signals): void => {
    // Both the terminal and the parent process may send a signal. The first one counts.
    this.#first ??= signal;
    this.#ended.abort(new Error(`ended by ${this.#first}`));
  };

  constructor() {
    for (const signal of SIGNALS) process.on(signal, this.#listen);
  }

  /** The first signal that was received, if any. */
  get first(): NodeJS.Signals | undefined {
    return this.#first;
  }

  /** Aborted with the first signal. */
  get ended(): AbortSignal {
    return this.#ended.signal;
  }

  close(): void {
    for (const signal of SIGNALS) process.off(signal, this.#listen);
  }
}

/** Returns the exit code of a program that was ended by this signal. */
export function exitCodeOf(signal: NodeJS.Signals): number {
  return 128 + constants.signals[signal];
}
