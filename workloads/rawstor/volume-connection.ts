// One TCP connection that speaks the volume protocol: pairs answers with calls, bounds each in
// time, checks every hash. It lives once: a call without an answer in time breaks it, because what
// the target still does with that call is unknown.
import type { Socket } from "node:net";

import type {
  VolumeRequest,
  VolumeResponse,
  VolumeTarget,
} from "#workloads/core/rawstor/ost/index.ts";
import {
  decodeBody,
  encodeVolumeRequest,
  VolumeResponseDecoder,
} from "#workloads/core/rawstor/ost/index.ts";
import { xxh3Direct } from "#workloads/platform/hash/blocks.ts";
import { corkTurn, onBytes, openSocket } from "#workloads/platform/sockets/index.ts";

import type { ConnectionTimeouts, TargetAddress } from "./connection.ts";
import type { RawstorErrorCode } from "./errors.ts";
import { errorOfResult, RawstorError } from "./errors.ts";
import { payloads } from "./payloads.ts";

/** What a call sends; the rest is 0. */
export type VolumeCall = Pick<VolumeRequest, "command"> &
  Partial<Omit<VolumeRequest, "command" | "cid" | "hash">>;

/** Sends a call and resolves with its answer; see {@link VolumeConnection.call}. */
export type Ask = (call: VolumeCall) => Promise<VolumeResponse>;

interface Waiting {
  readonly command: VolumeCall["command"];
  readonly deadlineAtMs: number;
  readonly resolve: (response: VolumeResponse) => void;
  readonly reject: (error: RawstorError) => void;
}

/** How often deadlines are looked at; they are late by this at most. */
const TICK_MS = 50;
/** How long a stopping target may take to report its last flush. */
const STOP_LINGER_MS = 60_000;
const empty = new Uint8Array(0);

/** Opened with {@link VolumeConnection.open}; useless once `broken`. */
export class VolumeConnection {
  readonly #socket: Socket;
  readonly #timeouts: ConnectionTimeouts;
  readonly #where: string;
  readonly #decoder = new VolumeResponseDecoder((lengthBytes) => payloads.take(lengthBytes));
  readonly #waiting = new Map<number, Waiting>();
  readonly #ticker: NodeJS.Timeout;
  #nextCid = 0;
  #broken: RawstorError | undefined;
  #stop: VolumeTarget["stop"];

