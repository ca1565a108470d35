// ListObjects of a Hashed collection: one sorted page across all its partitions. Each partition is
// asked for exactly the slots that this member believes it serves, and refuses unless it serves
// them all. The page is then requested again from the new owners, so an object whose slot moves
// during the listing is neither missed nor listed twice.
import { utf8Encode } from "#api/base/index.ts";
import { SlotMoveState, type CollectionMember } from "#api/gen/oaas-admin_pb.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { isNotDone } from "#api/workload/reasons.ts";
import { originOf } from "#workloads/core/grid/indexes/index.ts";
import type { SlotSpan } from "#workloads/core/grid/moves/index.ts";
import { WireWriter } from "#workloads/core/net/protobuf/index.ts";
import { encodeCursor } from "#workloads/core/grid/store/index.ts";
import { GrpcFailure, type Responder } from "#workloads/platform/index.ts";

import { demandHere, type Cancel } from "../base/call.ts";
import { outcomeOf, refuse, toFailure } from "../base/errors.ts";
import type { Owner } from "../member/collection.ts";
import type { Member } from "../member/member.ts";
import type { ObjectPage, Shard } from "../shards/shard.ts";
import { encodeSpans } from "./decode.ts";
import { listHere, type ObjectListing } from "./listings.ts";
import { decodePage, encodePage, scopeOf } from "./pages.ts";

/** Delay before a retry. A moving slot is unavailable for only a few round trips. */
const RETRY_MS = 20;
/** Another member refuses a valid query with these reasons if its generation has other indexes. */
const OTHER_INDEXES = ["INVALID_QUERY", "INVALID_CURSOR"];

/** A listing over all partitions. */
export type Everywhere = Omit<ObjectListing, "shard" | "spans">;

/** Answers with the page of all partitions or with a failure, never with a partial result. */
export function answerEverywhere(member: Member, wanted: Everywhere, respond: Responder): Cancel {
  const abort = new AbortController();
  new EveryPartition(member, wanted, abort.signal)
    .run()
    .then((pages) => respond.ok(encodePage(pages, wanted.page)))
    .catch((cause: unknown) => {
      abort.abort();
      respond.fail(toFailure(cause));
    });
  return () => abort.abort();
}

class EveryPartition {
  readonly #member: Member;
  readonly #wanted: Everywhere;
  readonly #signal: AbortSignal;
  readonly #endsAtMs: number;
  /** Ids of the moves that a partition has reported as finished, ahead of the generation. */
  readonly #over = new Set<bigint>();

  constructor(member: Member, wanted: Everywhere, signal: AbortSignal) {
    this.#member = member;
    this.#wanted = wanted;
    this.#signal = signal;
    this.#endsAtMs = performance.now() + wanted.call.timeoutMs;
  }

