import type { GrpcFailure } from "#workloads/platform/index.ts";

import { toFailure } from "../../base/errors.ts";

/** Holds back the first writes that older releases would misread, until the store refuses those. */
export class FormatGate {
  readonly #raise: () => Promise<void>;
  /** Set by `pass` once the store's format has been raised, and never reset. */
  #isOpen = false;

  /** `raise` durably raises the store's format; see `DataDir.allowExtendedFormat`. */
  constructor(raise: () => Promise<void>) {
    this.#raise = raise;
  }

  /** Calls `write`, after raising the format if `needsFormat`. `fail` gets a later error. */
  pass(needsFormat: boolean, write: () => void, fail: (failure: GrpcFailure) => void): void {
    if (this.#isOpen || !needsFormat) {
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
