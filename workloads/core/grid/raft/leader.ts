// Handles the replies of followers and leadership transfers on the leader. Source: Raft paper 5.3,
// dissertation 3.10; probing by term hints as in etcd-io/raft.
import { maybeCommit } from "./commit.ts";
import type { GroupCore } from "./core.ts";
import { encodeLevel } from "./entry-data.ts";
import { isJoint, isVoter } from "./membership.ts";
import type { MessageOf, Standing } from "./messages.ts";
import type { Progress } from "./progress.ts";
import { isQuorum } from "./quorum.ts";
import { confirmReads } from "./reading.ts";
import { appendOwn, maybeAutoLeave, sendHeartbeats, sendTimeoutNow } from "./replicate.ts";
import type { LogIndex, MemberId } from "./types.ts";

/** A leader's tick: sends heartbeats, and checks its quorum once per election timeout. */
export function tickLeader(core: GroupCore, isBeat: boolean | undefined): void {
  core.heartbeatElapsed += 1;
  core.electionElapsed += 1;
  if (core.electionElapsed >= core.settings.electionTicks) {
    core.electionElapsed = 0;
    checkQuorum(core);
    if (core.role === "leader" && core.transferee !== undefined) {
      // The transfer has timed out, so this replica stays the leader.
      core.transferee = undefined;
      maybeAutoLeave(core);
    }
  }
  if (core.role !== "leader" || !isHeartbeatDue(core, isBeat)) return;
  core.heartbeatElapsed = 0;
  maybeRaiseLevel(core);
  sendHeartbeats(core);
}

/** A heartbeat is due on the node's common beat, or when it is overdue, as after waking. */
function isHeartbeatDue(core: GroupCore, isBeat: boolean | undefined): boolean {
  const { heartbeatTicks } = core.settings;
  if (isBeat === undefined) return core.heartbeatElapsed >= heartbeatTicks;
  return isBeat || core.heartbeatElapsed > heartbeatTicks;
}

function checkQuorum(core: GroupCore): void {
  const isActive = (member: MemberId): boolean =>
    member === core.self || (core.progress.get(member)?.isActive ?? false);
  if (core.settings.checkQuorum && !isQuorum(core.config, isActive)) {
    core.becomeFollower(core.term, undefined);
    core.trace({ kind: "stepped-down", reason: "no-quorum" });
    return;
  }
  for (const progress of core.progress.values()) progress.isActive = false;
}

/** Appends a wanted higher feature level to the log once every member supports it. */
export function maybeRaiseLevel(core: GroupCore): void {
  const { supports: own, levelUnasked } = core.settings;
  const wanted = Math.min(own, Math.max(levelUnasked, core.levelAsked));
  if (wanted <= core.level || isJoint(core.config)) return;
  if (!core.committedInTerm || core.transferee !== undefined) return;
  if (core.pendingSpecial.some((entry) => entry.kind === "level")) return;
  let lowest = wanted;
  for (const { member, supports: heard } of core.progress.values()) {
    const supports = heard === 0 ? core.levelAssured : heard;
    if (member !== core.self) lowest = Math.min(lowest, supports);
  }
  if (lowest > core.level) appendOwn(core, "level", encodeLevel(lowest));
}

/** Records the standing in a member's reply. Returns false if it predates a loss of its log. */
function takeStanding(core: GroupCore, progress: Progress, standing: Standing): boolean {
  if (standing.logEpoch < progress.logEpoch) return false;
  progress.isActive = true;
  progress.supports = standing.supports;
  progress.isSuspect = standing.suspect;
  if (standing.logEpoch > progress.logEpoch) {
    progress.restartFrom(standing.logEpoch, core.log.last);
  }
  return true;
}

/** Handles an acknowledgement: advances the commit index and sends the missing entries. */
export function handleAppendAck(core: GroupCore, message: MessageOf<"append-ack">): void {
  const progress = core.progress.get(message.from);
  if (progress === undefined || !takeStanding(core, progress, message)) return;
  const { index } = message;
  // Only a broken member can acknowledge an index beyond the end of our log.
  if (index > core.log.last) return;
  const isNews = progress.acknowledge(index);
  if (!isNews && !(progress.match === index && progress.state === "probe")) return;
  if (progress.state === "replicate") {
    progress.inflights.free(index);
  } else if (progress.state === "probe" || progress.match + 1 >= core.log.first) {
    progress.becomeReplicate();
    // Resend the commit index: the member may have lacked the entries when it was last sent.
    progress.mustSend = true;
  }
  maybeCommit(core);
  if (core.role === "leader") finishTransfer(core, progress);
}

function finishTransfer(core: GroupCore, progress: Progress): void {
  if (progress.member === core.transferee && progress.match === core.log.last) {
    sendTimeoutNow(core, progress.member);
  }
}

/** Handles a rejected append by probing at a lower index. */
export function handleAppendReject(core: GroupCore, message: MessageOf<"append-reject">): void {
  const progress = core.progress.get(message.from);
  if (progress === undefined || !takeStanding(core, progress, message)) return;
  const { prevIndex, hintIndex, hintTerm } = message;
  // The leader's entries with a term above `hintTerm` cannot be in the member's log, so skip them.
  const hint: LogIndex =
    hintTerm > 0
      ? core.log.findMatch(Math.min(hintIndex, core.log.last), hintTerm).index
      : hintIndex;
  if (progress.reject(prevIndex, hint)) progress.mustSend = true;
}

/** Handles a heartbeat reply: resumes replication and confirms the reads of that round. */
export function handleHeartbeatAck(core: GroupCore, message: MessageOf<"heartbeat-ack">): void {
  const progress = core.progress.get(message.from);
  if (progress === undefined || !takeStanding(core, progress, message)) return;
  if (progress.state !== "snapshot") {
    progress.isPaused = false;
    if (progress.match < core.log.last || progress.state === "probe") progress.mustSend = true;
  }
  if (message.round <= progress.round || message.round > core.round) return;
  progress.round = message.round;
  confirmReads(core);
}

/** Records whether a snapshot was delivered. Replication pauses until the member replies. */
export function handleSnapshotSent(
  core: GroupCore,
  report: { readonly to: MemberId; readonly index: LogIndex; readonly delivered: boolean },
): void {
  const progress = core.progress.get(report.to);
  if (progress === undefined || progress.state !== "snapshot") return;
  progress.pendingSnapshot = report.delivered ? report.index : 0;
  progress.becomeProbe();
  progress.isPaused = true;
}

/** Switches the member to probing, because the appends in flight are probably lost. */
export function handleUnreachable(core: GroupCore, member: MemberId): void {
  const progress = core.progress.get(member);
  if (progress === undefined || progress.state !== "replicate") return;
  progress.becomeProbe();
  progress.isPaused = true;
}

/** Hands leadership over once the target's log is complete. Proposals are refused meanwhile. */
export function startTransfer(core: GroupCore, target: MemberId): void {
  const progress = core.progress.get(target);
  if (progress === undefined || target === core.self || !isVoter(core.config, target)) return;
  if (core.transferee === target) return;
  core.transferee = target;
  core.electionElapsed = 0;
  if (progress.match === core.log.last) sendTimeoutNow(core, target);
  else progress.mustSend = true;
}

/** Counts the leader's own durable entries towards the majority, like those of a follower. */
export function noteOwnStable(core: GroupCore): void {
  const own = core.progress.get(core.self);
  if (own === undefined || core.log.stable <= own.match) return;
  own.match = core.log.stable;
  own.next = own.match + 1;
  maybeCommit(core);
}
