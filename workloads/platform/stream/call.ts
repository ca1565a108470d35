// A call over a link as its caller sees it.
import type { Logger, Rope } from "#api/base/index.ts";
import type { Method } from "#api/gen/oaas-stream_pb.ts";

import type { DialTarget } from "../http2/index.ts";
import type { CallExtras, WireReply } from "./codec.ts";

/** Which stream: `control` for what must not wait behind bytes, `bulk` for everything else. */
export type Lane = "control" | "bulk";

/** One call. The request bytes must not change until the call has ended. */
export interface StreamCall extends CallExtras {
  readonly method: Method;
  readonly request: Uint8Array | Rope;
  /** Milliseconds until DEADLINE_EXCEEDED; at least 1. */
  readonly timeoutMs: number;
  /** Generation by which the caller has routed; absent = not routed. */
  readonly generation?: bigint;
  /** The receiver must answer it itself. */
  readonly forwarded?: boolean;
  /**
   * The call can be retried at another peer, even if it was carried out: it is given up as soon as
   * the peer is silent. Others wait for a peer that may only be held up.
   */
  readonly elsewhere?: boolean;
  readonly headers?: Readonly<Record<string, string>>;
  /** By default messages between replicas are control and calls are bulk. */
  readonly lane?: Lane;
}

/**
 * Gets every reply of a call in order. A reply with `more` is followed by others; one without ends
 * the call, and its `response` is empty if it ends a stream. Never called after that.
 */
export type OnReply = (reply: WireReply) => void;

/** What the client is told. */
export interface StreamClientOptions {
  readonly target: DialTarget;
  readonly service: "Link" | "DataStream";
  readonly log: Logger;
  /**
   * Bytes that may wait to be sent on each stream; beyond, calls fail with LINK_BUSY. 16 MiB by
   * default.
   */
  readonly queueBytesMax?: number;
  /** After so long without a sign of life a peer counts as away; 7 s by default and at most. */
  readonly silentMs?: number;
}
