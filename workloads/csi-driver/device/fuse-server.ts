// Serves a block device as the one file of a FUSE file system. Requests are handed to the device as
// they come and answered as it answers; how many there are at a time is bounded by buffers, and
// each has a time limit. A write of unknown fate ends the device: one that is late could otherwise
// land on top of a newer one.
import { writevSync } from "node:fs";

import type { Logger } from "#api/base/index.ts";
import { errorMessage } from "#api/base/index.ts";
import type { FuseRequest, KernelFeatures } from "#workloads/core/fuse/index.ts";
import {
  decodeRequest,
  encodeHead,
  encodeResend,
  encodeWritten,
  featuresOf,
  fuseErrno,
  replyAtOnce,
  REQUEST_BYTES_MAX,
} from "#workloads/core/fuse/index.ts";
import type { Readiness } from "#workloads/platform/kernel/index.ts";
import { readFuse } from "#workloads/platform/kernel/index.ts";
import type { BlockDevice } from "#workloads/rawstor/index.ts";
import { RawstorError } from "#workloads/rawstor/index.ts";

/** Requests that the device works on at a time; the kernel keeps the rest. */
const RUNNING_MAX = 64;
/** Large buffers that are kept for later requests. */
const SPARE_MAX = 4;
/** Payloads up to this size are copied, so that a small write does not hold a large buffer. */
const COPIED_BYTES_MAX = 64 * 1024;

/** What a server needs. */
export interface FuseServerOptions {
  /** From openFuse; stays the caller's. */
  readonly fuse: number;
  readonly device: BlockDevice;
  readonly readiness: Readiness;
  readonly log: Logger;
  /** Longest time for one request, then it fails with EIO. */
  readonly requestMs: number;
}

/**
 * Asks the kernel to send every request again that another process has taken and not answered.
 * False if it cannot, before Linux 6.9: such requests are never answered then.
 */
export function resendRequests(fuse: number): boolean {
  try {
    writevSync(fuse, [encodeResend()]);
    return true;
  } catch (cause: unknown) {
    if ((cause as NodeJS.ErrnoException).code === "EINVAL") return false;
    throw cause;
  }
}

/** Serves until the file system ends or it is stopped. */
export class FuseServer {
  readonly #options: FuseServerOptions;
  readonly #spare: Buffer[] = [];
  readonly #waiting: (() => void)[] = [];
  #running = 0;
  #failure: string | undefined;
  #stopped = false;
  #features: KernelFeatures | undefined;
  readonly #onEnd: Promise<void>;
  #end: () => void = () => undefined;

