// Gates that raise the format of a Basic shard's store before the first write that needs it.
import type { GrpcFailure } from "#workloads/platform/index.ts";

import { toFailure } from "../../base/errors.ts";

/**
 * Delays the first writes that older releases would misread, until the store's format makes those
 * releases refuse the store.
 */
export class FormatGate {
  readonly #raise: (() => Promise<void>) | undefined;
  /** Set by `pass` once the store's format has been raised, and never reset. */
  #isOpen = false;

  /** `raise` durably raises the store's format; a store without a data folder has none. */
  constructor(raise: (() => Promise<void>) | undefined) {
    this.#raise = raise;
  }

  /** Calls `write`, after raising the format if `needsFormat`. `fail` gets a later error. */
  pass(needsFormat: boolean, write: () => void, fail: (failure: GrpcFailure) => void): void {
    if (this.#isOpen || !needsFormat || this.#raise === undefined) {
      write();
      return;
    }
    this.#raise()
      .then(() => {
        this.#isOpen = true;
        write();
      })
      .catch((cause: unknown) => fail(toFailure(cause)));
  }
}

/** The gate of call format 2. */
export class CallFormatGate extends FormatGate {
  /** Set by the collection once its generation allows the format, and never reset. */
  isAllowed = false;
  /** Set before the shard's first write in the format, stored with its counters, never reset. */
  isUsed = false;

  get isEnabled(): boolean {
    return this.isAllowed || this.isUsed;
  }
}
