// Routes a gateway's request about one object to the object's leader, and bounds the requests that
// wait there (docs/design/live.md).
import { fromBinary, type DescMessage, type MessageShape } from "@bufbuild/protobuf";

import { NO_DEMAND } from "#workloads/core/grid/call-metadata/index.ts";
import type { GrpcFailure, Responder } from "#workloads/platform/index.ts";

import type { Cancel, DataCall } from "../base/call.ts";
import { refuse, toFailure } from "../base/errors.ts";
import { checkedId, type NameSettings } from "../base/request-checks.ts";
import type { Time } from "../base/timers.ts";
import { calledCollection } from "../member/called-collection.ts";
import { forward, toLeader } from "../member/forward.ts";
import type { Member } from "../member/member.ts";
import { checkNotErased } from "../shards/erasure.ts";
import type { Shard } from "../shards/shard.ts";
import type { Placement } from "./held-polls.ts";

/** The maximum number of polls that one member holds or forwards at a time. */
const POLLS_MAX = 50_000;
/**
 * A poll without news is answered this long before the caller's deadline, but not before half of
 * its timeout has passed.
 */
const ANSWER_MS = 1_000;

/** A poll from its arrival to its one answer. */
export class OpenPoll implements Responder {
  readonly #respond: Responder;
  readonly #open: Set<OpenPoll>;
  #release: Cancel;

  constructor(respond: Responder, open: Set<OpenPoll>) {
    this.#respond = respond;
    this.#open = open.add(this);
  }

  get isOpen(): boolean {
    return this.#open.has(this);
  }

  /** Sets the function that frees the poll's resources when it ends. */
  onEnd(release: Cancel): void {
    this.#release = release;
  }

  ok(responses: readonly Uint8Array[]): void {
    if (this.end()) this.#respond.ok(responses);
  }

  fail(failure: GrpcFailure): void {
    if (this.end()) this.#respond.fail(failure);
  }

  /** Ends the poll. Returns false if it had already ended. */
  end(): boolean {
    if (!this.#open.delete(this)) return false;
    this.#release?.();
    return true;
  }
}

/** A poll that has reached the leader of its object. */
export interface LedPoll {
  readonly poll: OpenPoll;
  readonly shard: Shard;
  readonly placement: Placement;
  /** The id of the object, as it is stored; empty for a poll of the whole partition. */
  readonly id: string;
  /** When the poll must be answered, on the monotonic clock. */
  readonly endsAtMs: number;
}

/** The object that a poll is about, and what its leader does with the poll. */
export interface PollHandler {
  readonly target: {
    readonly clsId: string;
    readonly partitionId: number;
    /** Absent for a poll of the whole partition. */
    readonly objectId?: string;
  };
  /** Returns true if the leadership needs no new proof. By default, each poll has one. */
  readonly isProven?: (shard: Shard, id: string) => boolean;
  /** Answers the poll, now or later. An exception fails it. */
  readonly serve: (led: LedPoll) => void;
}

/** The polls of one member. */
export class LeaderPolls {
  readonly #member: Member;
  readonly #settings: NameSettings;
  readonly #time: Time;
  readonly #pollsMax: number;
  readonly #open = new Set<OpenPoll>();
  #isClosed = false;

  constructor(member: Member, settings: NameSettings, time: Time, pollsMax = POLLS_MAX) {
    this.#member = member;
    this.#settings = settings;
    this.#time = time;
    this.#pollsMax = pollsMax;
  }

  /** Serves a poll here, or forwards it. Throws a GrpcFailure if it is refused at once. */
  answer(call: DataCall, respond: Responder, handler: PollHandler): Cancel {
    if (!call.isFromMember) throw refuse("UNSUPPORTED", "watches poll over the link only");
    if (this.#isClosed) throw shuttingDown();
    if (this.#open.size >= this.#pollsMax) throw refuse("OVERLOADED", "too many watches wait");
    const poll = new OpenPoll(respond, this.#open);
    failOnThrow(poll, () => this.#route(call, poll, handler));
    return () => void poll.end();
  }

  /** Fails all polls, so that they do not delay the shutdown. */
  close(): void {
    this.#isClosed = true;
    for (const poll of this.#open) poll.fail(shuttingDown());
  }

  #route(call: DataCall, poll: OpenPoll, { target, isProven, serve }: PollHandler): void {
    const member = this.#member;
    const { clsId, partitionId, objectId } = target;
    const collection = calledCollection(member, call, clsId);
    if (collection.spec.shardType === "Mst") {
      throw refuse("UNSUPPORTED", `class ${clsId} is Mst: its replicas do not agree on versions`);
    }
    const id =
      objectId === undefined ? "" : checkedId(objectId, collection.objectIds, this.#settings);
    const owner = collection.ownerOf(
      id === "" ? partitionId : collection.partitionOf(id, partitionId),
    );
    if (owner.kind === "remote") {
      poll.onEnd(forward(member, { call, collection, owner }, poll));
      return;
    }
    const { shard } = owner;
    const { partition, lead } = shard;
    if (lead.kind !== "here") {
      poll.onEnd(toLeader(member, { call, collection, partition, lead }, poll));
      return;
    }
    const waitMs = Math.max(call.timeoutMs - ANSWER_MS, call.timeoutMs / 2);
    const endsAtMs = this.#time.clock.monotonicMs() + waitMs;
    const placement = placementOf(member, collection.name, shard);
    const led = { poll, shard, placement, id, endsAtMs };
    if (isProven?.(shard, id) === true) {
      serve(led);
      return;
    }
    // A strong read proves that this replica still leads and has applied every committed write.
    shard.whenReadable({ ...NO_DEMAND, strong: true, waitMs }, (failure) => {
      if (failure !== undefined) poll.fail(failure);
      else if (poll.isOpen) failOnThrow(poll, () => serve(led));
    });
  }
}

/** Decodes the request of a poll. Throws a GrpcFailure if it is malformed. */
export function decodePoll<Schema extends DescMessage>(
  schema: Schema,
  call: DataCall,
): MessageShape<Schema> {
  try {
    return fromBinary(schema, call.request);
  } catch (cause: unknown) {
    throw refuse("INVALID_REQUEST", "the request is malformed", { cause });
  }
}

/** Runs work for a poll, which an exception fails. */
export function failOnThrow(poll: OpenPoll, work: () => void): void {
  try {
    work();
  } catch (cause: unknown) {
    poll.fail(toFailure(cause));
  }
}

function placementOf(member: Member, cls: string, shard: Shard): Placement {
  const { partition } = shard;
  return {
    checkPartition: () => {
      const owner = member.collection(cls).ownerOf(partition);
      if (owner.kind === "local" && owner.shard === shard && shard.lead.kind === "here") return;
      throw refuse("NOT_LEADER", `partition ${partition} of class ${cls} has changed its leader`);
    },
    checkObject: (id) => {
      const refusal = member.collection(cls).refusalAt(shard, id);
      if (refusal !== undefined) throw refusal;
      checkNotErased(shard, id);
    },
  };
}

function shuttingDown(): GrpcFailure {
  return refuse("SHUTTING_DOWN", "the data pod is shutting down");
}
