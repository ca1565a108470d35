// A lease in one entry of the index, which also carries the state of its holder. Each renewal is
// conditional on the previous value, so neither a former holder's batch nor a late batch of the
// holder itself can land after a newer one. No clock is involved.
import { STORE_KEY, type Codec } from "#workloads/core/s3/layout/entries.ts";

import type { IndexEffect } from "../index/feed.ts";
import { isSameValue, randomHex } from "../store/context.ts";
import type { JournalContext } from "./context.ts";
import { JournalError } from "./errors.ts";

/** The stored form of a lease. */
export interface LeaseEntry<State> {
  /** A random token of one tenure. */
  readonly holder: string;
  /** Grows with every renewal. */
  readonly beat: number;
  /** Set by the last renewal of a holder that gives the lease up. */
  readonly isReleased: boolean;
  readonly state: State;
}

/** Where a lease is stored, and what its candidate has read. */
export interface LeaseOptions<State> {
  readonly key: string;
  readonly codec: Codec<LeaseEntry<State>>;
  /** The value that the first renewal replaces. */
  readonly previous: Uint8Array | undefined;
  /** The lease ends unless the store's marker has this value; undefined means absent. */
  readonly marker: Uint8Array | undefined;
  readonly state: State;
}

const TOKEN_LENGTH = 24;
const NOTHING = (): IndexEffect => ({ set: [], remove: [] });

/** One tenure of a lease. The first successful `renew` acquires it. */
export class Lease<State> {
  readonly state: State;
  readonly #context: JournalContext;
  readonly #options: LeaseOptions<State>;
  readonly #holder: string;
  readonly #ending = new AbortController();
  /** The entry as this holder has last written or read it. */
  #value: Uint8Array | undefined;
  /** The numbers of the last renewal that was sent, and of the last known to have landed. */
  #beat = 0;
  #landed = 0;
  /** Renewals run one at a time, because each changes the condition of the next. */
  #queue: Promise<unknown> = Promise.resolve();

  constructor(context: JournalContext, options: LeaseOptions<State>) {
    this.state = options.state;
    this.#context = context;
    this.#options = options;
    this.#holder = randomHex(context.rng, TOKEN_LENGTH);
    this.#value = options.previous;
  }

  /** Aborted with LEASE_ENDED when the tenure ends. */
  get signal(): AbortSignal {
    return this.#ending.signal;
  }

  /** Ends the tenure in this process. */
  end(why: string): void {
    this.#ending.abort(new JournalError("LEASE_ENDED", why));
  }

  /**
   * Stores the state, in one batch with an effect that must be harmless to repeat. Throws
   * LEASE_ENDED or IndexError; after the latter the tenure goes on.
   */
  async renew(effectOf = NOTHING): Promise<void> {
    this.signal.throwIfAborted();
    if (await this.#inTurn(effectOf, false)) return;
    this.end("another gateway has taken over, or the index was replaced");
    this.signal.throwIfAborted();
  }

  /** Ends the tenure, and lets another gateway take over without waiting. Throws IndexError. */
  async release(): Promise<void> {
    this.end("the lease is released");
    await this.#inTurn(NOTHING, true);
  }

  #inTurn(effectOf: () => IndexEffect, isReleased: boolean): Promise<boolean> {
    const write = (): Promise<boolean> => this.#write(effectOf, isReleased);
    const result = this.#queue.then(write, write);
    this.#queue = result;
    return result;
  }

  /** Repeats the batch only if an earlier one of this tenure has landed without an answer. */
  async #write(effectOf: () => IndexEffect, isReleased: boolean): Promise<boolean> {
    const { index } = this.#context;
    const { key, codec, marker, state } = this.#options;
    for (;;) {
      this.#beat += 1;
      const value = codec.encode({ holder: this.#holder, beat: this.#beat, isReleased, state });
      const { set, remove } = effectOf();
      const conditions = [
        { key: STORE_KEY, equals: marker },
        { key, equals: this.#value },
      ];
      const outcome = await index.commit({ conditions, set: [{ key, value }, ...set], remove });
      if (outcome.committed) {
        [this.#value, this.#landed] = [value, this.#beat];
        return true;
      }
      const found = outcome.failed === key ? await index.get(key) : undefined;
      const entry = found && codec.decode(found);
      // An older renewal returns if the index is started from older copies of its volumes.
      if (entry?.holder !== this.#holder || entry.beat < this.#landed) return false;
      this.#value = found;
    }
  }
}

/** Counts how often a lease is read unchanged. An outage of the index does not count as silence. */
export class LeaseWatch {
  /** The number of reads since the value has last changed. */
  silentBeats = 0;
  #value: Uint8Array | undefined;

  /** Call it at most once per beat. */
  see(value: Uint8Array | undefined): void {
    this.silentBeats = isSameValue(value, this.#value) ? this.silentBeats + 1 : 0;
    this.#value = value;
  }
}
