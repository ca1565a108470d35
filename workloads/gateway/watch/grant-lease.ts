// A client's right to a feed or to presence, which a readonly method grants for five seconds.
//
// Delivery runs no class code. The method runs again only while there is something to deliver, or
// after its object has changed, so an idle client costs no call (docs/design/live.md).
import { isDeepStrictEqual } from "node:util";

import type { Clock } from "#api/base/index.ts";
import { GRANT_MS, type Grant } from "#api/workload/oaas/calls/grants.ts";
import { restFault, type CallFault, type RestFault } from "#workloads/core/net/rest/index.ts";

import { mayPass, OLD_MEMBER } from "./outcomes.ts";

/** A grant of this age is renewed, so that a busy client does not wait for the renewal. */
export const RENEW_MS = 3_000;
/** Each renewal is up to this much later, so that a room's runs do not delay calls all at once. */
const SPREAD_MS = 1_000;

const TOO_SLOW = restFault(504, "TIMEOUT", `the method must grant within ${GRANT_MS} ms`);

/** The client's stream, as its watcher offers it. */
export interface Outlet {
  /** Whether the caller's credential holds, and the client has taken the last event. */
  isReady(): boolean;
  /** Sends events. The first ones open the response. */
  write(events: Uint8Array): void;
  /** Requests a run of the method that starts no earlier than now. */
  want(): void;
  /** Ends the stream with an error of the gateway itself. */
  fail(fault: RestFault): void;
  /** Ends the stream with a fault of a data pod, of which the caller sees only what it may. */
  refuse(fault: CallFault): void;
  /** Ends the stream so that the client opens it again. */
  restart(): void;
}

/** Sends what a method has granted. It asks {@link GrantLease.mayDeliver} before each event. */
export interface Delivery {
  /** Called when `mayDeliver` may have become true, which includes the start. */
  resume(): void;
  objectChanged?(): void;
  close(): void;
}

/** Starts the delivery of a grant. Returns a refusal if it is not what the client has asked for. */
export type StartDelivery = (grant: Grant | undefined, lease: GrantLease) => Delivery | RestFault;

/** The grant of one watcher. */
export class GrantLease {
  readonly outlet: Outlet;
  readonly #clock: Clock;
  readonly #start: StartDelivery;
  readonly #renewMs: number;
  /** Set by the first result of the method. */
  #started: { readonly grant: Grant | undefined; readonly delivery: Delivery } | undefined;
  /** The start of the newest run that has granted. */
  #grantedAtMs = -Infinity;
  /** True from the request for a run until the next result. A new watcher has asked already. */
  #isAsking = true;
  /** Set by a change of the object, and reset by the next request for a run. */
  #hasChanged = false;
  /** Whether the last grant had run out when it arrived. */
  #wasLate = false;

  constructor(outlet: Outlet, clock: Clock, start: StartDelivery, random: () => number) {
    this.#renewMs = RENEW_MS + SPREAD_MS * (1 - random());
    this.outlet = outlet;
    this.#clock = clock;
    this.#start = start;
  }

  /** Takes the result of a run. `grant` is undefined if the method has returned a plain value. */
  renew(grant: Grant | undefined, startedAtMs: number): void {
    if (this.#started === undefined) {
      const delivery = this.#start(grant, this);
      if ("status" in delivery) return this.outlet.fail(delivery);
      this.#started = { grant, delivery };
    } else if (!isDeepStrictEqual(grant, this.#started.grant)) return this.outlet.restart();
    this.#grantedAtMs = Math.max(this.#grantedAtMs, startedAtMs);
    const isLate = this.#clock.monotonicMs() - this.#grantedAtMs >= GRANT_MS;
    // One late run may have waited for a pod.
    if (isLate && this.#wasLate) return this.outlet.fail(TOO_SLOW);
    this.#wasLate = isLate;
    this.#isAsking = false;
    this.resume();
  }

  /** Whether the grant holds now, and renews it if that is due. If not, `resume` follows. */
  isValid(): boolean {
    const ageMs = this.#clock.monotonicMs() - this.#grantedAtMs;
    if (ageMs >= this.#renewMs) this.#ask();
    return ageMs < GRANT_MS;
  }

  /** Whether an event may be sent now. If not, `resume` follows. */
  mayDeliver(): boolean {
    return this.isValid() && this.outlet.isReady();
  }

  /** Signals that the client has drained, or was admitted again. */
  resume(): void {
    this.#started?.delivery.resume();
  }

  objectChanged(): void {
    this.#hasChanged = true;
    this.#started?.delivery.objectChanged?.();
  }

  /** Checks the grant after a change, so that a removed member is told even in a silent room. */
  tick(nowMs: number): void {
    if (this.#hasChanged && nowMs - this.#grantedAtMs >= this.#renewMs) this.#ask();
  }

  /** Ends the stream, unless a later request to the object's leader may succeed. */
  endUnlessPassing(fault: CallFault): void {
    if (fault.reason === "UNSUPPORTED") this.outlet.refuse(OLD_MEMBER);
    else if (!mayPass(fault) && fault.reason !== "WRONG_PARTITION") this.outlet.refuse(fault);
  }

  close(): void {
    this.#started?.delivery.close();
  }

  #ask(): void {
    if (this.#isAsking) return;
    this.#isAsking = true;
    this.#hasChanged = false;
    this.outlet.want();
  }
}
