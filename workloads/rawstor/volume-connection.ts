// One TCP connection that speaks the volume protocol. It matches answers to calls, times out each
// call and checks every hash. A timeout breaks the connection for good, because the target may
// still be executing that call.
import type { Socket } from "node:net";

import {
  decodeBody,
  volumeRequestFormat,
  VolumeResponseDecoder,
  type BlockRequest,
  type VolumeRequest,
  type VolumeResponse,
  type VolumeTarget,
} from "#workloads/core/rawstor/ost/index.ts";
import { xxh3Direct } from "#workloads/platform/hash/blocks.ts";
import { FrameWriter, onLentBytes, openSocket } from "#workloads/platform/sockets/index.ts";

import { NO_DATA } from "./block-request.ts";
import { CallSlots, type Receiver } from "./call-slots.ts";
import type { ConnectionTimeouts, TargetAddress } from "./connection.ts";
import { errorOfResult, RawstorError, type RawstorErrorCode } from "./errors.ts";
import { payloads } from "./payloads.ts";

/** The fields that a call sets in its request. All others are 0. */
export type VolumeCall = Pick<VolumeRequest, "command"> &
  Partial<Omit<VolumeRequest, "command" | "cid" | "hash">>;

/** Sends a call and resolves with its answer; see {@link VolumeConnection.call}. */
export type Ask = (call: VolumeCall) => Promise<VolumeResponse>;

/** The interval at which deadlines are checked, and thus the most by which they are late. */
const TICK_MS = 50;
/** How long a stopping target may take to report its last flush. */
const STOP_LINGER_MS = 60_000;

/**
 * A connection of the volume protocol, opened with {@link VolumeConnection.open}. It is unusable
 * once `broken` is true.
 */
export class VolumeConnection {
  readonly #socket: Socket;
  readonly #timeouts: ConnectionTimeouts;
  readonly #where: string;
  readonly #decoder = new VolumeResponseDecoder((lengthBytes) => payloads.take(lengthBytes));
  readonly #writer: FrameWriter<VolumeRequest>;
  readonly #slots = new CallSlots();
  readonly #ticker: NodeJS.Timeout;
  #broken: RawstorError | undefined;
  #stop: VolumeTarget["stop"];

  private constructor(socket: Socket, where: string, timeouts: ConnectionTimeouts) {
    this.#socket = socket;
    this.#where = where;
    this.#timeouts = timeouts;
    this.#writer = new FrameWriter(socket, volumeRequestFormat);
    onLentBytes(socket, this.#decoder, (chunk) => {
      const { frames, reject } = this.#decoder.push(chunk);
      for (const response of frames) this.#take(response);
      if (reject !== undefined) this.#break("RAWSTOR_PROTOCOL", reject);
    });
    socket.on("error", () => undefined); // The "close" that follows fails all calls.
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

  /** The target's announcement that it is stopping; see {@link VolumeTarget.stop}. */
  get stop(): VolumeTarget["stop"] {
    return this.#stop;
  }

