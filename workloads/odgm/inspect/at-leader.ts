// Forwards a request to the leader of a partition, which alone knows the running calls and why they
// have failed.
import { NO_DEMAND } from "#workloads/core/grid/call-metadata/index.ts";
import { EMPTY_RESPONSE } from "#workloads/core/grid/store/index.ts";
import { withPartition } from "#workloads/core/net/rest/index.ts";
import type { GrpcFailure, Responder } from "#workloads/platform/index.ts";

import type { DataCall } from "../base/call.ts";
import { deadlineExceeded, refuse, toFailure } from "../base/errors.ts";
import type { ServedCollection } from "../member/collection.ts";
import { forward, toLeader } from "../member/forward.ts";
import { ledPartitionOf, type InspectionHost, type LedPartition } from "./partition.ts";

/** A request that is being answered. `endsAtMs` is its deadline on the monotonic clock. */
export interface Inquiry {
  readonly host: InspectionHost;
  readonly call: DataCall;
  readonly collection: ServedCollection;
  readonly endsAtMs: number;
}

interface Destination {
  readonly partition: number;
  /**
   * The name whose slot the partition must serve; undefined if the request needs no particular
   * slot.
   */
  readonly place: string | undefined;
}

type Work = (at: LedPartition) => Uint8Array | Promise<Uint8Array>;

/**
 * Runs `work` if this member leads the partition, and otherwise forwards the request. If the slot
 * has moved, the request follows it once. The caller gets no leader hints, because it did not route
 * by this partition.
 */
export async function atLeader(inquiry: Inquiry, to: Destination, work: Work): Promise<Uint8Array> {
  if (inquiry.call.forwarded) return await ask(inquiry, to, work);
  try {
    return await ask(inquiry, to, work).catch((cause: unknown) => {
      const failure = toFailure(cause);
      const partition = failure.rightPartition;
      if (to.place === undefined || partition === undefined) throw failure;
      return ask(inquiry, { ...to, partition }, work);
    });
  } catch (cause: unknown) {
    const failure = toFailure(cause);
    const hasHint = failure.code === "NOT_LEADER" || failure.code === "WRONG_PARTITION";
    throw hasHint ? refuse("SHARD_NOT_READY", failure.message, { cause }) : failure;
  }
}

async function ask(
  inquiry: Inquiry,
  { partition, place }: Destination,
  work: Work,
): Promise<Uint8Array> {
  const { host, collection } = inquiry;
  const timeoutMs = inquiry.endsAtMs - host.time.clock.monotonicMs();
  if (timeoutMs <= 0) {
    throw deadlineExceeded(`no time is left to ask partition ${partition}`);
  }
  const request = withPartition(inquiry.call.method, inquiry.call.request, partition);
  const call = { ...inquiry.call, request, timeoutMs, wantsHint: false };
  const owner = collection.ownerOf(partition);
  if (owner.kind === "remote") {
    return await responseOf((respond) =>
      forward(host.member, { call, collection, owner }, respond),
    );
  }
  const { shard } = owner;
  const at = ledPartitionOf(host, collection, shard);
  if (at === undefined) {
    const wanted = { call, collection, partition, lead: shard.lead };
    return await responseOf((respond) => toLeader(host.member, wanted, respond));
  }
  const wish = { ...NO_DEMAND, strong: true, waitMs: timeoutMs };
  const unread = await new Promise<GrpcFailure | undefined>((done) =>
    shard.whenReadable(wish, done),
  );
  const refusal = unread ?? (place === undefined ? undefined : collection.refusalAt(shard, place));
  if (refusal !== undefined) throw refusal;
  if (shard.lead.kind !== "here")
    throw refuse("NO_LEADER", `partition ${partition} is changing its leader`);
  return await work(at);
}

function responseOf(send: (respond: Responder) => unknown): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    send({ ok: ([response = EMPTY_RESPONSE]) => resolve(response), fail: reject });
  });
}
