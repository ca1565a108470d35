import { Method } from "#api/gen/oaas-stream_pb.ts";

import { GrpcFailure, status, statusName } from "../grpc/index.ts";
import type { OnReply, StreamCall, StreamClientOptions } from "./call.ts";
import type { WireReply } from "./codec.ts";
import { StreamLane } from "./lane.ts";

/**
 * The client side of the link to one peer: a member (oaas.Link, over mTLS) or a standalone odgm
 * (oaas.DataStream). It has a control stream and a bulk stream. Each opens with its first call and
 * has its own connection, so that neither queues behind the other's data.
 *
 * The client itself produces these errors:
 *
 * - UNAVAILABLE LINK_DOWN: the call was not sent. This includes a deadline that passed before it
 *   could be sent.
 * - UNAVAILABLE LINK_LOST: the call was sent, and its outcome is unknown.
 * - RESOURCE_EXHAUSTED LINK_BUSY: the send queue is full, and the call was not sent.
 * - DEADLINE_EXCEEDED: the call was sent, and its outcome is unknown.
 * - CANCELLED: the caller cancelled the call.
 */
export class StreamClient {
  readonly #options: StreamClientOptions;
  #control: StreamLane | undefined;
  #bulk: StreamLane | undefined;
  #closed = false;

  constructor(options: StreamClientOptions) {
    this.#options = options;
  }

  /** The number of calls on both streams that have not received their final reply. */
  get inflight(): number {
    return (this.#control?.inflight ?? 0) + (this.#bulk?.inflight ?? 0);
  }

  /**
   * True if the bulk stream's peer is silent, shutting down or not connected, so callers should
   * prefer another peer. Reading this property redials a lost peer, so that its return is noticed.
   */
  get isAway(): boolean {
    return this.#bulk?.isAway ?? false;
  }

  /** Starts a call and returns a function that cancels it with a final CANCELLED reply. */
  call(call: StreamCall, onReply: OnReply): () => void {
    return this.#laneFor(call).call(call, onReply);
  }

  /**
   * Makes a call and resolves with all its responses: one for a unary method, any number for a
   * streaming method. Rejects with {@link GrpcFailure}.
   */
  request(call: StreamCall, signal?: AbortSignal): Promise<readonly Uint8Array[]> {
    return new Promise((resolve, reject) => {
      const responses: Uint8Array[] = [];
      const cancel = this.call(call, (reply) => {
        if (reply.code !== status.OK) {
          signal?.removeEventListener("abort", cancelNow);
          reject(replyFailure(reply));
          return;
        }
        responses.push(reply.response);
        if (reply.more) return;
        signal?.removeEventListener("abort", cancelNow);
        resolve(isEmptyListing(call.method, responses) ? [] : responses);
      });
      const cancelNow = (): void => cancel();
      if (signal?.aborted === true) cancel();
      else signal?.addEventListener("abort", cancelNow, { once: true });
    });
  }

  /** Closes both streams. Pending calls fail with LINK_LOST if sent, else with LINK_DOWN. */
  close(): void {
    this.#closed = true;
    this.#control?.close();
    this.#bulk?.close();
  }

  #laneFor({ lane, method }: StreamCall): StreamLane {
    if ((lane ?? (method === Method.GROUP ? "control" : "bulk")) === "control") {
      return (this.#control ??= this.#createLane());
    }
    return (this.#bulk ??= this.#createLane());
  }

  #createLane(): StreamLane {
    const lane = new StreamLane(this.#options);
    if (this.#closed) lane.close();
    return lane;
  }
}

/** Converts a reply whose code is not OK into the error to throw. */
export function replyFailure(reply: WireReply): GrpcFailure {
  const { code, message } = reply;
  const reason = reply.reason === "" ? statusName(code) : reply.reason;
  const wrong = reason === "WRONG_PARTITION";
  return new GrpcFailure(code, reason, message, {
    ...(wrong ? { rightPartition: reply.rightPartition, generation: reply.generation } : {}),
    leader: reply.leader,
    details: reply.details,
  });
}

/** True if the responses are those of a listing without items, which is one empty reply. */
export function isEmptyListing(method: Method, responses: readonly Uint8Array[]): boolean {
  const listing = method === Method.LIST_OBJECTS || method === Method.LIST_VALUES;
  return listing && responses.length === 1 && responses[0]?.byteLength === 0;
}
