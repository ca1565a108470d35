// The settings of a Raft group and their defaults: a tick of 50 ms, a heartbeat every 150 ms, and
// an election timeout of 600 to 1200 ms.
import { assert } from "#api/base/index.ts";

import { FEATURE_LEVEL } from "./types.ts";

/** How a group behaves; the same for all members of a group, except `supports`. */
export interface RaftSettings {
  /** The minimum real time between two ticks. Leases are computed from it. */
  readonly tickMs: number;
  readonly heartbeatTicks: number;
  /**
   * An election starts after this many ticks without a leader, plus a random number of up to as
   * many ticks again.
   */
  readonly electionTicks: number;
  /** Ask whether an election could be won before the term is raised. */
  readonly preVote: boolean;
  /** Makes a leader without a majority step down, and a member that hears a leader refuse votes. */
  readonly checkQuorum: boolean;
  /**
   * Speeds up elections: pre-votes are repeated after every missed heartbeat, one of two
   * simultaneous pre-candidates yields, and a member that refuses because its log is longer
   * campaigns itself. The timeout also allows for slow disks. etcd behaves as with false.
   */
  readonly eagerElections: boolean;
  /** Allows reads of mode `lease`. A replica then grants no vote in its first electionTicks. */
  readonly leaseReads: boolean;
  /** How far clocks of two members may drift apart within one election timeout. */
  readonly leaseDriftMs: number;
  /**
   * If true, followers forward proposals to the leader. Otherwise they refuse them and name the
   * leader.
   */
  readonly forwardProposals: boolean;
  /** The number of idle ticks after which the group sleeps. With 0, it never sleeps. */
  readonly quiesceTicks: number;
  /** Feature level of this release. */
  readonly supports: number;
  /**
   * A leader logs feature levels up to this one by itself, and higher ones only on request
   * (`raise`). Until then a member can be downgraded to a release that knows only this level.
   */
  readonly levelUnasked: number;
  /** The maximum size of one proposal's data, in bytes. */
  readonly entryBytesMax: number;
  /** The size limit of an append message. An append always carries one entry, even a larger one. */
  readonly appendBytesMax: number;
  /** Maximum number of unacknowledged appends to one member. */
  readonly inflightMessagesMax: number;
  readonly inflightBytesMax: number;
  /** Maximum uncommitted bytes. Further proposals are refused, but one is always allowed. */
  readonly uncommittedBytesMax: number;
  /** Maximum bytes of entries handed out but not yet applied. One entry is always allowed. */
  readonly applyBytesMax: number;
  /**
   * Makes a leader send the commit index with the next entries, or on the next tick, instead of in
   * separate messages, which under load are half of all. Membership changes are announced at once.
   */
  readonly lazyCommit: boolean;
  /** Maximum number of pending reads. */
  readonly readsMax: number;
  /** The maximum number of forwarded proposals that have no outcome yet. */
  readonly forwardsMax: number;
}

/** The defaults; the fields explain each value. */
export const DEFAULT_SETTINGS: RaftSettings = {
  tickMs: 50,
  heartbeatTicks: 3,
  electionTicks: 12,
  preVote: true,
  checkQuorum: true,
  eagerElections: false,
  leaseReads: false,
  leaseDriftMs: 50,
  forwardProposals: true,
  quiesceTicks: 0,
  supports: FEATURE_LEVEL,
  levelUnasked: FEATURE_LEVEL,
  entryBytesMax: 4 << 20,
  appendBytesMax: 128 << 10,
  inflightMessagesMax: 64,
  inflightBytesMax: 4 << 20,
  uncommittedBytesMax: 16 << 20,
  applyBytesMax: 4 << 20,
  lazyCommit: false,
  readsMax: 4096,
  forwardsMax: 4096,
};

/** Asserts that the settings are consistent with each other. */
export function assertSettings(settings: RaftSettings): void {
  assert(settings.heartbeatTicks >= 1, "heartbeatTicks is at least 1");
  assert(
    settings.electionTicks > settings.heartbeatTicks,
    "an election timeout is longer than a heartbeat",
  );
  assert(
    !settings.leaseReads || settings.checkQuorum,
    "lease reads need checkQuorum: without it no member keeps a leader's lease",
  );
  assert(!settings.leaseReads || leaseMs(settings) > 0, "the drift leaves nothing of the lease");
  assert(settings.inflightMessagesMax >= 1, "one append at least may be in flight");
}

/**
 * The length of a lease, counted from the sending of a heartbeat that a majority answered. A member
 * that answered grants no vote for electionTicks ticks; the first may come at once.
 */
export function leaseMs(settings: RaftSettings): number {
  return (settings.electionTicks - 1) * settings.tickMs - settings.leaseDriftMs;
}
