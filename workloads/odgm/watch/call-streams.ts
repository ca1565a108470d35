// The chunks that running calls emit, and the long polls by which gateways collect them. Both live
// only in the memory of the partition's leader (docs/design/workflows.md).
import { randomBytes } from "node:crypto";

import type { CancelTimer } from "#api/base/index.ts";
import type { ReadStreamRequest } from "#api/gen/oaas-steps_pb.ts";
import {
  ReadStreamRequestSchema,
  ReadStreamResponseSchema,
  ReadStreamsRequestSchema,
} from "#api/gen/oaas-steps_pb.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { STREAM_BYTES_MAX, STREAM_POLL_MS } from "#api/workload/oaas/calls/streams.ts";
import { findByKey } from "#workloads/core/grid/invocations/index.ts";
import { ChunkBuffer, LOST_STREAM, type ChunkBatch } from "#workloads/core/grid/streams/index.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import type { GrpcFailure, Responder } from "#workloads/platform/index.ts";

import type { Cancel, DataCall } from "../base/call.ts";
import { refuse, toFailure } from "../base/errors.ts";
import { checkedId, decodeRequestAs, type NameSettings } from "../base/request-checks.ts";
import type { Time } from "../base/timers.ts";
import { calledCollection } from "../member/called-collection.ts";
import type { ServedCollection } from "../member/collection.ts";
import { forward, toLeader, type CallForLeader } from "../member/forward.ts";
import type { Member } from "../member/member.ts";
import { erased, isErasedAt } from "../shards/erasure.ts";
import type { Shard } from "../shards/shard.ts";
import { LOOK_MS } from "./held-polls.ts";
import type { OpenRead, ReadListener, ReadPage, StreamRead } from "./stream-readers.ts";
import { StreamReaders } from "./stream-readers.ts";

/** The leader drops a call's chunks after this long without an Emit or a gateway's poll. */
const IDLE_MS = 300_000;
/** A read renews the last use of a call's chunks at most this often. */
const USE_MS = 5_000;
const READS_MAX = 20_000;
/** The memory that a buffer takes besides its events. */
const BUFFER_BYTES = 1_024;

/** A call whose chunks are kept. `key` is its idempotency key. */
export interface StreamedCall {
  readonly cls: string;
  readonly object: string;
  readonly fn: string;
  readonly key: string;
}

/** The partition of a poll, which this member has led when the poll arrived. */
interface Place {
  readonly collection: ServedCollection;
  readonly shard: Shard;
}

/** One client's position in the stream of a call. */
interface Read extends Place {
  readonly call: StreamedCall;
  /** The `nameOf` the call. */
  readonly name: string;
  readonly awaitsEnd: boolean;
  readonly listener: ReadListener;
  /** Advanced by each page. */
  cursor: string;
  /** The index of the shard at which the call had no result. Set by each check of that. */
  pendingAt: number | undefined;
}

/** The streams of the calls that run on this member. */
export class CallStreams {
  readonly #member: Member;
  readonly #settings: NameSettings;
  readonly #time: Time;
  /** By `nameOf`, the least recently used first. */
  readonly #buffers = new Map<
    string,
    { readonly chunks: ChunkBuffer; readonly usedAtMs: number }
  >();
  #bytes = 0;
  readonly #reads = new Map<string, Set<Read>>();
  #readCount = 0;
  readonly #readers: StreamReaders;
  /** Cancels the periodic check, which runs only while there are buffers or reads. */
  #stopLooking: CancelTimer | undefined;

  constructor(member: Member, settings: NameSettings, time: Time) {
    this.#member = member;
    this.#settings = settings;
    this.#time = time;
    this.#readers = new StreamReaders(time.timers);
  }

