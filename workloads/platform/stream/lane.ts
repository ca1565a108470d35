import type { Logger, Rope } from "#api/base/index.ts";
import {
  InFlight,
  assertNever,
  backoffMs,
  errorMessage,
  joined,
  ropeBytes,
} from "#api/base/index.ts";
import { DataStream, Link, Method } from "#api/gen/oaas-stream_pb.ts";

import { Pulse, systemDeadlines, Timed } from "../clock/index.ts";
import { methodPath, status } from "../grpc/index.ts";
import type { OnReply, StreamCall, StreamClientOptions } from "./call.ts";
import { Channel } from "./channel.ts";
import type { SentCall, WireReply } from "./codec.ts";
import { callBytes, decodeReplies, encodeCalls, failedReply } from "./codec.ts";
import { DEAD_AFTER_MS, limitsOf } from "./limits.ts";
import { Outbox, type FrameSink } from "./outbox.ts";
import { Assemblies, PIECE_BYTES_MAX, piecesOf, WHOLE_BYTES_MAX } from "./pieces.ts";

/** Default limit of the send queue. Above it, new calls fail with LINK_BUSY. */
const QUEUE_BYTES_MAX = 16 * 1024 * 1024;

/** A call that has started and has not received its final reply. */
class PendingCall extends Timed {
  readonly onReply: OnReply;
  readonly endsAtMs: number;
  /** Start time of a call that may fail over to another peer; undefined for any other call. */
  readonly failoverStartedAtMs: number | undefined;
  /**
   * Set by `#markSent` when the last piece of the request is written to the stream; never reset.
   * While it is false, the peer cannot have run the call, so a failure is reported as LINK_DOWN.
   */
  sent = false;
  readonly #onLate: () => void;

  constructor({ canFailOver, timeoutMs }: StreamCall, onReply: OnReply, onLate: () => void) {
    super();
    const nowMs = performance.now();
    this.onReply = onReply;
    this.endsAtMs = nowMs + timeoutMs;
    this.failoverStartedAtMs = canFailOver === true ? nowMs : undefined;
    this.#onLate = onLate;
  }

  /** Lets the event loop first read the replies that have arrived. */
  expire(): void {
    setImmediate(this.#onLate);
  }
}

/** The lane's current gRPC stream, from the wait for a connection until `#dropStream`. */
interface ActiveStream {
  readonly channel: Channel;
  /** Measures how long the peer has been silent, and calls `#checkLiveness` periodically. */
  readonly pulse: Pulse;
  /** The write side of the stream. Set by `#openStream`; undefined while connecting. */
  sink: FrameSink | undefined;
  /**
   * The state of the stream. `#dropStream` ends the stream from any state.
   *
   * - `connecting`: the connection is not ready yet, and calls wait in the send queue.
   * - `open`: calls are sent and replies are received.
   * - `silent`: the peer has sent nothing for `silentMs`. Sending is paused and a second connection
   *   is dialled. Any data on the first connection returns the stream to `open`.
   * - `draining`: the peer has announced its shutdown. It still answers the calls that were sent;
   *   all other calls fail with LINK_DOWN.
   */
  state: "connecting" | "open" | "silent" | "draining";
  /**
   * True if a PING was sent since the peer's last data. Set by `pingOnce` and reset by
   * `#onPeerActivity`, so each period of silence causes one PING.
   */
  isPingPending: boolean;
  /**
   * How long this stream had been silent when a second connection to the peer became ready. Set by
   * `#checkDead` and reset by `#onPeerActivity`; defined only in the state `silent`.
   */
  quietMsAtReconnect: number | undefined;
}

/**
 * Calls also wait for a connection for at least this many turns of the event loop, because a
 * handshake needs several turns however slow this process is.
 */
const CONNECT_WAIT_TURNS = 10;
/** Longest timeout of a connection attempt. */
const RECONNECT_MS_MAX = 6_000;
/** Minimum time between the starts of two connection attempts. */
const DIAL_INTERVAL_MS_MIN = 200;
/** A PING is sent once the peer has been silent for this fraction of `silentMs`. */
const PING_AFTER_SHARE = 0.4;
/** A peer counts as away for this long after its stream was lost, even if it has reconnected. */
const AWAY_AFTER_LOSS_MS = 500;
const NO_HEADERS: Readonly<Record<string, string>> = {};
const SHUTTING_DOWN_MESSAGE = "the peer is shutting down";

/**
 * The client side of one stream to a peer. It multiplexes calls, each with its own deadline, and
 * never sends a call twice. The stream opens with the first call, and again with the first call
 * after a loss. `StreamClient` lists the errors.
 *
 * A silent peer may be dead or only stalled. Until it sends data again or is declared dead, calls
 * that can fail over to another peer are failed early, other calls wait, and nothing is sent.
 */
export class StreamLane {
  readonly #target: StreamClientOptions["target"];
  readonly #path: string;
  readonly #metadata: readonly string[] | undefined;
  readonly #log: Logger;
  readonly #queueBytesMax: number;
  readonly #silentMs: number;
  readonly #pending = new InFlight<number, PendingCall>();
  readonly #outbox: Outbox<SentCall>;
  /**
   * The connection for the next stream; `#ensureChannel` creates it and replaces it when it is
   * closed. It is also the current stream's connection, except while that stream is `silent`.
   */
  #channel: Channel | undefined;
  /**
   * Since when the lane has had no working connection. Set when a stream is requested, falls silent
   * or is dropped. Reset when a stream opens, a silent peer sends data, or `#checkReconnected`
   * succeeds.
   */
  #unconnectedSinceMs: number | undefined;
  /** When a stream was last dropped or, if that stream fell silent first, when it fell silent. */
  #lostAtMs = Number.NEGATIVE_INFINITY;
  /** Start time of the latest connection attempt; in the future while that attempt is delayed. */
  #dialAtMs = Number.NEGATIVE_INFINITY;
  /** Connection attempts since `#openStream` last ran. Each doubles the timeout of the next. */
  #dials = 0;
  /** The current stream. Set by `#ensureStream` and cleared by `#dropStream`. */
  #stream: ActiveStream | undefined;
  #assemblies = new Assemblies();
  #nextId = 1;
  #closed = false;

