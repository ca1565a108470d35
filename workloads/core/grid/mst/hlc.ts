// The hybrid logical clock of one member (Kulkarni et al. 2014), with three additions: its
// high-water mark survives restarts, it can promise that all of the member's writes up to a time
// are in its tree, and a member whose wall clock is far from its peers' stops writing.
import { assert } from "#api/base/index.ts";

import { msOfTime, STAMPS_PER_MS, timeOfMs, type Stamp, type WriteTimes } from "../merge/index.ts";

/** Stamps further ahead of our wall clock than this do not move our clock. */
export const CLOCK_BOUND_MS = 5_000;
/**
 * How far ahead the durable high-water mark is set, so that it is seldom written. A restarted
 * member stamps its writes from that mark on. This must stay within the clock bound, or other
 * members could not write to the same objects for a while.
 */
export const RESERVE_AHEAD_MS = CLOCK_BOUND_MS - 1_000;

/**
 * The promise that a replica sends while it is still recovering its own writes. It covers no write,
 * because no stamp is that early.
 */
export const WITHHELD = 1;

/** A new stamp, or the reason why none can be issued now. */
export type IssueOutcome =
  | { readonly kind: "stamp"; readonly stamp: Stamp }
  /** Persist this high-water mark, call {@link HybridClock.reserved}, then try again. */
  | { readonly kind: "reserve"; readonly highWater: number };

/** The clock of one incarnation of one member. Times are those of `Stamp.time`. */
export class HybridClock {
  readonly node: string;
  #last: number;
  #reserved: number;
  readonly #pending = new Set<number>();

  /** `highWater` is the durable mark: no stamp above it was ever issued. 0 for a fresh store. */
  constructor(options: { readonly node: string; readonly highWater: number }) {
    this.node = options.node;
    this.#last = options.highWater;
    this.#reserved = options.highWater;
  }

  /**
   * Returns a stamp that is later than every stamp issued or observed. The stamp stays pending, and
   * keeps the {@link promise} from advancing, until {@link settled} reports that its write is in
   * the tree or was abandoned.
   */
  issue(nowMs: number): IssueOutcome {
    const time = Math.max(this.#last + 1, timeOfMs(nowMs));
    if (time > this.#reserved) return { kind: "reserve", highWater: this.#mark(time) };
    this.#last = time;
    this.#pending.add(time);
    return { kind: "stamp", stamp: { time, node: this.node } };
  }

  /**
   * Returns a high-water mark to persist ahead of need; undefined if the current one leaves enough
   * room.
   */
  wantedReserve(nowMs: number): number | undefined {
    const time = Math.max(this.#last + 1, timeOfMs(nowMs));
    const room = this.#reserved - time;
    return room < timeSpan(RESERVE_AHEAD_MS) / 2 ? this.#mark(time) : undefined;
  }

  /** Records that this high-water mark is durable. */
  reserved(highWater: number): void {
    this.#reserved = Math.max(this.#reserved, highWater);
  }

  /** Reports that the write with this stamp is in the tree, or was abandoned. */
  settled(stamp: Stamp): void {
    assert(this.#pending.delete(stamp.time), "a stamp is settled once");
  }

  /**
   * Holds the promise at {@link WITHHELD} until the returned stamp is {@link settled}. It is used
   * while writes from before a restart are not yet in the tree.
   */
  withhold(): Stamp {
    const time = WITHHELD + 1;
    this.#pending.add(time);
    return { time, node: this.node };
  }

  /**
   * Advances the clock past another replica's stamp. Returns false, and does not advance, for a
   * stamp beyond {@link CLOCK_BOUND_MS}; its write is still merged.
   */
  observe(time: number, nowMs: number): boolean {
    if (time > timeOfMs(nowMs + CLOCK_BOUND_MS)) return false;
    this.#last = Math.max(this.#last, time);
    return true;
  }

  /**
   * Advances the clock past `time`, however far ahead it is. Use it only for a member's ack, which
   * is the minimum of all promises, so that a single wrong clock cannot raise it.
   */
  advance(time: number): void {
    this.#last = Math.max(this.#last, time);
  }

  /** Returns a time such that our earlier stamps are in the tree and all new ones will be later. */
  promise(nowMs: number): number {
    const at = Math.min(timeOfMs(nowMs), this.#reserved);
    this.#last = Math.max(this.#last, at);
    let promise = Math.min(this.#last, this.#reserved);
    for (const time of this.#pending) promise = Math.min(promise, time - 1);
    return promise;
  }

  #mark(time: number): number {
    return time + timeSpan(RESERVE_AHEAD_MS);
  }
}

/**
 * Returns the times from which a write with this stamp measures times to live. Stamps never
 * decrease, so a stamp far ahead of `nowMs` means that the clock was ahead or is now behind. Unless
 * a peer agrees with the clock, each of the two times is chosen so that data is deleted later. No
 * time to live begins before the cut, because a purge removes all data that expires up to the cut.
 */
export function writeTimesOf(
  stamp: Stamp,
  { nowMs, cut, isAgreed }: { nowMs: number; cut: number; isAgreed: boolean },
): WriteTimes {
  const stampMs = msOfTime(stamp.time);
  if (stampMs <= nowMs + CLOCK_BOUND_MS) return { expiredMs: stampMs, beginsMs: stampMs, cut };
  return { expiredMs: nowMs, beginsMs: isAgreed ? Math.max(nowMs, msOfTime(cut)) : stampMs, cut };
}

function timeSpan(ms: number): number {
  return ms * STAMPS_PER_MS;
}

/**
 * Whether our wall clock can be trusted: its distance to the median of the peers' clocks. Each
 * sample is `peer's clock - ours` in milliseconds, corrected by half the round trip.
 */
export class ClockSkew {
  readonly #offsets = new Map<string, number>();

  /** Records the newest sample of a peer's clock offset. */
  sample(peer: string, offsetMs: number): void {
    this.#offsets.set(peer, offsetMs);
  }

  /** Drops the sample of a peer that does not answer, so that its clock blocks no writes. */
  forget(peer: string): void {
    this.#offsets.delete(peer);
  }

  /** Drops the samples of all peers that are not in this list. */
  keep(peers: readonly string[]): void {
    for (const peer of this.#offsets.keys()) if (!peers.includes(peer)) this.#offsets.delete(peer);
  }

  /**
   * Returns how far the median of the peers' clocks is ahead of ours; 0 without peers. With an even
   * number of peers, it uses the middle offset that is closer to zero, so that among three members
   * only the one with the wrong clock sees a skew.
   */
  medianMs(): number {
    const sorted = [...this.#offsets.values()].sort((a, b) => a - b);
    const middle = sorted.length >> 1;
    const high = sorted[middle] ?? 0;
    const low = sorted.length % 2 === 1 ? high : (sorted[middle - 1] ?? 0);
    return Math.abs(low) < Math.abs(high) ? low : high;
  }

  /** Whether there are samples of peers, and they agree with our clock. */
  isAgreed(): boolean {
    return this.#offsets.size > 0 && !this.isSkewed();
  }

  /** Whether local writes are refused (reason ClockSkew). Merging continues regardless. */
  isSkewed(): boolean {
    return Math.abs(this.medianMs()) > CLOCK_BOUND_MS;
  }
}
