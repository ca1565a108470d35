// Sends the leader's log to each member: as pipelined appends, as single probes, or by requesting a
// snapshot. It runs once per turn, so that a turn's proposals share one message.
import type { GroupCore } from "./core.ts";
import { encodeConfigChange } from "./entry-data.ts";
import { isJoint, isVoter } from "./membership.ts";
import type { Refetch } from "./messages.ts";
import type { Progress } from "./progress.ts";
import { entriesBytes, type Entry, type EntryKind, type LogIndex, type MemberId } from "./types.ts";

const NO_DATA = new Uint8Array(0);

/** Appends an entry of the leader's term and returns its index. The caller has done the checks. */
export function appendOwn(core: GroupCore, kind: EntryKind, data: Uint8Array): LogIndex {
  const entry: Entry = { index: core.log.last + 1, term: core.term, kind, data };
  core.log.append([entry]);
  core.noteAppended([entry]);
  core.uncommittedBytes += data.byteLength;
  core.idleTicks = 0;
  return entry.index;
}

/** Appends the entry that opens a term. */
export function appendEmpty(core: GroupCore): void {
  appendOwn(core, "empty", NO_DATA);
}

/**
 * Proposes to leave a joint configuration with `autoLeave`, once no change or transfer is pending.
 * It is called again whenever such an obstacle may have gone.
 */
export function maybeAutoLeave(core: GroupCore): void {
  if (core.role !== "leader" || !isJoint(core.config) || !core.config.autoLeave) return;
  if (core.transferee !== undefined || core.log.committed < core.pendingChangeIndex) return;
  if (!core.committedInTerm) return;
  core.pendingChangeIndex = appendOwn(
    core,
    "config",
    encodeConfigChange({ transition: "auto", changes: [] }),
  );
}

/** Sends every member its pending appends. */
export function flushAll(core: GroupCore): void {
  for (const progress of core.progress.values()) flush(core, progress);
  core.tellsCommit = !core.settings.lazyCommit;
}

/** Sends a member everything that may be sent to it now. */
export function flush(core: GroupCore, progress: Progress): void {
  if (progress.member === core.self) return;
  while (!progress.isPaused && sendAppend(core, progress));
}

/** Sends one append, or requests a snapshot. Returns false if there is nothing more to send. */
function sendAppend(core: GroupCore, progress: Progress): boolean {
  const { log, settings } = core;
  const prevIndex = progress.next - 1;
  const prevTerm = log.term(prevIndex);
  const isFull = progress.state === "replicate" && progress.inflights.full;
  const entries = isFull ? [] : log.entries(progress.next, settings.appendBytesMax);
  if (prevTerm === undefined || entries === undefined) {
    // An entry that is not compacted but cannot be read means that the log is damaged.
    if (prevIndex >= log.first) core.halted = "damaged";
    else requestSnapshot(core, progress);
    return false;
  }
  const isDue = progress.mustSend || (core.tellsCommit && progress.wantsCommit(log.committed));
  if (entries.length === 0 && !isDue) return false;
  core.post(progress.member, {
    kind: "append",
    prevIndex,
    prevTerm,
    entries,
    commit: log.committed,
    refetch: refetchOf(progress),
  });
  progress.mustSend = false;
  progress.sentCommit = log.committed;
  progress.sent(prevIndex + entries.length, entriesBytes(entries));
  return entries.length > 0;
}

/** Requests a snapshot, but only for an active member, because snapshots are expensive. */
function requestSnapshot(core: GroupCore, progress: Progress): void {
  if (!progress.isActive) return;
  progress.becomeSnapshot();
  progress.mustSend = false;
  core.snapshotRequests.push({
    to: progress.member,
    term: core.term,
    minIndex: core.log.first - 1,
  });
}

/** Sends a new round of heartbeats to all followers. */
export function sendHeartbeats(core: GroupCore): void {
  core.round += 1;
  core.lease.roundSent(core.round, core.nowMs);
  for (const progress of core.progress.values()) {
    if (progress.member === core.self) continue;
    core.post(progress.member, {
      kind: "heartbeat",
      commit: Math.min(progress.match, core.log.committed),
      round: core.round,
      refetch: refetchOf(progress),
    });
    progress.sentCommit = Math.max(
      progress.sentCommit,
      Math.min(progress.match, core.log.committed),
    );
  }
}

/**
 * Tells a member the commit index and asks it to campaign at once. The leader cannot rely on a
 * lease for the rest of the term.
 */
export function sendTimeoutNow(core: GroupCore, to: MemberId): void {
  core.lease.refuse();
  core.tellsCommit = true;
  const progress = core.progress.get(to);
  if (progress !== undefined) flush(core, progress);
  core.post(to, { kind: "timeout-now" });
}

/** The voter whose log is nearest to the leader's, the leader itself excluded. */
export function bestSuccessor(core: GroupCore): MemberId | undefined {
  let best: Progress | undefined;
  for (const progress of core.progress.values()) {
    if (progress.member === core.self || !isVoter(core.config, progress.member)) continue;
    if (best === undefined || progress.match > best.match) best = progress;
  }
  return best?.member;
}

function refetchOf(progress: Progress): Refetch | undefined {
  if (progress.logEpoch === 0) return undefined;
  return { epoch: progress.logEpoch, target: progress.refetchTarget };
}
