// Tracks children whose create request got no definite response. Such a child may exist although no
// cache shows it yet, so its parent must not be released as if it had no children.

import { ApiError, CircuitOpenError, NotLeaderError } from "../client/errors.ts";
import { describeObject } from "../kinds/kind.ts";
import { lookup, placeOf, type Planned } from "./decide.ts";
import type { Target } from "./target.ts";

/** A child whose create request was sent to a known cluster. */
export type Asked = Planned & { readonly target: Target };

/** Unanswered creates by parent uid. Empty except for a few seconds after a response was lost. */
export class Unanswered {
  readonly #byParent = new Map<string, Map<string, Asked>>();

  /** Records a failed create if the server may have carried it out despite the error. */
  failed(parentUid: string, one: Asked, cause: unknown): void {
    if (one.step.kind !== "create" || !mayHaveHappened(cause)) return;
    const pending = this.#byParent.get(parentUid) ?? new Map<string, Asked>();
    pending.set(placeOf(one.target.name, one.declared, one.key), one);
    this.#byParent.set(parentUid, pending);
  }

  /** Drops the entries of a deleted parent. */
  forget(parentUid: string): void {
    this.#byParent.delete(parentUid);
  }

  /**
   * Describes a child that exists but is not in its cache yet, or returns undefined if there is
   * none. Reads only the metadata of each unanswered child, because it may have another owner.
   */
  async unseen(parentUid: string, signal: AbortSignal): Promise<string | undefined> {
    const pending = this.#byParent.get(parentUid);
    if (pending === undefined) return undefined;
    for (const [place, one] of pending) {
      const { declared, key, target } = one;
      if (lookup(target, declared, key) === undefined) {
        const live = await target.client.get(declared.kind, key, { signal, metadataOnly: true });
        if (live !== undefined && lookup(target, declared, key) === undefined) {
          return describeObject(one.child.object);
        }
      }
      pending.delete(place);
    }
    this.#byParent.delete(parentUid);
    return undefined;
  }
}

/** False if the request was never sent, or if the server definitely rejected it. */
function mayHaveHappened(cause: unknown): boolean {
  if (cause instanceof NotLeaderError || cause instanceof CircuitOpenError) return false;
  return !(cause instanceof ApiError) || cause.status >= 500;
}
