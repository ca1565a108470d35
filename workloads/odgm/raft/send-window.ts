// Several chunks of a snapshot on their way to another cluster at once. One chunk per round trip
// would use a sixth of a 10 Mbit/s link at 100 ms, and no more of a faster one.
//
// The window grows by one with each quick reply and shrinks by one with each slow reply. It thus
// fills the link, and overshoots by at most a factor of two: a reply stays well within its timeout.
import type { Clock } from "#api/base/index.ts";

/** A slower reply means that chunks queue. Twice the longest supported round trip. */
const QUICK_MS = 400;

/** Sends messages whose order does not matter. */
export class SendWindow {
  private readonly clock: Pick<Clock, "monotonicMs">;
  private readonly sizeMax: number;
  private readonly unanswered = new Set<Promise<void>>();
  /** How many messages may be unanswered; changed by each reply. */
  private size = 1;
  /** Set by the first message that was refused or lost; never reset. */
  private hasFailed = false;

  constructor(clock: Pick<Clock, "monotonicMs">, sizeMax: number) {
    this.clock = clock;
    this.sizeMax = sizeMax;
  }

  /**
   * Counts a message that was just sent, and resolves when there is room for the next one: with
   * false if any message so far was not taken. `reply` must not reject.
   */
  async add(reply: Promise<boolean>): Promise<boolean> {
    const sentAtMs = this.clock.monotonicMs();
    const answered = reply.then((isTaken) => {
      this.unanswered.delete(answered);
      this.hasFailed ||= !isTaken;
      const step = this.clock.monotonicMs() - sentAtMs < QUICK_MS ? 1 : -1;
      this.size = Math.max(1, Math.min(this.sizeMax, this.size + step));
    });
    this.unanswered.add(answered);
    while (!this.hasFailed && this.unanswered.size >= this.size) {
      await Promise.race(this.unanswered);
    }
    return !this.hasFailed;
  }

  /** Waits for all replies; true if every message was taken. */
  async drain(): Promise<boolean> {
    await Promise.all(this.unanswered);
    return !this.hasFailed;
  }
}