  /** Sends a call and waits for the answer. Rejects with RawstorError, also for a refusal. */
  call(call: VolumeCall): Promise<VolumeResponse> {
    return new Promise((resolve, reject) => {
      const { command, payload = NO_DATA } = call;
      const cid = this.#occupy(command, {
        complete: (error, _payload, response) => {
          if (response !== undefined) resolve(response);
          else if (error !== undefined) reject(error);
        },
      });
      if (cid === undefined) return;
      const { sync = false, object = 0, epoch = 0, offset = 0, lengthBytes = 0, token = 0 } = call;
      const hash = xxh3Direct(payload);
      this.#writer.write({
        command,
        cid,
        sync,
        object,
        epoch,
        offset,
        lengthBytes,
        token,
        hash,
        payload,
      });
    });
  }

  /** The callback form of {@link call}, for I/O on the object with the handle `object`. */
  submit(request: BlockRequest, object: number, epoch: number): void {
    const { kind: command, offset, data: payload, isSync: sync } = request;
    const cid = this.#occupy(command, request);
    if (cid === undefined) return;
    const lengthBytes = command === "write" ? 0 : request.lengthBytes;
    const hash = xxh3Direct(payload);
    this.#writer.write({
      command,
      cid,
      sync,
      object,
      epoch,
      offset,
      lengthBytes,
      token: 0,
      hash,
      payload,
    });
  }

  /** Ends the connection; calls still running fail. */
  close(): void {
    this.#break("RAWSTOR_CLOSED", "the connection is closed");
  }

  /** Returns the id of a new call. On a broken connection it fails the call instead. */
  #occupy(command: VolumeCall["command"], receiver: Receiver): number | undefined {
    if (this.#broken === undefined) {
      return this.#slots.occupy(command, performance.now() + this.#timeouts.requestMs, receiver);
    }
    receiver.complete(this.#broken, NO_DATA);
    return undefined;
  }

  #take(response: VolumeResponse): void {
    if (response.command === "stopping") {
      this.#stop = decodeBody(response.payload)["isFlushed"] === true ? "flushed" : "announced";
      this.#break("RAWSTOR_UNREACHABLE", "the target is stopping");
      return;
    }
    if (this.#slots.commandOf(response.cid) !== response.command) {
      this.#break("RAWSTOR_PROTOCOL", "unexpected response");
      return;
    }
    if (xxh3Direct(response.payload) !== response.hash) {
      this.#break("RAWSTOR_PROTOCOL", "an answer does not match its hash");
      return;
    }
    const receiver = this.#slots.vacate(response.cid);
    if (response.result >= 0) receiver.complete(undefined, response.payload, response);
    else receiver.complete(this.#refusalOf(response), NO_DATA);
  }

  #refusalOf({ command, result, payload }: VolumeResponse): RawstorError {
    const { message, epoch } = decodeBody(payload);
    const error = errorOfResult(`${command} at ${this.#where}`, result);
    const text = typeof message === "string" ? `${error.message}: ${message}` : error.message;
    return new RawstorError(error.code, text, typeof epoch === "number" ? { epoch } : {});
  }

  #expire(nowMs: number): void {
    const command = this.#slots.overdueAt(nowMs);
    if (command === undefined) return;
    this.#break("RAWSTOR_TIMEOUT", `${command} was not answered in time`);
  }

  #break(code: RawstorErrorCode, why: string): void {
    if (this.#broken !== undefined) return;
    this.#broken = new RawstorError("RAWSTOR_UNREACHABLE", `${this.#where}: ${why}`);
    clearInterval(this.#ticker);
    const socket = this.#socket;
    // Reset instead of FIN, or the kernel would keep sending writes that are retried later.
    const reset = (): void => void socket.resetAndDestroy();
    // A stopping target takes no more writes, and its second notice is still to come.
    if (this.#stop === undefined) reset();
    else socket.unref().setTimeout(STOP_LINGER_MS, () => socket.destroy());
    const error = new RawstorError(code, `${this.#where}: ${why}`);
    for (const receiver of this.#slots.vacateAll()) receiver.complete(error, NO_DATA);
  }
}

/** Parses the JSON of an answer, assuming that the target has our version. */
export function answerOf<T>(response: { readonly payload: Uint8Array }): T {
  return decodeBody(response.payload) as T;
}

/** The result of `ask`, or undefined if the target answers "not found". */
export async function unlessMissing<T>(ask: () => Promise<T>): Promise<T | undefined> {
  try {
    return await ask();
  } catch (cause: unknown) {
    if (isNotFound(cause)) return undefined;
    throw cause;
  }
}

/** Whether the error is the target's "not found". */
export function isNotFound(cause: unknown): boolean {
  return cause instanceof RawstorError && cause.code === "RAWSTOR_NOT_FOUND";
}
