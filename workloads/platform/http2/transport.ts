import { Socket } from "node:net";
import type { Duplex } from "node:stream";

import type { FieldList, Stream, StreamListener } from "#workloads/core/net/http2/index.ts";
import { Connection } from "#workloads/core/net/http2/index.ts";

/** The role and callbacks of a transport. */
export type TransportOptions =
  | {
      readonly role: "server";
      /** Called for each stream that the client opens. Returns the stream's listener. */
      readonly opened: (stream: Stream, fields: FieldList) => StreamListener;
      /** The maximum number of streams that the client may have open at once. */
      readonly streamsMax: number;
      readonly onClose?: (problem: string | undefined) => void;
    }
  | {
      readonly role: "client";
      /** Called when the server has announced its limit of concurrent streams. */
      readonly onSettings?: () => void;
      /** Called for any input from the peer. */
      readonly onHeard?: () => void;
      /** Set if the users batch their own output. Otherwise it is batched per event loop turn. */
      readonly isBatched?: boolean;
      readonly onClose?: (problem: string | undefined) => void;
    };

const STREAM_WINDOW_BYTES = 1024 * 1024;
const WINDOW_BYTES = 8 * 1024 * 1024;
/** Once the socket has this many unsent bytes, further data waits in its stream. */
const CONGESTED_BYTES = 1024 * 1024;
/**
 * The interval of the checks for input from the peer, and the delay of the first TCP keep-alive.
 */
const LOOK_MS = 15_000;
/**
 * A peer that was silent at this many checks gets a PING. That is after the kernel's ten keep-alive
 * probes, which it suspends while our data is in flight.
 */
const SILENT_LOOKS = 2;
/** A pinged peer that is silent at this many checks, five minutes, is disconnected. */
const SILENT_LOOKS_MAX = 20;
/**
 * grpc-go ends a connection, and the calls on it, at the fourth PING without a message of its own
 * in between, and sooner if nothing is in flight. After these PINGs, the kernel watches the
 * connection.
 */
const PINGS_MAX = 2;
/**
 * A live client that reads none of its pending data is disconnected after this many periods, five
 * minutes. The limit is generous because a client may process its input slowly.
 */
const STALLS_MAX = 20;
/** How long a peer has to close its half of the socket after the connection has ended. */
const LINGER_MS = 1_000;

/** A listener that ignores the rest of a stream. */
export const NO_ONE: StreamListener = {
  data: () => undefined,
  end: () => undefined,
  gone: () => undefined,
};

/**
 * Drives an HTTP/2 connection over a socket. Output is batched into single writes, a peer that does
 * not read holds up only its own data, and a silent peer gets a PING. Silence does not prove a
 * failure: a program that computes or pauses a download neither reads nor answers. TCP keep-alive
 * tells the two apart, and finds a dead host within half a minute.
 */
export class Http2Transport {
  readonly connection: Connection;
  readonly #socket: Duplex;
  readonly #onClose: (problem: string | undefined) => void;
  readonly #watch: NodeJS.Timeout;
  readonly #isClient: boolean;
  readonly #isBatched: boolean;
  #framesWhenAsked = 0;
  #sentWhenSeen = 0;
  #stalls = 0;
  #pings = 0;
  #isFlushing = false;
  #isHeard = true;
  #isAsked = false;
  /** The number of checks since the last input from the peer. */
  #silentLooks = 0;
  #problem: string | undefined;

