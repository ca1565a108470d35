// The current keys of an issuer. They are fetched at once, then periodically, and on demand when a
// token names an unknown key. Anyone can send such a token, so these fetches are rate-limited. The
// last good keys stay in use while the provider is unreachable.
import type { Clock, CancelTimer, Logger, Scheduler } from "#api/base/index.ts";
import { backoffMs, errorMessage } from "#api/base/index.ts";
import type { ProviderAddress, Variables } from "#api/workload/oaas/access/issuer-provider.ts";

import { fetchKeySet } from "./discovery.ts";
import { KeySet } from "./key-set.ts";

/** Interval of the periodic fetch, and so the longest time that a withdrawn key is accepted. */
export const REFRESH_MS = 300_000;
/** Time limit for the discovery document and the key set together. */
export const FETCH_TIMEOUT_MS = 5_000;
/** The rate limit for fetches on demand: a burst, then one fetch per interval. */
export const ON_DEMAND = { burst: 3, intervalMs: 5_000 } as const;
/** The delay after a failed fetch doubles from the first value to the second. */
const RETRY = { baseMs: 1_000, maxMs: 30_000 };

/** Where keys come from: `jwksJson` if it is not empty, else the provider. */
export interface KeySource extends ProviderAddress {
  readonly jwksJson: string;
}

/** The dependencies of {@link IssuerKeys}. */
export interface IssuerKeysOptions {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly log: Logger;
  /** The environment variables for the issuers that take their proxy from the environment. */
  readonly proxyVariables: Variables;
}

/** The keys of one source. Issuers with the same source share an instance. */
export class IssuerKeys {
  /** Completed fetches by result. */
  readonly fetches = { ok: 0, failed: 0 };
  readonly #source: KeySource;
  readonly #options: IssuerKeysOptions;
  #current: KeySet | undefined;
  /** Consecutive failed fetches; a successful one resets it. */
  #failures = 0;
  /** The problem that was logged last, so that retries do not repeat it. A fetch may reset it. */
  #logged: string | undefined;
  /** The fetch that is in progress, if any. At most one runs at a time. */
  #fetching: { readonly done: Promise<void>; readonly abort: AbortController } | undefined;
  #cancelTimer: CancelTimer | undefined;
  /** Monotonic time at which the whole burst of on-demand fetches is available again. */
  #refilledAtMs = Number.NEGATIVE_INFINITY;
  #isClosed = false;

  constructor(source: KeySource, options: IssuerKeysOptions) {
    this.#source = source;
    this.#options = options;
    if (source.jwksJson === "") {
      void this.#start();
      return;
    }
    try {
      this.#current = new KeySet(source.jwksJson);
    } catch (cause: unknown) {
      this.report("the keys of an issuer cannot be read", cause);
    }
  }

  /** The keys in use. The object is replaced only when the keys change. */
  get current(): KeySet | undefined {
    return this.#current;
  }

  /** False if there are no keys, or if the latest fetch failed and newer keys may exist. */
  get isUpToDate(): boolean {
    return this.#failures === 0 && (this.#current?.size ?? 0) > 0;
  }

  /**
   * Joins the running fetch or starts one; the promise never rejects. Returns undefined if the keys
   * are fixed or the rate limit forbids a fetch.
   */
  refresh(): Promise<void> | undefined {
    if (this.#source.jwksJson !== "" || this.#isClosed) return undefined;
    if (this.#fetching !== undefined) return this.#fetching.done;
    const nowMs = this.#options.clock.monotonicMs();
    const refilledAtMs = Math.max(this.#refilledAtMs, nowMs) + ON_DEMAND.intervalMs;
    if (refilledAtMs > nowMs + ON_DEMAND.burst * ON_DEMAND.intervalMs) return undefined;
    this.#refilledAtMs = refilledAtMs;
    return this.#start();
  }

  /** Logs a problem of these keys, unless it is the same as the previous one. */
  report(message: string, cause: unknown): void {
    const error = errorMessage(cause);
    if (error === this.#logged || this.#isClosed) return;
    this.#logged = error;
    const keysKept = this.#current?.size ?? 0;
    this.#options.log.warn(message, { url: this.#source.url, error, keysKept });
  }

  /** Stops fetching. */
  close(): void {
    this.#isClosed = true;
    this.#cancelTimer?.();
    this.#fetching?.abort.abort();
  }

  #start(): Promise<void> {
    const { scheduler } = this.#options;
    const abort = new AbortController();
    this.#cancelTimer?.();
    this.#cancelTimer = scheduler.schedule(FETCH_TIMEOUT_MS, () => {
      abort.abort(new Error(`no complete response within ${FETCH_TIMEOUT_MS} ms`));
    });
    const done = this.#fetch(abort.signal).then(() => {
      this.#fetching = undefined;
      this.#cancelTimer?.();
      if (this.#isClosed) return;
      const delayMs = this.#failures === 0 ? REFRESH_MS : backoffMs(RETRY, this.#failures - 1);
      this.#cancelTimer = scheduler.schedule(delayMs, () => void this.#start());
    });
    this.#fetching = { done, abort };
    return done;
  }

  async #fetch(signal: AbortSignal): Promise<void> {
    try {
      const provider = { ...this.#source, proxyVariables: this.#options.proxyVariables };
      const next = new KeySet(await fetchKeySet(provider, signal));
      const isChanged = this.#current?.equals(next) !== true;
      if (isChanged) this.#current = next;
      if (isChanged || this.#failures > 0) {
        const fields = { url: this.#source.url, keys: next.size };
        this.#options.log.info("the keys of an issuer were fetched", fields);
        this.#logged = undefined;
      }
      this.#failures = 0;
      this.fetches.ok += 1;
    } catch (cause: unknown) {
      this.#failures += 1;
      this.fetches.failed += 1;
      this.report("the keys of an issuer cannot be fetched", cause);
    }
  }
}
