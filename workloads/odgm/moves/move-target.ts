import { create, toBinary } from "@bufbuild/protobuf";

import { backoffMs, type Scheduler } from "#api/base/index.ts";
import type { CollectionMember } from "#api/gen/oaas-admin_pb.ts";
import { GroupMessageSchema, Method } from "#api/gen/oaas-stream_pb.ts";
import type { MoveCommand, MoveOutcome } from "#workloads/core/grid/moves/index.ts";
import {
  decodeMoveCommand,
  decodeMoveOutcome,
  encodeMoveCommand,
  encodeMoveOutcome,
} from "#workloads/core/grid/moves/index.ts";
import type { Responder, StreamClient } from "#workloads/platform/index.ts";
import { GrpcFailure, replyFailure } from "#workloads/platform/index.ts";

import type { Cancel, DataCall } from "../base/call.ts";
import { refuse } from "../base/errors.ts";
import { decodeRequestAs } from "../base/request-checks.ts";
import type { ServedCollection } from "../member/collection.ts";
import { toLeader } from "../member/forward.ts";
import type { Member } from "../member/member.ts";
import { replicasOf } from "../meta/replicas.ts";
import { MstShard } from "../shards/mst/mst-shard.ts";

/** A command is sent again if the target has not answered it within this time. */
const REPLY_TIMEOUT_MS = 5_000;
/** The exponential backoff between retries of a failed command. */
const BACKOFF = { baseMs: 25, maxMs: 500 };

/** The part of the source's member that {@link MoveTarget} uses. */
export interface MoveTargetHost extends Pick<Member, "incarnation" | "mayGrow"> {
  readonly owner: Pick<Member["owner"], "ordinal">;
  readonly peers: { linkTo(member: CollectionMember): Pick<StreamClient, "call"> };
}

/** This member's view of the collection whose slots are moving. */
export type MoveCollection = Pick<ServedCollection, "name" | "shards" | "spec">;

/** The target partition of a move, and the means to reach its replicas. */
export interface MoveTargetOptions {
  readonly member: MoveTargetHost;
  readonly timers: Scheduler;
  readonly collection: MoveCollection;
  readonly partition: number;
  /** Called before every try. It throws to stop the retries once the source must abort the move. */
  readonly assertActive: () => void;
}

/**
 * The client through which the source's leader sends a move's commands to the leader of the target
 * partition. Retries are safe: the target recognises a repeated part by its number.
 */
export class MoveTarget {
  readonly #options: MoveTargetOptions;
  /**
   * The target's leader according to the last NOT_LEADER hint. Set by `#followLeaderHint`; cleared
   * by `run` after a failure that names no new leader.
   */
  #leader: CollectionMember | undefined;
  /** Selects the replica to try while no leader is known. `run` advances it before each backoff. */
  #replicaCursor = 0;

  constructor(options: MoveTargetOptions) {
    this.#options = options;
  }

  /** Retries a command until the target returns an outcome. Rejects if `assertActive` throws. */
  async run(command: MoveCommand): Promise<MoveOutcome> {
    const payload = encodeMoveCommand(command);
    for (let attempt = 0; ; attempt += 1) {
      this.#options.assertActive();
      const outcome = await this.#tryOnce(command, payload);
      if (!(outcome instanceof GrpcFailure)) return outcome;
      if (this.#followLeaderHint(outcome)) continue;
      this.#leader = undefined;
      this.#replicaCursor += 1;
      const waitMs = backoffMs(BACKOFF, attempt);
      await new Promise<void>((resolve) => void this.#options.timers.schedule(waitMs, resolve));
    }
  }

  /** Records the leader named by a NOT_LEADER error. Returns true if it is a new one to try now. */
  #followLeaderHint({ code, leader }: GrpcFailure): boolean {
    if (code !== "NOT_LEADER" || leader === undefined) return false;
    const { members } = this.#options.collection.spec;
    const found = members.find(({ id }) => id === leader.member);
    const isNewLeader = found !== undefined && found.id !== this.#leader?.id;
    this.#leader = found;
    return isNewLeader;
  }

  #tryOnce(command: MoveCommand, payload: Uint8Array): Promise<MoveOutcome | GrpcFailure> {
    const { collection, partition, member } = this.#options;
    const local = collection.shards.find((shard) => shard.partition === partition);
    if (local?.slots !== undefined && local.lead.kind === "here") {
      const { slots } = local;
      if (needsRoom(command) && !member.mayGrow) return Promise.resolve(diskFull(partition));
      return new Promise((resolve) => slots.run(command, resolve));
    }
    const replicas = replicasOf(collection.spec, partition);
    const others = replicas.filter(({ ordinal }) => ordinal !== member.owner.ordinal);
    const recipient = this.#leader ?? others[this.#replicaCursor % Math.max(1, others.length)];
    if (recipient === undefined) {
      return Promise.resolve(refuse("NO_LEADER", `partition ${partition} has no leader now`));
    }
    return this.#send(recipient, payload);
  }

