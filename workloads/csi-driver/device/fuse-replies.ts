// Sends replies to the kernel. They are encoded in one buffer, which the kernel has copied when the
// write returns.
import { writeSync, writevSync } from "node:fs";

import {
  REPLY_HEAD_BYTES,
  writeHead,
  writeWritten,
  WRITTEN_BYTES,
} from "#workloads/core/rawstor/fuse/index.ts";

/** Up to this size, copying the data behind the reply header costs less than a vectored write. */
const COPIED_BYTES_MAX = 16 << 10;
const bytes = new Uint8Array(REPLY_HEAD_BYTES + COPIED_BYTES_MAX);
const view = new DataView(bytes.buffer);

/** Sends a reply that is already encoded. */
export function replyEncoded(fuse: number, reply: Uint8Array): void {
  send(fuse, reply, reply.byteLength);
}

/** Replies to a request with an error. */
export function replyError(fuse: number, unique: bigint, errno: number): void {
  writeHead(view, unique, errno, 0);
  send(fuse, bytes, REPLY_HEAD_BYTES);
}

/** Answers a WRITE. */
export function replyWritten(fuse: number, unique: bigint, lengthBytes: number): void {
  writeWritten(view, unique, lengthBytes);
  send(fuse, bytes, WRITTEN_BYTES);
}

/** Answers with success and `data`, which may be empty. */
export function replyData(fuse: number, unique: bigint, data: Uint8Array): void {
  writeHead(view, unique, 0, data.byteLength);
  if (data.byteLength > COPIED_BYTES_MAX) {
    send(fuse, bytes, REPLY_HEAD_BYTES, data);
    return;
  }
  bytes.set(data, REPLY_HEAD_BYTES);
  send(fuse, bytes, REPLY_HEAD_BYTES + data.byteLength);
}

function send(fuse: number, first: Uint8Array, firstBytes: number, rest?: Uint8Array): void {
  try {
    if (rest === undefined) writeSync(fuse, first, 0, firstBytes);
    else writevSync(fuse, [first.subarray(0, firstBytes), rest]);
  } catch (cause: unknown) {
    // ENOENT means that the kernel has withdrawn the request, ENODEV that the file system has
    // ended.
    const code = (cause as NodeJS.ErrnoException).code ?? "";
    if (code !== "ENOENT" && code !== "ENODEV") throw cause;
  }
}
