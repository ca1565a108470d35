// Public face: the FUSE protocol of one regular file, without I/O.
export { fuseErrno, REQUEST_BYTES_MAX, TRANSFER_BYTES_MAX } from "./protocol.ts";
export type { FuseRequest } from "./protocol.ts";
export {
  encodeHead,
  encodeResend,
  encodeSizeNotice,
  encodeWritten,
  featuresOf,
  replyAtOnce,
} from "./reply.ts";
export type { KernelFeatures, ServedFile } from "./reply.ts";
export { decodeRequest } from "./request.ts";
