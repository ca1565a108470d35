// Reads requests. The kernel is trusted to send what its headers say, but a length that does not
// fit is refused and never read past.
import type { FuseRequest } from "./protocol.ts";
import { fuseErrno, opcodes, REQUEST_HEAD_BYTES } from "./protocol.ts";

/** FALLOC_FL_KEEP_SIZE with PUNCH_HOLE or ZERO_RANGE: what discards and writes of zeros become. */
const ZEROING_MODES: readonly number[] = [0x03, 0x11];
const WRITE_HEAD_BYTES = 40;

/** The request in `bytes`, one whole read of the device; undefined if they are none. */
export function decodeRequest(bytes: Uint8Array): FuseRequest | undefined {
  if (bytes.byteLength < REQUEST_HEAD_BYTES) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (view.getUint32(0, true) !== bytes.byteLength) return undefined;
  const unique = view.getBigUint64(8, true);
  const least = bodyBytes(view.getUint32(4, true));
  if (bytes.byteLength < REQUEST_HEAD_BYTES + least) {
    return { unique, kind: "refused", errno: fuseErrno.EINVAL };
  }
  return decodeBody(view, unique, bytes);
}

function bodyBytes(opcode: number): number {
  switch (opcode) {
    case opcodes.init:
      return 16;
    case opcodes.read:
    case opcodes.write:
      return WRITE_HEAD_BYTES;
    case opcodes.fallocate:
      return 32;
    default:
      return 0;
  }
}

function decodeBody(view: DataView, unique: bigint, bytes: Uint8Array): FuseRequest {
  switch (view.getUint32(4, true)) {
    case opcodes.read:
      return { unique, kind: "read", ...rangeAt(view, REQUEST_HEAD_BYTES) };
    case opcodes.write:
      return decodeWrite(view, unique, bytes);
    case opcodes.fsync:
    case opcodes.flush:
      return { unique, kind: "sync" };
    case opcodes.fallocate:
      return decodeFallocate(view, unique);
    case opcodes.getattr:
      return { unique, kind: "attributes" };
    case opcodes.open:
      return { unique, kind: "open" };
    case opcodes.statfs:
      return { unique, kind: "statfs" };
    case opcodes.release:
    case opcodes.destroy:
      return { unique, kind: "release" };
    case opcodes.forget:
    case opcodes.batchForget:
    case opcodes.interrupt:
      return { unique, kind: "silent" };
    case opcodes.setattr:
      return { unique, kind: "refused", errno: fuseErrno.EPERM };
    case opcodes.init:
      return decodeInit(view, unique);
    default:
      return { unique, kind: "refused", errno: fuseErrno.ENOSYS };
  }
}

function decodeInit(view: DataView, unique: bigint): FuseRequest {
  const high = view.byteLength >= REQUEST_HEAD_BYTES + 20 ? view.getUint32(56, true) : 0;
  const flags = (BigInt(high) << 32n) | BigInt(view.getUint32(52, true));
  const [major, minor] = [view.getUint32(40, true), view.getUint32(44, true)];
  return { unique, kind: "init", major, minor, flags };
}

function decodeWrite(view: DataView, unique: bigint, bytes: Uint8Array): FuseRequest {
  const { offset, lengthBytes } = rangeAt(view, REQUEST_HEAD_BYTES);
  const data = bytes.subarray(REQUEST_HEAD_BYTES + WRITE_HEAD_BYTES);
  if (data.byteLength === lengthBytes) return { unique, kind: "write", offset, data };
  return { unique, kind: "refused", errno: fuseErrno.EINVAL };
}

function decodeFallocate(view: DataView, unique: bigint): FuseRequest {
  const offset = Number(view.getBigUint64(48, true));
  const lengthBytes = Number(view.getBigUint64(56, true));
  if (ZEROING_MODES.includes(view.getUint32(64, true))) {
    return { unique, kind: "zero", offset, lengthBytes };
  }
  return { unique, kind: "refused", errno: fuseErrno.EOPNOTSUPP };
}

/** Of READ and WRITE: a file handle, the offset, the length. */
function rangeAt(
  view: DataView,
  at: number,
): { readonly offset: number; readonly lengthBytes: number } {
  return {
    offset: Number(view.getBigUint64(at + 8, true)),
    lengthBytes: view.getUint32(at + 16, true),
  };
}
