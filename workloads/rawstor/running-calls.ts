// The calls that a block device has accepted and not yet answered. Their age tells whether the
// device is waiting.
import { RawstorError } from "./errors.ts";
import type { VolumeTime } from "./volume/ports.ts";

/** A device counts as waiting once a call is this old. */
const WAITING_AFTER_MS = 1_000;
/** Closing gives running calls this long to end. */
const CLOSE_GRACE_MS = 10_000;

/** Checks and tracks the calls of one device. */
export class RunningCalls {
  readonly #time: VolumeTime;
  /** The start time of each call, oldest first. */
  readonly #calls = new Map<Promise<unknown>, number>();
  /** New calls are rejected with RAWSTOR_CLOSED. */
  isClosed = false;

  constructor(time: VolumeTime) {
    this.#time = time;
  }

  /** The age of the oldest call; undefined while calls are answered promptly. */
  get waitingForMs(): number | undefined {
    const [sinceMs = Infinity] = this.#calls.values();
    const forMs = this.#time.nowMs() - sinceMs;
    return forMs >= WAITING_AFTER_MS ? forMs : undefined;
  }

  /** Starts `call` if the device is open and the range lies within `sizeBytes`. */
  run<T>(
    range: { readonly offset: number; readonly lengthBytes: number; readonly sizeBytes: number },
    call: () => Promise<T>,
  ): Promise<T> {
    const { offset, lengthBytes, sizeBytes } = range;
    if (this.isClosed) {
      return Promise.reject(new RawstorError("RAWSTOR_CLOSED", "the device is closed"));
    }
    if (offset < 0 || offset + lengthBytes > sizeBytes) {
      const what = `${String(lengthBytes)} bytes at ${String(offset)}`;
      const message = `${what} reach beyond the end at ${String(sizeBytes)}`;
      return Promise.reject(new RawstorError("RAWSTOR_NO_SPACE", message));
    }
    const running = call();
    this.#calls.set(running, this.#time.nowMs());
    const over = (): void => void this.#calls.delete(running);
    running.then(over, over);
    return running;
  }

  /** Refuses new calls and waits for the running ones. Calls `abort` if they take too long. */
  async close(abort: () => void): Promise<void> {
    this.isClosed = true;
    const cancel = this.#time.schedule(CLOSE_GRACE_MS, abort);
    await Promise.allSettled(this.#calls.keys());
    cancel();
  }
}
