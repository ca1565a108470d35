// Serves a block device as the one file of a FUSE file system. Requests are handed to the device as
// they come and answered as it answers, by default without a time limit. A failed write ends the
// device: its fate is unknown, and it could still land on top of a newer one.
import { writevSync } from "node:fs";

import type { Logger } from "#api/base/index.ts";
import { errorMessage } from "#api/base/index.ts";
import type { FuseRequest, KernelFeatures } from "#workloads/core/rawstor/fuse/index.ts";
import {
  decodeRequest,
  encodeHead,
  encodeResend,
  encodeSizeNotice,
  encodeWritten,
  featuresOf,
  fuseErrno,
  replyAtOnce,
} from "#workloads/core/rawstor/fuse/index.ts";
import type { Readiness } from "#workloads/platform/kernel/index.ts";
import { readFuse } from "#workloads/platform/kernel/index.ts";
import type { BlockDevice } from "#workloads/rawstor/index.ts";
import { RawstorError } from "#workloads/rawstor/index.ts";

import { RequestMemory } from "./request-memory.ts";

/** Requests that the device works on at a time; the kernel keeps the rest. */
const RUNNING_MAX = 64;
const memoryOfProcess = new RequestMemory();

/** What a server needs. */
export interface FuseServerOptions {
  /** From openFuse; stays the caller's. */
  readonly fuse: number;
  readonly device: BlockDevice;
  readonly readiness: Readiness;
  readonly log: Logger;
  /** Longest time for one request, then it fails with EIO. Absent: requests wait. */
  readonly requestMs?: number | undefined;
  /** Called once, when the device fails. */
  readonly onFailure?: ((reason: string) => void) | undefined;
  /** Shared with other servers; by default with all of this process. */
  readonly memory?: RequestMemory | undefined;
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
  readonly #memory: RequestMemory;
  readonly #waiting: (() => void)[] = [];
  #running = 0;
  #runningBytes = 0;
  #failure: string | undefined;
  #stopped = false;
  #features: KernelFeatures | undefined;
  readonly #onEnd: Promise<void>;
  #end: () => void = () => undefined;

  constructor(options: FuseServerOptions) {
    this.#options = options;
    this.#memory = options.memory ?? memoryOfProcess;
    this.#onEnd = new Promise((resolve) => (this.#end = resolve));
    options.readiness.watch(options.fuse, () => this.#pump());
    this.#pump();
  }

  /** What the kernel can do; known once the file has been opened here. */
  get features(): KernelFeatures | undefined {
    return this.#features;
  }

  /** Why the device has failed, which is final; undefined while it works. */
  get failure(): string | undefined {
    return this.#failure;
  }

  /** Resolves when the kernel has ended the file system. */
  get ended(): Promise<void> {
    return this.#onEnd;
  }

  /** Tells the kernel the size that the device has now. */
  announceSize(): void {
    writevSync(this.#options.fuse, [encodeSizeNotice(this.#options.device)]);
  }

  /** Takes no more requests and waits for those that are running; the kernel keeps the others. */
  async stop(): Promise<void> {
    if (!this.#stopped) this.#options.readiness.unwatch(this.#options.fuse);
    this.#stopped = true;
    if (this.#running > 0) await new Promise<void>((resolve) => this.#waiting.push(resolve));
  }

  /** Reads all that there is, as far as the limits allow. */
  #pump(): void {
    const { fuse, readiness } = this.#options;
    while (!this.#stopped) {
      if (!this.#hasRoom()) {
        readiness.pause(fuse);
        return;
      }
      const buffer = this.#memory.readBuffer;
      const length = readFuse(fuse, buffer);
      if (length === undefined) this.#finish();
      if (length === undefined || length === 0) return;
      const request = decodeRequest(buffer.subarray(0, length));
      if (request !== undefined) this.#begin(request);
    }
  }

  #hasRoom(): boolean {
    return this.#running < RUNNING_MAX && this.#memory.hasRoom(this.#runningBytes);
  }

  #fail(reason: string): void {
    if (this.#failure !== undefined) return;
    this.#failure = reason;
    this.#options.log.error("the device has failed", { reason });
    this.#options.onFailure?.(reason);
  }

  #finish(): void {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#options.readiness.unwatch(this.#options.fuse);
    this.#end();
  }

  #begin(request: FuseRequest): void {
    if (request.kind === "init") this.#features = featuresOf(request);
    const { unique } = request;
    const reply = replyAtOnce(request, this.#options.device);
    if (reply !== undefined) {
      this.#reply(reply);
      return;
    }
    if (this.#failure !== undefined && request.kind !== "read" && request.kind !== "silent") {
      this.#reply(encodeHead(unique, fuseErrno.EIO, 0));
      return;
    }
    const call = this.#perform(request);
    if (call === undefined) return;
    const bytes = payloadBytes(request);
    this.#running += 1;
    this.#runningBytes += bytes;
    this.#memory.hold(bytes);
    this.#answer(unique, request, call)
      .catch((cause: unknown) =>
        this.#options.log.error("lost a reply", { error: errorMessage(cause) }),
      )
      .finally(() => this.#done(bytes));
  }

  #done(bytes: number): void {
    this.#running -= 1;
    this.#runningBytes -= bytes;
    this.#memory.release(bytes);
    if (this.#running === 0) for (const resolve of this.#waiting.splice(0)) resolve();
    if (!this.#stopped && this.#hasRoom()) this.#options.readiness.resume(this.#options.fuse);
  }

  /** Resolves to the payload of a read or a write. */
  #perform(request: FuseRequest): Promise<Uint8Array | undefined> | undefined {
    const { device } = this.#options;
    switch (request.kind) {
      case "read":
        return this.#read(request.offset, request.lengthBytes);
      case "write": {
        const data = this.#memory.keep(request.data);
        return device.write(request.offset, data).then(() => data);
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
      if (data !== undefined) this.#memory.reuse(data);
    } catch (cause: unknown) {
      this.#options.log.error(`${request.kind} failed`, { error: errorMessage(cause) });
      if (isFatal(request, cause)) this.#fail(`${request.kind} failed: ${errorMessage(cause)}`);
      this.#reply(encodeHead(unique, errnoOf(cause), 0));
    }
  }

  async #limited<T>(request: FuseRequest, call: Promise<T>): Promise<T> {
    const { requestMs } = this.#options;
    if (requestMs === undefined) return await call;
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<never>((_, reject) => {
      const message = `${request.kind} took longer than ${String(requestMs)} ms`;
      timer = setTimeout(() => reject(new Error(message)), requestMs);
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

function payloadBytes(request: FuseRequest): number {
  if (request.kind === "write") return request.data.byteLength;
  return request.kind === "read" ? request.lengthBytes : 0;
}

/** A full disk can get room again, and one unreadable block says nothing about the others. */
function isFatal(request: FuseRequest, cause: unknown): boolean {
  const code = cause instanceof RawstorError ? cause.code : undefined;
  if (request.kind === "read") return code === "RAWSTOR_FENCED" || code === "RAWSTOR_CLOSED";
  return code !== "RAWSTOR_NO_SPACE";
}

function errnoOf(cause: unknown): number {
  const isFull = cause instanceof RawstorError && cause.code === "RAWSTOR_NO_SPACE";
  return isFull ? fuseErrno.ENOSPC : fuseErrno.EIO;
}
