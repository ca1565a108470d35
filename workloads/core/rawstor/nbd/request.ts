// Requests and simple replies of NBD's transmission phase.
import type { NbdExportInfo } from "./protocol.ts";
import { messageOf, NBD_PAYLOAD_BYTES_MAX, nbdError, viewOf } from "./protocol.ts";

const REQUEST_MAGIC = 0x2560_9513;
const REPLY_MAGIC = 0x6744_6698;
const FUA = 1;
const NO_HOLE = 2;

/** The commands in the order of their wire numbers. */
const COMMANDS = ["read", "write", "disconnect", "flush", "trim", "unknown", "zero"] as const;

/** The head of a request. Only a write is followed by data. */
export interface NbdRequest {
  readonly command: (typeof COMMANDS)[number];
  readonly cookie: bigint;
  /** The byte offset. It is inexact above 2^53, which is beyond the end of every volume. */
  readonly offset: number;
  readonly lengthBytes: number;
  /** The change must be durable before the reply (FUA). */
  readonly isDurable: boolean;
  /** The zeros must be written, so that their space is allocated (NO_HOLE). */
  readonly keepsSpace: boolean;
  readonly hasUnknownFlags: boolean;
}

/**
 * Decodes a request header. Returns a message if it is invalid; the connection must then be closed,
 * because the start of the next request is unknown.
 */
export function decodeRequest(head: Uint8Array): NbdRequest | string {
  const view = viewOf(head);
  if (view.getUint32(0) !== REQUEST_MAGIC) return "a request has a wrong magic number";
  const flags = view.getUint16(4);
  const command = COMMANDS[view.getUint16(6)] ?? "unknown";
  const lengthBytes = view.getUint32(24);
  if (command === "write" && lengthBytes > NBD_PAYLOAD_BYTES_MAX) {
    return `a write has ${String(lengthBytes)} bytes, more than ${String(NBD_PAYLOAD_BYTES_MAX)}`;
  }
  return {
    command,
    cookie: view.getBigUint64(8),
    offset: Number(view.getBigUint64(16)),
    lengthBytes,
    isDurable: (flags & FUA) !== 0,
    keepsSpace: (flags & NO_HOLE) !== 0,
    hasUnknownFlags: (flags & ~(command === "zero" ? FUA | NO_HOLE : FUA)) !== 0,
  };
}

/** The error that the specification prescribes for this request; 0 if it may run. */
export function errorOfRequest(request: NbdRequest, info: NbdExportInfo): number {
  const { command, offset, lengthBytes } = request;
  if (command === "unknown" || request.hasUnknownFlags) return nbdError.EINVAL;
  if (command === "flush" || command === "disconnect") return 0;
  if (command !== "read" && info.isReadOnly) return nbdError.EPERM;
  if (command === "read" && lengthBytes > NBD_PAYLOAD_BYTES_MAX) return nbdError.EINVAL;
  if (offset + lengthBytes <= info.sizeBytes) return 0;
  return command === "write" || command === "zero" ? nbdError.ENOSPC : nbdError.EINVAL;
}

/** The head of a reply. Only a successful read is followed by data. */
export function encodeReplyHead({ cookie }: NbdRequest, error: number): Uint8Array {
  const [bytes, view] = messageOf(16);
  view.setUint32(0, REPLY_MAGIC);
  view.setUint32(4, error);
  view.setBigUint64(8, cookie);
  return bytes;
}