  /** Adds chunks of a running call, and wakes its reads. No reader can delay this. */
  append(call: StreamedCall, batch: ChunkBatch): void {
    const name = nameOf(call);
    const chunks = this.#take(name) ?? new ChunkBuffer(randomBytes(6).toString("hex"));
    chunks.append(batch);
    this.#keep(name, chunks);
    for (const read of this.#reads.get(name) ?? []) read.listener.wake();
    if (this.#bytes <= STREAM_BYTES_MAX.pod) return;
    for (const oldest of this.#buffers.keys()) {
      this.#take(oldest);
      if (this.#bytes <= STREAM_BYTES_MAX.pod) return;
    }
  }

  /** Answers READ_STREAM or READ_STREAMS, or forwards it to the leader. Refuses it by throwing. */
  answer(call: DataCall, respond: Responder): Cancel {
    const isShared = call.method === Method.READ_STREAMS;
    return isShared ? this.#answerShared(call, respond) : this.#answerSingle(call, respond);
  }

  /** Drops the chunks of an erased object, which a later user of its id must not read. */
  forget(cls: string, objects: ReadonlySet<string>): void {
    for (const name of this.#buffers.keys()) {
      const [of, object] = JSON.parse(name) as [string, string];
      if (of === cls && objects.has(object)) this.#take(name);
    }
  }

  /** Answers all polls, so that their gateways ask the next leader. */
  close(): void {
    this.#stopLooking?.();
    // A poll that arrives before the handover starts the check again.
    this.#stopLooking = undefined;
    const failure = refuse("SHUTTING_DOWN", "the data pod is shutting down");
    for (const read of this.#allReads()) read.listener.fail(failure);
  }

  #answerSingle(call: DataCall, respond: Responder): Cancel {
    const request = decodeRequestAs(ReadStreamRequestSchema, call.request);
    const collection = calledCollection(this.#member, call, request.clsId);
    const object = checkedId(request.objectId, collection.objectIds, this.#settings);
    const partition = collection.partitionOf(object, request.partitionId);
    return this.#atLeader({ call, collection, partition }, respond, (place) => {
      const { clock } = this.#time;
      const endMs = clock.monotonicMs() + (request.waits ? waitMsOf(call) : 0);
      const fail = (failure: GrpcFailure): void => {
        read.close();
        respond.fail(failure);
      };
      const wake = (): void => {
        try {
          const page = read.next();
          if (page === undefined && clock.monotonicMs() < endMs) return;
          const { events = [], hasEnded = false } = page ?? {};
          read.close();
          respond.ok([encoded(ReadStreamResponseSchema, { events, hasEnded })]);
        } catch (cause: unknown) {
          fail(toFailure(cause));
        }
      };
      const read = this.#open(place, object, request, { wake, fail });
      wake();
      return read.close;
    });
  }

  #answerShared(call: DataCall, respond: Responder): Cancel {
    const request = decodeRequestAs(ReadStreamsRequestSchema, call.request);
    const collection = calledCollection(this.#member, call, request.clsId);
    const partition = request.partitionId;
    return this.#atLeader({ call, collection, partition }, respond, (place) => {
      const open: OpenRead = (asked, listener) => {
        const object = checkedId(asked.objectId, collection.objectIds, this.#settings);
        const right = collection.partitionOf(object, partition);
        if (right === partition) return this.#open(place, object, asked, listener);
        throw collection.wrongPartition(`object "${object}" is in partition ${right}`, right);
      };
      return this.#readers.answer({ request, waitMs: waitMsOf(call), open }, respond);
    });
  }

  #atLeader(
    { call, collection, partition }: Omit<CallForLeader, "lead">,
    respond: Responder,
    serve: (place: Place) => Cancel,
  ): Cancel {
    const member = this.#member;
    const owner = collection.ownerOf(partition);
    if (owner.kind === "remote") return forward(member, { call, collection, owner }, respond);
    const { shard } = owner;
    const { lead } = shard;
    if (lead.kind === "here") return serve({ collection, shard });
    return toLeader(member, { call, collection, partition, lead }, respond);
  }

  #open(
    { collection, shard }: Place,
    object: string,
    { fnId, invocationId, cursor, awaitsEnd }: ReadStreamRequest,
    listener: ReadListener,
  ): StreamRead {
    if (this.#readCount >= READS_MAX) {
      throw refuse("OVERLOADED", `a data pod serves at most ${READS_MAX} streams`);
    }
    const call = { cls: collection.name, object, fn: fnId, key: invocationId };
    const name = nameOf(call);
    const pendingAt = undefined;
    const read: Read = { collection, shard, call, name, awaitsEnd, listener, cursor, pendingAt };
    this.#reads.set(name, (this.#reads.get(name) ?? new Set()).add(read));
    this.#readCount += 1;
    this.#startLooking();
    return {
      next: () => this.#next(read),
      hasMore: () => this.#buffers.get(name)?.chunks.endsAt(read.cursor) === false,
      close: () => this.#remove(read),
    };
  }

