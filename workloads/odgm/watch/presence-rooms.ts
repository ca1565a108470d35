// SyncPresence: the rooms of the objects that this member leads, and the polls that wait for their
// news. Nothing here touches the store (docs/design/live.md).
import { randomBytes } from "node:crypto";

import type { CancelTimer } from "#api/base/index.ts";
import type { SyncPresenceRequest } from "#api/gen/oaas-live_pb.ts";
import { SyncPresenceRequestSchema, SyncPresenceResponseSchema } from "#api/gen/oaas-live_pb.ts";
import { PRESENCE_MAX } from "#api/workload/oaas/calls/presence-limits.ts";
import { PresenceRoom } from "#workloads/core/grid/presence/index.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import type { Responder } from "#workloads/platform/index.ts";

import type { Cancel, DataCall } from "../base/call.ts";
import { toFailure } from "../base/errors.ts";
import type { Time } from "../base/timers.ts";
import type { Shard } from "../shards/shard.ts";
import { LOOK_MS, type Placement } from "./held-polls.ts";
import { decodePoll, type LeaderPolls, type LedPoll, type OpenPoll } from "./leader-polls.ts";

/**
 * A busy room is asked many times a second, so only one request in this time has a strong read. It
 * keeps a leader that was deposed unnoticed from serving a room of its own.
 */
const PROOF_MS = 2_000;

interface Waiter {
  readonly poll: OpenPoll;
  readonly request: SyncPresenceRequest;
  readonly endsAtMs: number;
}

interface Held {
  readonly room: PresenceRoom;
  readonly placement: Placement;
  readonly waiters: Set<Waiter>;
  provenAtMs: number;
}

/** The presence of all objects that one member leads. */
export class PresenceRooms {
  readonly #polls: LeaderPolls;
  readonly #time: Time;
  readonly #bytesMax: number;
  readonly #rooms = new Map<Shard, Map<string, Held>>();
  /** The memory of all rooms. Each request updates it, and each periodic check counts it anew. */
  #bytes = { members: 0, logs: 0 };
  /** Cancels the periodic check, which runs only while there are rooms. */
  #stopLooking: CancelTimer | undefined;

  constructor(polls: LeaderPolls, time: Time, bytesMax: number = PRESENCE_MAX.podBytes) {
    this.#polls = polls;
    this.#time = time;
    this.#bytesMax = bytesMax;
  }

  /** Answers a call of SYNC_PRESENCE. Throws a GrpcFailure if it is refused at once. */
  answer(call: DataCall, respond: Responder): Cancel {
    const target = decodePoll(SyncPresenceRequestSchema, call);
    const nowMs = this.#time.clock.monotonicMs();
    let needsProof = true;
    const isProven = (shard: Shard, id: string): boolean => {
      needsProof = nowMs - (this.#rooms.get(shard)?.get(id)?.provenAtMs ?? -Infinity) >= PROOF_MS;
      return !needsProof;
    };
    const serve = (led: LedPoll): void => {
      led.placement.checkObject(led.id);
      const held = this.#heldOf(led);
      if (needsProof) held.provenAtMs = nowMs;
      this.#sync(held, led, target);
    };
    return this.#polls.answer(call, respond, { target, isProven, serve });
  }

  /** Forgets all rooms. Their polls end with those of {@link LeaderPolls}. */
  close(): void {
    this.#rooms.clear();
    this.#look();
  }

  #heldOf({ shard, id, placement }: LedPoll): Held {
    const rooms = this.#rooms.get(shard) ?? new Map<string, Held>();
    const known = rooms.get(id);
    if (known !== undefined) return known;
    const room = new PresenceRoom(randomBytes(9).toString("base64url"));
    const held = { room, placement, waiters: new Set<Waiter>(), provenAtMs: -Infinity };
    this.#rooms.set(shard, rooms.set(id, held));
    this.#stopLooking ??= this.#time.timers.every(LOOK_MS, () => this.#look());
    return held;
  }

  #sync(held: Held, { poll, endsAtMs }: LedPoll, request: SyncPresenceRequest): void {
    const { room, waiters } = held;
    const nowMs = this.#time.clock.monotonicMs();
    const { members, logs } = this.#bytes;
    this.#count(room, -1);
    // Logs grow while a gateway is away. With a limit of their own, they displace no member.
    if (logs >= this.#bytesMax) room.trim(0);
    const refused = room.apply(request, nowMs, members >= this.#bytesMax);
    this.#count(room, 1);
    if (refused === undefined) {
      poll.ok([encoded(SyncPresenceResponseSchema, { wantsWhole: true })]);
    } else if (request.isWhole || request.changes.length > 0 || room.hasNews(request)) {
      poll.ok([encoded(SyncPresenceResponseSchema, { ...room.newsAfter(request), refused })]);
      wake(held, nowMs);
    } else {
      const waiter = { poll, request, endsAtMs };
      waiters.add(waiter);
      poll.onEnd(() => void waiters.delete(waiter));
    }
  }

  #count({ memberBytes, logBytes }: PresenceRoom, sign: 1 | -1): void {
    this.#bytes.members += sign * memberBytes;
    this.#bytes.logs += sign * logBytes;
  }

  #look(): void {
    const nowMs = this.#time.clock.monotonicMs();
    this.#bytes = { members: 0, logs: 0 };
    for (const [shard, rooms] of this.#rooms) {
      for (const [id, held] of rooms) {
        if (tend(held, id, nowMs)) this.#count(held.room, 1);
        else rooms.delete(id);
      }
      if (rooms.size === 0) this.#rooms.delete(shard);
    }
    if (this.#rooms.size > 0) return;
    this.#stopLooking?.();
    this.#stopLooking = undefined;
  }
}

/** Applies the timeouts of a room. Returns false if it is empty, or is no longer served here. */
function tend(held: Held, id: string, nowMs: number): boolean {
  try {
    held.placement.checkPartition();
    // An erasure or a move must also drop a room whose gateways no longer ask.
    held.placement.checkObject(id);
  } catch (cause: unknown) {
    for (const { poll } of held.waiters) poll.fail(toFailure(cause));
    return false;
  }
  held.room.expire(nowMs);
  wake(held, nowMs);
  return !held.room.isEmpty;
}

/** Answers the polls that have news, or whose time is over. */
function wake({ room, waiters }: Held, nowMs: number): void {
  for (const { poll, request, endsAtMs } of waiters) {
    if (nowMs < endsAtMs && !room.hasNews(request)) continue;
    poll.ok([encoded(SyncPresenceResponseSchema, room.newsAfter(request))]);
  }
}
