// Advances the commit index and puts committed configuration and feature level entries into effect.
// Both take effect at commit and not at apply, so that they never lag behind the majority's
// decision.
import { assert } from "#api/base/index.ts";

import type { GroupCore } from "./core.ts";
import { decodeConfigChange, decodeLevel } from "./entry-data.ts";
import { changeConfiguration, isVoter, membersOf } from "./membership.ts";
import { quorumValue } from "./quorum.ts";
import { bestSuccessor, flush, flushAll, maybeAutoLeave, sendTimeoutNow } from "./replicate.ts";
import type { Configuration, Entry, LogIndex } from "./types.ts";

/** Raises the commit index to `index`. Lower values are ignored. */
export function commitTo(core: GroupCore, index: LogIndex): void {
  if (index <= core.log.committed) return;
  assert(index <= core.log.last, `commit ${index} is beyond the log's end: entries were lost`);
  core.log.committed = index;
  for (;;) {
    const entry = core.pendingSpecial[0];
    if (entry === undefined || entry.index > index) return;
    core.pendingSpecial.shift();
    core.tellsCommit = true;
    if (entry.kind === "config") commitConfig(core, entry);
    else commitLevel(core, entry);
  }
}

/**
 * On the leader, commits the highest entry of this term that a majority holds (figure 8 of the Raft
 * paper). It loops, because a committed membership change may complete another majority. The leader
 * may have stepped down when it returns.
 */
export function maybeCommit(core: GroupCore): boolean {
  let moved = false;
  while (core.role === "leader") {
    const index = Math.min(
      quorumValue(core.config, (member) => core.progress.get(member)?.match ?? 0),
      core.log.last,
    );
    if (index <= core.log.committed || core.log.term(index) !== core.term) break;
    commitTo(core, index);
    moved = true;
    stepDownIfRemoved(core);
  }
  if (!moved) return false;
  // A probed follower has no append in flight that would carry the new commit index.
  for (const progress of core.progress.values()) {
    if (progress.state === "probe") progress.mustSend = true;
  }
  maybeAutoLeave(core);
  return true;
}

function commitConfig(core: GroupCore, entry: Entry): void {
  const change = decodeConfigChange(entry.data);
  assert(change !== undefined, `the change of members at ${entry.index} cannot be read`);
  const result = changeConfiguration(core.config, change);
  // The leader validated the change against this configuration, and all members decide alike.
  if (result.kind === "rejected") return;
  tellRemoved(core, result.config);
  core.switchConfig(entry.index, result.config);
  const { transferee } = core;
  if (transferee !== undefined && !isVoter(core.config, transferee)) core.transferee = undefined;
}

/** Sends removed members the commit index of the entry that removes them. */
function tellRemoved(core: GroupCore, next: Configuration): void {
  if (core.role !== "leader") return;
  const members = membersOf(next);
  for (const progress of core.progress.values()) {
    if (!members.includes(progress.member)) flush(core, progress);
  }
}

function commitLevel(core: GroupCore, entry: Entry): void {
  const level = decodeLevel(entry.data);
  assert(level !== undefined, `the feature level at ${entry.index} cannot be read`);
  if (level <= core.level) return;
  core.level = level;
  core.history.push({ index: entry.index, config: core.config, level });
  core.trace({ kind: "level", index: entry.index, level });
  if (level > core.settings.supports) core.halted = "level";
}

/** A leader that is no longer a voter sends the commit index, names a successor and steps down. */
function stepDownIfRemoved(core: GroupCore): void {
  if (isVoter(core.config, core.self)) return;
  flushAll(core);
  const successor = bestSuccessor(core);
  if (successor !== undefined) sendTimeoutNow(core, successor);
  core.becomeFollower(core.term, undefined);
  core.trace({ kind: "stepped-down", reason: "removed" });
}