  constructor(options: FuseServerOptions) {
    this.#options = options;
    this.#onEnd = new Promise((resolve) => (this.#end = resolve));
    options.readiness.watch(options.fuse, () => this.#pump());
    this.#pump();
  }

  /** What the kernel can do; known once the file has been opened here. */
  get features(): KernelFeatures | undefined {
    return this.#features;
  }

  /** Why every write fails since; undefined while all is well. */
  get failure(): string | undefined {
    return this.#failure;
  }

  /** Resolves when the kernel has ended the file system. */
  get ended(): Promise<void> {
    return this.#onEnd;
  }

  /** Takes no more requests and waits for those that are running; the kernel keeps the others. */
  async stop(): Promise<void> {
    if (!this.#stopped) this.#options.readiness.unwatch(this.#options.fuse);
    this.#stopped = true;
    if (this.#running > 0) await new Promise<void>((resolve) => this.#waiting.push(resolve));
  }

  /** Reads all that there is, as far as the limits allow. */
  #pump(): void {
    while (!this.#stopped && this.#running < RUNNING_MAX) {
      const buffer = this.#spare.pop() ?? Buffer.allocUnsafeSlow(REQUEST_BYTES_MAX);
      const length = readFuse(this.#options.fuse, buffer);
      if (length === undefined) {
        this.#finish();
        return;
      }
      const request = length === 0 ? undefined : decodeRequest(buffer.subarray(0, length));
      if (request === undefined || !this.#begin(request, buffer)) this.#spare.push(buffer);
      if (length === 0) return;
    }
  }

  #finish(): void {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#options.readiness.unwatch(this.#options.fuse);
    this.#end();
  }

  /** True if `buffer` is in use until the request is answered. */
  #begin(request: FuseRequest, buffer: Buffer): boolean {
    if (request.kind === "init") this.#features = featuresOf(request);
    const { unique } = request;
    const reply = replyAtOnce(request, this.#options.device);
    if (reply !== undefined) {
      this.#reply(reply);
      return false;
    }
    if (this.#failure !== undefined && request.kind !== "read" && request.kind !== "silent") {
      this.#reply(encodeHead(unique, fuseErrno.EIO, 0));
      return false;
    }
    const isLarge = request.kind === "write" && request.data.byteLength > COPIED_BYTES_MAX;
    const call = this.#perform(request, isLarge);
    if (call === undefined) return false;
    this.#running += 1;
    this.#answer(unique, request, call)
      .catch((cause: unknown) =>
        this.#options.log.error("lost a reply", { error: errorMessage(cause) }),
      )
      .finally(() => this.#done(isLarge ? buffer : undefined));
    return isLarge;
  }

  #done(buffer: Buffer | undefined): void {
    // After a failure a write may still be reading from it.
    const isFree = this.#failure === undefined && this.#spare.length < SPARE_MAX;
    if (buffer !== undefined && isFree) this.#spare.push(buffer);
    this.#running -= 1;
    if (this.#running === 0) for (const resolve of this.#waiting.splice(0)) resolve();
    // At the limit the kernel's requests were left where they are, and it does not tell again.
    if (this.#running === RUNNING_MAX - 1) this.#pump();
  }

  #perform(request: FuseRequest, isLarge: boolean): Promise<Uint8Array | undefined> | undefined {
    const { device } = this.#options;
    switch (request.kind) {
      case "read":
        return this.#read(request.offset, request.lengthBytes);
      case "write": {
        const data = isLarge ? request.data : new Uint8Array(request.data);
        return device.write(request.offset, data).then(() => undefined);
      }
      case "zero":
        return device.discard(request.offset, request.lengthBytes).then(() => undefined);
      case "sync":
        return device.flush().then(() => undefined);
      default:
        return undefined;
    }
  }

  /** Past the end there is nothing, as in any file. */
  #read(offset: number, lengthBytes: number): Promise<Uint8Array> {
    const { device } = this.#options;
    const length = Math.max(0, Math.min(lengthBytes, device.sizeBytes - offset));
    return length === 0 ? Promise.resolve(new Uint8Array(0)) : device.read(offset, length);
  }

  async #answer(
    unique: bigint,
    request: FuseRequest,
    call: Promise<Uint8Array | undefined>,
  ): Promise<void> {
    try {
      const data = await this.#limited(request, call);
      if (this.#failure !== undefined && request.kind !== "read") throw new Error(this.#failure);
      if (request.kind === "write") this.#reply(encodeWritten(unique, request.data.byteLength));
      else if (data === undefined) this.#reply(encodeHead(unique, 0, 0));
      else this.#reply(encodeHead(unique, 0, data.byteLength), data);
    } catch (cause: unknown) {
      this.#options.log.error(`${request.kind} failed`, { error: errorMessage(cause) });
      this.#reply(encodeHead(unique, errnoOf(cause), 0));
    }
  }

  async #limited<T>(request: FuseRequest, call: Promise<T>): Promise<T> {
    const { requestMs } = this.#options;
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<never>((_, reject) => {
      timer = setTimeout(() => {
        const message = `${request.kind} took longer than ${String(requestMs)} ms`;
        if (request.kind !== "read") this.#failure ??= message;
        reject(new Error(message));
      }, requestMs);
    });
    try {
      return await Promise.race([call, late]);
    } finally {
      clearTimeout(timer);
    }
  }

  #reply(...parts: readonly Uint8Array[]): void {
    try {
      writevSync(this.#options.fuse, parts);
    } catch (cause: unknown) {
      // ENOENT: the request was taken back; ENODEV: the file system has ended.
      const code = (cause as NodeJS.ErrnoException).code ?? "";
      if (code !== "ENOENT" && code !== "ENODEV") throw cause;
    }
  }
}

function errnoOf(cause: unknown): number {
  const isFull = cause instanceof RawstorError && cause.code === "RAWSTOR_NO_SPACE";
  return isFull ? fuseErrno.ENOSPC : fuseErrno.EIO;
}
