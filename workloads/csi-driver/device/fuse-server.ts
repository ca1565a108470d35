// Serves a block device as the one file of a FUSE file system. Requests are passed to the device as
// they arrive and answered as they complete, by default without a time limit. A failed write ends
// the device: its outcome is unknown, and it could still overwrite a newer write.
import { writevSync } from "node:fs";

import { errorMessage, type Logger } from "#api/base/index.ts";
import type { FuseRequest, KernelFeatures } from "#workloads/core/rawstor/fuse/index.ts";
import {
  decodeRequestIn,
  encodeResend,
  encodeSizeNotice,
  featuresOf,
  fuseErrno,
  replyAtOnce,
} from "#workloads/core/rawstor/fuse/index.ts";
import { readFuse, type Readiness } from "#workloads/platform/kernel/index.ts";
import { beginBatch, endBatch } from "#workloads/platform/sockets/index.ts";
import { NO_DATA, RawstorError, submitTo, type BlockDevice } from "#workloads/rawstor/index.ts";

import { replyData, replyEncoded, replyError, replyWritten } from "./fuse-replies.ts";
import { RequestMemory } from "./request-memory.ts";
import { OPERATION_NAMES, RequestSlots, type OnResult, type Slot } from "./request-slots.ts";

/** The maximum number of concurrent requests to the device. The kernel queues the rest. */
const RUNNING_MAX = 64;
const memoryOfProcess = new RequestMemory();

/** The dependencies of a FUSE server. */
export interface FuseServerOptions {
  /** The descriptor from openFuse, which the caller still owns. */
  readonly fuse: number;
  readonly device: BlockDevice;
  readonly readiness: Readiness;
  readonly log: Logger;
  /** The time after which a request fails with EIO. If absent, requests wait indefinitely. */
  readonly requestMs?: number | undefined;
  /** Called once, when the device fails. */
  readonly onFailure?: ((reason: string) => void) | undefined;
  /** The memory for requests. By default it is shared by all servers of this process. */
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

/** Serves FUSE requests until the file system ends or the server is stopped. */
export class FuseServer {
  readonly #options: FuseServerOptions;
  readonly #memory: RequestMemory;
  readonly #slots: RequestSlots;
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
    this.#slots = new RequestSlots(options.requestMs, this.#onResult);
    this.#onEnd = new Promise((resolve) => (this.#end = resolve));
    options.readiness.watch(options.fuse, () => this.#pump());
    this.#pump();
  }

  /** The kernel's FUSE features, which are known once the file has been opened here. */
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
    this.#slots.close();
  }

  /** The requests that one call of this method reads are sent to each target in one system call. */
  #pump(): void {
    beginBatch();
    try {
      this.#readRequests();
    } finally {
      endBatch();
    }
  }

  /**
   * Reads all pending requests, as far as the limits allow. An idle device gets only one request: a
   * second read would usually find none, and otherwise the event loop calls again at once.
   */
  #readRequests(): void {
    const { fuse, readiness } = this.#options;
    const wasIdle = this.#running === 0;
    while (!this.#stopped) {
      if (!this.#hasRoom()) {
        readiness.pause(fuse);
        return;
      }
      if (wasIdle && this.#running > 0) return;
      const buffer = this.#memory.readBuffer;
      const length = readFuse(fuse, buffer.bytes);
      if (length === undefined) this.#finish();
      if (length === undefined || length === 0) return;
      const request = decodeRequestIn(buffer, length);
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
    const { fuse, device } = this.#options;
    switch (request.kind) {
      case "read": {
        // As in any file, a read returns no bytes past the end.
        const lengthBytes = Math.min(request.lengthBytes, device.sizeBytes - request.offset);
        if (lengthBytes <= 0) return replyData(fuse, request.unique, NO_DATA);
        return this.#submit(request.unique, "read", request.offset, lengthBytes, NO_DATA);
      }
      case "write": {
        const { unique, offset, data } = request;
        return this.#submit(unique, "write", offset, data.byteLength, this.#memory.keep(data));
      }
      case "zero":
        return this.#submit(
          request.unique,
          "discard",
          request.offset,
          request.lengthBytes,
          NO_DATA,
        );
      case "sync":
        return this.#submit(request.unique, "flush", 0, 0, NO_DATA);
      default: {
        if (request.kind === "init") this.#features = featuresOf(request);
        const reply = replyAtOnce(request, device);
        if (reply !== undefined) replyEncoded(fuse, reply);
      }
    }
  }

  #submit(
    unique: bigint,
    kind: Slot["kind"],
    offset: number,
    lengthBytes: number,
    data: Uint8Array,
  ): void {
    if (this.#failure !== undefined && kind !== "read") {
      replyError(this.#options.fuse, unique, fuseErrno.EIO);
      return;
    }
    const slot = this.#slots.take();
    slot.unique = unique;
    slot.kind = kind;
    slot.offset = offset;
    slot.lengthBytes = lengthBytes;
    slot.data = data;
    const bytes = payloadBytes(slot);
    this.#running += 1;
    this.#runningBytes += bytes;
    this.#memory.hold(bytes);
    submitTo(this.#options.device, slot);
  }

  readonly #onResult: OnResult = (slot, error, data) => {
    try {
      this.#answer(slot, error, data);
    } catch (cause: unknown) {
      this.#options.log.error("lost a reply", { error: errorMessage(cause) });
    }
    const bytes = payloadBytes(slot);
    this.#running -= 1;
    this.#runningBytes -= bytes;
    this.#memory.release(bytes);
    if (!this.#stopped && this.#hasRoom()) this.#options.readiness.resume(this.#options.fuse);
    if (this.#stopped && this.#running === 0)
      for (const resolve of this.#waiting.splice(0)) resolve();
  };

  #answer(slot: Slot, error: Error | undefined, data: Uint8Array): void {
    const { fuse } = this.#options;
    const { kind, unique } = slot;
    if (error !== undefined) return this.#refuse(slot, error);
    if (this.#failure !== undefined && kind !== "read")
      return this.#refuse(slot, new Error(this.#failure));
    try {
      if (kind === "write") replyWritten(fuse, unique, slot.lengthBytes);
      else replyData(fuse, unique, data);
    } catch (cause: unknown) {
      return this.#refuse(slot, cause);
    }
    this.#memory.reuse(kind === "write" ? slot.data : data);
  }

  #refuse(slot: Slot, cause: unknown): void {
    const what = `${OPERATION_NAMES[slot.kind]} failed`;
    this.#options.log.error(what, { error: errorMessage(cause) });
    if (isFatal(slot, cause)) this.#fail(`${what}: ${errorMessage(cause)}`);
    replyError(this.#options.fuse, slot.unique, errnoOf(cause));
  }
}

function payloadBytes({ kind, lengthBytes }: Slot): number {
  return kind === "discard" ? 0 : lengthBytes;
}

/**
 * A full disk can get free space again, and one unreadable block does not mean that others are
 * unreadable.
 */
function isFatal(request: Slot, cause: unknown): boolean {
  const code = cause instanceof RawstorError ? cause.code : undefined;
  if (request.kind === "read") return code === "RAWSTOR_FENCED" || code === "RAWSTOR_CLOSED";
  return code !== "RAWSTOR_NO_SPACE";
}

function errnoOf(cause: unknown): number {
  const isFull = cause instanceof RawstorError && cause.code === "RAWSTOR_NO_SPACE";
  return isFull ? fuseErrno.ENOSPC : fuseErrno.EIO;
}
