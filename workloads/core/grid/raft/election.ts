// Elections: campaigning, voting and counting votes. Source: Raft paper 5.2 and 5.4.1, dissertation
// 4.2.3 (disruptive members), 9.6 (PreVote), 3.10 (transfer).
import { commitTo } from "./commit.ts";
import type { GroupCore } from "./core.ts";
import { isVoter } from "./membership.ts";
import type { KnownCommit, MessageOf } from "./messages.ts";
import { voteResult } from "./quorum.ts";
import { appendEmpty } from "./replicate.ts";
import type { MemberId } from "./types.ts";

/** The election timeout doubles at most this often. */
const DOUBLINGS_MAX = 4;

/**
 * The ticks after which this replica campaigns. A vote waits for the voter's disk, which may take
 * longer than the timeout, so each campaign that fails doubles it. The campaigns of others do not,
 * or a replica that cannot win would keep the one that can from ever having its turn.
 */
export function campaignTicks(core: GroupCore): number {
  const failures = core.settings.eagerElections ? Math.max(0, core.campaigns - 1) : 0;
  return core.electionTimeout * 2 ** Math.min(failures, DOUBLINGS_MAX);
}

/** True if this replica may become leader. */
export function isPromotable(core: GroupCore): boolean {
  return isVoter(core.config, core.self) && !core.suspect && !core.log.isRestoring;
}

/**
 * True if this replica may start an election. A candidate votes for itself, so it waits for the end
 * of a lease like any voter. In term 0 it lacks the first entry of a leader that has a lease, and
 * cannot win against it.
 */
export function mayCampaign(core: GroupCore): boolean {
  return isPromotable(core) && (core.term === 0 || !hasPromisedLease(core));
}

/** Starts an election if this replica may, with a pre-vote if `preVote` is enabled. */
export function campaign(core: GroupCore): void {
  if (core.role === "leader" || !mayCampaign(core)) return;
  if (core.settings.preVote) startPreVote(core);
  else startVote(core, false);
}

/** Campaigns for a leadership transfer: without a pre-vote, and voters ignore their leases. */
export function campaignAtOnce(core: GroupCore): void {
  if (core.role === "leader" || !isPromotable(core)) return;
  startVote(core, true);
}

function startPreVote(core: GroupCore): void {
  core.becomePreCandidate();
  askPreVotes(core);
  // A pre-vote promises nothing, so our own need not be durable before it counts.
  recordPreVote(core, core.self, true);
}

/**
 * Repeats the pre-vote requests, because a voter that still honours the lost leader's lease does
 * not answer until the lease expires.
 */
export function tickPreCandidate(core: GroupCore): void {
  const { eagerElections, heartbeatTicks } = core.settings;
  if (core.role !== "pre-candidate" || !eagerElections) return;
  if (core.electionElapsed % heartbeatTicks === 0) askPreVotes(core);
}

/** Sends pre-vote requests to the voters that have not answered. */
function askPreVotes(core: GroupCore): void {
  for (const member of voters(core)) {
    if (member === core.self || core.votes.has(member)) continue;
    const body = { lastIndex: core.log.last, lastTerm: core.log.lastTerm };
    core.post(member, { kind: "pre-vote", ...body }, core.term + 1);
  }
}

function startVote(core: GroupCore, transfer: boolean): void {
  core.becomeCandidate();
  for (const member of voters(core)) {
    if (member === core.self) continue;
    const body = { lastIndex: core.log.last, lastTerm: core.log.lastTerm, transfer };
    // A vote request promises nothing, but its term must be durable before other members can adopt
    // it.
    core.postAfterPersist(member, { kind: "vote", ...body });
  }
}

function voters(core: GroupCore): readonly MemberId[] {
  return [...new Set([...core.config.voters, ...core.config.outgoing])].sort();
}

/**
 * True for one election timeout after a leader was heard, even if that leader is considered down.
 * The start of a replica counts too, because it may have answered a leader just before.
 */
function hasPromisedLease(core: GroupCore): boolean {
  return core.keepsLeases && core.sinceLeader < core.settings.electionTicks;
}

