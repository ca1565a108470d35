// Reads requests. The kernel is trusted to follow its headers, but a length that does not fit is
// refused and never read past.
import { fuseErrno, opcodes, REQUEST_HEAD_BYTES, type FuseRequest } from "./protocol.ts";

/** The modes of discards and zero writes: FALLOC_FL_KEEP_SIZE with PUNCH_HOLE or ZERO_RANGE. */
const ZEROING_MODES: readonly number[] = [0x03, 0x11];
const WRITE_HEAD_BYTES = 40;

/**
 * Decodes the request in `bytes`, which are one whole read from the device; undefined if they are
 * malformed.
 */
export function decodeRequest(bytes: Uint8Array): FuseRequest | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return decodeRequestIn({ bytes, view }, bytes.byteLength);
}

/** Memory that requests are read into, with a view of all of it. */
export interface RequestBuffer {
  readonly bytes: Uint8Array;
  readonly view: DataView;
}

/** Like {@link decodeRequest}, for the first `totalBytes` of a buffer that is reused. */
export function decodeRequestIn(
  buffer: RequestBuffer,
  totalBytes: number,
): FuseRequest | undefined {
  const { view } = buffer;
  if (totalBytes < REQUEST_HEAD_BYTES || view.getUint32(0, true) !== totalBytes) return undefined;
  const unique = view.getBigUint64(8, true);
  const least = bodyBytes(view.getUint32(4, true));
  if (totalBytes < REQUEST_HEAD_BYTES + least) {
    return { unique, kind: "refused", errno: fuseErrno.EINVAL };
  }
  return decodeBody(buffer, unique, totalBytes);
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

function decodeBody(buffer: RequestBuffer, unique: bigint, totalBytes: number): FuseRequest {
  const { view } = buffer;
  switch (view.getUint32(4, true)) {
    case opcodes.read:
      return { unique, kind: "read", offset: offsetOf(view), lengthBytes: lengthOf(view) };
    case opcodes.write:
      return decodeWrite(buffer, unique, totalBytes);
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
      return decodeInit(view, unique, totalBytes);
    default:
      return { unique, kind: "refused", errno: fuseErrno.ENOSYS };
  }
}

function decodeInit(view: DataView, unique: bigint, totalBytes: number): FuseRequest {
  const high = totalBytes >= REQUEST_HEAD_BYTES + 20 ? view.getUint32(56, true) : 0;
  const flags = (BigInt(high) << 32n) | BigInt(view.getUint32(52, true));
  const [major, minor] = [view.getUint32(40, true), view.getUint32(44, true)];
  return { unique, kind: "init", major, minor, flags };
}

function decodeWrite(
  { bytes, view }: RequestBuffer,
  unique: bigint,
  totalBytes: number,
): FuseRequest {
  const data = bytes.subarray(REQUEST_HEAD_BYTES + WRITE_HEAD_BYTES, totalBytes);
  if (data.byteLength === lengthOf(view))
    return { unique, kind: "write", offset: offsetOf(view), data };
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

/** The body of READ and WRITE begins with a file handle, the offset and the length. */
function offsetOf(view: DataView): number {
  const at = REQUEST_HEAD_BYTES + 8;
  return view.getUint32(at, true) + view.getUint32(at + 4, true) * 2 ** 32;
}

function lengthOf(view: DataView): number {
  return view.getUint32(REQUEST_HEAD_BYTES + 16, true);
}
