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
  /** Raised by `use`, stored with the shard's counters, and never lowered. */
  used: number;
  readonly #raise: ((format: number) => Promise<void>) | undefined;
  readonly #gates = new Map<number, FormatGate>();

  constructor(partition: number, used: number, raise?: (format: number) => Promise<void>) {
    super(partition);
    this.used = used;
    this.#raise = raise;
  }

  /** The shard calls this before a write in the format. */
  use(format: number): void {
    this.used = Math.max(this.used, format);
  }

  pass(format: number, write: () => void, fail: (failure: GrpcFailure) => void): void {
    const refusal = this.refusal(format);
    // All formats share the gate of the current one, so that no write overtakes another.
    if (refusal === undefined) this.#gateOf(this.current).pass(true, write, fail);
    else fail(refusal);
  }

  #gateOf(format: number): FormatGate {
    const raise = this.#raise;
    const gate = this.#gates.get(format) ?? new FormatGate(raise && (() => raise(format)));
    this.#gates.set(format, gate);
    return gate;
  }
}
