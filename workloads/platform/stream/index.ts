// The public exports of links, which send batched calls over one stream.
export { decodeCalls, decodeReplies, encodeCalls, encodeReplies, failedReply } from "./codec.ts";
export type { CallExtras, LeaderHint, ReplyExtras, WireCall, WireReply } from "./codec.ts";
export { isEmptyListing, replyFailure, StreamClient } from "./client.ts";
export type { Lane, OnReply, StreamCall, StreamClientOptions } from "./call.ts";
export { addExchange } from "./server.ts";
export type { Responder, StreamHandler } from "./server.ts";
export { LONG_POLLS } from "./long-polls.ts";
