import { GrpcCode, type CallFault } from "#workloads/core/net/rest/index.ts";
import { processIncoming, type Claim } from "#workloads/platform/incoming/index.ts";

import type { Admission } from "../access/guard.ts";

/**
 * The error for a request that was shed to free memory for others. The request has not been
 * executed.
 */
export const SHED: CallFault = {
  code: GrpcCode.resourceExhausted,
  reason: "OVERLOADED",
  message: "too many unfinished requests are arriving at once; send this one again",
};

/**
 * A request that waits for the check of its token. That takes seconds if the keys of an issuer must
 * be fetched, so its body still counts against the budget for unauthenticated clients.
 */
export class AdmissionWait {
  readonly #claim: Claim;
  /** Reset when the wait ends, which frees the request that it refers to. */
  #proceed: ((admission: Admission) => void) | undefined;

  /** Calls `proceed` at most once, with a refusal if the request is shed. */
  constructor(admission: Promise<Admission>, proceed: (admission: Admission) => void) {
    this.#proceed = proceed;
    this.#claim = processIncoming.claim(() => this.#end({ kind: "refused", fault: SHED }));
    void admission.then((decided) => this.#end(decided));
  }

  /** Counts the whole body while the wait lasts. */
  hold(body: Uint8Array): void {
    if (this.#proceed !== undefined) this.#claim.hold(body.length, 0);
  }

  /** Ends the wait, because the caller has gone. */
  cancel(): void {
    this.#proceed = undefined;
    this.#claim.release();
  }

  #end(admission: Admission): void {
    const proceed = this.#proceed;
    this.cancel();
    proceed?.(admission);
  }
}