  constructor(options: StreamClientOptions) {
    this.#target = options.target;
    const service = options.service === "Link" ? Link : DataStream;
    this.#path = methodPath(service.method.exchange);
    this.#metadata = options.metadata;
    this.#log = options.log;
    this.#queueBytesMax = options.queueBytesMax ?? QUEUE_BYTES_MAX;
    this.#silentMs = options.silentMs ?? limitsOf(options.target).silentMs;
    this.#outbox = new Outbox({
      encode: (calls) => encodeCalls(calls.filter((call) => this.#markSent(call))),
      sizeOf: callBytes,
    });
  }

  /** The number of calls that have not received their final reply. */
  get inflight(): number {
    return this.#pending.size;
  }

  /**
   * True if callers should prefer another peer: this one is silent, shutting down, slow to connect,
   * or was lost and has not reconnected.
   */
  get isAway(): boolean {
    if (this.#stream?.state === "silent" || this.#stream?.state === "draining") return true;
    const sinceMs = this.#unconnectedSinceMs;
    if (sinceMs === undefined) return false;
    if (this.#stream === undefined) return !this.#checkReconnected();
    return performance.now() - sinceMs > limitsOf(this.#target).awayAfterMs;
  }

  /**
   * Returns true if a lost peer is connected again and the loss is no longer recent. Dials the peer
   * if necessary, so that its return is noticed without making a call wait.
   */
  #checkReconnected(): boolean {
    if (this.#closed) return false;
    const { isReady } = this.#ensureChannel();
    if (performance.now() - this.#lostAtMs < AWAY_AFTER_LOSS_MS) return false;
    if (isReady) this.#unconnectedSinceMs = undefined;
    return isReady;
  }

  /** Starts a call and returns a function that cancels it with a final CANCELLED reply. */
  call(call: StreamCall, onReply: OnReply): () => void {
    const id = this.#nextId++;
    if (this.#closed) {
      onReply(failedReply(id, status.UNAVAILABLE, "LINK_DOWN", "the link is closed"));
      return () => undefined;
    }
    if (this.#stream?.state === "draining") {
      onReply(failedReply(id, status.UNAVAILABLE, "LINK_DOWN", SHUTTING_DOWN_MESSAGE));
      return () => undefined;
    }
    if (this.#outbox.queuedBytes > this.#queueBytesMax) {
      onReply(failedReply(id, status.RESOURCE_EXHAUSTED, "LINK_BUSY", "the send queue is full"));
      return () => undefined;
    }
    const pending = new PendingCall(call, onReply, () => this.#expire(id));
    this.#pending.set(id, pending);
    if (Number.isFinite(pending.endsAtMs)) systemDeadlines.add(pending);
    this.#enqueue(id, call);
    this.#ensureStream();
    return () => this.#failCall(id, failedReply(id, status.CANCELLED, "CANCELLED", "cancelled"));
  }

  /** Closes the lane for good. Pending calls fail with LINK_LOST if sent, else with LINK_DOWN. */
  close(): void {
    this.#closed = true;
    this.#dropStream("the link was closed");
    this.#channel?.close();
  }

  #enqueue(id: number, call: StreamCall): void {
    this.#outbox.add({
      id,
      method: call.method,
      request: this.#enqueueLeadingPieces(id, call),
      deadlineMs: Math.max(1, Math.round(call.timeoutMs)),
      generation: call.generation ?? 0n,
      forwarded: call.forwarded ?? false,
      headers: call.headers ?? NO_HEADERS,
      identity: call.identity,
      demand: call.demand,
      wantsHint: call.wantsHint,
      respondAsync: call.respondAsync,
      exactIds: call.exactIds,
      token: call.token,
    });
  }

  /**
   * Splits a large request, queues all pieces but the last, and returns the last one, which the
   * caller queues with the call's metadata. A small request is returned whole.
   */
  #enqueueLeadingPieces(id: number, { method, request }: StreamCall): Rope {
    const rope = request instanceof Uint8Array ? [request] : request;
    if (ropeBytes(rope) <= PIECE_BYTES_MAX) return rope;
    const pieces = piecesOf(joined(rope)).map((piece) => [piece]);
    for (const piece of pieces.slice(0, -1)) {
      this.#outbox.add({ ...bareCall(id, method), request: piece, partial: true });
    }
    return pieces.at(-1) ?? [];
  }

  /**
   * Creates the stream if there is none. Calls stay in the send queue until its connection is
   * ready, so a call that fails before then has certainly not reached the peer.
   */
  #ensureStream(): void {
    if (this.#stream !== undefined) return;
    this.#unconnectedSinceMs ??= performance.now();
    const channel = this.#ensureChannel();
    const pulse = new Pulse((quietMs, turns) => this.#checkLiveness(stream, quietMs, turns));
    const stream: ActiveStream = {
      channel,
      pulse,
      sink: undefined,
      state: "connecting",
      isPingPending: false,
      quietMsAtReconnect: undefined,
    };
    this.#stream = stream;
    if (channel.isReady) this.#openStream(stream);
  }

  /** Returns the connection for the next stream, and dials a new one if there is none. */
  #ensureChannel(): Channel {
    if (this.#channel?.isClosed === false) return this.#channel;
    this.#channel?.close();
    const nowMs = performance.now();
    const delayMs = Math.max(0, this.#dialAtMs + DIAL_INTERVAL_MS_MIN - nowMs);
    this.#dialAtMs = nowMs + delayMs;
    const { reconnectMs } = limitsOf(this.#target);
    const connectMs = backoffMs({ baseMs: reconnectMs, maxMs: RECONNECT_MS_MAX }, this.#dials);
    this.#dials += 1;
    const options = { target: this.#target, path: this.#path, delayMs, connectMs };
    const channel: Channel = new Channel(options, {
      ready: () => {
        if (this.#stream?.channel === channel) this.#openStream(this.#stream);
      },
      activity: () => {
        if (this.#stream?.channel === channel) this.#onPeerActivity(this.#stream);
      },
      message: (frame) => {
        if (this.#stream?.channel === channel) this.#receiveFrame(frame);
      },
      draining: () => {
        if (this.#stream?.channel === channel) this.#startDraining(this.#stream);
      },
      closed: (why) => {
        if (this.#stream?.channel === channel) this.#dropStream(why);
      },
    });
    this.#channel = channel;
    return channel;
  }

  #openStream(stream: ActiveStream): void {
    stream.state = "open";
    stream.pulse.heard();
    this.#dials = 0;
    this.#unconnectedSinceMs = undefined;
    stream.sink = stream.channel.open(this.#metadata);
    this.#outbox.attach(stream.sink);
  }

  /** Applies the timeouts of the stream's state, given for how long the peer has been silent. */
  #checkLiveness(stream: ActiveStream, quietMs: number, turns: number): void {
    switch (stream.state) {
      case "connecting": {
        const { connectWaitMs } = limitsOf(this.#target);
        if (quietMs < connectWaitMs || turns < CONNECT_WAIT_TURNS) return;
        this.#dropStream(`no connection within ${connectWaitMs} ms`);
        return;
      }
      case "open":
        if (quietMs >= this.#silentMs * PING_AFTER_SHARE) pingOnce(stream);
        if (quietMs >= this.#silentMs) this.#becomeSilent(stream);
        return;
      case "draining":
        if (quietMs >= this.#silentMs * PING_AFTER_SHARE) pingOnce(stream);
        if (quietMs >= this.#silentMs) this.#dropStream("the peer is silent");
        return;
      case "silent":
        if (this.#checkDead(stream, quietMs)) this.#dropStream("the peer is silent");
        else this.#failOver();
        return;
      default:
        assertNever(stream.state);
    }
  }

  /**
   * Moves the stream to `silent` and fails the sent calls that can fail over. The old connection
   * stays open in case the peer was only stalled. A second one is dialled in case the peer's name
   * now resolves to another address.
   */
  #becomeSilent(stream: ActiveStream): void {
    stream.state = "silent";
    this.#outbox.attach(undefined);
    this.#lostAtMs = performance.now();
    this.#unconnectedSinceMs = this.#lostAtMs;
    this.#channel = undefined;
    this.#ensureChannel();
    this.#log.warn("peer is silent", { calls: this.#pending.size });
    for (const [id, { failoverStartedAtMs, sent }] of this.#pending) {
      if (failoverStartedAtMs === undefined || !sent) continue;
      this.#failCall(id, failedReply(id, status.UNAVAILABLE, "LINK_LOST", "the peer is silent"));
    }
  }

  /**
   * Moves the stream to `draining`. Unsent calls fail at once, so that their callers can retry at
   * another peer; sent calls still get their replies.
   */
  #startDraining(stream: ActiveStream): void {
    stream.state = "draining";
    this.#outbox.attach(undefined);
    this.#outbox.takeAll();
    for (const [id, { sent }] of this.#pending) {
      if (!sent)
        this.#failCall(id, failedReply(id, status.UNAVAILABLE, "LINK_DOWN", SHUTTING_DOWN_MESSAGE));
    }
  }

  /**
   * Returns true if a silent stream should be dropped: the silence has lasted `DEAD_AFTER_MS`, or
   * has continued for `reconnectGraceMs` although a new connection is ready.
   */
  #checkDead(stream: ActiveStream, quietMs: number): boolean {
    if (this.#ensureChannel().isReady) stream.quietMsAtReconnect ??= quietMs;
    return (
      quietMs >= DEAD_AFTER_MS ||
      quietMs - (stream.quietMsAtReconnect ?? quietMs) >= limitsOf(this.#target).reconnectGraceMs
    );
  }

  /** Restarts the silence timer. A `silent` stream resumes, and its second connection is closed. */
  #onPeerActivity(stream: ActiveStream): void {
    stream.pulse.heard();
    stream.isPingPending = false;
    if (stream.state !== "silent") return;
    stream.state = "open";
    stream.quietMsAtReconnect = undefined;
    this.#channel?.close();
    this.#channel = stream.channel;
    this.#unconnectedSinceMs = undefined;
    this.#outbox.attach(stream.sink);
  }

  #receiveFrame(frame: Buffer): void {
    let replies: readonly WireReply[];
    try {
      replies = decodeReplies(frame);
    } catch (cause: unknown) {
      this.#dropStream(`the peer sent no batch: ${errorMessage(cause)}`);
      return;
    }
    for (const reply of replies) this.#receiveReply(reply);
  }

  #receiveReply(reply: WireReply): void {
    const { id, partial, more } = reply;
    const pending = this.#pending.get(id);
    if (pending === undefined) {
      // The call was cancelled or has timed out, so its reply is discarded.
      this.#assemblies.drop(id);
      return;
    }
    if (partial !== true && !this.#assemblies.has(id)) {
      if (!more) this.#removeCall(id, pending);
      pending.onReply(reply);
      return;
    }
    const assembled = this.#assemblies.take(id, reply.response, partial === true);
    if (assembled.kind === "partial") return;
    if (assembled.kind === "too-large") {
      const text = `the response is over ${WHOLE_BYTES_MAX} bytes`;
      this.#failCall(id, failedReply(id, status.RESOURCE_EXHAUSTED, "RESPONSE_TOO_LARGE", text));
      return;
    }
    if (!more) this.#removeCall(id, pending);
    pending.onReply({ ...reply, response: assembled.bytes });
  }

  /** Ends the stream and fails every pending call: with LINK_LOST if sent, else with LINK_DOWN. */
  #dropStream(why: string): void {
    const stream = this.#stream;
    this.#stream = undefined;
    stream?.pulse.stop();
    // A connection attempt in progress is kept, because the next call can use it.
    if (stream !== undefined && stream.state !== "connecting") stream.channel.close();
    if (stream?.state !== "silent") this.#lostAtMs = performance.now();
    this.#unconnectedSinceMs ??= this.#lostAtMs;
    this.#outbox.attach(undefined);
    this.#outbox.takeAll();
    const lost = [...this.#pending];
    this.#pending.clear();
    this.#assemblies = new Assemblies();
    for (const [, pending] of lost) systemDeadlines.delete(pending);
    if (lost.length > 0) this.#log.warn("link lost", { calls: lost.length, why });
    for (const [id, pending] of lost) {
      const reason = pending.sent ? "LINK_LOST" : "LINK_DOWN";
      pending.onReply(failedReply(id, status.UNAVAILABLE, reason, why));
    }
  }

  /** While the peer is silent, an unsent call that can fail over waits only for `connectWaitMs`. */
  #failOver(): void {
    const beforeMs = performance.now() - limitsOf(this.#target).connectWaitMs;
    for (const [id, { failoverStartedAtMs = Infinity, sent }] of this.#pending) {
      if (!sent && failoverStartedAtMs <= beforeMs) this.#expire(id);
    }
  }

  #expire(id: number): void {
    this.#failCall(
      id,
      this.#pending.get(id)?.sent === true
        ? failedReply(id, status.DEADLINE_EXCEEDED, "DEADLINE_EXCEEDED", "no answer in time")
        : failedReply(id, status.UNAVAILABLE, "LINK_DOWN", "no connection in time"),
    );
  }

  /** Ends a pending call with a local error, and queues a CANCEL for the peer. */
  #failCall(id: number, reply: WireReply): void {
    const pending = this.#pending.get(id);
    if (pending === undefined) return;
    this.#removeCall(id, pending);
    this.#outbox.add(bareCall(id, Method.CANCEL));
    pending.onReply(reply);
  }

  #removeCall(id: number, pending: PendingCall): void {
    this.#pending.delete(id);
    this.#assemblies.drop(id);
    systemDeadlines.delete(pending);
  }

  /**
   * Marks a call as sent just before it is written. Returns false if the call has already ended and
   * must be left out of the frame; a CANCEL is always written.
   */
  #markSent({ id, method, partial }: SentCall): boolean {
    const pending = this.#pending.get(id);
    // The peer cannot start a call before it has the last piece of the request.
    if (pending !== undefined && partial !== true) pending.sent = true;
    return pending !== undefined || method === Method.CANCEL;
  }
}

/**
 * Sends an HTTP/2 PING unless one is pending. The peer answers a PING even under backpressure, when
 * it has stopped reading calls.
 */
function pingOnce(stream: ActiveStream): void {
  if (!stream.isPingPending) stream.channel.ping();
  stream.isPingPending = true;
}

function bareCall(id: number, method: Method): SentCall {
  const routed = { deadlineMs: 0, generation: 0n, forwarded: false, headers: NO_HEADERS };
  return { id, method, request: [], ...routed };
}
