// Keeps several chunks of a snapshot in flight. One chunk per round trip would use a sixth of a 10
// Mbit/s link at 100 ms, and one per sync of the receiver would fall behind busy writers.
//
// The window grows by a message's weight with each quick reply and shrinks by it with each slow
// reply. It thus fills the link, and overshoots by at most a factor of two: a reply stays well
// within its timeout.
import type { Clock } from "#api/base/index.ts";

/**
 * A reply slower than this means that chunks are queuing. It is twice the longest supported round
 * trip.
 */
const QUICK_MS = 400;
/** A message of this size has a weight of one. */
const UNIT_BYTES = 64 << 10;

/** The weight is not rounded up: an ordinary chunk ends with the record that exceeds one unit. */
function weightOf(bytes: number): number {
  return Math.max(1, Math.round(bytes / UNIT_BYTES));
}

/** Sends messages whose order does not matter. */
export class SendWindow {
  private readonly clock: Pick<Clock, "monotonicMs">;
  private readonly sizeMax: number;
  private readonly unanswered = new Set<Promise<void>>();
  /** The weight of the unanswered messages. */
  private load = 0;
  /** How much weight may be unanswered; changed by each reply. */
  private size = 1;
  /** Set by the first message that was refused or lost; never reset. */
  private hasFailed = false;

  constructor(clock: Pick<Clock, "monotonicMs">, sizeMax: number) {
    this.clock = clock;
    this.sizeMax = sizeMax;
  }

  /**
   * Resolves when a message of this size may be sent. The result is false if any earlier message
   * was not accepted. An empty window has room for any message.
   */
  async waitForRoom(bytes: number): Promise<boolean> {
    while (!this.hasFailed && this.load > 0 && this.load + weightOf(bytes) > this.size) {
      await Promise.race(this.unanswered);
    }
    return !this.hasFailed;
  }

  /** Counts a message that was just sent. `reply` must not reject. */
  add(reply: Promise<boolean>, bytes: number): void {
    const weight = weightOf(bytes);
    const sentAtMs = this.clock.monotonicMs();
    const answered = reply.then((isTaken) => {
      this.unanswered.delete(answered);
      this.load -= weight;
      this.hasFailed ||= !isTaken;
      const step = this.clock.monotonicMs() - sentAtMs < QUICK_MS ? weight : -weight;
      this.size = Math.max(1, Math.min(this.sizeMax, this.size + step));
    });
    this.unanswered.add(answered);
    this.load += weight;
  }

  /** Waits for all replies. Returns true if every message was accepted. */
  async drain(): Promise<boolean> {
    await Promise.all(this.unanswered);
    return !this.hasFailed;
  }
}
