// Encodes replies, and answers the requests that need no device: the file's attributes and the
// negotiation of features.
import { fuseErrno, REPLY_HEAD_BYTES, TRANSFER_BYTES_MAX, type FuseRequest } from "./protocol.ts";

const PROTOCOL_MAJOR = 7;
/** The newest minor protocol version whose layouts match this code. */
const PROTOCOL_MINOR = 41;
/** The oldest supported minor version, that of Linux 5.4. */
const PROTOCOL_MINOR_MIN = 31;

const ASYNC_READ = 1n << 0n;
const BIG_WRITES = 1n << 5n;
const ASYNC_DIO = 1n << 15n;
const MAX_PAGES = 1n << 22n;
const INIT_EXT = 1n << 30n;
const HAS_RESEND = 1n << 39n;
const WANTED = ASYNC_READ | BIG_WRITES | ASYNC_DIO | MAX_PAGES | INIT_EXT | HAS_RESEND;

/** Linux 5.16: closing the file does not wait for the server, which may be the closing process. */
const NO_FLUSH = 1 << 5;

/** The most background requests that the kernel has outstanding. It holds further ones back. */
const BACKGROUND_MAX = 64;
const REGULAR_FILE = 0o100600;
const BLOCK_BYTES = 4096;

/** The single regular file that is served. */
export interface ServedFile {
  readonly sizeBytes: number;
}

/** The kernel's features, from its INIT request. */
export interface KernelFeatures {
  /**
   * True on Linux 6.9 and newer, which can resend unanswered requests when a new server takes over.
   */
  readonly canResend: boolean;
}

/** Extracts the kernel's features from the flags of INIT. */
export function featuresOf(init: { readonly flags: bigint }): KernelFeatures {
  return { canResend: (init.flags & HAS_RESEND) !== 0n };
}

/** The head of a reply with `payloadBytes` after it. `errno` 0 is success. */
export function encodeHead(unique: bigint, errno: number, payloadBytes: number): Uint8Array {
  const { bytes, view } = blank(REPLY_HEAD_BYTES);
  writeHead(view, unique, errno, payloadBytes);
  return bytes;
}

/** The reply to a WRITE that took `lengthBytes`. */
export function encodeWritten(unique: bigint, lengthBytes: number): Uint8Array {
  const { bytes, view } = blank(WRITTEN_BYTES);
  writeWritten(view, unique, lengthBytes);
  return bytes;
}

/** The length of the reply to a WRITE. */
export const WRITTEN_BYTES = REPLY_HEAD_BYTES + 8;

/** {@link encodeWritten} in place, at the start of `view`. */
export function writeWritten(view: DataView, unique: bigint, lengthBytes: number): void {
  writeHead(view, unique, 0, 8);
  view.setUint32(REPLY_HEAD_BYTES, lengthBytes, true);
  view.setUint32(REPLY_HEAD_BYTES + 4, 0, true);
}

/** Asks the kernel to send every request again that was read and not answered. */
export function encodeResend(): Uint8Array {
  const { bytes, view } = blank(REPLY_HEAD_BYTES);
  writeHead(view, 0n, 0, 0);
  view.setInt32(4, NOTIFY_RESEND, true);
  return bytes;
}
const NOTIFY_RESEND = 7;

/**
 * Raises the size that the kernel has cached for the file, by storing its last byte in the page
 * cache. That byte is never read or written back: a page that is stored in part stays invalid. A
 * reply to GETATTR is not enough, since the kernel ignores it if a write has ended meanwhile.
 */
export function encodeSizeNotice({ sizeBytes }: ServedFile): Uint8Array {
  return encodeBody(0n, 24 + 1, (view, at) => {
    view.setInt32(4, NOTIFY_STORE, true);
    view.setBigUint64(at, ROOT_NODE, true);
    view.setBigUint64(at + 8, BigInt(sizeBytes - 1), true);
    view.setUint32(at + 16, 1, true);
  });
}
const NOTIFY_STORE = 4;
const ROOT_NODE = 1n;