  #send(to: CollectionMember, payload: Uint8Array): Promise<MoveOutcome | GrpcFailure> {
    const { collection, partition, member } = this.#options;
    const { incarnation: from } = member;
    const message = create(GroupMessageSchema, {
      collection: collection.name,
      partition,
      from,
      to: to.incarnation,
      payload,
    });
    return new Promise((resolve) => {
      member.peers.linkTo(to).call(
        {
          method: Method.MOVE_SLOTS,
          lane: "bulk",
          request: toBinary(GroupMessageSchema, message),
          timeoutMs: REPLY_TIMEOUT_MS,
          generation: collection.spec.generation,
          forwarded: true,
        },
        (reply) => {
          if (reply.code !== 0) {
            resolve(replyFailure(reply));
            return;
          }
          const outcome = decodeMoveOutcome(reply.response);
          resolve(outcome ?? refuse("INVALID_REQUEST", "malformed answer of a target"));
        },
      );
    });
  }
}

/**
 * Handles a MOVE_SLOTS call on the target's side: runs the command if this member leads the
 * partition, and otherwise passes the call to the leader. Throws a GrpcFailure to refuse the call.
 */
export function answerMove(member: Member, call: DataCall, respond: Responder): Cancel {
  if (!call.isFromMember) throw refuse("UNSUPPORTED", "slots move over the link only");
  const message = decodeRequestAs(GroupMessageSchema, call.request, "malformed message");
  const { collection: name, partition, from, payload } = message;
  const collection = member.collection(name);
  const owner = collection.ownerOf(partition);
  if (owner.kind === "remote") {
    throw collection.wrongPartition(`partition ${partition} has no replica here`, partition);
  }
  const { shard } = owner;
  if (shard instanceof MstShard) {
    shard.places.receive(from, payload, (answer) => respond.ok([answer]));
    return undefined;
  }
  const command = decodeMoveCommand(payload);
  if (command?.kind !== "take" && command?.kind !== "sweep" && command?.kind !== "arrive") {
    throw refuse("INVALID_REQUEST", "a move accepts only data parts and their completion");
  }
  const { slots, lead } = shard;
  if (slots === undefined) throw refuse("UNSUPPORTED", `slots of ${name} do not move`);
  if (lead.kind !== "here") {
    return toLeader(member, { call, collection, partition, lead }, respond);
  }
  if (needsRoom(command) && !member.mayGrow) throw diskFull(partition);
  slots.run(command, (outcome) => {
    if (outcome instanceof GrpcFailure) respond.fail(outcome);
    else respond.ok([encodeMoveOutcome(outcome)]);
  });
  return undefined;
}

/**
 * An empty part is accepted on a full disk, because the source cannot reopen its slots without it.
 */
export function needsRoom(command: MoveCommand): boolean {
  return command.kind === "take" && command.changes.length > 0;
}

function diskFull(partition: number): GrpcFailure {
  return refuse("STORAGE_FULL", `the disk of partition ${partition} is full: it accepts no slots`);
}
