// The leader's lease. A member that has answered a heartbeat grants no vote for one election
// timeout. So once a majority has answered, no other leader can exist for that long after the
// heartbeat was sent, minus the clock drift. Source: Raft dissertation, section 6.4.1.
import { leaseMs, type RaftSettings } from "./settings.ts";

/** The maximum number of rounds that are remembered while they wait for a majority. */
const ROUNDS_MAX = 64;

/** The lease of one leader. Only that leader mutates it. */
export class Lease {
  private readonly enabled: boolean;
  private readonly lengthMs: number;
  private sent: { readonly round: number; readonly atMs: number }[] = [];
  private end = Number.NEGATIVE_INFINITY;
  private refused = false;

  constructor(settings: RaftSettings) {
    this.enabled = settings.leaseReads;
    this.lengthMs = leaseMs(settings);
  }

  /** The monotonic time at which the lease ends; undefined if there is no valid lease now. */
  untilMs(nowMs: number): number | undefined {
    return this.end > nowMs ? this.end : undefined;
  }

  /** Records that the heartbeats of `round` are sent. `atMs` must not be later than the sending. */
  roundSent(round: number, atMs: number): void {
    if (!this.enabled || this.refused) return;
    this.sent.push({ round, atMs });
    if (this.sent.length > ROUNDS_MAX) this.sent.shift();
  }

  /** Records that a majority has answered the heartbeat round `round`. */
  roundConfirmed(round: number): void {
    if (this.sent.length === 0) return;
    for (const each of this.sent) {
      if (each.round <= round) this.end = Math.max(this.end, each.atMs + this.lengthMs);
    }
    this.sent = this.sent.filter((each) => each.round > round);
  }

  /** Invalidates the lease and all pending rounds, after a stall or a change of the majority. */
  void(): void {
    this.sent = [];
    this.end = Number.NEGATIVE_INFINITY;
  }

  /**
   * Disables the lease for the rest of the term, because a member was asked to campaign at once and
   * the request may reach it at any time.
   */
  refuse(): void {
    this.void();
    this.refused = true;
  }

  /** Resets the lease for a new term. */
  restart(): void {
    this.void();
    this.refused = false;
  }
}
