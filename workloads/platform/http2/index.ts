// The public exports of HTTP/2 over sockets.
export { Http2Connections } from "./connections.ts";
export type { OnStream } from "./connections.ts";
export { dial, isRemote } from "./dial.ts";
export type { DialTarget } from "./dial.ts";
export { Http2Transport, NO_ONE } from "./transport.ts";
export type { TransportOptions } from "./transport.ts";
export { UnreadAnswers } from "./unread-answers.ts";
export type { Reader, UnreadOptions } from "./unread-answers.ts";
