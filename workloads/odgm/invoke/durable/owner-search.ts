// Keeps a durable call on the code that has begun it, while a rollout serves several versions.
//
// Only a runner can tell whose records a call has, so it gets the serving revisions and refuses the
// calls of the others. A Service hides which pod a connection reaches, so the attempt then tries
// other connections. The operator's list can name a revision that no connection reaches, such as
// that of a lost node. So the last try names none, and any code takes the call.
import { backoffMs } from "#api/base/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

/** These tries take about 30 seconds. They miss a tenth of the pods in one search of 500. */
const TRIES_MAX = 60;
const BACKOFF = { baseMs: 10, maxMs: 500 };

/** The search of one attempt. */
export class OwnerSearch {
  /** The revisions that have refused the call. `pauseAfter` adds them. */
  readonly #refusers = new Set<string>();
  #tries = 0;

  /** The revisions that the next try should not reach; undefined if any will do. */
  get avoids(): ReadonlySet<string> | undefined {
    return this.#refusers.size === 0 ? undefined : this.#refusers;
  }

  /**
   * Begins a try, and returns the revisions that it tells the runner; undefined if any code may
   * take the call. `codeRevision` is that of the function's current route.
   */
  begin(codeRevision: string): readonly string[] | undefined {
    this.#tries += 1;
    if (codeRevision.includes(",") && this.#tries <= TRIES_MAX) return codeRevision.split(",");
    this.#refusers.clear();
    return undefined;
  }

  /** The pause before the next try; undefined if this answer of `revision` ends the search. */
  pauseAfter(answer: Uint8Array | GrpcFailure, revision: string): number | undefined {
    const isRefused = answer instanceof GrpcFailure && answer.details.hasOtherOwner;
    if (!isRefused || this.#tries > TRIES_MAX) return undefined;
    this.#refusers.add(revision);
    return backoffMs(BACKOFF, this.#tries - 1);
  }
}
