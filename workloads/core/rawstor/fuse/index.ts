// The FUSE protocol for serving one regular file, without I/O.
export { fuseErrno, REPLY_HEAD_BYTES, REQUEST_BYTES_MAX, TRANSFER_BYTES_MAX } from "./protocol.ts";
export type { FuseRequest } from "./protocol.ts";
export {
  encodeHead,
  encodeResend,
  encodeSizeNotice,
  encodeWritten,
  featuresOf,
  replyAtOnce,
  writeHead,
  writeWritten,
  WRITTEN_BYTES,
} from "./reply.ts";
export type { KernelFeatures, ServedFile } from "./reply.ts";
export { decodeRequest, decodeRequestIn } from "./request.ts";
export type { RequestBuffer } from "./request.ts";
