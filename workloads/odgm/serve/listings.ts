// Answers ListObjects for one partition, and Stats. `list-everywhere.ts` lists all partitions of a
// Hashed collection. If a member cannot be reached, the call fails instead of giving a partial
// result.
import { PRINCIPAL_HEADER } from "#api/workload/oaas/access/principal.ts";
import { fieldBytesOf, QUERY_PAGE_BYTES } from "#workloads/core/grid/indexes/index.ts";
import type { SlotSpan } from "#workloads/core/grid/moves/index.ts";
import { encodeStats, type ObjectItem } from "#workloads/core/grid/store/index.ts";
import { GrpcFailure, type Responder } from "#workloads/platform/index.ts";

import type { Cancel, DataCall } from "../base/call.ts";
import { deadlineExceeded, refuse, toFailure } from "../base/errors.ts";
import { nodeTimers } from "../base/timers.ts";
import type { ServedCollection } from "../member/collection.ts";
import type { Member } from "../member/member.ts";
import { isProtected } from "../meta/class-settings.ts";
import type { ObjectPage, PageOf, ReadRequest, Shard } from "../shards/shard.ts";
import { beingReplaced, hasHere, stillMoving } from "../shards/slots.ts";
import type { Page } from "./decode.ts";
import { encodePage } from "./pages.ts";
import { wishOf } from "./readable.ts";

/** A request for one page of a local partition. */
export interface ObjectListing {
  readonly call: DataCall;
  readonly collection: ServedCollection;
  readonly page: Page;
  readonly shard: Shard;
  /** If set, only objects in these slots are listed; otherwise all objects of the partition. */
  readonly spans: readonly SlotSpan[] | undefined;
}

/** Answers with the first `limit` objects of the partition, in byte order of their ids. */
export function answerObjectList(listing: ObjectListing, respond: Responder): void {
  listHere(listing, (found) => {
    if (found instanceof GrpcFailure) respond.fail(found);
    else respond.ok(encodePage([found], listing.page));
  });
}

/**
 * Reads a page, and calls `done` once. If many deleted objects must be skipped, the read takes one
 * step per turn of the event loop, until the call's deadline. A page that may be short ends after
 * half of that time, and has `resumeAfter`. Only the first step waits for other replicas, because
 * every later step reads a state that is at least as recent.
 */
export function listHere(
  listing: ObjectListing,
  done: (found: ObjectPage | GrpcFailure) => void,
): void {
  const { shard, page, call } = listing;
  const endsAtMs = performance.now() + call.timeoutMs;
  const halfTimeMs = endsAtMs - call.timeoutMs / 2;
  const items: ObjectItem[] = [];
  let bytes = 0;
  let wish = listWish(listing);
  const step = (after: string | undefined): void => {
    shard.whenReadable(wish, (failure, holds) => {
      const found = failure ?? listStep(listing, { after, limit: page.limit - items.length });
      if (found instanceof GrpcFailure) done(found);
      else if (holds?.() === false) step(after);
      else accept(found);
    });
  };
  const accept = ({ items: more, resumeAfter }: ObjectPage): void => {
    for (const item of more) items.push(item);
    for (const item of more) bytes += fieldBytesOf(item);
    const isLate = page.mayBeShort === true && performance.now() >= halfTimeMs;
    if (resumeAfter === undefined || isLate || bytes >= QUERY_PAGE_BYTES) {
      done({ items, resumeAfter });
      return;
    }
    wish = { strong: false, boundMs: undefined, marks: [shard.mark], waitMs: wish.waitMs };
    nodeTimers.endOfTurn(() => resume(resumeAfter));
  };
  const resume = (after: string): void => {
    const where = `partition ${shard.partition}`;
    if (!listing.collection.shards.includes(shard)) {
      done(refuse("SHARD_NOT_READY", `${where} was closed here during the listing`));
    } else if (performance.now() >= endsAtMs) {
      done(deadlineExceeded(`${where} has too many deleted objects to list in time`));
    } else step(after);
  };
  step(page.after);
}

/** The consistency of a read. Strong for a query, and while slots move. */
function listWish(listing: ObjectListing): ReadRequest {
  const wish = wishOf({ ...listing, partition: listing.shard.partition });
  // A lagging replica may not know that slots move.
  const isQuery = listing.page.query !== undefined;
  return { ...wish, strong: wish.strong || isQuery || listing.collection.isRebalancing };
}

/**
 * Lists one step, once the shard is readable. Fails unless the shard serves the requested slots.
 */
function listStep(
  { collection, shard, page, spans }: ObjectListing,
  rest: Pick<PageOf, "after" | "limit">,
): ObjectPage | GrpcFailure {
  try {
    const asked = spans ?? [];
    const refusal = collection.refusalOfSpans(shard, asked) ?? refusalWhileFilling(shard, spans);
    if (refusal !== undefined) return refusal;
    if (shard.slots?.hasClosed === true) return beingReplaced(shard.partition);
    const has = spans === undefined ? undefined : collection.filterOf(shard, spans);
    if (page.query === undefined) return shard.listObjects({ ...rest, prefix: page.prefix, has });
    const served = shard.slots && hasHere(shard.slots, has);
    const found = shard.indexes?.scan(page.query, { ...rest, has: served }) ?? "has no indexes";
    if (typeof found !== "string") return found;
    return refuse("INDEX_NOT_READY", `partition ${shard.partition} ${found}`);
  } catch (cause: unknown) {
    return toFailure(cause);
  }
}

/**
 * Refuses to list a whole partition while slots are moving into it. The listing would scan all
 * incoming objects without returning any of them.
 */
function refusalWhileFilling(
  shard: Shard,
  spans: readonly SlotSpan[] | undefined,
): GrpcFailure | undefined {
  const { incoming = [] } = (shard.slots ?? shard.places)?.ledger ?? {};
  const isFilling = spans === undefined && incoming.length > 0;
  return isFilling ? stillMoving(shard.partition) : undefined;
}

/**
 * Answers with the object count of each partition: on all members, or only on this one if the call
 * was forwarded. Protected classes are left out unless the call has a principal.
 */
export function answerStats(member: Member, call: DataCall, respond: Responder): Cancel {
  const isAuthorized = call.headers[PRINCIPAL_HEADER] !== undefined;
  const shown = member.collections.filter(({ spec }) => isAuthorized || !isProtected(spec));
  const local = encodeStats(
    member.stats().filter(({ collection }) => shown.some(({ name }) => name === collection)),
  );
  // The classes of a grid have the same members, and each member answers for all of them.
  const holders = call.forwarded ? [] : shown.flatMap((collection) => collection.peers);
  const peers = [...new Map(holders.map((peer) => [peer.ordinal, peer])).values()];
  if (peers.length === 0) {
    respond.ok([local]);
    return undefined;
  }
  const abort = new AbortController();
  const { method, request, timeoutMs, headers } = call;
  const ask = { method, request, timeoutMs, headers, forwarded: true };
  Promise.all(peers.map((peer) => member.peers.linkTo(peer).request(ask, abort.signal)))
    // Field 1 is repeated, so the concatenated messages form one message with all shards.
    .then((more) => respond.ok([Buffer.concat([local, ...more.flat()])]))
    .catch((cause: unknown) => {
      abort.abort();
      respond.fail(toFailure(cause));
    });
  return () => abort.abort();
}
