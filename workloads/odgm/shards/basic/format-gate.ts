// Gates that raise the format of a Basic shard's store before the first write that needs it.
import type { GrpcFailure } from "#workloads/platform/index.ts";

import { toFailure } from "../../base/errors.ts";
import { CallFormat } from "../call-format.ts";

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

/** The call format of a Basic partition, which its counters and its store record. */
export class BasicFormat extends CallFormat {
  /** Set before the shard's first write in the format, stored with its counters, never reset. */
  isUsed: boolean;
  readonly #gate: FormatGate;

  constructor(partition: number, isUsed: boolean, raise: (() => Promise<void>) | undefined) {
    super(partition);
    this.isUsed = isUsed;
    this.#gate = new FormatGate(raise);
  }

  pass(write: () => void, fail: (failure: GrpcFailure) => void): void {
    const refusal = this.refusal();
    if (refusal === undefined) this.#gate.pass(true, write, fail);
    else fail(refusal);
  }
}
