import { InFlight } from "#api/base/index.ts";

import { expectLength, isLengthWrong, unpadded } from "./body.ts";
import { ClosedStreams } from "./closed-streams.ts";
import { writeReset, writeWindowUpdate } from "./control-frames.ts";
import { fieldOf, fieldsProblem } from "./fields.ts";
import type { FrameWriter } from "./frame-writer.ts";
import { encodeFields, type FieldList } from "./hpack/index.ts";
import type { ConnectionOptions } from "./options.ts";
import type { AbuseLimits } from "./abuse-limits.ts";
import { Flag, Http2Code, INT31_MAX } from "./protocol.ts";
import { Sender } from "./sender.ts";
import type { PeerSettings } from "./settings.ts";
import { Stream, type StreamHost, type StreamListener } from "./stream.ts";
import { StreamLoad } from "./stream-load.ts";
import type { Unsent } from "./unsent.ts";

/** A server acknowledges each such amount of data, but at most once in that time. */
const ACKNOWLEDGE_BYTES = 32 * 1024;
const ACKNOWLEDGE_MS = 250;

/** The operations that the streams need from their connection. */
export interface StreamsHost {
  /** Reports a connection error (5.4.1). All streams are closed when this returns. */
  fail(code: number, problem: string): void;
  /** Whether a reply to the peer's frame may be written. False if the connection has ended. */
  mayAnswer(): boolean;
  /** Called when the last open stream has closed. */
  emptied(): void;
}

/** A peer that leaves more than this many bytes unread may open no more streams. */
const UNSENT_BYTES_MAX = 64 * 1024 * 1024;

/** Maximum streams kept open after their answer. Some clients never end them, and have only 250. */
const UNWANTED_MAX = 16;

const TOO_MANY_FIELDS = encodeFields([":status", "431"]);

/**
 * The streams of a connection (RFC 9113, 5 and 8): opening and closing, incoming frames, and flow
 * control.
 */
export class Streams implements StreamHost {
  readonly load = new StreamLoad();
  readonly #host: StreamsHost;
  readonly #options: ConnectionOptions;
  readonly #isServer: boolean;
  readonly #writer: FrameWriter;
  readonly #abuse: AbuseLimits;
  readonly #sender: Sender;
  readonly #open = new InFlight<number, Stream>();
  readonly #closed = new ClosedStreams();
  /** Streams whose answer is complete while the client is still sending, oldest first. */
  readonly #unwanted = new Set<Stream>();
  #receiveWindow: number;
  #usedBytes = 0;
  /** When `#owesUpdate` last returned true, or else when the connection began. */
  #acknowledgedAtMs: number;
  #lastPeerId = 0;
  #lastTakenId = 0;
  #nextOwnId = 1;
  #takesMore = true;

  constructor(
    host: StreamsHost,
    parts: {
      readonly options: ConnectionOptions;
      readonly writer: FrameWriter;
      readonly abuse: AbuseLimits;
    },
  ) {
    this.#host = host;
    this.#options = parts.options;
    this.#isServer = parts.options.role === "server";
    this.#writer = parts.writer;
    this.#abuse = parts.abuse;
    this.#acknowledgedAtMs = parts.options.nowMs();
    this.#receiveWindow = parts.options.windowBytes;
    this.#sender = new Sender(parts.writer, (stream) => this.#sentEnd(stream));
  }

  /** The number of open streams. */
  get count(): number {
    return this.#open.size;
  }

