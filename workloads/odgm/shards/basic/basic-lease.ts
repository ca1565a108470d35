import type { ExclusiveToken } from "#workloads/core/grid/call-metadata/index.ts";
import type { RecordReader } from "#workloads/core/grid/moves/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import type { Committer } from "../../storage/committer.ts";
import type { ObjectLease, WhenCertain } from "../invocations.ts";

/** The parts from which a lease is built. */
export interface BasicLeaseParts extends Pick<ObjectLease, "isProposed" | "reader" | "token"> {
  readonly committer: Pick<Committer, "expectWrite" | "whenDurable">;
  /** Returns why the run can no longer commit, if that is so. */
  readonly refusal: () => GrpcFailure | undefined;
  readonly release: () => void;
}

/**
 * A lease of a Basic shard. The shard decides each commit when it is proposed, and a failed sync
 * ends the process. So a predecessor cannot fail, and a lease only has to wait for its sync.
 */
export class BasicLease implements ObjectLease {
  readonly token: ExclusiveToken;
  readonly reader: RecordReader;
  readonly release: () => void;
  readonly #parts: BasicLeaseParts;
  /** Callbacks that wait for the predecessors' sync; undefined once it is done. */
  #waiters: WhenCertain[] | undefined;

  constructor(parts: BasicLeaseParts) {
    this.#parts = parts;
    this.token = parts.token;
    this.reader = parts.reader;
    this.release = parts.release;
    if (!parts.isProposed) return;
    const waiters: WhenCertain[] = [];
    this.#waiters = waiters;
    parts.committer.expectWrite();
    parts.committer.whenDurable(() => {
      this.#waiters = undefined;
      for (const waiter of waiters) waiter();
    }, true);
  }

  get isProposed(): boolean {
    return this.#waiters !== undefined;
  }

  get isConfirmed(): boolean {
    return !this.isProposed && this.#parts.refusal() === undefined;
  }

  whenCommitted(done: WhenCertain): void {
    if (this.#waiters === undefined) done();
    else this.#waiters.push(done);
  }

  confirm(done: WhenCertain): void {
    // A waiter that is not patient starts the sync at once.
    if (this.isProposed) this.#parts.committer.whenDurable(() => undefined);
    this.whenCommitted(() => done(this.#parts.refusal()));
  }
}
