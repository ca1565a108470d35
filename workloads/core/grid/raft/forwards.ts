// Tracks the proposals that a follower forwards to the leader. Each has exactly one outcome: the
// leader's answer, or "unknown" if the leader or term changes or no answer comes. No proposal is
// resent; the leader detects network duplicates by their id.
import type { RequestId } from "./effects.ts";
import type { ForwardedProposal } from "./messages.ts";

/** The queue of forwarded proposals. Only its group mutates it. */
export class ForwardQueue {
  private unsent: ForwardedProposal[] = [];
  /** Maps the id of each sent proposal to the ticks it has waited, in order of ids. */
  private readonly sent = new Map<RequestId, number>();

  get count(): number {
    return this.unsent.length + this.sent.size;
  }

  get hasUnsent(): boolean {
    return this.unsent.length > 0;
  }

  add(proposal: ForwardedProposal): void {
    this.unsent.push(proposal);
  }

  /** Takes the unsent proposals, in batches of at most `bytesMax` but at least one proposal. */
  take(bytesMax: number): readonly (readonly ForwardedProposal[])[] {
    const messages: ForwardedProposal[][] = [];
    let bytes = 0;
    for (const proposal of this.unsent) {
      this.sent.set(proposal.id, 0);
      bytes += proposal.data.byteLength;
      const current = messages.at(-1);
      if (current !== undefined && bytes <= bytesMax) {
        current.push(proposal);
      } else {
        messages.push([proposal]);
        bytes = proposal.data.byteLength;
      }
    }
    this.unsent = [];
    return messages;
  }

  /** The lowest id that has no outcome yet. */
  settledBelow(): number {
    for (const id of this.sent.keys()) return id;
    return this.unsent[0]?.id ?? 0;
  }

  /** Records the leader's answer. Returns false if the proposal is not pending. */
  settle(id: RequestId): boolean {
    return this.sent.delete(id);
  }

  /** Counts a tick, and returns the proposals that have now waited for `ticksMax`. */
  tick(ticksMax: number): readonly RequestId[] {
    const lost: RequestId[] = [];
    for (const [id, ticks] of this.sent) {
      if (ticks + 1 >= ticksMax) lost.push(id);
      else this.sent.set(id, ticks + 1);
    }
    for (const id of lost) this.sent.delete(id);
    return lost;
  }

  /** Aborts all after a leader change. `unknown` may have been appended; `unsent` were not. */
  abort(): { readonly unknown: readonly RequestId[]; readonly unsent: readonly RequestId[] } {
    const unknown = [...this.sent.keys()];
    const unsent = this.unsent.map((proposal) => proposal.id);
    this.sent.clear();
    this.unsent = [];
    return { unknown, unsent };
  }
}
