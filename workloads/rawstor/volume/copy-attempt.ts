// The first attempt of a request on a replica. Its result goes to the `CopyLink`, which counts the
// request or retries it.
import type { BlockRequest } from "#workloads/core/rawstor/ost/index.ts";

/** Receives the results of all attempts of one link. */
export type OnAttempt = (attempt: CopyAttempt, error: Error | undefined, data: Uint8Array) => void;

/** An attempt that has the same operation as `request`, which the link completes later. */
export class CopyAttempt implements BlockRequest {
  readonly kind: BlockRequest["kind"];
  readonly offset: number;
  readonly lengthBytes: number;
  readonly data: Uint8Array;
  readonly isSync: boolean;
  readonly request: BlockRequest;
  /** The time for retries counts from here. */
  readonly sinceMs: number;
  /** The link's count of completed changes at the start, which a flush therefore covers. */
  readonly changeCount: number;
  readonly #onAttempt: OnAttempt;

  constructor(request: BlockRequest, sinceMs: number, changeCount: number, onAttempt: OnAttempt) {
    this.kind = request.kind;
    this.offset = request.offset;
    this.lengthBytes = request.lengthBytes;
    this.data = request.data;
    this.isSync = request.isSync;
    this.request = request;
    this.sinceMs = sinceMs;
    this.changeCount = changeCount;
    this.#onAttempt = onAttempt;
  }

  complete(error: Error | undefined, data: Uint8Array): void {
    this.#onAttempt(this, error, data);
  }
}
