// One connection that speaks the volume protocol: HELLO, AUTH, and then concurrent requests.
// Reading stops while too much work is in flight or the peer does not read, so that a connection's
// memory is bounded.
import { randomBytes } from "node:crypto";
import type { Socket } from "node:net";

import { errorMessage, type Logger } from "#api/base/index.ts";
import {
  decodeBody,
  encodeBody,
  errno,
  parseHello,
  VOLUME_PROTOCOL_VERSION,
  VolumeRequestDecoder,
  volumeResponseFormat,
  type HelloBody,
  type VolumeCommand,
  type VolumeRequest,
  type VolumeResponse,
} from "#workloads/core/rawstor/ost/index.ts";
import type { BufferPool } from "#workloads/platform/bytes/index.ts";
import { xxh3Direct } from "#workloads/platform/hash/blocks.ts";
import { isSameProof, volumeKeyOf, volumeProof } from "#workloads/platform/hash/index.ts";
import { FrameWriter } from "#workloads/platform/sockets/index.ts";

import { OstError, resultOf } from "../errors.ts";
import { endSoon, OUTPUT_BYTES_MAX } from "../serve/socket-output.ts";
import type { OstMetrics } from "../metrics.ts";
import { PENDING_BYTES_MAX, type PendingConnections } from "../serve/pending-connections.ts";
import { StallWatch } from "../serve/stall-watch.ts";
import type { OstStore } from "../store/store.ts";
import type { Answer } from "./answers.ts";
import { serveVolume } from "./commands.ts";
import { FencedError } from "./gate.ts";
import type { KeyRing } from "./keys.ts";
import type { Running } from "./running.ts";
import type { WriteGrant, WriteGrants } from "./write-grants.ts";

/** A connection and the components that serve it. */
export interface VolumeSessionOptions {
  readonly socket: Socket;
  /** Holds the socket until the client has proved its key. */
  readonly pending: PendingConnections;
  /** Counts the work of all sessions on the store, which may outlast their connections. */
  readonly requests: Running;
  readonly store: OstStore;
  readonly buffers: BufferPool;
  readonly keys: KeyRing;
  readonly grants: WriteGrants;
  readonly metrics: OstMetrics;
  readonly logger: Logger;
  /** Called after every answer. */
  readonly answered: () => void;
}

/** Maximum bytes of running requests. Beyond it, no more are started. */
const RUNNING_BYTES_MAX = 64 << 20;
const empty = new Uint8Array(0);

type Stage =
  | { readonly kind: "greeting" }
  | { readonly kind: "proving"; readonly hello: HelloBody; readonly nonce: string }
  | { readonly kind: "open"; readonly hello: HelloBody; readonly grant: WriteGrant };

/** The commands that would do harm if a duplicate arrived late. */
const CHANGES: ReadonlySet<VolumeCommand> = new Set([
  "write",
  "discard",
  "fill",
  "mark-damaged",
  "clean",
  "checkpoint",
  "layer-create",
  "layer-delete",
  "layer-fill",
  "layer-complete",
  "layer-repair",
  "layer-mark-damaged",
]);
const READS: ReadonlySet<VolumeCommand> = new Set(["read", "layer-read"]);
const WRITES: ReadonlySet<VolumeCommand> = new Set(["write", "fill", "layer-fill"]);

/** A session lives as long as its socket. A bug ends the process, not just the session. */
export class VolumeSession {
  readonly #options: VolumeSessionOptions;
  readonly #decoder: VolumeRequestDecoder;
  readonly #writer: FrameWriter<VolumeResponse>;
  #stage: Stage = { kind: "greeting" };
  readonly #stall: StallWatch;
  /**
   * The requests that were received and not yet started, oldest first. The socket is paused while
   * there are any.
   */
  readonly #waiting: VolumeRequest[] = [];
  #running = 0;
  #runningBytes = 0;
  /** Bytes received before the stage `open`. */
  #pendingBytes = 0;
  #ending = false;

