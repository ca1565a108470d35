// CallBatch and ReplyBatch as the stream sees them: plain records with numbers for ids. Every call
// of the data plane passes here four times, so fields are written and read one by one, without
// intermediate message objects. The bytes of requests and responses are views of the message they
// came in; they stay valid as long as they are referenced.
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";

import { ropeBytes, type Rope } from "#api/base/index.ts";
import type { Method } from "#api/gen/oaas-stream_pb.ts";
import {
  type FailureDetails,
  FailureDetailsSchema,
  LeaderHintSchema,
} from "#api/gen/oaas-stream_pb.ts";
import { detailsOfText } from "#api/workload/older-texts.ts";
import type {
  CallIdentity,
  HeldToken,
  PlacedMark,
  ReadDemand,
  SessionMark,
} from "#workloads/core/grid/call-metadata/index.ts";
import { WireReader, WireWriter } from "#workloads/core/net/protobuf/index.ts";

import {
  readDemand,
  readIdentity,
  readMark,
  readToken,
  writeDemand,
  writeIdentity,
  writeMark,
  writeToken,
} from "./codec-extras.ts";

/** The optional metadata of a call. */
export interface CallExtras {
  /** Identifies the request, so that a retry can be deduplicated. */
  readonly identity?: CallIdentity | undefined;
  /** The consistency that a read demands beyond that of its class. */
  readonly demand?: ReadDemand | undefined;
  /**
   * If true, the caller wants NOT_LEADER with a leader hint, instead of having the call forwarded.
   */
  readonly wantsHint?: boolean | undefined;
  /** The token of the exclusive call on whose behalf the write is made. */
  readonly token?: HeldToken | undefined;
  /** For an invocation: answer as soon as it is certain to be executed. */
  readonly respondAsync?: boolean | undefined;
  /** The gateway knows that the class has Exact ids. */
  readonly exactIds?: boolean | undefined;
}

/** The leader of a partition. */
export interface LeaderHint {
  /** Id of the member in the generation. */
  readonly member: bigint;
  /** The address of the leader's link, as host:port. */
  readonly address: string;
}

/** The optional metadata of a reply. */
export interface ReplyExtras {
  /** For a write: a read that demands this mark sees it. Only the mark itself is on the wire. */
  readonly mark?: SessionMark | PlacedMark | undefined;
  /** True if this is the stored answer from an earlier execution of the same call. */
  readonly repeated?: boolean | undefined;
}

/** One call on the wire. `id` is below 2^53. */
export interface WireCall extends CallExtras {
  readonly id: number;
  readonly method: Method;
  readonly request: Uint8Array;
  readonly deadlineMs: number;
  readonly generation: bigint;
  readonly forwarded: boolean;
  readonly headers: Readonly<Record<string, string>>;
  /** More of the request follows; see pieces.ts. */
  readonly partial?: boolean | undefined;
}

/** An outgoing call: its request need not be copied into one array. */
export interface SentCall extends Omit<WireCall, "request"> {
  readonly request: Rope;
}

/** One reply on the wire. `code` is gRPC's number. */
export interface WireReply extends ReplyExtras {
  readonly id: number;
  readonly code: number;
  readonly message: string;
  readonly response: Uint8Array;
  readonly more: boolean;
  readonly reason: string;
  readonly rightPartition: number;
  readonly generation: bigint;
  /** The current leader, in a NOT_LEADER reply. */
  readonly leader?: LeaderHint | undefined;
  /** The details of an error. The decoder derives them if an older release has sent none. */
  readonly details?: FailureDetails | undefined;
  /** More of the response follows; see pieces.ts. */
  readonly partial?: boolean | undefined;
}

/** A reply that is still being built. */
export type ReplyDraft = { -readonly [Name in keyof WireReply]: WireReply[Name] };

/** Creates an empty reply with the status OK. */
export function newReply(id: number): ReplyDraft {
  return {
    id,
    code: 0,
    message: "",
    response: EMPTY,
    more: false,
    reason: "",
    rightPartition: 0,
    generation: 0n,
    leader: undefined,
    details: undefined,
    mark: undefined,
    repeated: false,
    partial: false,
  };
}

