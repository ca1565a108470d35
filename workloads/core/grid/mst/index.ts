// The Merkle search tree, and the protocol by which Mst replicas synchronize. The code is pure.
export { decodeMstMessage, encodeMstMessage } from "./codec.ts";
export { AckTable } from "./acks.ts";
export type { DurableMark, IncomingObject, MstEffect, PullFailure } from "./effects.ts";
export { CLOCK_BOUND_MS, ClockSkew, HybridClock, RESERVE_AHEAD_MS, writeTimesOf } from "./hlc.ts";
export type { IssueOutcome } from "./hlc.ts";
export type {
  FetchReply,
  FetchRequest,
  Header,
  MstMessage,
  ObjectPiece,
  RefusalReason,
  Refused,
  RootReply,
  RootRequest,
  Want,
} from "./messages.ts";
export { OBJECT_BYTES_MAX, RANGES_MAX, REPLY_BYTES_MAX, WANTS_MAX } from "./messages.ts";
export { MstReplica } from "./replica.ts";
export { MST_TIMES } from "./times.ts";
export type { MstTimes, Now } from "./times.ts";
export { EMPTY_DIGEST, MerkleSearchTree } from "./tree.ts";
export type { Digest, Digester, KeyRange, PageView } from "./tree.ts";
