// The types that the operations of the front share: an authenticated request, its answer, and the
// exception that carries a refusal out of a body's iterator and through the store.
import { PlatformError } from "#api/base/index.ts";
import type { AccessKeyEntry } from "#workloads/core/s3/layout/entries.ts";
import type {
  Address,
  Claim,
  Refusal,
  RequestHead,
  S3ErrorCode,
  Signer,
  XmlChildren,
} from "#workloads/core/s3/protocol/index.ts";
import { isRefusal, renderDocument } from "#workloads/core/s3/protocol/index.ts";

import type { ObjectStore } from "../store/object-store.ts";
import type { StartDigest } from "./digests.ts";

/** The client's side of a request. */
export interface Client {
  /** The raw body; may be iterated once. The first read sends 100 Continue if that is expected. */
  receive(): AsyncIterable<Uint8Array>;
  /** Whether the connection has closed. */
  isGone(): boolean;
}

/** A request whose signature is verified, except for that of its body. */
export interface Call {
  readonly head: RequestHead;
  readonly address: Address;
  readonly claim: Claim;
  readonly signer: Signer;
  readonly accessKey: AccessKeyEntry;
  readonly client: Client;
  readonly store: ObjectStore;
  readonly startDigest: StartDigest;
  /** Waits for this much memory, which the request then holds until it ends. Throws SlowDown. */
  readonly reserve: (bytes: number) => Promise<void>;
}

/** A response. A body that is a string is an XML document, unless `headers` say otherwise. */
export interface Answer {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | AsyncIterable<Uint8Array>;
  /** The Content-Length of a stream or of an answer to HEAD. */
  readonly bytes?: number;
}

/** Ends a request with an error document. */
export class S3Error extends PlatformError {
  override readonly name = "S3Error";
  readonly code: S3ErrorCode;
  /** Further headers of the answer. */
  readonly headers: Readonly<Record<string, string>>;

  constructor(
    code: S3ErrorCode,
    message: string,
    cause?: unknown,
    headers: S3Error["headers"] = {},
  ) {
    super(message, { cause });
    this.code = code;
    this.headers = headers;
  }
}

/** Returns the result of a parser or of the store, and throws a refusal as {@link S3Error}. */
export function accepted<Result>(outcome: Result | Refusal): Exclude<Result, Refusal> {
  if (isRefusal(outcome)) throw new S3Error(outcome.refused, outcome.message);
  return outcome as Exclude<Result, Refusal>;
}

/** Builds a 200 response with an XML document. */
export function documentAnswer(root: string, children: XmlChildren): Answer {
  return { status: 200, body: renderDocument(root, children) };
}

/** A time as documents show it. It has whole seconds, so that it agrees with Last-Modified. */
export function documentTime(timeMs: number): string {
  return new Date(timeMs - (timeMs % 1000)).toISOString();
}