/** Creates the reply to a failed call. */
export function failedReply(id: number, code: number, reason: string, message: string): ReplyDraft {
  const reply = newReply(id);
  reply.code = code;
  reply.reason = reason;
  reply.message = message;
  return reply;
}

/** Estimates the number of bytes that a call takes in a batch. */
export function callBytes({ request, headers, identity, demand }: SentCall): number {
  let bytes = ropeBytes(request);
  for (const name in headers) bytes += name.length + (headers[name]?.length ?? 0) + 8;
  if (identity?.kind === "session") bytes += identity.session.length + 32;
  else if (identity !== undefined) bytes += identity.key.length + 8;
  for (const mark of demand?.marks ?? []) bytes += mark.incarnation.length + 16;
  return bytes;
}

/** Estimates the number of bytes that a reply takes in a batch. */
export function replyBytes({ response, message, mark, leader }: WireReply): number {
  const beside = (mark?.incarnation.length ?? 0) + (leader?.address.length ?? 0);
  return response.byteLength + message.length + beside;
}

/** The estimated size of one item, excluding large values. */
const ITEM_BYTES = 256;
const EMPTY: Uint8Array = new Uint8Array(0);
const NO_HEADERS: Readonly<Record<string, string>> = {};

/** The encoded oaas.CallBatch. */
export function encodeCalls(calls: readonly SentCall[]): Rope {
  const batch = new WireWriter(calls.length * ITEM_BYTES);
  for (const call of calls) batch.message(1, writeCall, call);
  return batch.finishRope();
}

/** Decodes the calls of an oaas.CallBatch. Throws if the bytes are malformed. */
export function decodeCalls(bytes: Uint8Array): readonly WireCall[] {
  return itemsOf(bytes, readCall);
}

/** The encoded oaas.ReplyBatch. */
export function encodeReplies(replies: readonly WireReply[]): Rope {
  const batch = new WireWriter(replies.length * ITEM_BYTES);
  for (const reply of replies) batch.message(1, writeReply, reply);
  return batch.finishRope();
}

/** Decodes the replies of an oaas.ReplyBatch. Throws if the bytes are malformed. */
export function decodeReplies(bytes: Uint8Array): readonly WireReply[] {
  return itemsOf(bytes, readReply);
}

/** Decodes a batch of calls or replies, whose only field is its list of items. */
function itemsOf<Item>(bytes: Uint8Array, read: (fields: WireReader) => Item): readonly Item[] {
  const items: Item[] = [];
  const batch = new WireReader(bytes);
  while (batch.next()) if (batch.number === 1) items.push(read(batch.message()));
  if (!batch.isWhole) throw new Error("malformed protobuf");
  return items;
}

function writeCall(to: WireWriter, call: SentCall): void {
  const { headers, identity, demand, token } = call;
  to.varint(1, call.id).varint(2, call.method);
  if (call.request.length > 0) to.rope(3, call.request);
  if (call.deadlineMs > 0) to.varint(4, call.deadlineMs);
  if (call.generation > 0n) to.varint(5, Number(call.generation));
  if (call.forwarded) to.varint(6, 1);
  for (const name in headers) {
    to.message(7, (entry) => entry.text(1, name).text(2, headers[name] ?? ""));
  }
  if (identity !== undefined) to.message(8, (fields) => writeIdentity(fields, identity));
  if (demand !== undefined) to.message(9, (fields) => writeDemand(fields, demand));
  if (call.wantsHint === true) to.varint(10, 1);
  if (token !== undefined) to.message(11, (fields) => writeToken(fields, token));
  if (call.partial === true) to.varint(12, 1);
  if (call.respondAsync === true) to.varint(13, 1);
  if (call.exactIds === true) to.varint(14, 1);
}