/** True if a leader was heard so recently that no vote may be granted. */
export function isInLease(core: GroupCore): boolean {
  const { checkQuorum, electionTicks } = core.settings;
  if (!checkQuorum) return false;
  if (core.role === "leader") return true;
  if (hasPromisedLease(core)) return true;
  return core.lead !== undefined && core.electionElapsed < electionTicks;
}

/** Answers a vote or pre-vote request. Its term is at least ours; a vote's was already adopted. */
export function handleVote(core: GroupCore, message: MessageOf<"vote" | "pre-vote">): void {
  const { from, term, lastIndex, lastTerm } = message;
  const isPre = message.kind === "pre-vote";
  const mayVote =
    core.vote === from ||
    (core.vote === undefined && core.lead === undefined) ||
    (isPre && term > core.term);
  const granted = mayVote && !core.suspect && core.log.isUpToDate(lastIndex, lastTerm);
  const kind = isPre ? "pre-vote-reply" : "vote-reply";
  // A granted pre-vote echoes the requested term. Otherwise the requester would ignore the reply as
  // stale.
  const body = { kind, granted, ...core.knownCommit() } as const;
  if (!granted || isPre) {
    // A refusal or a pre-vote changes no durable state, so send it at once.
    core.post(from, body, granted ? term : core.term);
    if (!core.settings.eagerElections || !isPre) return;
    if (granted) maybeYield(core, from);
    else if (mayVote) maybeRunInstead(core);
    return;
  }
  core.postAfterPersist(from, body, term);
  core.electionElapsed = 0;
  core.vote = from;
}

/**
 * Breaks the tie between two simultaneous pre-candidates, which would otherwise both win the
 * pre-vote and split the real vote. Messages between two members keep their order, so the yielding
 * one gets the other's request before its reply. It yields only once until there is a leader,
 * because the other one may be unable to reach a majority.
 */
function maybeYield(core: GroupCore, other: MemberId): void {
  if (core.role !== "pre-candidate" || core.hasYielded || core.self > other) return;
  core.becomeFollower(core.term, undefined);
  core.hasYielded = true;
}

/**
 * Starts a pre-vote if this replica has lost the leader too. It is called when the sender of a
 * pre-vote has a shorter log, so waiting for the rest of the election timeout would gain nothing. A
 * pre-vote does no harm if the leader is still alive.
 */
function maybeRunInstead(core: GroupCore): void {
  const hasLost = core.role === "follower" && core.electionElapsed >= core.settings.electionTicks;
  if (!hasLost || !mayCampaign(core)) return;
  core.electionElapsed = 0;
  campaign(core);
}

/** Adopts the sender's commit index if our log has the same entry at that index. */
export function learnCommit(core: GroupCore, known: KnownCommit): void {
  if (core.suspect || core.log.isRestoring || known.commitTerm === 0) return;
  if (!core.log.matches(known.commitIndex, known.commitTerm)) return;
  commitTo(core, known.commitIndex);
  const isCandidate = core.role === "candidate" || core.role === "pre-candidate";
  if (isCandidate && !isPromotable(core)) core.becomeFollower(core.term, undefined);
}

/** Handles a reply to our own vote or pre-vote request. */
export function handleVoteReply(
  core: GroupCore,
  message: MessageOf<"vote-reply" | "pre-vote-reply">,
): void {
  if (message.kind === "vote-reply" && core.role === "candidate") {
    recordVote(core, message.from, message.granted);
  } else if (message.kind === "pre-vote-reply" && core.role === "pre-candidate") {
    recordPreVote(core, message.from, message.granted);
  }
}

function recordPreVote(core: GroupCore, member: MemberId, granted: boolean): void {
  if (!core.votes.has(member)) core.votes.set(member, granted);
  const result = voteResult(core.config, core.votes);
  if (result === "won") startVote(core, false);
  else if (result === "lost") core.becomeFollower(core.term, undefined);
}

/** Records a vote. Only the first answer of each member counts. */
export function recordVote(core: GroupCore, member: MemberId, granted: boolean): void {
  if (!core.votes.has(member)) core.votes.set(member, granted);
  const result = voteResult(core.config, core.votes);
  if (result === "won") {
    core.becomeLeader();
    appendEmpty(core);
  } else if (result === "lost") {
    core.becomeFollower(core.term, undefined);
  }
}
