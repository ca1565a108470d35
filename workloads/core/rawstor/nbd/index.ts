// The messages and decisions of an NBD server, without I/O.
export {
  decodeClientFlags,
  decodeOptionHead,
  encodeAdmission,
  encodeGreeting,
  encodeRefusal,
  planOption,
  planPlainOption,
} from "./handshake.ts";
export type { OptionStep } from "./handshake.ts";
export { nbdBytes, nbdError } from "./protocol.ts";
export type { NbdExportInfo } from "./protocol.ts";
export { decodeRequest, encodeReplyHead, errorOfRequest } from "./request.ts";
export type { NbdRequest } from "./request.ts";
