// Calls to the leader of the index. A call follows the members' hints, and is retried at the next
// member until its timeout. The caller must make a write safe to repeat, by numbering it.
import { setTimeout as delay } from "node:timers/promises";

import { assert, backoffMs, type Logger } from "#api/base/index.ts";
import { isNotDone } from "#api/workload/reasons.ts";
import type { DialTarget } from "#workloads/platform/http2/index.ts";
import { GrpcFailure, StreamClient, type StreamCall } from "#workloads/platform/index.ts";

/** If a member has not answered within this time, another one is tried. */
const ATTEMPT_MS_MAX = 5000;
const PAUSE = { baseMs: 5, maxMs: 250 };
/** Links to former leaders are closed when there are more than this. */
const LINKS_MAX = 16;

/** The refusals that a retry of the same call would get again. The call has had no effect. */
const FINAL: ReadonlySet<string> = new Set([
  "INVALID_REQUEST",
  "INVALID_KEY",
  "UNSUPPORTED",
  "NO_CLASS",
  "STORAGE_FULL",
  "SESSION_EXPIRED",
]);
/** The refusals of the right member when it is overloaded. The call has had no effect. */
const BUSY: ReadonlySet<string> = new Set(["OVERLOADED", "LINK_BUSY", "WINDOW_FULL"]);

/** The fields that differ between calls. */
export type LeaderCall = Pick<StreamCall, "method" | "request" | "identity" | "demand">;

/**
 * The result of a call. `mayHaveRun` is true if an attempt was sent and is not known to have been
 * refused.
 */
export type LeaderAnswer =
  | { readonly kind: "answered"; readonly responses: readonly Uint8Array[] }
  | { readonly kind: "failed"; readonly failure: GrpcFailure; readonly mayHaveRun: boolean };

/** The options for connecting to the members. */
export interface LeaderLinkOptions {
  /** The addresses of the members, at least one. */
  readonly addresses: readonly string[];
  readonly tls: NonNullable<DialTarget["tls"]>;
  readonly log: Logger;
}

/** The connections of one gateway to the members. */
export class LeaderLink {
  readonly #options: LeaderLinkOptions;
  /** The open links by address, oldest first. */
  readonly #links = new Map<string, StreamClient>();
  /**
   * The address that calls go to: the latest hint or, after a failure there, the next configured
   * address.
   */
  #address: string;
  /** Position of the configured address that was chosen last. */
  #position = 0;
  #isClosed = false;

  constructor(options: LeaderLinkOptions) {
    this.#options = options;
    this.#address = this.#configured();
  }

  /** Makes at least one attempt. `endsAtMs` is a time of `performance.now()`. */
  async call(call: LeaderCall, endsAtMs: number): Promise<LeaderAnswer> {
    let mayHaveRun = false;
    for (let attempt = 0; ; attempt += 1) {
      const address = this.#address;
      const result = await this.#attempt(address, call, endsAtMs);
      if (!(result instanceof GrpcFailure)) return { kind: "answered", responses: result };
      const { code } = result;
      mayHaveRun ||= !(isNotDone(code) || FINAL.has(code) || BUSY.has(code));
      const isFinal = FINAL.has(code) || this.#isClosed;
      if (!isFinal && !BUSY.has(code)) this.#leave(address, result.leader?.address);
      const pauseMs = backoffMs(PAUSE, attempt);
      if (isFinal || performance.now() + pauseMs >= endsAtMs) {
        return { kind: "failed", failure: result, mayHaveRun };
      }
      await delay(pauseMs);
    }
  }

  /** Sends a read once to every configured address, and returns the answers that arrive in time. */
  async askAll(call: LeaderCall, endsAtMs: number): Promise<(readonly Uint8Array[])[]> {
    const { addresses } = this.#options;
    const results = await Promise.all(addresses.map((one) => this.#attempt(one, call, endsAtMs)));
    return results.flatMap((result) => (result instanceof GrpcFailure ? [] : [result]));
  }

  /** Calls in flight fail, and so do later ones. */
  close(): void {
    this.#isClosed = true;
    for (const link of this.#links.values()) link.close();
  }

  async #attempt(
    address: string,
    call: LeaderCall,
    endsAtMs: number,
  ): Promise<readonly Uint8Array[] | GrpcFailure> {
    const timeoutMs = Math.max(1, Math.min(ATTEMPT_MS_MAX, endsAtMs - performance.now()));
    try {
      const flags = { wantsHint: true, exactIds: true, canFailOver: true };
      return await this.#linkTo(address).request({ ...call, ...flags, timeoutMs });
    } catch (cause: unknown) {
      if (cause instanceof GrpcFailure) return cause;
      throw cause;
    }
  }

  /** Switches to another member. If many calls fail at one member, only the first switches. */
  #leave(address: string, hint: string | undefined): void {
    if (address !== this.#address) return;
    if (hint === undefined) this.#position += 1;
    this.#address = hint ?? this.#configured();
  }

  #configured(): string {
    const { addresses } = this.#options;
    const address = addresses[this.#position % addresses.length];
    assert(address !== undefined, "the index has an address");
    return address;
  }

  #linkTo(address: string): StreamClient {
    const known = this.#links.get(address);
    if (known !== undefined) return known;
    const [oldest] = this.#links;
    if (oldest !== undefined && this.#links.size >= LINKS_MAX) {
      this.#links.delete(oldest[0]);
      oldest[1].close();
    }
    const { tls, log } = this.#options;
    const target = { address, tls };
    const link = new StreamClient({ service: "Link", target, log: log.child({ index: address }) });
    if (this.#isClosed) link.close();
    this.#links.set(address, link);
    return link;
  }
}
