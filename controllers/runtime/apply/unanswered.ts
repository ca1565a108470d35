// Children whose making was asked for and never answered. They may be there although no cache shows
// them yet, so a parent must not be let go as if it had none.

import { ApiError, CircuitOpenError, NotLeaderError } from "../client/errors.ts";
import { describeObject } from "../kinds/kind.ts";
import type { Planned } from "./decide.ts";
import { lookup, placeOf } from "./decide.ts";
import type { Target } from "./target.ts";

/** A child that was to be made in a cluster that is known. */
export type Asked = Planned & { readonly target: Target };

/** By uid of the parent; empty but for the seconds after an answer was lost. */
export class Unanswered {
  readonly #byParent = new Map<string, Map<string, Asked>>();

  /** Making it has failed like this; remembered if the server may have done it all the same. */
  failed(parentUid: string, one: Asked, cause: unknown): void {
    if (one.step.kind !== "create" || !mayHaveHappened(cause)) return;
    const asked = this.#byParent.get(parentUid) ?? new Map<string, Asked>();
    this.#byParent.set(parentUid, asked.set(placeOf(one.target.name, one.declared, one.key), one));
  }

  /** Its parent is gone. */
  forget(parentUid: string): void {
    this.#byParent.delete(parentUid);
  }

  /**
   * One that is there and that its cache does not show yet, in words; undefined if there is none.
   * Asks the server for those in doubt, for their metadata only: they may have another owner.
   */
  async unseen(parentUid: string, signal: AbortSignal): Promise<string | undefined> {
    const asked = this.#byParent.get(parentUid);
    if (asked === undefined) return undefined;
    for (const [place, one] of asked) {
      const { declared, key, target } = one;
      if (lookup(target, declared, key) === undefined) {
        const live = await target.client.get(declared.kind, key, { signal, metadataOnly: true });
        if (live !== undefined && lookup(target, declared, key) === undefined) {
          return describeObject(one.child.object);
        }
      }
      asked.delete(place);
    }
    this.#byParent.delete(parentUid);
    return undefined;
  }
}

/** False where nothing was sent, or the server has said no. */
function mayHaveHappened(cause: unknown): boolean {
  if (cause instanceof NotLeaderError || cause instanceof CircuitOpenError) return false;
  return !(cause instanceof ApiError) || cause.status >= 500;
}
