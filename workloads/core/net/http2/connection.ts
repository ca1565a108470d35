import {
  writeGoaway,
  writePing,
  writePong,
  writeSettings,
  writeSettingsAck,
  writeWindowUpdate,
} from "./control-frames.ts";
import { FieldBlocks, LIST_BYTES } from "./field-blocks.ts";
import { FrameReader, uint32 } from "./frame-reader.ts";
import { FrameWriter } from "./frame-writer.ts";
import type { ConnectionOptions } from "./options.ts";
import { AbuseLimits } from "./abuse-limits.ts";
import {
  DEFAULT_WINDOW_BYTES,
  Flag,
  FrameType,
  Http2Code,
  INT31_MAX,
  PREFACE,
  Setting,
} from "./protocol.ts";
import { readSettings } from "./settings.ts";
import type { Stream, StreamListener } from "./stream.ts";
import type { StreamLoad } from "./stream-load.ts";
import { Streams } from "./streams.ts";

/** The largest frame payload that we accept. */
const FRAME_BYTES = 64 * 1024;
/**
 * The limit of concurrent streams until the peer announces its own: the minimum that RFC 9113,
 * 6.5.2 recommends.
 */
const STREAMS_AT_FIRST = 100;
/** Marks the PING whose reply shows that a client has received the first GOAWAY. */
const CLOSING_MARK = 1;

/**
 * One HTTP/2 connection without I/O (RFC 9113), as server or client. It takes bytes, calls
 * listeners and produces bytes. This file handles connection-level frames and shutdown; streams.ts
 * handles the streams.
 */
export class Connection {
  readonly #options: ConnectionOptions;
  readonly #isServer: boolean;
  readonly #reader = new FrameReader(FRAME_BYTES);
  readonly #writer: FrameWriter;
  readonly #abuse: AbuseLimits;
  readonly #streams: Streams;
  readonly #blocks: FieldBlocks;
  /** Bytes of the client's connection preface that are still missing. */
  #prefaceLeft: number;
  #hasSettings = false;
  #framesOfStreams = 0;
  #pongMark = 0;
  /** "leaving" still accepts streams that are in flight; "last" only finishes the open ones. */
  #state: "open" | "leaving" | "last" | "ended" = "open";
  #isCongested = false;

