// Linearizable reads: the rules about when an index may be answered. Source: Raft dissertation 6.4;
// a leader answers nothing before it has committed an entry of its own term.
import type { GroupCore } from "./core.ts";
import type { RequestId } from "./effects.ts";
import type { MessageOf } from "./messages.ts";
import { quorumValue } from "./quorum.ts";
import { sendHeartbeats } from "./replicate.ts";

/** Starts a read that was requested on this replica. */
export function askRead(
  core: GroupCore,
  request: { readonly id: RequestId; readonly mode: "quorum" | "lease" },
): void {
  const { id, mode } = request;
  const isLeader = core.role === "leader";
  if (!isLeader && core.lead === undefined) {
    core.abortReads([id]);
    return;
  }
  if (core.reads.count >= core.settings.readsMax) {
    core.readOutcomes.push({ kind: "refused", id, reason: "overloaded", leader: core.lead });
    return;
  }
  if (mode === "lease" && isLeader && core.committedInTerm && core.transferee === undefined) {
    const untilMs = core.lease.untilMs(core.nowMs);
    if (untilMs !== undefined) {
      core.reads.grant(id, core.log.committed, untilMs);
      return;
    }
  }
  core.reads.ask({ kind: "local", id });
}

/**
 * Called at the end of an event-loop turn. Starts one heartbeat round, or sends one message to the
 * leader, for all reads of that turn.
 */
export function flushReads(core: GroupCore): void {
  if (!core.reads.hasAsked) return;
  if (core.role === "leader") {
    // Until then, the commit index may be behind the writes that an earlier leader acknowledged.
    if (!core.committedInTerm) return;
    sendHeartbeats(core);
    core.reads.startRound(core.round, core.log.committed);
    confirmReads(core);
  } else if (core.lead !== undefined) {
    core.post(core.lead, { kind: "read", batch: core.reads.startBatch() });
  }
}

/**
 * On the leader, answers every read whose heartbeat round a majority has acknowledged. The leader
 * counts as having acknowledged its own rounds.
 */
export function confirmReads(core: GroupCore): void {
  const round = quorumValue(core.config, (member) =>
    member === core.self ? core.round : (core.progress.get(member)?.round ?? 0),
  );
  core.lease.roundConfirmed(round);
  for (const { reader, index } of core.reads.confirm(round)) {
    if (reader.kind === "local") continue;
    core.post(reader.member, { kind: "read-reply", batch: reader.batch, index });
  }
}

/** Handles a follower's read request. Only a leader answers; otherwise the request times out. */
export function handleRead(core: GroupCore, message: MessageOf<"read">): void {
  if (core.role !== "leader" || !core.progress.has(message.from)) return;
  core.reads.ask({ kind: "remote", member: message.from, batch: message.batch });
}

/** Handles the leader's reply to a batch of reads. */
export function handleReadReply(core: GroupCore, message: MessageOf<"read-reply">): void {
  if (message.from === core.lead) core.reads.answer(message.batch, message.index);
}
