// The requests by which gateways serve watches, live queries, feeds and presence.
import { Method } from "#api/gen/oaas-stream_pb.ts";
import type { Responder } from "#workloads/platform/index.ts";

import type { Cancel, DataCall } from "../base/call.ts";
import type { NameSettings } from "../base/request-checks.ts";
import type { Time } from "../base/timers.ts";
import type { Member } from "../member/member.ts";
import { answerFeed } from "./feed-reads.ts";
import { IndexPolls } from "./index-polls.ts";
import { LeaderPolls } from "./leader-polls.ts";
import { PresenceRooms } from "./presence-rooms.ts";
import { VersionPolls } from "./version-polls.ts";

const METHODS = [
  Method.AWAIT_INDEXES,
  Method.AWAIT_VERSION,
  Method.READ_FEED,
  Method.SYNC_PRESENCE,
] as const;

type WatchMethod = (typeof METHODS)[number];

/** Whether {@link WatchService} answers this method. */
export function isWatchMethod(method: Method): method is WatchMethod {
  return (METHODS as readonly Method[]).includes(method);
}

/** Answers those requests for one member. */
export class WatchService {
  readonly #polls: LeaderPolls;
  readonly #rooms: PresenceRooms;
  readonly #servers: Readonly<Record<WatchMethod, Pick<VersionPolls, "answer">>>;

  constructor(member: Member, settings: NameSettings, time: Time) {
    const polls = new LeaderPolls(member, settings, time);
    this.#polls = polls;
    this.#rooms = new PresenceRooms(polls, time);
    this.#servers = {
      [Method.AWAIT_INDEXES]: new IndexPolls(polls, time),
      [Method.AWAIT_VERSION]: new VersionPolls(polls, time),
      [Method.READ_FEED]: { answer: (call, respond) => answerFeed(polls, call, respond) },
      [Method.SYNC_PRESENCE]: this.#rooms,
    };
  }

  /** Throws a GrpcFailure if the call is refused at once. */
  answer(method: WatchMethod, call: DataCall, respond: Responder): Cancel {
    return this.#servers[method].answer(call, respond);
  }

  /** Fails all polls, so that they do not delay the shutdown. */
  close(): void {
    this.#polls.close();
    this.#rooms.close();
  }
}