  /** Returns a page from each partition that has slots. Together they cover every slot once. */
  async run(): Promise<readonly ObjectPage[]> {
    for (;;) {
      const { owners } = this.#wanted.collection;
      const spans = this.#spans();
      const asked = owners.flatMap((owner, partition) => {
        const own = spans[partition] ?? [];
        return own.length === 0 ? [] : [this.#list(owner, own)];
      });
      const pages = await Promise.all(asked);
      const failure = pages.find((page) => page instanceof GrpcFailure);
      if (failure === undefined) {
        return pages.filter((page): page is ObjectPage => !(page instanceof GrpcFailure));
      }
      const isLate = performance.now() + RETRY_MS >= this.#endsAtMs;
      if (isLate || this.#signal.aborted) throw failure;
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }

  /** The slots of each partition according to the generation, corrected by the finished moves. */
  #spans(): readonly (readonly SlotSpan[])[] {
    const { spec, slotSpans = [] } = this.#wanted.collection;
    const over = spec.moves.filter(
      ({ id, state }) => state !== SlotMoveState.ACTIVATED && this.#over.has(id),
    );
    if (over.length === 0) return slotSpans;
    const owner: number[] = [];
    for (const { first, last, partition } of spec.slots) {
      for (let slot = first; slot <= last; slot += 1) owner[slot] = partition;
    }
    for (const { to, slots } of over) {
      for (const { first, last } of slots) owner.fill(to, first, last + 1);
    }
    const spans: { first: number; last: number }[][] = spec.partitions.map(() => []);
    for (const [slot, partition] of owner.entries()) {
      const run = spans[partition]?.at(-1);
      if (run?.last === slot - 1) run.last = slot;
      else spans[partition]?.push({ first: slot, last: slot });
    }
    return spans;
  }

  /** Resolves to a page, or to a failure that a retry may cure. Rejects with any other failure. */
  async #list(owner: Owner, spans: readonly SlotSpan[]): Promise<ObjectPage | GrpcFailure> {
    const partition = owner.kind === "local" ? owner.shard.partition : owner.partition;
    try {
      return await (owner.kind === "local"
        ? this.#listLocal(owner.shard, spans)
        : this.#listRemote(owner, spans));
    } catch (cause: unknown) {
      const failure = toFailure(cause);
      if (failure.code === "SLOT_MOVING") return failure;
      if (failure.code === "WRONG_PARTITION") {
        this.#noteMoved(partition, failure);
        return refuse("SLOT_MOVING", `slots of partition ${partition} have moved`, { cause });
      }
      if (this.#wanted.page.query === undefined || !OTHER_INDEXES.includes(failure.code)) {
        throw failure;
      }
      throw refuse("INDEX_NOT_READY", `partition ${partition} has another version of the index`);
    }
  }

  /** Records the moves that a redirect shows to be finished. A new generation brings the others. */
  #noteMoved(from: number, { rightPartition }: GrpcFailure): void {
    const moved = this.#wanted.collection.spec.moves.filter(
      (move) => move.from === from && move.to === rightPartition,
    );
    for (const { id } of moved) this.#over.add(id);
  }

  #listLocal(shard: Shard, spans: readonly SlotSpan[]): Promise<ObjectPage> {
    return outcomeOf((done) => listHere({ ...this.#wanted, shard, spans }, done));
  }

  /** Asks the replicas of a remote partition in turn, until one answers. */
  async #listRemote(
    { member, others, partition }: Extract<Owner, { kind: "remote" }>,
    spans: readonly SlotSpan[],
  ): Promise<ObjectPage> {
    const [first, ...rest] = [member, ...others];
    try {
      return await this.#ask(first ?? member, { partition, spans });
    } catch (cause: unknown) {
      const { code } = toFailure(cause);
      const [next, ...more] = rest;
      const mayHelp = (isNotDone(code) && code !== "SLOT_MOVING") || code === "LINK_LOST";
      if (next === undefined || !mayHelp) throw cause;
      const owner = { kind: "remote" as const, member: next, others: more, partition };
      return await this.#listRemote(owner, spans);
    }
  }

  async #ask(
    member: CollectionMember,
    of: { readonly partition: number; readonly spans: readonly SlotSpan[] },
  ): Promise<ObjectPage> {
    const { page, call, collection } = this.#wanted;
    const { partition, spans } = of;
    const request = new WireWriter()
      .bytes(1, utf8Encode(collection.name))
      .varint(2, partition)
      .bytes(3, utf8Encode(page.prefix))
      .varint(4, page.limit);
    // A cursor names the index, so even the first page of a query has one. Without it, a member
    // with another generation could answer in the order of another definition.
    const after = page.after ?? (page.query && originOf(page.query.reverse));
    if (after !== undefined) request.bytes(5, encodeCursor(scopeOf(page), after));
    if (page.mayBeShort === true) request.varint(1001, 1);
    if (page.query !== undefined) request.text(1002, page.query.json);
    const responses = await this.#member.peers.linkTo(member).request(
      {
        method: Method.LIST_OBJECTS,
        request: request.bytes(1000, encodeSpans(spans)).finish(),
        timeoutMs: Math.max(1, this.#endsAtMs - performance.now()),
        generation: collection.spec.generation,
        forwarded: true,
        headers: call.headers,
        demand: demandHere(call, collection.name, partition),
      },
      this.#signal,
    );
    return decodePage(responses, page);
  }
}
