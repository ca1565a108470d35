import type { SlotMoves } from "#workloads/core/grid/moves/index.ts";
import { slotOf } from "#workloads/core/grid/slots/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse } from "../../base/errors.ts";
import type { Group, GroupView } from "../../raft/group.ts";

/** The part of a group that the fence uses. */
export interface FencedGroup extends Pick<Group, "read"> {
  view(): Pick<GroupView, "term">;
}

/**
 * Keeps `start` commands out of the log between the cut-over of their slot and the activation of
 * its target. Applied there, one would delete a queued call that has not been copied yet. The state
 * machine cannot refuse it instead: replicas of older releases must arrive at the same state.
 */
export class StartFence {
  readonly #group: FencedGroup;
  readonly #moves: Pick<SlotMoves, "ledger">;
  readonly #partition: number;
  /** The cut-overs that this replica has proposed. `hold` adds one until it has an outcome. */
  readonly #proposed = new Set<{ readonly move: number }>();
  /** The latest term in which `pass` has waited for the entries of earlier leaders. */
  #caughtUpTerm: number | undefined;

  constructor(group: FencedGroup, moves: Pick<SlotMoves, "ledger">, partition: number) {
    this.#group = group;
    this.#moves = moves;
    this.#partition = partition;
  }

  /** Notes that a cut-over is proposed. The returned function must be called with its outcome. */
  hold(move: number): () => void {
    const cutOver = { move };
    this.#proposed.add(cutOver);
    return () => this.#proposed.delete(cutOver);
  }

  /** Calls `propose`, which must propose at once, or else `fail`. `place` decides the slot. */
  pass(place: string, propose: () => void, fail: (failure: GrpcFailure) => void): void {
    const { term } = this.#group.view();
    if (term !== this.#caughtUpTerm) {
      // The log of a new leader may hold a cut-over that it has not applied yet.
      this.#group.read("quorum", ({ kind }) => {
        if (kind !== "ready") {
          fail(refuse("NO_LEADER", `partition ${this.#partition} has no leader now`));
          return;
        }
        this.#caughtUpTerm = term;
        this.pass(place, propose, fail);
      });
    } else if (this.#isInTransit(slotOf(xxh3, place))) {
      fail(refuse("SLOT_MOVING", `the slot of the call is moving at partition ${this.#partition}`));
    } else {
      propose();
    }
  }

  #isInTransit(slot: number): boolean {
    const { ledger } = this.#moves;
    if (ledger.isOnItsWay(slot)) return true;
    return [...this.#proposed].some(({ move }) => {
      const spans = ledger.outgoing.find(({ id }) => id === move)?.spans ?? [];
      return spans.some(({ first, last }) => first <= slot && slot <= last);
    });
  }
}
