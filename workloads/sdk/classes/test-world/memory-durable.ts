// A durable call in a TestWorld, which plays the part of the data pod: it keeps the steps, decides
// which failures are retried, and gives up after a day.
//
// The first run that reaches the end of the method is a rehearsal: its writes are discarded, as if
// the pod had crashed just before storing them, and the method runs again with the recorded steps.
// So an effect outside a step happens twice in every test, and a change inside a step is lost.
import { errorMessage } from "#api/base/index.ts";
import type { DurableAttempt } from "#api/workload/durable.ts";
import { DURABLE_RETRY_MS } from "#api/workload/durable.ts";

import { FunctionError } from "../../errors.ts";
import { isOaaSError } from "../errors.ts";
import type { LogLevel } from "../api/world.ts";

const FIRST_PAUSE_MS = 1_000;
const PAUSE_MS_MAX = 300_000;

/** One run of a durable method. */
export interface DurableRun {
  readonly durable: DurableAttempt;
  readonly isRehearsal: boolean;
}

/** What a durable call needs of its world. */
export interface DurableHost {
  readonly method: string;
  /** The time that the test has let pass. */
  readonly passedMs: () => number;
  readonly run: (run: DurableRun) => Promise<unknown>;
  readonly log: (level: LogLevel, message: string) => void;
}

/** One durable call, from its acceptance to its result. */
export class MemoryDurableCall {
  /** Emptied when the call ends. */
  readonly steps = new Map<string, Uint8Array>();
  readonly #host: DurableHost;
  readonly #acceptedAtMs = Date.now();
  readonly #startMs: number;
  #dueMs: number;
  #runs = 0;
  #failures = 0;
  #isRehearsed = false;
  /** Set once, when the call ends. */
  #end: { readonly result: unknown } | { readonly error: unknown } | undefined;

  constructor(host: DurableHost) {
    this.#host = host;
    this.#startMs = host.passedMs();
    this.#dueMs = this.#startMs;
  }

  /** When the next attempt is due, in passed time; undefined if the call has ended. */
  get dueMs(): number | undefined {
    return this.#end === undefined ? this.#dueMs : undefined;
  }

  /** The result of a call that has ended. Throws its last failure. */
  result(): unknown {
    if (this.#end !== undefined && "error" in this.#end) throw this.#end.error;
    return this.#end?.result;
  }

  /** Makes an attempt if one is due. The caller holds the object's turn. */
  async attempt(): Promise<void> {
    if (this.#end !== undefined || this.#dueMs > this.#host.passedMs()) return;
    try {
      if (!this.#isRehearsed) {
        await this.#run(true).catch((cause: unknown) => {
          if (!isOaaSError(cause)) throw cause;
        });
        this.#isRehearsed = true;
      }
      this.#end = { result: await this.#run(false) };
    } catch (error: unknown) {
      if (isFinal(error) || !this.#retry(error)) this.#end = { error };
    }
    if (this.#end !== undefined) this.steps.clear();
  }

  #run(isRehearsal: boolean): Promise<unknown> {
    this.#runs += 1;
    const durable = { acceptedAtMs: this.#acceptedAtMs, attempt: this.#runs };
    return this.#host.run({ durable, isRehearsal });
  }

  /** Sets the time of the next attempt. False if the call is a dead letter. */
  #retry(error: unknown): boolean {
    const { method, passedMs, log } = this.#host;
    if (passedMs() - this.#startMs >= DURABLE_RETRY_MS) {
      log("error", `${method} has failed for a day and is a dead letter: ${errorMessage(error)}`);
      return false;
    }
    const pauseMs = Math.min(FIRST_PAUSE_MS * 2 ** this.#failures, PAUSE_MS_MAX);
    this.#failures += 1;
    this.#dueMs = passedMs() + pauseMs;
    log("warn", `${method} failed and is retried in ${pauseMs} ms: ${errorMessage(error)}`);
    return true;
  }
}

function isFinal(error: unknown): boolean {
  return isOaaSError(error) || (error instanceof FunctionError && error.code === "INVALID_REQUEST");
}
