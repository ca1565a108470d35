// One stream of a link, from the calling side: many calls in flight, a deadline for each. The
// stream opens with the first call and again after a loss; a call is never sent twice. A peer that
// falls silent may be dead, or may not get to run: until it speaks again or is surely gone, calls
// that another peer can answer are given up, the others wait and new ones do not leave.
import type { Logger, Rope } from "#api/base/index.ts";
import { assertNever, errorMessage, joined, ropeBytes } from "#api/base/index.ts";
import { DataStream, Link, Method } from "#api/gen/oaas-stream_pb.ts";

import { Pulse } from "../clock/index.ts";
import { methodPath, status } from "../grpc/index.ts";
import type { OnReply, StreamCall, StreamClientOptions } from "./call.ts";
import { Channel } from "./channel.ts";
import type { SentCall, WireReply } from "./codec.ts";
import { callBytes, decodeReplies, encodeCalls, failedReply } from "./codec.ts";
import type { FrameSink } from "./outbox.ts";
import { Outbox } from "./outbox.ts";
import { Assemblies, PIECE_BYTES_MAX, piecesOf, WHOLE_BYTES_MAX } from "./pieces.ts";

/** Bytes that may wait to be sent, unless told otherwise. */
const QUEUE_BYTES_MAX = 16 * 1024 * 1024;

interface Pending {
  readonly onReply: OnReply;
  readonly deadlineAtMs: number;
  /** Since when it waits, if another peer can answer it. */
  readonly elsewhereSinceMs: number | undefined;
  sent: boolean;
}

/** The stream in use and the connection it goes over. */
interface Line {
  readonly channel: Channel;
  readonly pulse: Pulse;
  /** Where frames go, once it is open. */
  sink: FrameSink | undefined;
  state: "connecting" | "open" | "silent" | "leaving";
  /** It was asked for a sign of life. */
  isAsked: boolean;
  /** How long it had been silent when the peer took another connection. */
  passedAtMs: number | undefined;
}

/** A connection that takes longer to make is not waited for; it may come up for the next call. */
const CONNECT_MS = 1_000;
/** Making one takes several turns of the loop, however long they are. */
const CONNECT_TURNS = 10;
/**
 * After so long another connection is tried, to where the name points by then; twice as long each
 * time, for it may be this machine that is slow.
 */
const RECONNECT_MS = 1_500;
const RECONNECT_MS_MAX = 6_000;
/** From one attempt to the next at least. */
const RETRY_MS = 200;
/** A peer that was silent for so long is gone, unless the options say sooner that it is silent. */
const GONE_MS = 7_000;
/** It is asked for a sign of life after this part of the time in which it is to give one. */
const PROBE_SHARE = 0.4;
/** A peer that runs speaks on all its connections: silent so long beside another, one is gone. */
const PASSED_MS = 500;
/** A peer that is not connected after this long is tried last ... */
const AWAY_AFTER_MS = 250;
/** ... and so is a peer that was lost just now, whatever its connection says. */
const LOST_MS = 500;
const SWEEP_MS = 25;
const NO_HEADERS: Readonly<Record<string, string>> = {};
const LEAVING = "the peer is shutting down";

/** One stream; its failures are those of `StreamClient`. */
export class StreamLane {
  readonly #target: StreamClientOptions["target"];
  readonly #path: string;
  readonly #log: Logger;
  readonly #queueBytesMax: number;
  readonly #silentMs: number;
  readonly #pending = new Map<number, Pending>();
  readonly #outbox: Outbox<SentCall>;
  /** Where the next stream goes; undefined = to a connection that is still to be made. */
  #channel: Channel | undefined;
  /** Since when there has been no connection though one was wanted. */
  #unconnectedSinceMs: number | undefined;
  /** When a stream was lost last, or fell silent before it was. */
  #lostAtMs = Number.NEGATIVE_INFINITY;
  #triedAtMs = Number.NEGATIVE_INFINITY;
  /** Time that the next connection gets. */
  #connectMs = RECONNECT_MS;
  #line: Line | undefined;
  #assemblies = new Assemblies();
  #nextId = 1;
  #sweeper: NodeJS.Timeout | undefined;
  #closed = false;