  #next(read: Read): ReadPage | undefined {
    const { collection, shard, call, name, cursor } = read;
    const owner = collection.ownerOf(shard.partition);
    if (shard.lead.kind !== "here" || owner.kind !== "local" || owner.shard !== shard) {
      throw refuse("NO_LEADER", "the partition has another leader now");
    }
    const elsewhere = collection.refusalAt(shard, call.object);
    if (elsewhere !== undefined) throw elsewhere;
    // The call may be the one that has erased its object.
    if (isErasedAt(shard, call.object)) throw erased("RESULT_ERASED");
    const events = this.#use(name)?.read(cursor) ?? (cursor === "" ? [] : [LOST_STREAM]);
    read.cursor = events.at(-1)?.cursor ?? cursor;
    if (events.length > 0) return { events, hasEnded: false };
    return this.#hasEnded(read) ? { events, hasEnded: true } : undefined;
  }

  /** Reads the call's record only if the shard has changed since the last check. */
  #hasEnded(read: Read): boolean {
    const { shard, call, awaitsEnd, pendingAt } = read;
    read.pendingAt = shard.appliedIndex;
    const mayHaveEnded = awaitsEnd && pendingAt !== read.pendingAt;
    const reader = mayHaveEnded ? shard.invocations?.reader : undefined;
    return (reader && findByKey(reader, call, this.#time.clock.nowMs()))?.call.result !== undefined;
  }

  #remove(read: Read): void {
    const { name } = read;
    const reads = this.#reads.get(name);
    if (reads?.delete(read) !== true) return;
    this.#readCount -= 1;
    if (reads.size === 0) this.#reads.delete(name);
  }

  /** Returns the chunks for a read, which protects them from being dropped as unused. */
  #use(name: string): ChunkBuffer | undefined {
    const buffer = this.#buffers.get(name);
    if (buffer === undefined) return undefined;
    if (this.#time.clock.monotonicMs() - buffer.usedAtMs >= USE_MS) {
      this.#take(name);
      this.#keep(name, buffer.chunks);
    }
    return buffer.chunks;
  }

  #take(name: string): ChunkBuffer | undefined {
    const chunks = this.#buffers.get(name)?.chunks;
    if (this.#buffers.delete(name)) this.#bytes -= BUFFER_BYTES + (chunks?.bytes ?? 0);
    return chunks;
  }

  #keep(name: string, chunks: ChunkBuffer): void {
    this.#buffers.set(name, { chunks, usedAtMs: this.#time.clock.monotonicMs() });
    this.#bytes += BUFFER_BYTES + chunks.bytes;
    this.#startLooking();
  }

  #startLooking(): void {
    this.#stopLooking ??= this.#time.timers.every(LOOK_MS, () => this.#look());
  }

  #look(): void {
    for (const read of this.#allReads()) read.listener.wake();
    const nowMs = this.#time.clock.monotonicMs();
    for (const [name, { usedAtMs }] of this.#buffers) {
      if (nowMs - usedAtMs < IDLE_MS) break;
      this.#take(name);
    }
    if (this.#buffers.size + this.#readCount > 0) return;
    this.#stopLooking?.();
    this.#stopLooking = undefined;
  }

  #allReads(): readonly Read[] {
    return [...this.#reads.values()].flatMap((reads) => [...reads]);
  }
}

function nameOf({ cls, object, fn, key }: StreamedCall): string {
  return JSON.stringify([cls, object, fn, key]);
}

function waitMsOf({ timeoutMs }: DataCall): number {
  return Math.min(STREAM_POLL_MS, timeoutMs / 2);
}