  constructor(options: ConnectionOptions) {
    this.#options = options;
    this.#isServer = options.role === "server";
    this.#prefaceLeft = this.#isServer ? PREFACE.length : 0;
    this.#writer = new FrameWriter(() => options.listener.output());
    this.#abuse = new AbuseLimits(options.nowMs);
    const fail = (code: number, problem: string): void => this.#fail(code, problem);
    this.#streams = new Streams(
      { fail, mayAnswer: () => this.#mayAnswer(), emptied: () => this.#endIfDone() },
      { options, writer: this.#writer, abuse: this.#abuse },
    );
    this.#blocks = new FieldBlocks({
      fail,
      fields: (id, isEnd, fields) => this.#streams.fields(id, isEnd, fields),
    });
    this.#greet();
  }

  /**
   * The number of HEADERS and DATA frames received, which shows traffic other than replies to PING.
   */
  get framesOfStreams(): number {
    return this.#framesOfStreams;
  }

  /** The bytes of data that wait for the peer, and the bytes sent so far. */
  get outgoing(): { readonly unsentBytes: number; readonly sentBytes: number } {
    return this.#streams.outgoing;
  }

  /** The number of open streams. */
  get streamCount(): number {
    return this.#streams.count;
  }

  /** The listeners of the open streams. */
  get listeners(): readonly StreamListener[] {
    return this.#streams.listeners;
  }

  /** On a server, the count of served streams and the memory of the others. */
  get streamLoad(): Readonly<Pick<StreamLoad, "servedCount" | "unservedBytes">> {
    return this.#streams.load;
  }

  /** Estimated memory of an unfinished preface, frame or header block; undefined without one. */
  get unfinishedBytes(): number | undefined {
    const bytes = this.#reader.heldBytes + this.#blocks.heldBytes;
    return bytes === 0 && this.#hasSettings ? undefined : bytes;
  }

  /** Whether a client may open another stream. */
  get isOpen(): boolean {
    return this.#state === "open" && this.#streams.hasIds;
  }

  /** The peer's limit of concurrent streams, or the recommended minimum until its SETTINGS. */
  get streamsMax(): number {
    return this.#hasSettings ? this.#streams.peer.streamsMax : STREAMS_AT_FIRST;
  }

  /** The size of the HPACK table that the peer allows our encoder. */
  get peerTableBytes(): number {
    return this.#streams.peer.headerTableBytes;
  }

  /** Processes bytes received from the peer. */
  receive(bytes: Uint8Array): void {
    if (this.#state === "ended") return;
    const rest = this.#prefaceLeft > 0 ? this.#readPreface(bytes) : bytes;
    const result = this.#reader.push(rest, this.#onFrame, this.#goesOn);
    if (result === "too-large") this.#fail(Http2Code.frameSizeError, "a frame is too large");
  }

  /** Returns the pending output, in order. */
  take(): readonly Uint8Array[] {
    return this.#writer.take();
  }

  /** Reports whether the transport is congested. While it is, data is queued here. */
  setCongested(isCongested: boolean): void {
    if (isCongested === this.#isCongested) return;
    this.#isCongested = isCongested;
    this.#abuse.startAnew();
    this.#streams.hold(isCongested);
  }

  /**
   * Opens a stream of a client with this field block; {@link Connection.isOpen} must be true.
   * Blocks are sent in the order of these calls, whatever happens to their streams.
   */
  open(block: Uint8Array, listener: StreamListener): Stream {
    return this.#streams.open(block, listener);
  }

  /** Sends a PING with an even `mark`. For a liveness check, any input counts as a reply. */
  ping(mark = 0): void {
    if (this.#state !== "ended") writePing(this.#writer, mark);
  }

  /** The highest mark that the peer has returned. It has read all that was sent before it. */
  get pongMark(): number {
    return this.#pongMark;
  }

  /**
   * Shuts down gracefully: accepts no new streams, and ends the connection after the last stream.
   */
  close(): void {
    if (this.#state !== "open") return;
    if (this.#isServer) {
      // Requests in flight are still served. The final GOAWAY follows the reply to the PING.
      this.#state = "leaving";
      writeGoaway(this.#writer, { lastId: INT31_MAX, code: Http2Code.noError, problem: "" });
      writePing(this.#writer, CLOSING_MARK);
    } else this.takeNoMore();
  }

  /** Sends the final GOAWAY at once, without waiting for requests that are in flight. */
  takeNoMore(): void {
    if (this.#state === "last" || this.#state === "ended") return;
    this.#state = "last";
    this.#writeGoaway(Http2Code.noError, "");
    this.#streams.takeNoMore();
    this.#endIfDone();
  }

  /** Resets the streams whose request is not being carried out. Only a server calls it. */
  resetUnserved(): void {
    this.#streams.resetUnserved();
  }

  /** Reports that the transport has closed, which ends all streams. */
  lost(): void {
    if (this.#state === "ended") return;
    this.#state = "ended";
    this.#streams.dropAll();
  }

  readonly #goesOn = (): boolean => this.#state !== "ended";

  #greet(): void {
    const { streamsMax, streamWindowBytes, windowBytes } = this.#options;
    if (!this.#isServer) this.#writer.payload(Uint8Array.from(PREFACE, (c) => c.charCodeAt(0)));
    writeSettings(this.#writer, [
      ...(this.#isServer ? [Setting.maxConcurrentStreams, streamsMax] : [Setting.enablePush, 0]),
      ...[Setting.initialWindowSize, streamWindowBytes],
      ...[Setting.maxFrameSize, FRAME_BYTES],
      ...[Setting.maxHeaderListSize, LIST_BYTES],
    ]);
    const more = windowBytes - DEFAULT_WINDOW_BYTES;
    if (more > 0) writeWindowUpdate(this.#writer, 0, more);
  }

  #readPreface(bytes: Uint8Array): Uint8Array {
    const from = PREFACE.length - this.#prefaceLeft;
    const length = Math.min(this.#prefaceLeft, bytes.length);
    for (let at = 0; at < length; at += 1) {
      if (bytes[at] === PREFACE.charCodeAt(from + at)) continue;
      this.#fail(Http2Code.protocolError, "the client does not speak HTTP/2");
      return bytes;
    }
    this.#prefaceLeft -= length;
    return bytes.subarray(length);
  }

  readonly #onFrame = (type: number, flags: number, id: number, payload: Uint8Array): void => {
    if (this.#blocks.isInside && type !== FrameType.continuation) {
      this.#fail(Http2Code.protocolError, "a header block was interrupted");
      return;
    }
    if (!this.#hasSettings && (type !== FrameType.settings || (flags & Flag.ack) !== 0)) {
      this.#fail(Http2Code.protocolError, "the first frame is not SETTINGS");
      return;
    }
    if (type <= FrameType.headers) this.#framesOfStreams += 1;
    switch (type) {
      case FrameType.data:
        this.#streams.data(flags, id, payload);
        return;
      case FrameType.headers:
        this.#blocks.headers(flags, id, payload);
        return;
      case FrameType.continuation:
        this.#blocks.continuation(flags, id, payload);
        return;
      case FrameType.rstStream:
      case FrameType.windowUpdate:
        this.#onStreamControl(type, id, payload);
        return;
      case FrameType.priority:
        this.#onPriority(id, payload);
        return;
      case FrameType.settings:
      case FrameType.ping:
      case FrameType.goaway:
        if (id === 0) this.#onControl(type, flags, payload);
        else this.#fail(Http2Code.protocolError, "a connection-level frame has a stream id");
        return;
      case FrameType.pushPromise:
        this.#fail(Http2Code.protocolError, "push is not allowed");
        return;
      default:
    }
  };

  #onStreamControl(type: number, id: number, payload: Uint8Array): void {
    if (payload.length !== 4) {
      this.#fail(Http2Code.frameSizeError, "the frame must have 4 bytes");
    } else if (type === FrameType.rstStream) this.#streams.peerReset(id, uint32(payload, 0));
    else this.#streams.windowUpdate(id, uint32(payload, 0) & INT31_MAX);
  }

  /** Priorities are ignored (5.3.2), but they must be well-formed. */
  #onPriority(id: number, payload: Uint8Array): void {
    if (id === 0) this.#fail(Http2Code.protocolError, "a PRIORITY frame names no stream");
    else if (payload.length !== 5) {
      this.#fail(Http2Code.frameSizeError, "a PRIORITY frame must have 5 bytes");
    } else if ((uint32(payload, 0) & INT31_MAX) === id) {
      this.#fail(Http2Code.protocolError, "a stream depends on itself");
    }
  }

  #onControl(type: number, flags: number, payload: Uint8Array): void {
    const isAck = (flags & Flag.ack) !== 0;
    if (type === FrameType.goaway) this.#onGoaway(payload);
    else if (type === FrameType.settings) this.#onSettings(isAck, payload);
    else if (payload.length !== 8) this.#fail(Http2Code.frameSizeError, "a PING has 8 bytes");
    else if (!isAck) {
      if (this.#mayAnswer()) writePong(this.#writer, payload);
    } else if (this.#state === "leaving" && uint32(payload, 4) === CLOSING_MARK) this.takeNoMore();
    else this.#pongMark = Math.max(this.#pongMark, uint32(payload, 4));
  }

  #onSettings(isAck: boolean, payload: Uint8Array): void {
    if (isAck) {
      if (payload.length > 0)
        this.#fail(Http2Code.frameSizeError, "an acknowledgement must be empty");
      return;
    }
    const settings = readSettings(payload, this.#streams.peer);
    if ("code" in settings) {
      this.#fail(settings.code, "a setting is malformed");
      return;
    }
    this.#hasSettings = true;
    if (!this.#mayAnswer()) return;
    writeSettingsAck(this.#writer);
    if (this.#streams.setPeer(settings)) this.#options.listener.settled();
    else this.#fail(Http2Code.flowControlError, "a window is too large");
  }

  #onGoaway(payload: Uint8Array): void {
    if (payload.length < 8) {
      this.#fail(Http2Code.frameSizeError, "a GOAWAY must have at least 8 bytes");
      return;
    }
    if (this.#isServer) return;
    // Stop opening streams first, so that refused calls are not retried on this connection.
    this.takeNoMore();
    this.#streams.refusedAfter(uint32(payload, 0) & INT31_MAX);
  }

  /** Whether to reply to a control frame. A peer that never reads must not fill our buffers. */
  #mayAnswer(): boolean {
    if (this.#state === "ended") return false;
    if (!this.#isCongested || this.#abuse.mayAsk()) return true;
    this.#fail(Http2Code.enhanceYourCalm, "the peer sends requests without reading the responses");
    return false;
  }

  #endIfDone(): void {
    if (this.#state !== "last" || this.#streams.count > 0) return;
    this.#state = "ended";
    this.#options.listener.ended(undefined);
  }

  /** Ends the connection with a connection error (5.4.1). */
  #fail(code: number, problem: string): void {
    if (this.#state === "ended") return;
    this.#writeGoaway(code, problem);
    this.#state = "ended";
    this.#streams.dropAll();
    this.#options.listener.ended(problem);
  }

  #writeGoaway(code: number, problem: string): void {
    writeGoaway(this.#writer, { lastId: this.#streams.lastTakenId, code, problem });
  }
}
