// Turns proposals into entries: the leader's checks, and forwarding from followers.
import { changeConfiguration } from "./membership.ts";
import type { GroupCore } from "./core.ts";
import type { ConfigChange, RequestId } from "./effects.ts";
import { decodeConfigChange, encodeConfigChange, isEntryData } from "./entry-data.ts";
import type { ForwardedProposal, ForwardOutcome, MessageOf, RefusalReason } from "./messages.ts";
import { appendOwn } from "./replicate.ts";
import type { Configuration, EntryKind, LogIndex, MemberId } from "./types.ts";
import { ENTRY_KIND_LEVELS } from "./types.ts";

/** Handles a proposal from this replica's driver. */
export function propose(core: GroupCore, proposal: ForwardedProposal): void {
  if (core.role === "leader") {
    const result = append(core, proposal);
    if (typeof result === "string") core.refuse(proposal.id, result);
    else appended(core, proposal.id, result);
    return;
  }
  if (core.lead === undefined || !core.settings.forwardProposals) {
    core.refuse(proposal.id, "not-leader");
  } else if (proposal.data.byteLength > core.settings.entryBytesMax) {
    core.refuse(proposal.id, "too-large");
  } else if (core.forwards.count >= core.settings.forwardsMax) {
    core.refuse(proposal.id, "overloaded");
  } else {
    core.forwards.add(proposal);
  }
}

/** Proposes a membership change. */
export function proposeChange(core: GroupCore, id: RequestId, change: ConfigChange): void {
  propose(core, { id, kind: "config", data: encodeConfigChange(change) });
}

function appended(core: GroupCore, id: RequestId, index: LogIndex, term = core.term): void {
  core.proposalOutcomes.push({ kind: "appended", id, index, term });
}

/** Appends a proposal. Returns the index of the new entry, or the reason for refusing it. */
function append(core: GroupCore, proposal: ForwardedProposal): LogIndex | RefusalReason {
  const { kind, data } = proposal;
  if (!core.progress.has(core.self)) return "not-leader";
  if (core.transferee !== undefined) return "transferring";
  if (data.byteLength > core.settings.entryBytesMax) return "too-large";
  if (ENTRY_KIND_LEVELS[kind] > core.level) return "level";
  const wouldBe = core.uncommittedBytes + data.byteLength;
  const isOver = core.uncommittedBytes > 0 && wouldBe > core.settings.uncommittedBytesMax;
  if (isOver && data.byteLength > 0) return "overloaded";
  if (kind !== "config") return appendOwn(core, kind, data);
  const refusal = checkChange(core, data);
  if (refusal !== undefined) return refusal;
  core.pendingChangeIndex = appendOwn(core, kind, data);
  return core.pendingChangeIndex;
}

/**
 * Allows a membership change only if it is valid, no other one is pending, and an entry of this
 * term is committed. Otherwise two leaders could each complete a change unknown to the other.
 */
function checkChange(core: GroupCore, data: Uint8Array): RefusalReason | undefined {
  const change = decodeConfigChange(data);
  if (change === undefined) return "change-invalid";
  if (core.pendingChangeIndex > core.log.committed || !core.committedInTerm) {
    return "change-pending";
  }
  const result = changeConfiguration(core.config, change);
  if (result.kind === "rejected") return "change-invalid";
  // Learners change no quorum, and a suspect voter that never heals is replaced through one.
  if (hasSameVoters(core.config, result.config)) return undefined;
  // Avoid a deadlock: a suspect voter needs a leader to heal, and a leader may need its vote.
  const isSuspect = (member: MemberId): boolean => core.progress.get(member)?.isSuspect === true;
  return result.config.voters.some(isSuspect) ? "change-pending" : undefined;
}

function hasSameVoters({ voters }: Configuration, next: Configuration): boolean {
  return voters.length === next.voters.length && voters.every((one) => next.voters.includes(one));
}

/** Forwards a follower's proposals to the leader at the end of a turn. */
export function flushForwards(core: GroupCore): void {
  if (!core.forwards.hasUnsent || core.lead === undefined || core.role === "leader") return;
  const settledBelow = core.forwards.settledBelow();
  for (const proposals of core.forwards.take(core.settings.appendBytesMax)) {
    core.post(core.lead, { kind: "propose", run: core.run, proposals, settledBelow });
  }
}

/** On the leader, appends the proposals that a follower forwards, and skips duplicates. */
export function handlePropose(core: GroupCore, message: MessageOf<"propose">): void {
  const progress = core.progress.get(message.from);
  if (core.role !== "leader" || progress === undefined) {
    const refused = message.proposals.map(({ id }) => refusedForward(id, "not-leader"));
    core.post(message.from, { kind: "propose-reply", outcomes: refused });
    return;
  }
  const seen = progress.seenIn(message.run, message.settledBelow);
  const outcomes: ForwardOutcome[] = [];
  for (const proposal of message.proposals) {
    if (proposal.id < progress.settledBelow || seen.has(proposal.id)) continue;
    seen.add(proposal.id);
    if (!isEntryData(proposal.kind, proposal.data) || !isForwardable(proposal.kind)) {
      outcomes.push(refusedForward(proposal.id, "change-invalid"));
      continue;
    }
    const result = append(core, proposal);
    if (typeof result === "string") outcomes.push(refusedForward(proposal.id, result));
    else outcomes.push({ id: proposal.id, index: result, refused: undefined });
  }
  if (outcomes.length > 0) core.post(message.from, { kind: "propose-reply", outcomes });
}

/** Followers may forward only the kinds that drivers propose. The leader creates the others. */
function isForwardable(kind: EntryKind): boolean {
  return kind === "command" || kind === "config";
}

function refusedForward(id: number, refused: RefusalReason): ForwardOutcome {
  return { id, index: 0, refused };
}

/** Reports the outcome of each forwarded proposal in the leader's reply. */
export function handleProposeReply(core: GroupCore, message: MessageOf<"propose-reply">): void {
  for (const { id, index, refused } of message.outcomes) {
    if (!core.forwards.settle(id)) continue;
    if (refused === undefined) appended(core, id, index, message.term);
    else core.refuse(id, refused);
  }
}