/**
 * The reply to a request that needs no device. Undefined for READ, WRITE, sync, zeroing, and
 * requests that have no reply.
 */
export function replyAtOnce(request: FuseRequest, file: ServedFile): Uint8Array | undefined {
  switch (request.kind) {
    case "init":
      return encodeInit(request);
    case "attributes":
      return encodeAttributes(request.unique, file);
    case "open":
      return encodeBody(request.unique, 16, (view, at) => view.setUint32(at + 8, NO_FLUSH, true));
    case "statfs":
      return encodeStatfs(request.unique, file);
    case "release":
      return encodeHead(request.unique, 0, 0);
    case "refused":
      return encodeHead(request.unique, request.errno, 0);
    default:
      return undefined;
  }
}

function encodeInit(init: Extract<FuseRequest, { readonly kind: "init" }>): Uint8Array {
  if (init.major !== PROTOCOL_MAJOR || init.minor < PROTOCOL_MINOR_MIN) {
    return encodeHead(init.unique, fuseErrno.EPROTO, 0);
  }
  const flags = init.flags & WANTED;
  return encodeBody(init.unique, 64, (view, at) => {
    view.setUint32(at, PROTOCOL_MAJOR, true);
    view.setUint32(at + 4, Math.min(init.minor, PROTOCOL_MINOR), true);
    view.setUint32(at + 8, TRANSFER_BYTES_MAX, true);
    view.setUint32(at + 12, Number(flags & 0xffff_ffffn), true);
    view.setUint16(at + 16, BACKGROUND_MAX, true);
    view.setUint16(at + 18, (BACKGROUND_MAX * 3) / 4, true);
    view.setUint32(at + 20, TRANSFER_BYTES_MAX, true);
    view.setUint32(at + 24, 1, true);
    view.setUint16(at + 28, TRANSFER_BYTES_MAX / BLOCK_BYTES, true);
    view.setUint32(at + 32, Number(flags >> 32n), true);
  });
}

/** Encodes attributes that expire at once, so that every stat asks again. */
function encodeAttributes(unique: bigint, { sizeBytes }: ServedFile): Uint8Array {
  return encodeBody(unique, 104, (view, at) => {
    view.setBigUint64(at + 16, ROOT_NODE, true);
    view.setBigUint64(at + 24, BigInt(sizeBytes), true);
    view.setBigUint64(at + 32, BigInt(sizeBytes / 512), true);
    view.setUint32(at + 76, REGULAR_FILE, true);
    view.setUint32(at + 80, 1, true);
    view.setUint32(at + 96, BLOCK_BYTES, true);
  });
}

function encodeStatfs(unique: bigint, { sizeBytes }: ServedFile): Uint8Array {
  return encodeBody(unique, 80, (view, at) => {
    view.setBigUint64(at, BigInt(Math.floor(sizeBytes / BLOCK_BYTES)), true);
    view.setUint32(at + 40, BLOCK_BYTES, true);
    view.setUint32(at + 44, 255, true);
    view.setUint32(at + 48, BLOCK_BYTES, true);
  });
}

function encodeBody(
  unique: bigint,
  bodyBytes: number,
  write: (view: DataView, at: number) => void,
): Uint8Array {
  const { bytes, view } = blank(REPLY_HEAD_BYTES + bodyBytes);
  writeHead(view, unique, 0, bodyBytes);
  write(view, REPLY_HEAD_BYTES);
  return bytes;
}

function blank(lengthBytes: number): { readonly bytes: Uint8Array; readonly view: DataView } {
  const bytes = new Uint8Array(lengthBytes);
  return { bytes, view: new DataView(bytes.buffer) };
}

/** {@link encodeHead} in place, at the start of `view`. */
export function writeHead(
  view: DataView,
  unique: bigint,
  errno: number,
  payloadBytes: number,
): void {
  view.setUint32(0, REPLY_HEAD_BYTES + payloadBytes, true);
  view.setInt32(4, -errno, true);
  view.setBigUint64(8, unique, true);
}
