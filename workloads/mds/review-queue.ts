// Bounds the TokenReviews that callers cause, because mds writes leases under the same account of
// the API server. A forged token cannot be told from a valid one before its review, so the
// callers' addresses take turns: a pod that floods mds delays another by one review per turn.
import { GrpcFailure, status } from "#workloads/platform/grpc/index.ts";
import { TokenBucket } from "#workloads/rawstor/qos/token-bucket.ts";

/** A busy client needs one review a minute, so the rate suffices for thousands of nodes. */
export const reviewLimits = { running: 8, perSecond: 100, waiting: 1024 } as const;

interface Waiting {
  readonly start: () => void;
  readonly refuse: (cause: GrpcFailure) => void;
}

/** Runs reviews within {@link reviewLimits}. */
export class ReviewQueue {
  readonly #bucket = new TokenBucket();
  /** The waiting reviews by address, in the order of their turns. No list is empty. */
  readonly #queues = new Map<string, Waiting[]>();
  #waiting = 0;
  #running = 0;
  /**
   * The timer that `#startNext` sets while the rate limit allows no review. It is reset when it
   * fires.
   */
  #timer: NodeJS.Timeout | undefined;

  /** Runs `review` in the turn of its address. Rejects with UNAVAILABLE if too many wait. */
  async run<T>(address: string, review: () => Promise<T>): Promise<T> {
    await new Promise<void>((start, refuse) => {
      const queue = this.#queues.get(address) ?? [];
      queue.push({ start, refuse });
      this.#queues.set(address, queue);
      this.#waiting += 1;
      if (this.#waiting > reviewLimits.waiting) this.#shortenLongest();
      this.#startNext();
    });
    try {
      return await review();
    } finally {
      this.#running -= 1;
      this.#startNext();
    }
  }

  #startNext(): void {
    // An address that goes to the end of the map is visited again by this loop.
    for (const [address, queue] of this.#queues) {
      if (this.#running >= reviewLimits.running || !this.#takeToken()) return;
      this.#waiting -= 1;
      this.#running += 1;
      queue.shift()?.start();
      this.#queues.delete(address);
      if (queue.length > 0) this.#queues.set(address, queue);
    }
  }

  /** Takes a token. Returns false if the rate limit allows no review now; a timer then retries. */
  #takeToken(): boolean {
    const waitMs = this.#bucket.waitMs(reviewLimits.perSecond, performance.now());
    if (waitMs === 0) {
      this.#bucket.take(1);
      return true;
    }
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      this.#startNext();
    }, Math.ceil(waitMs)).unref();
    return false;
  }

  #shortenLongest(): void {
    const [address, queue] = [...this.#queues].reduce((a, b) =>
      b[1].length > a[1].length ? b : a,
    );
    const message = "too many tokens wait for their review; try again";
    queue.pop()?.refuse(new GrpcFailure(status.UNAVAILABLE, "Unavailable", message));
    this.#waiting -= 1;
    if (queue.length === 0) this.#queues.delete(address);
  }
}
