// The HTTP/2 protocol, without I/O.
export { Connection } from "./connection.ts";
export { fieldOf, joinedFieldOf, joinedValues } from "./fields.ts";
export { encodeFields, HpackEncoder } from "./hpack/index.ts";
export type { FieldList } from "./hpack/index.ts";
export type { ConnectionListener, ConnectionOptions } from "./options.ts";
export { Http2Code, PREFACE } from "./protocol.ts";
export type { Stream, StreamListener } from "./stream.ts";
