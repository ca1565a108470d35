// Receives large payloads without a copy. Node reads 64 KiB at a time, each into new memory; here
// the rest of a payload that has begun is read from the descriptor straight to its place.
import { readSync } from "node:fs";
import type { Socket } from "node:net";

import { descriptorOf, readInto } from "./descriptor.ts";
import { beginBatch, endBatch } from "./frame-writer.ts";

/** Knows the memory that the receiver wants filled next. */
interface Decoder {
  readonly rest: Uint8Array | undefined;
}

/** All sockets of {@link onLentBytes} read into this memory, one after another. */
const lentBytes = new Uint8Array(64 << 10);
/**
 * A smaller rest is left to Node, which reads it together with the following frames in one read.
 */
const DIRECT_BYTES_MIN = 64 << 10;

/**
 * Calls `receive` with the bytes of a plain TCP socket, in order. A chunk is either new memory or a
 * view of the start of `decoder.rest`, the memory that the receiver wants filled next.
 */
export function onBytes(
  socket: Socket,
  decoder: Decoder,
  receive: (chunk: Uint8Array) => void,
): void {
  socket.on("data", (chunk: Buffer) => deliver(socket, decoder, receive, chunk));
}

/**
 * Like {@link onBytes}, without an allocation for each read: a chunk is valid only until `receive`
 * returns. The socket must not have been paused before.
 */
export function onLentBytes(
  socket: Socket,
  decoder: Decoder,
  receive: (chunk: Uint8Array) => void,
): void {
  onBytes(socket, decoder, receive);
  // Bytes that the stream holds come before those of the descriptor.
  if (socket.readableLength > 0) return;
  readInto(socket, lentBytes, (count) => {
    deliver(socket, decoder, receive, lentBytes.subarray(0, count));
  });
}

/** The frames that `receive` writes leave together. */
function deliver(
  socket: Socket,
  decoder: Decoder,
  receive: (chunk: Uint8Array) => void,
  chunk: Uint8Array,
): void {
  beginBatch();
  try {
    receive(chunk);
    const { rest } = decoder;
    if (rest === undefined || rest.byteLength < DIRECT_BYTES_MIN) return;
    const count = readNow(socket, rest);
    if (count > 0) receive(rest.subarray(0, count));
  } finally {
    endBatch();
  }
}

/** Bytes read without waiting. The end of the stream is left for Node to find. */
function readNow(socket: Socket, into: Uint8Array): number {
  // Bytes that the stream holds come before those of the descriptor.
  if (socket.destroyed || socket.isPaused() || socket.readableLength > 0) return 0;
  const fd = descriptorOf(socket);
  if (fd < 0) return 0;
  try {
    return readSync(fd, into, 0, into.byteLength, null);
  } catch (cause: unknown) {
    const error = cause as NodeJS.ErrnoException;
    if (error.code !== "EAGAIN") socket.destroy(error);
    return 0;
  }
}
