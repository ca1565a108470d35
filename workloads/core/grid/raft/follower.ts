// Handles the leader's messages on a follower: append, heartbeat, snapshot. Source: Raft paper 5.3,
// 7; the hint of a rejection as in etcd-io/raft.
import { commitTo } from "./commit.ts";
import type { GroupCore } from "./core.ts";
import { membersOf } from "./membership.ts";
import type { MessageOf, Refetch } from "./messages.ts";
import type { LogIndex, MemberId } from "./types.ts";

/** Makes this replica a follower of the term's leader, and restarts its election timer. */
export function heardLeader(core: GroupCore, leader: MemberId): void {
  if (core.role !== "follower") core.becomeFollower(core.term, leader);
  core.lead = leader;
  core.electionElapsed = 0;
  core.sinceLeader = 0;
  core.hasYielded = false;
  core.campaigns = 0;
}

/** Appends the leader's entries, or rejects them with a hint at where the logs may match. */
export function handleAppend(core: GroupCore, message: MessageOf<"append">): void {
  const { log } = core;
  const { from, prevIndex, prevTerm, entries } = message;
  takeRefetch(core, message.refetch);
  if (prevIndex < log.committed) {
    // A stale or repeated append. Committed entries match the leader's, so acknowledge them.
    acknowledge(core, from, log.committed);
    return;
  }
  const appended = log.tryAppend({ index: prevIndex, term: prevTerm }, entries);
  if (appended === undefined) {
    const hint = log.findMatch(Math.min(prevIndex, log.last), prevTerm);
    const hints = { hintIndex: hint.index, hintTerm: hint.term };
    // A rejection promises nothing, so it need not wait for the disk.
    core.post(from, { kind: "append-reject", prevIndex, ...hints, ...core.standing() });
    return;
  }
  core.noteAppended(appended.added);
  commitTo(core, Math.min(message.commit, appended.last));
  acknowledge(core, from, appended.last);
}

function acknowledge(core: GroupCore, leader: MemberId, index: LogIndex): void {
  core.matchedTo = Math.max(core.matchedTo, index);
  core.postAfterPersist(leader, { kind: "append-ack", index, ...core.standing() });
  healIfWhole(core);
}

/** Adopts the heartbeat's commit index and acknowledges the heartbeat. */
export function handleHeartbeat(core: GroupCore, message: MessageOf<"heartbeat">): void {
  takeRefetch(core, message.refetch);
  // The commit index relies on our acknowledgements, and a suspect replica may have lost those
  // entries.
  if (!core.suspect) commitTo(core, message.commit);
  const { round } = message;
  core.post(message.from, { kind: "heartbeat-ack", round, ...core.standing() });
}

/** Replaces the log by a received snapshot, unless the log already contains its last entry. */
export function handleSnapshot(core: GroupCore, message: MessageOf<"snapshot">): void {
  const { log } = core;
  const { from, base, handle } = message;
  if (base.level > core.settings.supports || !membersOf(base.config).includes(core.self)) {
    const reason = "snapshot of a higher level or without this member";
    core.trace({ kind: "ignored", message: message.kind, from, reason });
    core.discards.push(handle);
    return;
  }
  // Keep the log even if suspect: the leader counts the entries acknowledged since the loss.
  if (base.index <= log.committed || log.matches(base.index, base.term)) {
    commitTo(core, base.index);
    core.discards.push(handle);
    acknowledge(core, from, log.committed);
    return;
  }
  log.restore({ base, handle });
  core.history = [{ index: base.index, config: base.config, level: base.level }];
  core.pendingSpecial = [];
  core.level = base.level;
  core.config = base.config;
  core.trace({ kind: "config", index: base.index, config: base.config });
  acknowledge(core, from, base.index);
}

function takeRefetch(core: GroupCore, refetch: Refetch | undefined): void {
  if (core.suspect && refetch?.epoch === core.logEpoch) core.refetch = refetch;
}

/**
 * A replica that lost entries votes again once it durably holds the log that the leader had when it
 * learned of the loss. That log includes every entry this replica can have acknowledged.
 */
export function healIfWhole(core: GroupCore): void {
  if (!core.suspect || core.refetch === undefined) return;
  if (Math.min(core.matchedTo, core.log.stable) < core.refetch.target) return;
  core.suspect = false;
  // A vote in this term may have been lost, so rule out voting for any other than its leader.
  core.vote ??= core.lead;
  core.trace({ kind: "suspect", suspect: false, epoch: core.logEpoch });
}
