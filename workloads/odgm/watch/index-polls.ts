// AwaitIndexes: a gateway's long poll for changes of a partition's indexes, answered by its leader.
import { AwaitIndexesRequestSchema, AwaitIndexesResponseSchema } from "#api/gen/oaas-stream_pb.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import type { Responder } from "#workloads/platform/index.ts";

import type { Cancel, DataCall } from "../base/call.ts";
import type { Time } from "../base/timers.ts";
import type { Shard } from "../shards/shard.ts";
import { IndexJournal, type IndexPoll, type JournalCursor } from "./index-journal.ts";
import { decodePoll, type LeaderPolls, type LedPoll } from "./leader-polls.ts";

/** The polls for changes of indexes at one member. */
export class IndexPolls {
  readonly #polls: LeaderPolls;
  readonly #time: Time;
  readonly #journals = new WeakMap<Shard, IndexJournal>();

  constructor(polls: LeaderPolls, time: Time) {
    this.#polls = polls;
    this.#time = time;
  }

  /** Answers a call of AWAIT_INDEXES. Throws a GrpcFailure if it is refused at once. */
  answer(call: DataCall, respond: Responder): Cancel {
    const { clsId, partitionId, journal, mark } = decodePoll(AwaitIndexesRequestSchema, call);
    const serve = (led: LedPoll): void => this.#hold(led, { journal, mark: Number(mark) });
    return this.#polls.answer(call, respond, { target: { clsId, partitionId }, serve });
  }

  #hold({ poll, shard, placement, endsAtMs }: LedPoll, cursor: JournalCursor): void {
    const { clock, timers } = this.#time;
    const known = this.#journals.get(shard);
    const journal =
      known?.isEnded === false ? known : new IndexJournal(shard, placement, this.#time);
    this.#journals.set(shard, journal);
    const held: IndexPoll = {
      ...cursor,
      answer: (next, keys) => {
        const changes = keys === "all" ? { all: true } : { keys: [...keys] };
        const fields = { ...changes, journal: next.journal, mark: BigInt(next.mark) };
        poll.ok([encoded(AwaitIndexesResponseSchema, fields)]);
      },
      fail: (failure) => poll.fail(failure),
    };
    const leftMs = Math.max(0, endsAtMs - clock.monotonicMs());
    const stopTimer = timers.schedule(leftMs, () => journal.answer(held));
    poll.onEnd(() => {
      stopTimer();
      journal.remove(held);
    });
    journal.add(held);
  }
}
