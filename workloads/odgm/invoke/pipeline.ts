import type { CollectionFunction } from "#api/gen/oaas-admin_pb.ts";
import type { RunnerAnswer } from "#workloads/core/grid/store/index.ts";

import type { ObjectLease, WhenCertain } from "../shards/invocations.ts";

/** The functions whose last answer said that their class can reach the outside without the SDK. */
const unisolated = new WeakSet<CollectionFunction>();

/**
 * The barrier of a run on proposed state. No request or answer leaves the run until its
 * predecessors are committed and a quorum has confirmed the leader. A run that has not passed the
 * barrier has had no effects.
 */
export class Pipeline {
  readonly #lease: ObjectLease;
  readonly #fn: CollectionFunction;
  /** Set when the barrier is passed or was not needed, and never reset. */
  #isConfirmed: boolean;
  /** The runner's report on its latest run. `confirm` resets it, since effects may follow. */
  #isFreeOfEffects = false;

  constructor(lease: ObjectLease, fn: CollectionFunction) {
    this.#lease = lease;
    this.#fn = fn;
    this.#isConfirmed = lease.isConfirmed;
  }

  /** Whether requests may leave the run. */
  get isConfirmed(): boolean {
    return this.#isConfirmed;
  }

  /** Whether the runner would wait before it starts. Waiting here saves it a request. */
  get waitsFirst(): boolean {
    return !this.#isConfirmed && unisolated.has(this.#fn);
  }

  /** Whether the method may run again if its commit is refused. */
  get isRepeatable(): boolean {
    return !this.#isConfirmed || this.#isFreeOfEffects;
  }

  /** Waits at the barrier. */
  confirm(done: WhenCertain): void {
    this.#isFreeOfEffects = false;
    if (this.#isConfirmed) {
      done();
      return;
    }
    this.#lease.confirm((failure) => {
      this.#isConfirmed ||= failure === undefined;
      done(failure);
    });
  }

  /** Called with the answer of the runner. */
  note({ isIsolated, isRepeatable }: RunnerAnswer): void {
    this.#isFreeOfEffects = isRepeatable;
    if (isIsolated) unisolated.delete(this.#fn);
    else unisolated.add(this.#fn);
  }
}
