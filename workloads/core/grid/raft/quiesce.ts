// Puts idle groups to sleep. A leader that has been idle for a while, and whose members hold and
// have committed the whole log, notifies them, and all stop ticking. Any input wakes a sleeping
// replica. It learns of a dead leader from its node, which watches the peers for all groups at once
// ("peer-down").
import { commitTo } from "./commit.ts";
import type { GroupCore } from "./core.ts";
import { isJoint } from "./membership.ts";
import type { MessageOf } from "./messages.ts";
import type { MemberId } from "./types.ts";

/** Called on a leader's tick. Quiesces the group if it has been idle for long enough. */
export function maybeQuiesce(core: GroupCore): void {
  const { quiesceTicks } = core.settings;
  if (quiesceTicks === 0 || core.role !== "leader") return;
  core.idleTicks = isIdle(core) ? core.idleTicks + 1 : 0;
  if (core.idleTicks < quiesceTicks) return;
  for (const { member } of core.progress.values()) {
    if (member !== core.self) core.post(member, { kind: "quiesce", commit: core.log.committed });
  }
  fallAsleep(core);
}

function isIdle(core: GroupCore): boolean {
  const { log } = core;
  if (log.applied !== log.last || log.stable !== log.last || !core.committedInTerm) return false;
  if (!core.reads.isIdle || core.transferee !== undefined || isJoint(core.config)) return false;
  for (const progress of core.progress.values()) {
    if (progress.member === core.self || core.down.has(progress.member)) continue;
    if (progress.match !== log.last || progress.state !== "replicate") return false;
  }
  return true;
}

/** Sleeps along with the leader. A follower whose log differs replies instead, which wakes it. */
export function handleQuiesce(core: GroupCore, message: MessageOf<"quiesce">): void {
  const { log } = core;
  const isSame =
    message.commit === log.last && log.stable === log.last && core.matchedTo >= log.last;
  if (!isSame || core.forwards.count > 0 || core.reads.count > 0) {
    core.post(message.from, { kind: "heartbeat-ack", round: 0, ...core.standing() });
    return;
  }
  commitTo(core, message.commit);
  fallAsleep(core);
}

function fallAsleep(core: GroupCore): void {
  core.quiesced = true;
  core.lease.void();
  core.trace({ kind: "quiesced" });
}

/** Wakes the replica. A leader sends heartbeats at once and gives its members time to answer. */
export function wake(core: GroupCore): void {
  if (!core.quiesced) return;
  core.quiesced = false;
  core.idleTicks = 0;
  core.electionElapsed = 0;
  core.heartbeatElapsed = core.settings.heartbeatTicks;
  for (const progress of core.progress.values()) progress.isActive = true;
  core.trace({ kind: "woke" });
}

/** Notes that a member is unreachable. If it is the leader, the election is brought forward. */
export function notePeerDown(core: GroupCore, member: MemberId): void {
  core.down.add(member);
  if (core.role !== "follower" || core.lead !== member) return;
  wake(core);
  core.lead = undefined;
  core.abortRequests();
  // Skip the fixed part of the election timeout, so that at most the random part remains.
  core.electionElapsed = Math.max(core.electionElapsed, core.settings.electionTicks);
}

/** Notes that a member is reachable again. A sleeping leader wakes to catch it up. */
export function notePeerUp(core: GroupCore, member: MemberId): void {
  if (core.down.delete(member) && core.role === "leader" && core.progress.has(member)) wake(core);
}
