// Serves the requests of one admitted NBD client. They run concurrently, and each is answered when
// it ends. A request counts against the limits until its reply has left, so a client that does not
// read its replies stops only itself.
import { errorMessage, type Logger } from "#api/base/index.ts";
import type { NbdExportInfo, NbdRequest } from "#workloads/core/rawstor/nbd/index.ts";
import {
  decodeRequest,
  encodeReplyHead,
  errorOfRequest,
  nbdBytes,
  nbdError,
} from "#workloads/core/rawstor/nbd/index.ts";
import { RawstorError, type RemoteDevice } from "#workloads/rawstor/index.ts";

import type { Applicant } from "./negotiation.ts";

const RUNNING_MAX = 64;
/**
 * No further request is read while the running ones hold more bytes than this. The last one may add
 * 32 MiB.
 */
const RUNNING_BYTES_MAX = 16 << 20;
const ZEROS = new Uint8Array(1 << 20);

/** The dependencies of a connection in the transmission phase. */
export interface TransmissionParts {
  readonly device: RemoteDevice;
  readonly info: NbdExportInfo;
  readonly log: Logger;
  /** Awaited once, before the first request that changes the volume. A failure ends the client. */
  readonly beforeFirstChange: () => Promise<void>;
}

/** One connection in its transmission phase. */
export class Transmission {
  readonly #client: Pick<Applicant, "socket" | "reader">;
  readonly #device: RemoteDevice;
  readonly #info: NbdExportInfo;
  readonly #log: Logger;
  /** Called before the first change, and then reset to undefined. */
  #beforeFirstChange: (() => Promise<void>) | undefined;
  #running = 0;
  #runningBytes = 0;
  /** Ends the wait of `run` for a request to finish. */
  #wake: () => void = () => undefined;

  constructor(client: Pick<Applicant, "socket" | "reader">, parts: TransmissionParts) {
    this.#client = client;
    this.#device = parts.device;
    this.#info = parts.info;
    this.#log = parts.log;
    this.#beforeFirstChange = parts.beforeFirstChange;
  }

  /**
   * Serves until the client disconnects cleanly. Throws ConnectionEnded, or another Error if the
   * client breaks the protocol. In every case, all of its requests have ended by then.
   */
  async run(): Promise<void> {
    const { reader, socket } = this.#client;
    try {
      for (;;) {
        while (this.#running >= RUNNING_MAX || this.#runningBytes >= RUNNING_BYTES_MAX) {
          await this.#oneEnded();
        }
        const request = decodeRequest(await reader.read(nbdBytes.requestHead));
        if (typeof request === "string") throw new Error(request);
        if (request.command === "disconnect") return;
        const data = await reader.read(request.command === "write" ? request.lengthBytes : 0);
        if (this.#beforeFirstChange !== undefined && this.#isChange(request)) {
          await this.#beforeFirstChange();
          this.#beforeFirstChange = undefined;
        }
        void this.#serve(request, data);
      }
    } catch (cause: unknown) {
      socket.destroy();
      throw cause;
    } finally {
      while (this.#running > 0) await this.#oneEnded();
    }
  }

  #isChange(request: NbdRequest): boolean {
    if (request.command === "read" || request.command === "flush") return false;
    return !this.#hasFailed() && errorOfRequest(request, this.#info) === 0;
  }

  #oneEnded(): Promise<void> {
    return new Promise((resolve) => (this.#wake = resolve));
  }

  async #serve(request: NbdRequest, data: Uint8Array): Promise<void> {
    const { socket } = this.#client;
    let error = this.#hasFailed() ? nbdError.EIO : errorOfRequest(request, this.#info);
    const bytes = error === 0 && request.command === "read" ? request.lengthBytes : data.byteLength;
    this.#running += 1;
    this.#runningBytes += bytes;
    let payload: Uint8Array | undefined;
    try {
      if (error === 0) payload = await this.#perform(request, data);
    } catch (cause: unknown) {
      const isFull = cause instanceof RawstorError && cause.code === "RAWSTOR_NO_SPACE";
      error = isFull ? nbdError.ENOSPC : nbdError.EIO;
      const fields = { offset: request.offset, error: errorMessage(cause) };
      this.#log.error(`${request.command} failed`, fields);
    }
    // The callback also runs, with an error, if the connection has ended.
    await new Promise((resolve) => {
      socket.cork();
      if (payload === undefined) socket.write(encodeReplyHead(request, error), resolve);
      else {
        socket.write(encodeReplyHead(request, error));
        socket.write(payload, resolve);
      }
      socket.uncork();
    });
    this.#running -= 1;
    this.#runningBytes -= bytes;
    this.#wake();
  }

  /** A volume that has lost writes would serve again, but the client's cache is wrong by then. */
  #hasFailed(): boolean {
    return this.#device.health.kind === "failed";
  }

  async #perform(request: NbdRequest, data: Uint8Array): Promise<Uint8Array | undefined> {
    const { command, offset, lengthBytes, isDurable } = request;
    const device = this.#device;
    if (command === "flush") await device.flush();
    else if (lengthBytes === 0) return undefined;
    else if (command === "read") return await device.read(offset, lengthBytes);
    else if (command === "write") await device.write(offset, data, { sync: isDurable });
    else {
      // A discarded range reads as zeros.
      if (request.keepsSpace) await this.#writeZeros(offset, offset + lengthBytes);
      else await device.discard(offset, lengthBytes);
      if (isDurable) await device.flush();
    }
    return undefined;
  }

  async #writeZeros(from: number, to: number): Promise<void> {
    for (let at = from; at < to; at += ZEROS.byteLength) {
      await this.#device.write(at, ZEROS.subarray(0, to - at));
    }
  }
}
