// AwaitVersion: a gateway's long poll for a change of an object, answered by the object's leader.
import { AwaitVersionRequestSchema, AwaitVersionResponseSchema } from "#api/gen/oaas-stream_pb.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import type { Responder } from "#workloads/platform/index.ts";

import type { Cancel, DataCall } from "../base/call.ts";
import type { Time } from "../base/timers.ts";
import type { Shard } from "../shards/shard.ts";
import { HeldPolls, type HeldPoll } from "./held-polls.ts";
import { decodePoll, type LeaderPolls, type LedPoll } from "./leader-polls.ts";

/** The polls for versions at one member. */
export class VersionPolls {
  readonly #polls: LeaderPolls;
  readonly #time: Time;
  readonly #held = new WeakMap<Shard, HeldPolls>();

  constructor(polls: LeaderPolls, time: Time) {
    this.#polls = polls;
    this.#time = time;
  }

  /** Answers a call of AWAIT_VERSION. Throws a GrpcFailure if it is refused at once. */
  answer(call: DataCall, respond: Responder): Cancel {
    const target = decodePoll(AwaitVersionRequestSchema, call);
    const serve = (led: LedPoll): void => this.#hold(led, target.stamp);
    return this.#polls.answer(call, respond, { target, serve });
  }

  #hold({ poll, shard, placement, id, endsAtMs }: LedPoll, known: string): void {
    const { clock, timers } = this.#time;
    const polls = this.#held.get(shard) ?? new HeldPolls(shard, placement, timers);
    this.#held.set(shard, polls);
    const held: HeldPoll = {
      id,
      stamp: known,
      answer: ({ version, stamp }) => {
        poll.ok([encoded(AwaitVersionResponseSchema, { version: BigInt(version), stamp })]);
      },
      fail: (failure) => poll.fail(failure),
    };
    const leftMs = Math.max(0, endsAtMs - clock.monotonicMs());
    const stopTimer = timers.schedule(leftMs, () => polls.expire(held));
    poll.onEnd(() => {
      stopTimer();
      polls.remove(held);
    });
    polls.add(held);
  }
}