  /** The socket's errors and its end are handled here from now on. */
  constructor(socket: Duplex, options: TransportOptions) {
    this.#socket = socket;
    this.#isClient = options.role === "client";
    // A server's output is already batched: it answers one chunk of input in one callback.
    this.#isBatched = options.role === "server" || options.isBatched === true;
    this.#onClose = options.onClose ?? (() => undefined);
    this.connection = new Connection({
      role: options.role,
      listener: {
        opened: options.role === "server" ? options.opened : () => NO_ONE,
        settled: () => {
          if (options.role === "client") options.onSettings?.();
        },
        output: () => this.#schedule(),
        ended: (problem) => this.#end(problem),
      },
      nowMs: () => performance.now(),
      streamsMax: options.role === "server" ? options.streamsMax : 0,
      streamWindowBytes: STREAM_WINDOW_BYTES,
      windowBytes: WINDOW_BYTES,
    });
    if (socket instanceof Socket) socket.setNoDelay(true).setKeepAlive(true, LOOK_MS);
    const onHeard = options.role === "client" ? options.onHeard : undefined;
    socket.on("data", (bytes: Buffer) => {
      this.#isHeard = true;
      onHeard?.();
      this.connection.receive(bytes);
    });
    socket.on("drain", () => this.connection.setCongested(false));
    socket.on("error", (error) => (this.#problem ??= error.message));
    socket.on("end", () => socket.end());
    socket.on("close", () => this.#closed());
    // First read the input that has arrived while this process was stalled.
    this.#watch = setInterval(() => setImmediate(() => this.#listen()), LOOK_MS);
    this.#watch.unref();
  }

  /** The number of bytes that wait to be sent to the peer. */
  get unsentBytes(): number {
    return this.connection.outgoing.unsentBytes + this.#socket.writableLength;
  }

  /** Why the connection ended, as far as it is known. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** Whether the reply to a PING is overdue, so that new calls should use another connection. */
  get isDoubtful(): boolean {
    return this.#isAsked && !this.#isHeard && this.#silentLooks > SILENT_LOOKS;
  }

  /** Sends the pending output, then closes. Streams in flight fail. */
  close(): void {
    this.#end("the connection was closed");
  }

  /** Closes the socket at once. Streams in flight fail. */
  destroy(problem?: string): void {
    this.#problem ??= problem;
    this.#socket.destroy();
  }

  /** Writes the final GOAWAY at once. It tells the client the requests that it may send again. */
  sendGoaway(): void {
    this.connection.takeNoMore();
    this.#flush();
  }

  /** Cuts the connection after a GOAWAY. */
  dismiss(): void {
    this.sendGoaway();
    this.destroy();
  }

  #schedule(): void {
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    const flush = (): void => {
      this.#isFlushing = false;
      this.#flush();
    };
    if (this.#isBatched) process.nextTick(flush);
    else setImmediate(flush);
  }

  #flush(): void {
    const socket = this.#socket;
    const pieces = this.connection.take();
    if (pieces.length === 0 || !socket.writable) return;
    if (pieces.length > 1) socket.cork();
    for (const piece of pieces) socket.write(piece);
    if (pieces.length > 1) socket.uncork();
    if (socket.writableLength > CONGESTED_BYTES) this.connection.setCongested(true);
  }

  #listen(): void {
    this.#silentLooks = this.#isHeard ? 0 : this.#silentLooks + 1;
    if (this.#isHeard) this.#isAsked = false;
    this.#isHeard = false;
    if (this.#isAsked && this.#silentLooks >= SILENT_LOOKS_MAX) {
      this.destroy("the peer is silent");
    } else if (this.#isStalled()) {
      this.destroy("the peer does not read its responses");
    } else if (!this.#isAsked && this.#silentLooks >= SILENT_LOOKS && this.#mayAsk()) {
      this.#isAsked = true;
      this.connection.ping();
    }
  }

  #isStalled(): boolean {
    const { unsentBytes, sentBytes } = this.connection.outgoing;
    const isStill = !this.#isClient && unsentBytes > 0 && sentBytes === this.#sentWhenSeen;
    this.#sentWhenSeen = sentBytes;
    this.#stalls = isStill ? this.#stalls + 1 : 0;
    return this.#stalls >= STALLS_MAX;
  }

  #mayAsk(): boolean {
    const { framesOfStreams, streamCount } = this.connection;
    if (!this.#isClient || streamCount === 0) return !this.#isClient;
    if (framesOfStreams !== this.#framesWhenAsked) this.#pings = 0;
    this.#framesWhenAsked = framesOfStreams;
    this.#pings += 1;
    return this.#pings <= PINGS_MAX;
  }

  #end(problem: string | undefined): void {
    this.#problem ??= problem;
    setImmediate(() => {
      this.#flush();
      const cut = (): void => {
        setTimeout(() => this.#socket.destroy(), LINGER_MS).unref();
      };
      // A client that reads slowly gets all of its answers; a server has nothing to wait for.
      this.#socket.end(this.#isClient ? undefined : cut);
      if (this.#isClient) cut();
    });
  }

  #closed(): void {
    clearInterval(this.#watch);
    this.connection.lost();
    this.#onClose(this.#problem);
  }
}