  constructor(options: StreamClientOptions) {
    this.#target = options.target;
    const service = options.service === "Link" ? Link : DataStream;
    this.#path = methodPath(service.method.exchange);
    this.#log = options.log;
    this.#queueBytesMax = options.queueBytesMax ?? QUEUE_BYTES_MAX;
    this.#silentMs = options.silentMs ?? GONE_MS;
    this.#outbox = new Outbox({
      encode: (calls) => encodeCalls(calls.filter((call) => this.#leaves(call))),
      sizeOf: callBytes,
    });
  }

  /** Calls that have not ended. */
  get inflight(): number {
    return this.#pending.size;
  }

  /** See `StreamClient.isAway`. */
  get isAway(): boolean {
    if (this.#line?.state === "silent" || this.#line?.state === "leaving") return true;
    const sinceMs = this.#unconnectedSinceMs;
    if (sinceMs === undefined) return false;
    if (this.#line === undefined) return !this.#isBack();
    return performance.now() - sinceMs > AWAY_AFTER_MS;
  }

  /** Checking starts a connection: no call has to wait to find out that the peer is back. */
  #isBack(): boolean {
    if (this.#closed) return false;
    const { isReady } = this.#usable();
    if (performance.now() - this.#lostAtMs < LOST_MS) return false;
    if (isReady) this.#unconnectedSinceMs = undefined;
    return isReady;
  }

  /** Starts a call; returns what cancels it (the last reply is then CANCELLED). */
  call(call: StreamCall, onReply: OnReply): () => void {
    const id = this.#nextId++;
    if (this.#closed) {
      onReply(failedReply(id, status.UNAVAILABLE, "LINK_DOWN", "the link is closed"));
      return () => undefined;
    }
    if (this.#line?.state === "leaving") {
      onReply(failedReply(id, status.UNAVAILABLE, "LINK_DOWN", LEAVING));
      return () => undefined;
    }
    if (this.#outbox.queuedBytes > this.#queueBytesMax) {
      onReply(failedReply(id, status.RESOURCE_EXHAUSTED, "LINK_BUSY", "the send queue is full"));
      return () => undefined;
    }
    const nowMs = performance.now();
    const elsewhereSinceMs = call.elsewhere === true ? nowMs : undefined;
    const deadlineAtMs = nowMs + call.timeoutMs;
    this.#pending.set(id, { onReply, deadlineAtMs, elsewhereSinceMs, sent: false });
    this.#enqueue(id, call);
    this.#open();
    // An answer that has arrived by now is read before deadlines are checked.
    this.#sweeper ??= setInterval(() => setImmediate(() => this.#sweep()), SWEEP_MS);
    return () => this.#abandon(id, failedReply(id, status.CANCELLED, "CANCELLED", "cancelled"));
  }

  /** Ends the stream; calls in flight end with LINK_LOST or LINK_DOWN. */
  close(): void {
    this.#closed = true;
    this.#lose("the link was closed");
    this.#channel?.close();
  }

  #enqueue(id: number, call: StreamCall): void {
    this.#outbox.add({
      id,
      method: call.method,
      request: this.#lastPiece(id, call),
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

  /** The request, or the end of a large one: pieces before it have nothing but their bytes. */
  #lastPiece(id: number, { method, request }: StreamCall): Rope {
    const rope = request instanceof Uint8Array ? [request] : request;
    if (ropeBytes(rope) <= PIECE_BYTES_MAX) return rope;
    const pieces = piecesOf(joined(rope)).map((piece) => [piece]);
    for (const piece of pieces.slice(0, -1)) {
      this.#outbox.add({ ...bareCall(id, method), request: piece, partial: true });
    }
    return pieces.at(-1) ?? [];
  }

  /** Nothing is handed to a stream before there is a connection: what fails was surely not sent. */
  #open(): void {
    if (this.#line !== undefined) return;
    this.#unconnectedSinceMs ??= performance.now();
    const channel = this.#usable();
    const pulse = new Pulse((quietMs, turns) => this.#judge(line, quietMs, turns));
    const line: Line = {
      channel,
      pulse,
      sink: undefined,
      state: "connecting",
      isAsked: false,
      passedAtMs: undefined,
    };
    this.#line = line;
    if (channel.isReady) this.#start(line);
  }

  /** The connection that the next stream goes over, made now if there is none. */
  #usable(): Channel {
    if (this.#channel?.isGone === false) return this.#channel;
    this.#channel?.close();
    const nowMs = performance.now();
    const delayMs = Math.max(0, this.#triedAtMs + RETRY_MS - nowMs);
    this.#triedAtMs = nowMs + delayMs;
    const connectMs = this.#connectMs;
    this.#connectMs = Math.min(RECONNECT_MS_MAX, connectMs * 2);
    const about = { target: this.#target, path: this.#path, delayMs, connectMs };
    const channel: Channel = new Channel(about, {
      ready: () => {
        if (this.#line?.channel === channel) this.#start(this.#line);
      },
      heard: () => {
        if (this.#line?.channel === channel) this.#hear(this.#line);
      },
      message: (frame) => {
        if (this.#line?.channel === channel) this.#receive(frame);
      },
      leaving: () => {
        if (this.#line?.channel === channel) this.#leave(this.#line);
      },
      gone: (why) => {
        if (this.#line?.channel === channel) this.#lose(why);
      },
    });
    this.#channel = channel;
    return channel;
  }

  #start(line: Line): void {
    line.state = "open";
    line.pulse.heard();
    this.#connectMs = RECONNECT_MS;
    this.#unconnectedSinceMs = undefined;
    line.sink = line.channel.open();
    this.#outbox.attach(line.sink);
  }

  #judge(line: Line, quietMs: number, turns: number): void {
    switch (line.state) {
      case "connecting":
        if (quietMs < CONNECT_MS || turns < CONNECT_TURNS) return;
        this.#lose(`no connection within ${CONNECT_MS} ms`);
        return;
      case "open":
        if (quietMs >= this.#silentMs * PROBE_SHARE) ask(line);
        if (quietMs >= this.#silentMs) this.#fallSilent(line);
        return;
      case "leaving":
        if (quietMs >= this.#silentMs * PROBE_SHARE) ask(line);
        if (quietMs >= this.#silentMs) this.#lose("the peer is silent");
        return;
      case "silent":
        if (this.#isGone(line, quietMs)) this.#lose("the peer is silent");
        return;
      default:
        assertNever(line.state);
    }
  }

  /** The connection stays, and another one is made to where the name points by now. */
  #fallSilent(line: Line): void {
    line.state = "silent";
    this.#outbox.attach(undefined);
    this.#lostAtMs = performance.now();
    this.#unconnectedSinceMs = this.#lostAtMs;
    this.#channel = undefined;
    this.#usable();
    this.#log.warn("peer is silent", { calls: this.#pending.size });
    for (const [id, { elsewhereSinceMs, sent }] of this.#pending) {
      if (elsewhereSinceMs === undefined || !sent) continue;
      this.#abandon(id, failedReply(id, status.UNAVAILABLE, "LINK_LOST", "the peer is silent"));
    }
  }

  /** The peer answers what has left; nothing else does, so that it can be sent elsewhere. */
  #leave(line: Line): void {
    line.state = "leaving";
    this.#outbox.attach(undefined);
    this.#outbox.takeAll();
    for (const [id, { sent }] of this.#pending) {
      if (!sent) this.#abandon(id, failedReply(id, status.UNAVAILABLE, "LINK_DOWN", LEAVING));
    }
  }

  #isGone(line: Line, quietMs: number): boolean {
    if (this.#usable().isReady) line.passedAtMs ??= quietMs;
    return quietMs >= GONE_MS || quietMs - (line.passedAtMs ?? quietMs) >= PASSED_MS;
  }

  #hear(line: Line): void {
    line.pulse.heard();
    line.isAsked = false;
    if (line.state !== "silent") return;
    line.state = "open";
    line.passedAtMs = undefined;
    this.#channel?.close();
    this.#channel = line.channel;
    this.#unconnectedSinceMs = undefined;
    this.#outbox.attach(line.sink);
  }

  #receive(frame: Buffer): void {
    let replies: readonly WireReply[];
    try {
      replies = decodeReplies(frame);
    } catch (cause: unknown) {
      this.#lose(`the peer sent no batch: ${errorMessage(cause)}`);
      return;
    }
    for (const reply of replies) this.#take(reply);
  }

  #take(reply: WireReply): void {
    const { id, partial, more } = reply;
    const pending = this.#pending.get(id);
    if (pending === undefined) {
      // It was given up meanwhile.
      this.#assemblies.drop(id);
      return;
    }
    if (partial !== true && !this.#assemblies.has(id)) {
      if (!more) this.#end(id);
      pending.onReply(reply);
      return;
    }
    const assembled = this.#assemblies.take(id, reply.response, partial === true);
    if (assembled.kind === "partial") return;
    if (assembled.kind === "too-large") {
      const text = `the response is over ${WHOLE_BYTES_MAX} bytes`;
      this.#abandon(id, failedReply(id, status.RESOURCE_EXHAUSTED, "RESPONSE_TOO_LARGE", text));
      return;
    }
    if (!more) this.#end(id);
    pending.onReply({ ...reply, response: assembled.bytes });
  }

  #lose(why: string): void {
    const line = this.#line;
    this.#line = undefined;
    line?.pulse.stop();
    // One that is still being made may come up for the next call.
    if (line !== undefined && line.state !== "connecting") line.channel.close();
    if (line?.state !== "silent") this.#lostAtMs = performance.now();
    this.#unconnectedSinceMs ??= this.#lostAtMs;
    this.#outbox.attach(undefined);
    this.#outbox.takeAll();
    const lost = [...this.#pending];
    this.#pending.clear();
    this.#assemblies = new Assemblies();
    this.#stopSweeping();
    if (lost.length > 0) this.#log.warn("link lost", { calls: lost.length, why });
    for (const [id, pending] of lost) {
      const reason = pending.sent ? "LINK_LOST" : "LINK_DOWN";
      pending.onReply(failedReply(id, status.UNAVAILABLE, reason, why));
    }
  }

  #sweep(): void {
    const now = performance.now();
    const isSilent = this.#line?.state === "silent";
    for (const [id, { deadlineAtMs, elsewhereSinceMs = now, sent }] of this.#pending) {
      const isHeld = isSilent && !sent && now - elsewhereSinceMs >= CONNECT_MS;
      if (deadlineAtMs > now && !isHeld) continue;
      this.#abandon(
        id,
        sent
          ? failedReply(id, status.DEADLINE_EXCEEDED, "DEADLINE_EXCEEDED", "no answer in time")
          : failedReply(id, status.UNAVAILABLE, "LINK_DOWN", "no connection in time"),
      );
    }
  }

  #abandon(id: number, reply: WireReply): void {
    const pending = this.#pending.get(id);
    if (pending === undefined) return;
    this.#end(id);
    this.#outbox.add(bareCall(id, Method.CANCEL));
    pending.onReply(reply);
  }

  #end(id: number): void {
    this.#pending.delete(id);
    this.#assemblies.drop(id);
    if (this.#pending.size === 0) this.#stopSweeping();
  }

  #stopSweeping(): void {
    clearInterval(this.#sweeper);
    this.#sweeper = undefined;
  }

  /** Notes that it is sent; false if it was given up before. */
  #leaves({ id, method, partial }: SentCall): boolean {
    const pending = this.#pending.get(id);
    // Before its last piece a call cannot begin.
    if (pending !== undefined && partial !== true) pending.sent = true;
    return pending !== undefined || method === Method.CANCEL;
  }
}

/** Whatever a peer answers, it lives; this it answers also while it reads no more calls. */
function ask(line: Line): void {
  if (!line.isAsked) line.channel.ping();
  line.isAsked = true;
}

function bareCall(id: number, method: Method): SentCall {
  const routed = { deadlineMs: 0, generation: 0n, forwarded: false, headers: NO_HEADERS };
  return { id, method, request: [], ...routed };
}
