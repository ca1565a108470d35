// The checks of a write on the leader of its partition. A request passes them, and so does the
// write that a runner returns with its answer.
import { withHiddenRows, type HiddenEntries } from "#workloads/core/grid/entries/index.ts";
import type { RequestIdentity } from "#workloads/core/grid/raft/index.ts";
import type { ObjectWrite } from "#workloads/core/grid/store/index.ts";

import type { DataCall } from "../base/call.ts";
import { refuse } from "../base/errors.ts";
import { identityOf } from "../base/request-identity.ts";
import type { InvocationQueue } from "../invoke/durable/queue.ts";
import { callerIn, type Callers } from "../invoke/function-call.ts";
import type { LocalPartition } from "../invoke/plain-call.ts";
import type { Member } from "../member/member.ts";
import { withQueuingPrincipal } from "../meta/principals.ts";
import { withWriteTrace } from "../meta/stored-trace.ts";
import { checkNotErased } from "../shards/erasure.ts";
import { readTables } from "../shards/objects.ts";
import { withWriter } from "./authorize.ts";
import { hiddenFromCaller, withClassRules } from "./class-state.ts";
import { checkFileWrite } from "./files.ts";

/** The parts of the member that check a write. */
export interface WriteHost {
  readonly member: Member;
  readonly callers: Callers | undefined;
  readonly queue: Pick<InvocationQueue, "ordered">;
}

/** A write as its shard must apply it. */
export interface CheckedWrite {
  readonly write: ObjectWrite;
  readonly identity: RequestIdentity | undefined;
  /** The entries that the answer must leave out. */
  readonly hidden: HiddenEntries;
}

/** Applies the rules of the class to the write of an admitted call. Throws a refusal. */
export function checkedWrite(
  { member, callers, queue }: WriteHost,
  call: DataCall,
  at: LocalPartition,
  given: ObjectWrite,
): CheckedWrite {
  const { collection, shard } = at;
  const closed = hiddenFromCaller(collection.spec, callers, call);
  const hidden = withHiddenRows(closed, () => readTables(shard, given.id));
  const checked = withClassRules(collection.spec, given, hidden);
  const write = withQueuingPrincipal(checked, collection.spec, call.headers);
  if (queuesCalls(write)) refuseQueueing(at, callers, call);
  if (write.expectedDigest !== undefined && collection.spec.shardType !== "Mst") {
    throw refuse("VERSION_MISMATCH", "the ETag comes from another shard type");
  }
  // The shard refuses this too, but on Raft only after it has logged the bytes.
  checkNotErased(shard, write.id);
  checkFileWrite(collection, shard, write);
  member.requireNotOverloaded();
  const identity = identityOf(call, write);
  // The request's identity leaves out the writer, the trace and the positions of sends, because a
  // retry may differ in these.
  const marked = withWriter(write, collection, callers, call);
  return { write: withWriteTrace(queue.ordered(marked, shard), call.headers), identity, hidden };
}

/** Whether the write has sends or alarms. */
export function queuesCalls(write: ObjectWrite): boolean {
  return write.kind === "mutate" && write.terms?.later !== undefined;
}

/**
 * Only the class itself may queue calls, because they run on its behalf, and only on a shard that
 * stores calls. Throws ACCESS_DENIED or UNSUPPORTED otherwise.
 */
function refuseQueueing(
  { collection: { name }, shard }: LocalPartition,
  callers: Callers | undefined,
  call: DataCall,
): void {
  if (callers !== undefined && callerIn(callers, call.headers) !== name) {
    throw refuse("ACCESS_DENIED", `only functions of class ${name} may queue calls with a write`);
  }
  if (shard.invocations !== undefined) return;
  const text = "its partitions have several writers and do not record calls";
  throw refuse("UNSUPPORTED", `class ${name} cannot queue calls: ${text}`);
}