function readCall(fields: WireReader): WireCall {
  let headers: Record<string, string> | undefined;
  let [id, method, deadlineMs, generation] = [0, 0, 0, 0];
  let request = EMPTY;
  let [forwarded, wantsHint, partial, respondAsync] = [false, false, false, false];
  let exactIds: true | undefined;
  let identity: CallIdentity | undefined;
  let demand: ReadDemand | undefined;
  let token: HeldToken | undefined;
  while (fields.next()) {
    const { number, varint } = fields;
    if (number === 1) id = varint;
    else if (number === 2) method = varint;
    else if (number === 3) request = fields.bytes();
    else if (number === 4) deadlineMs = varint;
    else if (number === 5) generation = varint;
    else if (number === 6) forwarded = varint !== 0;
    else if (number === 7) headers = { ...headers, ...readHeader(fields.message()) };
    else if (number === 8) identity = readIdentity(fields.bytes());
    else if (number === 9) demand = readDemand(fields.bytes());
    else if (number === 10) wantsHint = varint !== 0;
    else if (number === 11) token = readToken(fields.bytes());
    else if (number === 12) partial = varint !== 0;
    else if (number === 13) respondAsync = varint !== 0;
    else if (number === 14 && varint !== 0) exactIds = true;
  }
  return {
    id,
    // The wire may carry numbers that this program does not know; calls of them are refused.
    method: method as Method,
    request,
    deadlineMs,
    generation: BigInt(generation),
    forwarded,
    headers: headers ?? NO_HEADERS,
    identity,
    demand,
    wantsHint,
    token,
    partial,
    respondAsync,
    exactIds,
  };
}

function readHeader(entry: WireReader): Readonly<Record<string, string>> {
  let [name, value] = ["", ""];
  while (entry.next()) {
    if (entry.number === 1) name = entry.text();
    else if (entry.number === 2) value = entry.text();
  }
  return { [name]: value };
}

function writeReply(to: WireWriter, reply: WireReply): void {
  const { leader, mark, details } = reply;
  to.varint(1, reply.id);
  if (reply.code !== 0) to.varint(2, reply.code);
  if (reply.message !== "") to.text(3, reply.message);
  if (reply.response.byteLength > 0) to.rope(4, [reply.response]);
  if (reply.more) to.varint(5, 1);
  if (reply.reason !== "") to.text(6, reply.reason);
  if (reply.rightPartition !== 0) to.varint(7, reply.rightPartition);
  if (reply.generation > 0n) to.varint(8, Number(reply.generation));
  if (leader !== undefined) to.bytes(9, encodeLeader(leader));
  if (mark !== undefined) to.message(10, writeMark, mark);
  if (reply.repeated === true) to.varint(11, 1);
  if (reply.partial === true) to.varint(12, 1);
  if (details !== undefined) to.bytes(13, toBinary(FailureDetailsSchema, details));
}

function readReply(fields: WireReader): WireReply {
  const reply = newReply(0);
  while (fields.next()) readReplyField(fields, reply);
  if (reply.code !== 0) reply.details ??= detailsOfText(reply.reason, reply.message);
  return reply;
}

function readReplyField(field: WireReader, reply: ReplyDraft): void {
  const { number, varint } = field;
  if (number === 1) reply.id = varint;
  else if (number === 2) reply.code = varint;
  else if (number === 3) reply.message = field.text();
  else if (number === 4) reply.response = field.bytes();
  else if (number === 5) reply.more = varint !== 0;
  else if (number === 6) reply.reason = field.text();
  else if (number === 7) reply.rightPartition = varint;
  else if (number === 8) reply.generation = BigInt(varint);
  else if (number === 9) reply.leader = decodeLeader(field.bytes());
  else if (number === 10) reply.mark = readMark(field.bytes());
  else if (number === 11) reply.repeated = varint !== 0;
  else if (number === 12) reply.partial = varint !== 0;
  else if (number === 13) reply.details = fromBinary(FailureDetailsSchema, field.bytes());
}

/** Ids of members may be any 64 bits, and hints are rare. */
function encodeLeader({ member, address: linkAddress }: LeaderHint): Uint8Array {
  return toBinary(LeaderHintSchema, create(LeaderHintSchema, { member, linkAddress }));
}

function decodeLeader(bytes: Uint8Array): LeaderHint {
  const { member, linkAddress: address } = fromBinary(LeaderHintSchema, bytes);
  return { member, address };
}
