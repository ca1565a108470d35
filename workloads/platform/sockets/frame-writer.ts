// Sends frames with few system calls and no allocation. Heads are encoded, and small payloads are
// copied, into a staging buffer that goes to the descriptor in one write. Node's stream takes only
// large payloads and the bytes that the kernel has no room for.
import { writeSync } from "node:fs";
import type { Socket } from "node:net";

import { descriptorOf } from "./descriptor.ts";

/** How the fixed part of a frame is encoded. */
export interface HeadFormat<Frame> {
  readonly headBytes: number;
  /** Must set every byte of the head, because the memory is reused. */
  readonly writeHead: (frame: Frame, view: DataView, at: number) => void;
}

interface Staging {
  readonly bytes: Buffer;
  readonly view: DataView;
}

const STAGING_BYTES = 64 << 10;
/** A larger payload is sent from its own memory. */
const COPIED_BYTES_MAX = 32 << 10;
const SPARE_STAGINGS_MAX = 16;

/** A writer holds a staging buffer only until its flush, so an idle connection has none. */
const spareStagings: Staging[] = [];
/** The writers that have staged frames since the last `flushAll`. */
const unflushed: { flush(): void }[] = [];
/** The calls of `beginBatch` that have not been ended. */
let batchDepth = 0;

/**
 * Until {@link endBatch}, the frames of all writers are collected. Outside a batch, they are sent
 * after the present callback of the event loop, which costs a `process.nextTick`.
 */
export function beginBatch(): void {
  batchDepth += 1;
}

/** Ends a {@link beginBatch} of the same turn. The outermost call sends the frames. */
export function endBatch(): void {
  batchDepth -= 1;
  if (batchDepth === 0) flushAll();
}

function flushAll(): void {
  for (let writer = unflushed.pop(); writer !== undefined; writer = unflushed.pop()) writer.flush();
}

/** Corks the socket, so that all writes of this event loop turn leave in one system call. */
export function corkTurn(socket: Socket): void {
  if (socket.writableCorked > 0) return;
  socket.cork();
  process.nextTick(() => socket.uncork());
}

/** The only writer of a plain TCP socket. Frames leave in order, and are dropped after its end. */
export class FrameWriter<Frame extends { readonly payload: Uint8Array }> {
  readonly #socket: Socket;
  readonly #format: HeadFormat<Frame>;
  readonly #onSent: ((payload: Uint8Array) => void) | undefined;
  /** Taken by the first frame after a flush, and given up by the next flush. */
  #staging: Staging | undefined;
  #stagedBytes = 0;

  /** `onSent` gets each payload once it has been copied or sent, and its memory may be reused. */
  constructor(socket: Socket, format: HeadFormat<Frame>, onSent?: (payload: Uint8Array) => void) {
    this.#socket = socket;
    this.#format = format;
    this.#onSent = onSent;
  }

  /** Queues a frame. Its payload must not change until it has been sent. */
  write(frame: Frame): void {
    const { payload } = frame;
    const { headBytes, writeHead } = this.#format;
    const copiedBytes = payload.byteLength <= COPIED_BYTES_MAX ? payload.byteLength : 0;
    if (this.#stagedBytes + headBytes + copiedBytes > STAGING_BYTES) this.flush();
    const { bytes, view } = this.#staging ?? this.#stage();
    writeHead(frame, view, this.#stagedBytes);
    this.#stagedBytes += headBytes;
    if (copiedBytes > 0) {
      bytes.set(payload, this.#stagedBytes);
      this.#stagedBytes += copiedBytes;
      this.#onSent?.(payload);
    } else if (payload.byteLength > 0) {
      this.#writeLarge(payload);
    }
  }

  /** Hands the queued frames to the kernel or the stream. Call it before ending the socket. */
  flush(): void {
    const staging = this.#staging;
    if (staging === undefined) return;
    const lengthBytes = this.#stagedBytes;
    this.#staging = undefined;
    this.#stagedBytes = 0;
    const sentBytes = this.#socket.writable ? writeNow(this.#socket, staging, lengthBytes) : 0;
    if (sentBytes < lengthBytes && this.#socket.writable) {
      this.#socket.write(Buffer.from(staging.bytes.subarray(sentBytes, lengthBytes)));
    }
    if (spareStagings.length < SPARE_STAGINGS_MAX) spareStagings.push(staging);
  }

  #stage(): Staging {
    if (batchDepth === 0 && unflushed.length === 0) process.nextTick(flushAll);
    unflushed.push(this);
    this.#staging = spareStagings.pop() ?? newStaging();
    return this.#staging;
  }

  /** The cork lets the staged bytes and the payload leave in one system call. */
  #writeLarge(payload: Uint8Array): void {
    corkTurn(this.#socket);
    this.flush();
    if (!this.#socket.writable) return;
    this.#socket.write(payload, (error) => {
      if (error === undefined || error === null) this.#onSent?.(payload);
    });
  }
}

function newStaging(): Staging {
  const bytes = Buffer.allocUnsafeSlow(STAGING_BYTES);
  return { bytes, view: new DataView(bytes.buffer) };
}

/** Returns how many bytes the kernel has taken without waiting. */
function writeNow(socket: Socket, { bytes }: Staging, lengthBytes: number): number {
  // Bytes that the stream holds must leave first.
  if (socket.writableLength > 0 || socket.writableCorked > 0) return 0;
  const fd = descriptorOf(socket);
  if (fd < 0) return 0;
  try {
    return writeSync(fd, bytes, 0, lengthBytes);
  } catch (cause: unknown) {
    const error = cause as NodeJS.ErrnoException;
    if (error.code !== "EAGAIN") socket.destroy(error);
    return 0;
  }
}