  private constructor(socket: Socket, where: string, timeouts: ConnectionTimeouts) {
    this.#socket = socket;
    this.#where = where;
    this.#timeouts = timeouts;
    onBytes(socket, this.#decoder, (chunk) => {
      const { frames, reject } = this.#decoder.push(chunk);
      for (const response of frames) this.#take(response);
      if (reject !== undefined) this.#break("RAWSTOR_PROTOCOL", reject);
    });
    socket.on("error", () => undefined); // "close" follows and tells every call.
    socket.on("close", () => {
      this.#break("RAWSTOR_UNREACHABLE", "the connection ended");
    });
    this.#ticker = setInterval(() => {
      this.#expire(performance.now());
    }, TICK_MS).unref();
  }

  /** Connects. Rejects with RAWSTOR_UNREACHABLE if that fails or takes too long. */
  static async open(
    address: TargetAddress,
    timeouts: ConnectionTimeouts,
  ): Promise<VolumeConnection> {
    const where = `${address.host}:${String(address.port)}`;
    const socket = await openSocket(address, timeouts.connectMs);
    if (!("problem" in socket)) return new VolumeConnection(socket, where, timeouts);
    const text = `cannot connect to ${where}: ${socket.problem}`;
    throw new RawstorError("RAWSTOR_UNREACHABLE", text);
  }

  /** Whether every further call fails. */
  get broken(): boolean {
    return this.#broken !== undefined;
  }

  /** What the target has said about stopping; see {@link VolumeTarget.stop}. */
  get stop(): VolumeTarget["stop"] {
    return this.#stop;
  }

  /** Asks and waits for the answer. Rejects with RawstorError, also for a refusal. */
  async call(call: VolumeCall): Promise<VolumeResponse> {
    const response = await this.#send(call);
    if (response.result >= 0) return response;
    const { message, epoch } = decodeBody(response.payload);
    const error = errorOfResult(`${call.command} at ${this.#where}`, response.result);
    const text = typeof message === "string" ? `${error.message}: ${message}` : error.message;
    throw new RawstorError(error.code, text, typeof epoch === "number" ? { epoch } : {});
  }

  /** Ends the connection; calls still running fail. */
  close(): void {
    this.#break("RAWSTOR_CLOSED", "the connection is closed");
  }

  #send(call: VolumeCall): Promise<VolumeResponse> {
    if (this.#broken !== undefined) return Promise.reject(this.#broken);
    const payload = call.payload ?? empty;
    const cid = this.#nextCid;
    this.#nextCid = (cid + 1) % 2 ** 32;
    const head = encodeVolumeRequest({
      command: call.command,
      sync: call.sync ?? false,
      object: call.object ?? 0,
      epoch: call.epoch ?? 0,
      offset: call.offset ?? 0,
      lengthBytes: call.lengthBytes ?? 0,
      token: call.token ?? 0,
      payload,
      cid,
      hash: xxh3Direct(payload),
    });
    return new Promise((resolve, reject) => {
      const deadlineAtMs = performance.now() + this.#timeouts.requestMs;
      this.#waiting.set(cid, { command: call.command, deadlineAtMs, resolve, reject });
      corkTurn(this.#socket);
      this.#socket.write(head);
      if (payload.byteLength > 0) this.#socket.write(payload);
    });
  }

  #take(response: VolumeResponse): void {
    if (response.command === "stopping") {
      this.#stop = decodeBody(response.payload)["isFlushed"] === true ? "flushed" : "announced";
      this.#break("RAWSTOR_UNREACHABLE", "the target is stopping");
      return;
    }
    const waiting = this.#waiting.get(response.cid);
    if (waiting?.command !== response.command) {
      this.#break("RAWSTOR_PROTOCOL", "unexpected response");
      return;
    }
    if (xxh3Direct(response.payload) !== response.hash) {
      this.#break("RAWSTOR_PROTOCOL", "an answer does not match its hash");
      return;
    }
    this.#waiting.delete(response.cid);
    waiting.resolve(response);
  }

  #expire(nowMs: number): void {
    for (const { command, deadlineAtMs } of this.#waiting.values()) {
      if (deadlineAtMs > nowMs) continue;
      this.#break("RAWSTOR_TIMEOUT", `${command} was not answered in time`);
      return;
    }
  }

  #break(code: RawstorErrorCode, why: string): void {
    if (this.#broken !== undefined) return;
    this.#broken = new RawstorError("RAWSTOR_UNREACHABLE", `${this.#where}: ${why}`);
    clearInterval(this.#ticker);
    const error = new RawstorError(code, `${this.#where}: ${why}`);
    for (const { reject } of this.#waiting.values()) reject(error);
    this.#waiting.clear();
    const socket = this.#socket;
    // Not by FIN: the kernel would go on to send writes that are repeated on the next connection.
    const reset = (): void => void socket.resetAndDestroy();
    // A stopping target takes no more writes, and its second notice is still to come.
    if (this.#stop === undefined) reset();
    else socket.unref().setTimeout(STOP_LINGER_MS, () => socket.destroy());
  }
}

/** The JSON of an answer, from a target that is of our version. */
export function answerOf<T>(response: { readonly payload: Uint8Array }): T {
  return decodeBody(response.payload) as T;
}

/** The result of `ask`, or undefined if the target does not have what it asks about. */
export async function unlessMissing<T>(ask: () => Promise<T>): Promise<T | undefined> {
  try {
    return await ask();
  } catch (cause: unknown) {
    if (isNotFound(cause)) return undefined;
    throw cause;
  }
}

/** True of the answer to a question about something that is not there. */
export function isNotFound(cause: unknown): boolean {
  return cause instanceof RawstorError && cause.code === "RAWSTOR_NOT_FOUND";
}
