import { lastFailureOf, type LastFailure } from "../../base/last-failure.ts";
import { memberClock } from "../../base/member-clock.ts";

/** The maximum number of calls whose last failure one member remembers. */
const REMEMBERED_MAX = 10_000;

interface FailedCall {
  readonly collection: { readonly name: string };
  readonly shard: { readonly partition: number };
  readonly id: string;
}

/**
 * Counts the failed attempts of stored calls, and remembers the last error of each call. Call
 * format 1 does not store the errors, so a new leader knows one only after its own first attempt.
 */
export class FailedAttempts {
  readonly #count: (collection: string) => void;
  /** Ordered by the time of the failure. `note` drops the oldest beyond the limit. */
  readonly #last = new Map<string, LastFailure>();

  constructor(count: (collection: string) => void) {
    this.#count = count;
  }

  note(call: FailedCall, why: string): void {
    this.#count(call.collection.name);
    const key = keyOf(call);
    this.#last.delete(key);
    this.#last.set(key, lastFailureOf(why, memberClock.nowMs()));
    if (this.#last.size <= REMEMBERED_MAX) return;
    const [oldest = key] = this.#last.keys();
    this.#last.delete(oldest);
  }

  /**
   * Returns the call's last failure. Unless this call has a failed attempt, the failure can belong
   * to an earlier call with the same id.
   */
  lastOf(call: FailedCall): LastFailure | undefined {
    return this.#last.get(keyOf(call));
  }
}

function keyOf({ collection, shard, id }: FailedCall): string {
  return `${collection.name}/${shard.partition}/${id}`;
}
