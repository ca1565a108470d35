// HPACK (RFC 7541), the compression of header fields in HTTP/2, without I/O.
export { HpackDecoder } from "./decoder.ts";
export type { DecodedBlock, DecoderLimits, FieldList } from "./decoder.ts";
export { encodeFields, HpackEncoder } from "./encoder.ts";
