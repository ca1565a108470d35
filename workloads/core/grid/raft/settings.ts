// The numbers of a group and their defaults: a tick is 50 ms, a heartbeat
// every 150 ms, an election after 600 to 1200 ms.
import { assert } from "#api/base/index.ts";

import { FEATURE_LEVEL } from "./types.ts";

/** How a group behaves; the same for all members of a group, except `supports`. */
export interface RaftSettings {
  /** Real time between two ticks, at least; leases are computed from it. */
  readonly tickMs: number;
  readonly heartbeatTicks: number;
  /** An election starts after this many ticks without a leader, plus up to as many, at random. */
  readonly electionTicks: number;
  /** Ask whether an election could be won before the term is raised. */
  readonly preVote: boolean;
  /** A leader that hears no majority steps down; a member that hears a leader does not vote. */
  readonly checkQuorum: boolean;
  /**
   * Pre-votes wait for no timeout: they are asked again with every heartbeat that is missed, of two
   * members that ask at the same moment one yields, and a member that refuses because its own log
   * is longer campaigns itself. False is what etcd does.
   */
  readonly eagerElections: boolean;
  /** Allows reads of mode `lease`. A replica then grants no vote in its first electionTicks. */
  readonly leaseReads: boolean;
  /** How far clocks of two members may drift apart within one election timeout. */
  readonly leaseDriftMs: number;
  /** Followers pass proposals to the leader; else they are refused with the leader's name. */
  readonly forwardProposals: boolean;
  /** After this many ticks without anything to do the group sleeps; 0 for never. */
  readonly quiesceTicks: number;
  /** Feature level of this release. */
  readonly supports: number;
  /**
   * A leader logs feature levels up to this one by itself, and higher ones when it is asked to
   * (`raise`): until then a member can go back to a release that reads no more.
   */
  readonly levelUnasked: number;
  /** Largest data of one proposal. */
  readonly entryBytesMax: number;
  /** An append carries one entry, and more while they stay below this. */
  readonly appendBytesMax: number;
  /** Appends to one member that are not answered yet. */
  readonly inflightMessagesMax: number;
  readonly inflightBytesMax: number;
  /** Proposals beyond it are refused until some are committed; one always passes. */
  readonly uncommittedBytesMax: number;
  /** Entries handed out and not applied yet; one always passes. */
  readonly applyBytesMax: number;
  /**
   * A leader tells what is committed with the next entries, on the next tick at the latest, and not
   * in messages of its own: under load these are half of all. Changes of members are told at once.
   */
  readonly lazyCommit: boolean;
  /** Reads that wait for anything. */
  readonly readsMax: number;
  /** Proposals that were forwarded and have no outcome yet. */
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

/** Dies if the numbers contradict each other. */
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
 * How long after sending a heartbeat that a majority answered no other leader can exist. A member
 * that answered grants no vote for electionTicks ticks; the first of them may come at once.
 */
export function leaseMs(settings: RaftSettings): number {
  return (settings.electionTicks - 1) * settings.tickMs - settings.leaseDriftMs;
}