  /** The listeners of the open streams. */
  get listeners(): readonly StreamListener[] {
    return [...this.#open.values()].flatMap(({ listener }) => listener ?? []);
  }

  /** Whether stream ids are left for streams that this side opens. */
  get hasIds(): boolean {
    return this.#nextOwnId < INT31_MAX;
  }

  /** The id of the peer's last stream that was processed. */
  get lastTakenId(): number {
    return this.#lastTakenId;
  }

  /** The bytes of data that wait for the peer, and the bytes sent so far. */
  get outgoing(): { readonly unsentBytes: number; readonly sentBytes: number } {
    return this.#sender;
  }

  /** The peer's current settings. */
  get peer(): PeerSettings {
    return this.#sender.peer;
  }

  /** Opens a stream from our side with this header block. */
  open(block: Uint8Array, listener: StreamListener): Stream {
    const stream = this.#newStream(this.#nextOwnId, listener);
    this.#nextOwnId += 2;
    stream.sendFields(block, false);
    return stream;
  }

  /** Pauses or resumes sending. While sending is paused, data waits in its stream. */
  hold(isHeld: boolean): void {
    this.#sender.hold(isHeld);
  }

  /** Applies the peer's new settings. Returns false if a window overflows (6.9.2). */
  setPeer(settings: PeerSettings): boolean {
    const change = settings.windowBytes - this.#sender.peer.windowBytes;
    this.#sender.peer = settings;
    if (change === 0) return true;
    return [...this.#open.values()].every((stream) => this.#sender.widenStream(stream, change));
  }

  /** Refuses all streams that the peer opens from now on. */
  takeNoMore(): void {
    this.#takesMore = false;
    for (const stream of this.#unwanted) this.#cut(stream, Http2Code.noError);
    for (const stream of [...this.#open.values()]) {
      if (!stream.closed) stream.listener?.closing?.();
    }
  }

  /** Fails our streams after `lastId`, which the peer has not processed and never will (6.8). */
  refusedAfter(lastId: number): void {
    for (const stream of [...this.#open.values()]) {
      if (stream.id <= lastId || stream.closed) continue;
      this.#forget(stream, true);
      this.#tellGone(stream, Http2Code.refusedStream);
    }
    this.#noticeEnd();
  }

  /** Resets the streams whose request is not being carried out. */
  resetUnserved(): void {
    for (const stream of [...this.#open.values()]) {
      if (stream.isServed || stream.closed) continue;
      this.#cut(stream, Http2Code.enhanceYourCalm);
      this.#tellGone(stream, Http2Code.enhanceYourCalm);
    }
    this.#noticeEnd();
  }

  /** Ends all streams, because the connection has ended. */
  dropAll(): void {
    const open = [...this.#open.values()];
    this.#open.clear();
    this.#unwanted.clear();
    for (const stream of open) {
      stream.closed = true;
      this.load.delete(stream);
      this.#sender.drop(stream);
    }
    for (const stream of open) this.#tellGone(stream, undefined);
  }

  /** Queues output on behalf of a {@link Stream}. */
  send(stream: Stream, item: Unsent): void {
    if (item.isEnd) this.load.setServed(stream, false);
    this.#sender.send(stream, item);
  }

  /** Implements {@link Stream.reset}. */
  reset(stream: Stream, code: number): void {
    this.#cut(stream, code);
    this.#noticeEnd();
  }

  /**
   * Called by {@link Stream.release}. Sends a WINDOW_UPDATE once half of the stream's window is
   * used.
   */
  renew(stream: Stream): void {
    if (stream.closed || stream.remoteEnded || stream.isHeld) return;
    if (stream.usedBytes * 2 < this.#options.streamWindowBytes) return;
    writeWindowUpdate(this.#writer, stream.id, stream.usedBytes);
    stream.receiveWindow += stream.usedBytes;
    stream.usedBytes = 0;
  }

  /** Processes a received DATA frame. */
  data(flags: number, id: number, payload: Uint8Array): void {
    const bytes = unpadded(flags, payload);
    if (id === 0 || bytes === undefined) {
      this.#host.fail(Http2Code.protocolError, "a DATA frame is malformed");
      return;
    }
    if (!this.#use(payload.length)) return;
    const stream = this.#open.get(id);
    if (stream === undefined) {
      this.#lateData(id);
      return;
    }
    const isEnd = (flags & Flag.endStream) !== 0;
    const code = this.#receiveData(stream, isEnd, payload.length, bytes.length);
    if (code !== Http2Code.noError) {
      this.#abort(stream, code);
      return;
    }
    if (bytes.length > 0) stream.listener?.data(bytes);
    if (isEnd) this.#receivedEnd(stream);
    else if (this.#unwanted.has(stream)) this.#tireOf(stream);
    else this.renew(stream);
  }

  /** Handles a header list: a request, response headers or trailers. */
  fields(id: number, isEnd: boolean, fields: FieldList | undefined): void {
    const stream = this.#open.get(id);
    if (stream !== undefined) this.#moreFields(stream, isEnd, fields);
    else if (this.#isServer && id % 2 === 1 && id > this.#lastPeerId) {
      this.#accept(id, isEnd, fields);
    } else this.#lateFields(id);
  }

  /** Handles an RST_STREAM frame. */
  peerReset(id: number, code: number): void {
    const stream = this.#open.get(id);
    if (stream === undefined) {
      if (!this.#isIdle(id)) return;
      this.#host.fail(Http2Code.protocolError, "a stream was reset that is not open yet");
      return;
    }
    // A client that already has its response may reset the stream without counting as abusive.
    if (!this.#unwanted.has(stream) && !this.#mayWaste()) return;
    this.#forget(stream, false);
    this.#tellGone(stream, code);
    this.#noticeEnd();
  }

  /** Handles a WINDOW_UPDATE frame. */
  windowUpdate(id: number, bytes: number): void {
    if (id === 0) {
      if (bytes === 0) this.#host.fail(Http2Code.protocolError, "a window increment is 0");
      else if (!this.#sender.widen(bytes)) {
        this.#host.fail(Http2Code.flowControlError, "the window is too large");
      }
      return;
    }
    const stream = this.#open.get(id);
    if (stream === undefined) {
      if (this.#isIdle(id))
        this.#host.fail(Http2Code.protocolError, "WINDOW_UPDATE on an idle stream");
    } else if (bytes === 0) this.#abort(stream, Http2Code.protocolError);
    else if (!this.#sender.widenStream(stream, bytes)) {
      this.#abort(stream, Http2Code.flowControlError);
    }
  }

  /**
   * Counts received bytes against the connection's window, and renews the window without waiting,
   * because the stream's listener buffers the bytes.
   */
  #use(bytes: number): boolean {
    this.#receiveWindow -= bytes;
    if (this.#receiveWindow < 0) {
      this.#host.fail(Http2Code.flowControlError, "the peer exceeded the flow-control window");
      return false;
    }
    this.#usedBytes += bytes;
    if (this.#usedBytes * 2 < this.#options.windowBytes && !this.#owesUpdate(bytes)) return true;
    writeWindowUpdate(this.#writer, 0, this.#usedBytes);
    this.#receiveWindow += this.#usedBytes;
    this.#usedBytes = 0;
    return true;
  }

  /**
   * Whether a server should renew the window early, as a sign of life. On a slow link a client's
   * PING waits behind its own data, so it would otherwise hear nothing and give up the connection.
   */
  #owesUpdate(bytes: number): boolean {
    if (!this.#isServer || this.#usedBytes % ACKNOWLEDGE_BYTES >= bytes) return false;
    const nowMs = this.#options.nowMs();
    if (nowMs - this.#acknowledgedAtMs < ACKNOWLEDGE_MS) return false;
    this.#acknowledgedAtMs = nowMs;
    return true;
  }

  /** Accounts for data on its stream, and returns the error code if the data is invalid. */
  #receiveData(stream: Stream, isEnd: boolean, frameBytes: number, bytes: number): number {
    if (stream.remoteEnded) return Http2Code.streamClosed;
    if (!stream.hasHead) return Http2Code.protocolError;
    stream.receiveWindow -= frameBytes;
    if (stream.receiveWindow < 0) return Http2Code.flowControlError;
    if (stream.missingBytes !== undefined) stream.missingBytes -= bytes;
    if (isLengthWrong(stream, isEnd)) return Http2Code.protocolError;
    stream.usedBytes += frameBytes;
    stream.remoteEnded = isEnd;
    return Http2Code.noError;
  }

  #lateData(id: number): void {
    if (this.#isIdle(id)) {
      this.#host.fail(Http2Code.protocolError, "data for a stream not open yet");
    } else if (this.#howEnded(id) !== "reset" && this.#host.mayAnswer()) {
      writeReset(this.#writer, id, Http2Code.streamClosed);
    }
  }

  #lateFields(id: number): void {
    const how = this.#howEnded(id);
    if (how === "reset") return;
    const code = how === "ended" ? Http2Code.streamClosed : Http2Code.protocolError;
    this.#host.fail(code, "fields for a stream that is not open");
  }

  #isIdle(id: number): boolean {
    return id % 2 === 0 || (this.#isServer ? id > this.#lastPeerId : id >= this.#nextOwnId);
  }

  /** On a client, a forgotten stream counts as reset: it may have been cancelled long ago. */
  #howEnded(id: number): "reset" | "ended" | undefined {
    const how = this.#closed.howEnded(id);
    return how === undefined && !this.#isServer && !this.#isIdle(id) ? "reset" : how;
  }

  /** Accepts or refuses a stream that a client has opened. */
  #accept(id: number, isEnd: boolean, fields: FieldList | undefined): void {
    this.#lastPeerId = id;
    if (this.#isFull()) {
      this.#closed.add(id, !isEnd);
      if (this.#host.mayAnswer()) writeReset(this.#writer, id, Http2Code.refusedStream);
      return;
    }
    this.#lastTakenId = id;
    const stream = this.#newStream(id, undefined);
    stream.remoteEnded = isEnd;
    this.load.add(stream, fields ?? []);
    if (fields === undefined) {
      stream.sendFields(TOO_MANY_FIELDS, true);
      return;
    }
    const isMalformed =
      fieldsProblem(fields, "request") !== undefined ||
      !expectLength(stream, fields) ||
      isLengthWrong(stream, isEnd);
    if (isMalformed) {
      this.#abort(stream, Http2Code.protocolError);
      return;
    }
    const listener = this.#options.listener.opened(stream, fields);
    if (!stream.localEnded) stream.listener = listener;
    if (isEnd) this.#receivedEnd(stream);
  }

  #isFull(): boolean {
    if (!this.#takesMore || this.#open.size >= this.#options.streamsMax) return true;
    return this.#sender.isHeld && this.#sender.unsentBytes > UNSENT_BYTES_MAX;
  }

  /** Handles the headers of a response, or trailers. */
  #moreFields(stream: Stream, isEnd: boolean, fields: FieldList | undefined): void {
    if (stream.remoteEnded) {
      this.#abort(stream, Http2Code.streamClosed);
      return;
    }
    const isHead = !stream.hasHead;
    if (fields === undefined || fieldsProblem(fields, isHead ? "response" : "trailers")) {
      this.#abort(stream, Http2Code.protocolError);
      return;
    }
    // A 1xx status is an interim response; the final one is still to come.
    const isInterim = isHead && fieldOf(fields, ":status")?.startsWith("1") === true;
    if (isInterim ? isEnd : !this.#fitsLength(stream, isEnd, fields)) {
      this.#abort(stream, Http2Code.protocolError);
      return;
    }
    if (isInterim) return;
    stream.hasHead = true;
    stream.remoteEnded = isEnd;
    stream.listener?.fields?.(fields);
    if (isEnd) this.#receivedEnd(stream);
  }

  /**
   * Checks the body against its content-length. A response without a body may still state a length,
   * as for HEAD.
   */
  #fitsLength(stream: Stream, isEnd: boolean, fields: FieldList): boolean {
    if (!stream.hasHead) return isEnd || expectLength(stream, fields);
    return isEnd && !isLengthWrong(stream, isEnd);
  }

  #newStream(id: number, listener: StreamListener | undefined): Stream {
    const stream = new Stream(id, {
      host: this,
      sendWindow: this.#sender.peer.windowBytes,
      receiveWindow: this.#options.streamWindowBytes,
      hasHead: this.#isServer,
    });
    stream.listener = listener;
    this.#open.set(id, stream);
    return stream;
  }

  #receivedEnd(stream: Stream): void {
    if (stream.closed) return;
    if (stream.localEnded) this.#forget(stream, false);
    stream.listener?.end();
    this.#noticeEnd();
  }

  #sentEnd(stream: Stream): void {
    if (stream.remoteEnded) this.#forget(stream, false);
    else if (this.#isServer) this.#leaveRest(stream);
    this.#noticeEnd();
  }

  /**
   * Lets a client finish a request whose answer is already complete (8.1). An immediate reset would
   * make some clients that read both at once lose the answer (curl 7.88).
   */
  #leaveRest(stream: Stream): void {
    if (!this.#takesMore) {
      this.#cut(stream, Http2Code.noError);
      return;
    }
    stream.listener = undefined;
    stream.missingBytes = undefined;
    stream.release();
    this.renew(stream);
    this.#unwanted.add(stream);
    const [oldest] = this.#unwanted;
    if (oldest === undefined || this.#unwanted.size <= UNWANTED_MAX) return;
    this.#cut(oldest, Http2Code.noError);
  }

  /** Resets a stream once the peer's unwanted data has left less than a quarter of its window. */
  #tireOf(stream: Stream): void {
    if (stream.receiveWindow * 4 >= this.#options.streamWindowBytes) return;
    this.#cut(stream, Http2Code.noError);
    this.#noticeEnd();
  }

  /** Resets a stream on which the peer has violated the protocol. */
  #abort(stream: Stream, code: number): void {
    if (!this.#mayWaste()) return;
    this.#cut(stream, code);
    this.#tellGone(stream, code);
    this.#noticeEnd();
  }

  /** Notifies the listener, except on a client that already has the whole answer. */
  #tellGone(stream: Stream, code: number | undefined): void {
    if (this.#isServer || !stream.remoteEnded) stream.listener?.gone(code);
  }

  #mayWaste(): boolean {
    if (!this.#isServer || this.#abuse.mayWaste()) return true;
    this.#host.fail(Http2Code.enhanceYourCalm, "too many streams were opened and reset");
    return false;
  }

  #cut(stream: Stream, code: number): void {
    this.#forget(stream, true);
    if (this.#host.mayAnswer()) writeReset(this.#writer, stream.id, code);
  }

  #forget(stream: Stream, isCut: boolean): void {
    stream.closed = true;
    this.load.delete(stream);
    this.#sender.drop(stream);
    this.#open.delete(stream.id);
    this.#unwanted.delete(stream);
    this.#closed.add(stream.id, isCut && !stream.remoteEnded);
  }

  #noticeEnd(): void {
    if (this.#open.size === 0) this.#host.emptied();
  }
}
