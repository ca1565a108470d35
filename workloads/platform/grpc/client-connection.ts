import type { Duplex } from "node:stream";

import { FORMER_KEY_HEADER } from "#api/workload/oaas/calls/call-format.ts";
import { FIRST_KEY_HEADER } from "#api/workload/oaas/calls/derived-keys.ts";
import { EXCLUSIVE_HEADER, IDEMPOTENCY_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import { HELD_UP_HEADER, HELD_UP_SHARE } from "#api/workload/oaas/calls/suspects.ts";
import { HpackEncoder, type FieldList } from "#workloads/core/net/http2/index.ts";
import { INVOCATION_HEADER } from "#workloads/core/net/rest/index.ts";

import { afterRunningFor } from "../clock/index.ts";
import { dial, Http2Transport, type DialTarget } from "../http2/index.ts";
import { ClientCall, type AnswerListener, type CallHost } from "./client-call.ts";
import { ACCEPTED_ENCODINGS } from "./inflate.ts";
import { frameMessage } from "./message-reader.ts";

/** One call over a {@link ClientConnection}. */
export interface ClientRequest {
  /** The method's path, in the form `/package.Service/Method`. */
  readonly path: string;
  readonly message: Uint8Array;
  /** The request headers, with names in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
  /** Keeps the request until the server has spoken. The kernel accepts for a blocked server too. */
  readonly awaitsServer?: boolean;
  /** The time that the call had at first. If it has lost much of that, the server is told. */
  readonly fullMs?: number | undefined;
}

const CONNECT_MS = 20_000;
/** A `grpc-timeout` has at most eight digits. */
const TIMEOUT_MS_MAX = 99_999_999;
/** Headers whose values rarely repeat, and so are not worth indexing. */
const VOLATILE: ReadonlySet<string> = new Set([
  "grpc-timeout",
  "traceparent",
  "tracestate",
  EXCLUSIVE_HEADER,
  IDEMPOTENCY_HEADER,
  INVOCATION_HEADER,
  FORMER_KEY_HEADER,
  FIRST_KEY_HEADER,
]);

interface Waiting {
  readonly call: ClientCall;
  readonly request: ClientRequest;
  readonly timeoutMs: number;
}

/**
 * One HTTP/2 connection for gRPC calls with a single, already encoded request message. It uses our
 * own HTTP/2, because grpc-js takes several times the time and memory for the same call
 * (`docs/design/protocols.md`). It never reconnects: its user opens another one.
 */
export class ClientConnection implements CallHost {
  readonly #transport: Http2Transport;
  readonly #authority: string;
  readonly #scheme: "http" | "https";
  readonly #encoder = new HpackEncoder({ volatile: VOLATILE });
  /** Calls that wait because the server's limit of concurrent streams is reached. */
  readonly #waiting: Waiting[] = [];
  /** Callbacks that wait for the server's next input; at most one per stream. */
  readonly #whenHeard: (() => void)[] = [];
  #inflight = 0;
  readonly #socket: Duplex;
  #isStarting = false;
  #isConnected = false;
  #isReady = false;
  #isClosed = false;
  #isLate = false;
  /** Since when the server owes its SETTINGS or the reply to a PING. Any input resets it. */
  #askedAtMs: number | undefined = performance.now();
  #heardAtMs = Number.NEGATIVE_INFINITY;
  #lastHead: FieldList = [];
  /** The id above the latest stream that was opened, answered, and followed by a PING. */
  #openedBelow = 0;
  #answeredBelow = 0;
  #pingedBelow = 0;

  /** Connects to the target, giving up after `connectMs`, or uses `socket` if that is given. */
  constructor(target: DialTarget, socket?: Duplex, connectMs = CONNECT_MS) {
    this.#authority = target.address;
    this.#scheme = target.tls === undefined ? "http" : "https";
    this.#socket = socket ?? this.#connect(target, connectMs);
    this.#isConnected = socket !== undefined;
    this.#transport = new Http2Transport(this.#socket, {
      role: "client",
      onSettings: () => {
        this.#isReady = true;
        this.#next();
      },
      onHeard: () => {
        this.#askedAtMs = undefined;
        this.#heardAtMs = performance.now();
        for (const run of this.#whenHeard.splice(0)) setImmediate(run);
      },
      onClose: () => this.#next(),
    });
  }

  /** The number of calls that have not ended. */
  get inflight(): number {
    return this.#inflight;
  }

  /** False once either side has closed the connection, and while a liveness check is overdue. */
  get isOpen(): boolean {
    return !this.#isClosed && this.#transport.connection.isOpen && !this.#transport.isDoubtful;
  }

  /** Whether the server has sent any data yet. */
  get isReady(): boolean {
    return this.#isReady;
  }

  /** The headers of the latest response; empty before the first. */
  get lastHead(): FieldList {
    return this.#lastHead;
  }

  /** Called by a call with the headers of its response. */
  noteHead(fields: FieldList, streamId: number): void {
    this.#lastHead = fields;
    this.#answeredBelow = Math.max(this.#answeredBelow, streamId + 1);
  }

  /** The calls that the server may not have read. It reads in order, and streams have odd ids. */
  get unread(): number {
    const readBelow = Math.max(this.#answeredBelow, this.#transport.connection.pongMark);
    return (this.#openedBelow - readBelow) / 2 + this.#waiting.length;
  }

  /** Asks the server to confirm what it has read, and calls `run` after its next input. */
  confirmReads(run: () => void): void {
    if (!this.#whenHeard.includes(run)) this.#whenHeard.push(run);
    if (this.#pingedBelow === this.#openedBelow) return;
    this.#pingedBelow = this.#openedBelow;
    this.#transport.connection.ping(this.#openedBelow);
  }

  /** When the server's latest input arrived, on the clock of `performance.now()`. */
  get heardAtMs(): number {
    return this.#heardAtMs;
  }

  /** Why there is no answer, if the connection is gone. */
  get problem(): string {
    return this.#transport.problem ?? "the connection was closed";
  }

  /** Whether the connection was established, so that data may have reached the server. */
  get isConnected(): boolean {
    return this.#isConnected;
  }

  /** Whether connecting timed out, in which case another attempt may succeed. */
  get isLate(): boolean {
    return this.#isLate;
  }

  /** How long the connected server has owed a reply; 0 if it owes none. */
  get silentMs(): number {
    const sinceMs = this.#isConnected ? this.#askedAtMs : undefined;
    return sinceMs === undefined ? 0 : performance.now() - sinceMs;
  }

  /** Sends a PING, unless the server still owes a reply or was heard in the last `quietMs`. */
  ping(quietMs = 0): void {
    if (this.#askedAtMs !== undefined || performance.now() - this.#heardAtMs < quietMs) return;
    this.#askedAtMs = performance.now();
    this.#transport.connection.ping();
  }

  /** Pings the server, and calls `run` after its next input has been read. */
  whenHeard(run: () => void): void {
    this.#whenHeard.push(run);
    this.ping();
  }

  /** Starts a call. The listener may be told of its end before this returns. */
  call(request: ClientRequest, listener: AnswerListener): ClientCall {
    const timeoutMs = Math.min(Math.max(1, Math.ceil(request.timeoutMs)), TIMEOUT_MS_MAX);
    this.#inflight += 1;
    const call = new ClientCall(this, listener, timeoutMs);
    if (request.signal !== undefined) call.cancelBy(request.signal);
    if (!this.#isClosed) this.#waiting.push({ call, request, timeoutMs });
    else if (!call.hasEnded) call.gone(undefined);
    this.#next();
    return call;
  }

  /** Called by each of the connection's calls when it ends. */
  ended(): void {
    this.#inflight -= 1;
    this.#next();
  }

  /** Accepts no more calls, and closes when those in flight have ended. */
  close(): void {
    this.#isClosed = true;
    this.#next();
  }

  /** Closes the connection at once. Calls in flight fail. */
  destroy(): void {
    this.#isClosed = true;
    this.#transport.destroy();
  }

  /** Ends the attempt to connect as its timeout does, so no call is sent. Does nothing after it. */
  stopConnecting(): void {
    if (this.#isConnected) return;
    this.#isLate = true;
    this.#socket.destroy(new Error("no connection in time"));
  }

  #connect(target: DialTarget, connectMs: number): Duplex {
    const socket = dial(target);
    const late = afterRunningFor(connectMs, () => this.stopConnecting());
    const connected = target.tls === undefined ? "connect" : "secureConnect";
    socket.once(connected, () => (this.#isConnected = true));
    for (const event of [connected, "close"]) socket.once(event, () => late.stop());
    return socket.unref();
  }

  /** Starts waiting calls, up to the server's limit of concurrent streams. */
  #next(): void {
    // A call that ends here re-enters this method. Thousands of them would overflow the stack.
    if (this.#isStarting) return;
    this.#isStarting = true;
    const { connection } = this.#transport;
    while (!connection.isOpen || connection.streamCount < connection.streamsMax) {
      const [next] = this.#waiting;
      if (next === undefined) break;
      const isEarly = next.request.awaitsServer === true && !this.#isReady && connection.isOpen;
      if (isEarly && !next.call.hasEnded) break;
      this.#waiting.shift();
      if (next.call.hasEnded) continue;
      if (connection.isOpen) this.#start(next);
      else next.call.gone(undefined);
    }
    this.#isStarting = false;
    // Servers on older versions of Rust's h2, such as upstream's Python SDK, drop their running
    // calls when they get a GOAWAY.
    if (this.#isClosed && this.#inflight === 0) connection.close();
  }

  #start({ call, request, timeoutMs: givenMs }: Waiting): void {
    // A runner must end a blocking call before its caller gives up, so both need the same deadline.
    const timeoutMs = request.awaitsServer
      ? Math.max(1, Math.ceil(call.endsAtMs - performance.now()))
      : givenMs;
    const { connection } = this.#transport;
    const { path, headers, message, fullMs = 0 } = request;
    this.#encoder.setPeerTableSize(connection.peerTableBytes);
    const fields = [":method", "POST", ":scheme", this.#scheme, ":path", path];
    fields.push(":authority", this.#authority, "te", "trailers");
    fields.push("content-type", "application/grpc", "grpc-accept-encoding", ACCEPTED_ENCODINGS);
    fields.push("grpc-timeout", `${timeoutMs}m`);
    for (const name of Object.keys(headers)) fields.push(name, headers[name] ?? "");
    const lostMs = Math.floor(fullMs - timeoutMs);
    if (lostMs > fullMs * HELD_UP_SHARE) fields.push(HELD_UP_HEADER, String(lostMs));
    const stream = connection.open(this.#encoder.encode(fields), call);
    call.stream = stream;
    this.#openedBelow = stream.id + 1;
    stream.send(frameMessage(message), true);
  }
}