  constructor(options: VolumeSessionOptions) {
    this.#options = options;
    this.#stall = new StallWatch(options.socket, options.logger);
    this.#decoder = new VolumeRequestDecoder((lengthBytes) => options.buffers.take(lengthBytes));
    this.#writer = new FrameWriter(options.socket, volumeResponseFormat, (payload) => {
      options.buffers.give(payload);
    });
    options.socket.on("drain", () => {
      this.#readOrWait();
    });
  }

  /** The buffer for the rest of the payload that is being received. */
  get rest(): Uint8Array | undefined {
    return this.#decoder.rest;
  }

  /** Processes input from the peer. The memory of `chunk` may be reused afterwards. */
  receive(chunk: Uint8Array): void {
    if (this.#ending) return;
    this.#stall.heard();
    const { frames, reject } = this.#decoder.push(chunk);
    if (this.#stage.kind !== "open" && this.#closeIfOverBudget(chunk)) return;
    for (const request of frames) this.#waiting.push(request);
    this.#readOrWait();
    if (reject !== undefined) {
      this.#options.logger.warn("connection is not Rawstor's volume protocol", { reject });
      this.#options.socket.destroy();
    }
  }

  /**
   * Stops accepting requests and tells the client, so that it can continue with its other copies.
   * Ends the connection once all started requests are answered.
   */
  end(): void {
    this.#ending = true;
    this.#announceStop({ isFlushed: false });
    this.#options.socket.resume();
    this.#endIfIdle();
  }

  /** Called periodically; see {@link StallWatch.check}. */
  cutIfStalled(checksMax: number): void {
    this.#stall.check(this.#decoder.isWithinFrame, checksMax);
  }

  /** Counts the announced rest of a payload too, and so refuses a large one before it arrives. */
  #closeIfOverBudget(chunk: Uint8Array): boolean {
    this.#pendingBytes += chunk.byteLength;
    if (this.#pendingBytes + (this.rest?.byteLength ?? 0) <= PENDING_BYTES_MAX) return false;
    const { socket, logger } = this.#options;
    logger.warn("a client sent too much before it proved its key; its connection is closed");
    socket.destroy();
    return true;
  }

  /** A request that need not wait for the disk is answered before this returns. */
  #start(request: VolumeRequest): void {
    let answer: Answer | Promise<Answer>;
    try {
      answer = this.#serve(request);
    } catch (cause: unknown) {
      answer = this.#refusal(cause);
    }
    if (!(answer instanceof Promise)) return this.#answer(request, answer);
    // A rejection of this is a bug (known failures become refusals) and ends the process.
    const answered = this.#answerLater(request, answer);
    void this.#options.requests.run(() => answered);
  }

  async #answerLater(request: VolumeRequest, pending: Promise<Answer>): Promise<void> {
    const bytes =
      request.payload.byteLength + (READS.has(request.command) ? request.lengthBytes : 0);
    this.#running += 1;
    this.#runningBytes += bytes;
    let answer: Answer;
    try {
      answer = await pending;
    } catch (cause: unknown) {
      answer = this.#refusal(cause);
    }
    this.#running -= 1;
    this.#runningBytes -= bytes;
    this.#answer(request, answer);
    this.#readOrWait();
    this.#endIfIdle();
  }

  #serve(request: VolumeRequest): Answer | Promise<Answer> {
    if (xxh3Direct(request.payload) !== request.hash) {
      throw new OstError("OST_INVALID", "the payload does not match its hash");
    }
    const stage = this.#stage;
    if (stage.kind === "open") {
      const serve = (): Answer | Promise<Answer> =>
        serveVolume(this.#options.store.volumes, stage.hello, request);
      return CHANGES.has(request.command) ? stage.grant.run(serve) : serve();
    }
    if (request.command === "hello" && stage.kind === "greeting") return this.#greet(request);
    if (request.command === "auth" && stage.kind === "proving") return this.#prove(request, stage);
    throw new OstError("OST_DENIED", "a connection begins with HELLO and AUTH");
  }

  async #greet(request: VolumeRequest): Promise<Answer> {
    const hello = parseHello(request.payload);
    if (typeof hello === "string") throw new OstError("OST_INVALID", hello);
    const nonce = randomBytes(32).toString("hex");
    const identity = await this.#options.store.volumes.hello();
    this.#stage = { kind: "proving", hello, nonce };
    const body = { version: VOLUME_PROTOCOL_VERSION, ...identity, nonce };
    return { result: 0, payload: encodeBody(body) };
  }

  async #prove(
    request: VolumeRequest,
    { hello, nonce }: Extract<Stage, { kind: "proving" }>,
  ): Promise<Answer> {
    this.#stage = { kind: "greeting" };
    const { proof } = decodeBody(request.payload);
    const nonces = { client: hello.nonce, target: nonce };
    for (const clusterKey of await this.#options.keys.read()) {
      const key = volumeKeyOf(clusterKey, hello.volume);
      if (typeof proof !== "string" || !isSameProof(proof, volumeProof(key, "client", nonces))) {
        continue;
      }
      const { socket, pending, grants } = this.#options;
      pending.delete(socket);
      const client = `${hello.volume} ${hello.client}`;
      const grant = await grants.begin(client);
      this.#stage = { kind: "open", hello, grant };
      const end = (): void => void grants.end(client, grant);
      if (socket.destroyed) end();
      else socket.once("close", end);
      return { result: 0, payload: encodeBody({ proof: volumeProof(key, "target", nonces) }) };
    }
    this.#options.logger.warn("a client does not know the key of its volume", {
      volume: hello.volume,
      client: hello.client,
    });
    throw new OstError("OST_DENIED", "wrong key");
  }

  #refusal(cause: unknown): Answer {
    const known = resultOf(cause);
    this.#options.store.noteFailure(cause);
    const isDamage =
      cause instanceof OstError && (cause.code === "OST_CHECKSUM" || cause.code === "OST_DAMAGED");
    const epoch = cause instanceof FencedError ? { epoch: cause.epoch } : {};
    return {
      result: isDamage ? -errno.EILSEQ : known,
      payload: encodeBody({ message: errorMessage(cause), ...epoch }),
    };
  }

  #answer({ command, cid, payload: sent }: VolumeRequest, answer: Answer): void {
    const { metrics, buffers, answered } = this.#options;
    const { result, payload = empty, hash = xxh3Direct(payload) } = answer;
    metrics.answeredVolume(command, result, {
      readBytes: READS.has(command) ? payload.byteLength : 0,
      writeBytes: WRITES.has(command) ? sent.byteLength : 0,
    });
    answered();
    this.#writer.write({ command, cid, result, hash, payload });
    buffers.give(sent);
  }

  get #isBusy(): boolean {
    const unsentBytes = this.#options.socket.writableLength;
    return this.#runningBytes > RUNNING_BYTES_MAX || unsentBytes > OUTPUT_BYTES_MAX;
  }

  /** Checks the limits before each request, because one chunk can hold a thousand large reads. */
  #readOrWait(): void {
    const { socket } = this.#options;
    if (this.#ending || socket.destroyed) return;
    while (!this.#isBusy) {
      const request = this.#waiting.shift();
      if (request === undefined) break;
      this.#start(request);
    }
    const isBusy = this.#isBusy;
    if (isBusy && !socket.isPaused()) socket.pause();
    if (!isBusy && socket.isPaused()) socket.resume();
  }

  #endIfIdle(): void {
    if (!this.#ending || this.#running > 0) return;
    const flushed = this.#options.requests.run(() => this.#flushForStop());
    void Promise.resolve(flushed).then(() => {
      this.#writer.flush();
      endSoon(this.#options.socket);
    });
  }

  /** Without this, the client would suspect lost writes after an orderly reboot of the node. */
  async #flushForStop(): Promise<void> {
    const stage = this.#stage;
    if (stage.kind !== "open" || stage.hello.wantsStopNotice !== true) return;
    const { store, logger } = this.#options;
    const { volume } = stage.hello;
    try {
      await store.volumes.flush(volume);
      this.#announceStop({ isFlushed: true });
    } catch (cause: unknown) {
      store.noteFailure(cause);
      logger.warn("cannot flush a volume before stopping", { volume, error: errorMessage(cause) });
    }
  }

  #announceStop(body: { readonly isFlushed: boolean }): void {
    const stage = this.#stage;
    if (stage.kind !== "open" || stage.hello.wantsStopNotice !== true) return;
    const payload = encodeBody(body);
    const hash = xxh3Direct(payload);
    this.#writer.write({ command: "stopping", cid: 0, result: 0, hash, payload });
  }
}
