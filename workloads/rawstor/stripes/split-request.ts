// Collects the results of the parts of a request that goes to one or more stripes.
import type { StripePiece } from "#api/workload/rawstor/volume/volume-stripes.ts";
import type { BlockRequest } from "#workloads/core/rawstor/ost/index.ts";

import { NO_DATA } from "../block-request.ts";
import { RawstorError } from "../errors.ts";
import { payloads } from "../payloads.ts";

/** Completes the request only after all its parts, so that the caller may then reuse its buffer. */
export class SplitRequest {
  readonly #request: BlockRequest;
  readonly #isWhole: boolean;
  readonly #overridingError: () => Error | undefined;
  #remainingCount: number;
  #error: Error | undefined;
  #result: Uint8Array;

  /** `overridingError` is called after the last part, and its error replaces the result. */
  constructor(request: BlockRequest, partCount: number, overridingError: () => Error | undefined) {
    this.#request = request;
    this.#isWhole = partCount === 1;
    this.#overridingError = overridingError;
    this.#remainingCount = partCount;
    const isJoined = request.kind === "read" && !this.#isWhole;
    this.#result = isJoined ? payloads.take(request.lengthBytes) : NO_DATA;
  }

  /** The request for one stripe. */
  partOf({ offset, lengthBytes, start }: StripePiece): BlockRequest {
    const { kind, isSync, data: whole } = this.#request;
    const data =
      kind !== "write" || this.#isWhole ? whole : whole.subarray(start, start + lengthBytes);
    const complete: BlockRequest["complete"] = (error, read) => this.#onPart(start, error, read);
    return { kind, offset, lengthBytes, data, isSync, complete };
  }

  #onPart(start: number, error: Error | undefined, read: Uint8Array): void {
    if (error !== undefined) {
      // Lost writes take precedence, because a stripe reports them only once.
      const isInDoubt = error instanceof RawstorError && error.code === "RAWSTOR_IN_DOUBT";
      if (isInDoubt || this.#error === undefined) this.#error = error;
    } else if (this.#isWhole) {
      this.#result = read;
    } else if (this.#request.kind === "read") {
      this.#result.set(read, start);
      payloads.give(read);
    }
    this.#remainingCount -= 1;
    if (this.#remainingCount > 0) return;
    const failure = this.#overridingError() ?? this.#error;
    this.#request.complete(failure, failure === undefined ? this.#result : NO_DATA);
  }
}
