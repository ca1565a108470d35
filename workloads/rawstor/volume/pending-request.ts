// The state that `VolumeIo` keeps for a request, which the state machine knows only by its id.
import { assert } from "#api/base/index.ts";
import type { BlockRequest } from "#workloads/core/rawstor/ost/index.ts";
import type { OpId, VolumeRequest } from "#workloads/core/rawstor/volume/index.ts";

import type { Completion } from "../running-calls.ts";
import type { CopyLink } from "./copy-link.ts";

/** The buffers and the callback of a request. */
export interface PendingRequest {
  readonly id: OpId;
  readonly request: VolumeRequest;
  /**
   * The payload of a write. It is the caller's buffer until the caller gets a result. If a replica
   * may still be sent the write after that, `VolumeIo` replaces it with a private copy.
   */
  data: Uint8Array;
  /** The number of replicas to which this request is in flight. Each may resend `data` on retry. */
  sendCount: number;
  readonly isSync: boolean;
  readonly deadlineAtMs: number;
  /** The data of a read. Set when the replica that the state machine waits for has answered. */
  result: Uint8Array;
  /**
   * The damaged blocks that a write or discard covers in part, by offset, each with the targets
   * that had to skip it. Undefined until a replica has refused the request for damage.
   */
  skipped: Map<number, readonly string[]> | undefined;
  readonly caller: Completion;
}

/** Receives the results of all sends of one volume. */
export type OnSent = (send: ReplicaSend, error: Error | undefined, data: Uint8Array) => void;

/** A pending request that is being sent to one replica. */
export class ReplicaSend implements BlockRequest {
  readonly kind: BlockRequest["kind"];
  readonly offset: number;
  readonly lengthBytes: number;
  readonly isSync: boolean;
  readonly pending: PendingRequest;
  readonly link: CopyLink;
  readonly sentAtMs: number;
  readonly #onSent: OnSent;

  constructor(pending: PendingRequest, link: CopyLink, sentAtMs: number, onSent: OnSent) {
    const { request } = pending;
    assert(request.kind !== "lock", "a lock is not sent to replicas");
    this.kind = request.kind;
    this.offset = request.kind === "flush" ? 0 : request.offset;
    this.lengthBytes = request.kind === "flush" ? 0 : request.lengthBytes;
    this.isSync = pending.isSync;
    this.pending = pending;
    this.link = link;
    this.sentAtMs = sentAtMs;
    this.#onSent = onSent;
  }

  /**
   * Always returns the current `pending.data`, so that a retry never sends a buffer that the caller
   * has reused.
   */
  get data(): Uint8Array {
    return this.pending.data;
  }

  complete(error: Error | undefined, data: Uint8Array): void {
    this.#onSent(this, error, data);
  }
}
