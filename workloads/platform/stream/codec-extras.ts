// Encodes the metadata of a request or response on a link, field by field; see codec.ts. Every
// decoder throws on malformed bytes.
import { utf8Decode } from "#api/base/index.ts";
import { Consistency } from "#api/gen/oaas-stream_pb.ts";
import type {
  CallIdentity,
  HeldToken,
  ReadDemand,
  SessionMark,
} from "#workloads/core/grid/call-metadata/index.ts";
import { scanFields, type WireWriter } from "#workloads/core/net/protobuf/index.ts";

/** Visits the fields of a message. Throws if the bytes are malformed. */
export function scan(
  message: Uint8Array,
  visit: (number: number, varint: number, bytes: Uint8Array) => void,
): void {
  if (!scanFields(message, visit)) throw new Error("malformed protobuf");
}

/** Decodes the text of a string field. Throws if the bytes are not valid UTF-8. */
export function textOf(bytes: Uint8Array): string {
  const text = utf8Decode(bytes);
  if (text === undefined) throw new Error("malformed UTF-8");
  return text;
}

/** Writes an oaas.RequestIdentity. */
export function writeIdentity(to: WireWriter, identity: CallIdentity): void {
  if (identity.kind === "key") {
    to.message(2, (fields) => fields.text(1, identity.key));
    return;
  }
  const { session, sequence, settledBelow } = identity;
  to.message(1, (fields) => fields.text(1, session).varint(2, sequence).varint(3, settledBelow));
}

/** Decodes an identity; undefined if this program does not know its kind. */
export function readIdentity(message: Uint8Array): CallIdentity | undefined {
  let identity: CallIdentity | undefined;
  scan(message, (number, _varint, bytes) => {
    if (number === 1) identity = readSession(bytes);
    else if (number === 2) identity = { kind: "key", key: readKey(bytes) };
  });
  return identity;
}

function readSession(message: Uint8Array): CallIdentity {
  let session = "";
  let [sequence, settledBelow] = [0, 0];
  scan(message, (number, varint, bytes) => {
    if (number === 1) session = textOf(bytes);
    else if (number === 2) sequence = varint;
    else if (number === 3) settledBelow = varint;
  });
  return { kind: "session", session, sequence, settledBelow };
}

function readKey(message: Uint8Array): string {
  let key = "";
  scan(message, (number, _varint, bytes) => {
    if (number === 1) key = textOf(bytes);
  });
  return key;
}

/** Encodes an oaas.ReadDemand. A strong read is fresher than any staleness bound requires. */
export function writeDemand(to: WireWriter, { strong, boundMs, marks }: ReadDemand): void {
  if (strong) to.varint(1, Consistency.STRONG);
  else if (boundMs !== undefined) to.varint(1, Consistency.BOUNDED_STALENESS);
  if (boundMs !== undefined) to.varint(2, boundMs);
  for (const mark of marks) to.message(3, (fields) => writeMark(fields, mark));
}

/** Decodes the message that {@link writeDemand} has encoded. */
export function readDemand(message: Uint8Array): ReadDemand {
  let [consistency, stalenessBoundMs] = [0, 0];
  const marks: SessionMark[] = [];
  scan(message, (number, varint, bytes) => {
    if (number === 1) consistency = varint;
    else if (number === 2) stalenessBoundMs = varint;
    else if (number === 3) marks.push(readMark(bytes));
  });
  const isBounded = consistency === Consistency.BOUNDED_STALENESS && stalenessBoundMs > 0;
  return {
    strong: consistency === Consistency.STRONG,
    boundMs: isBounded ? stalenessBoundMs : undefined,
    marks,
  };
}

/** Writes an oaas.SessionMark. */
export function writeMark(to: WireWriter, { incarnation, index }: SessionMark): void {
  to.text(1, incarnation).varint(2, index);
}

/** Decodes the message that {@link writeMark} has encoded. */
export function readMark(message: Uint8Array): SessionMark {
  let [incarnation, index] = ["", 0];
  scan(message, (number, varint, bytes) => {
    if (number === 1) incarnation = textOf(bytes);
    else if (number === 2) index = varint;
  });
  return { incarnation, index };
}

/** Writes an oaas.ExclusiveToken. */
export function writeToken(
  to: WireWriter,
  { term, sequence, cls, object, staged }: HeldToken,
): void {
  to.varint(1, term).varint(2, sequence).text(3, cls).text(4, object);
  if (staged === true) to.varint(5, 1);
}

/** Decodes the message that {@link writeToken} has encoded. */
export function readToken(message: Uint8Array): HeldToken {
  let [term, sequence] = [0, 0];
  let [cls, object] = ["", ""];
  let staged = false;
  scan(message, (number, varint, bytes) => {
    if (number === 1) term = varint;
    else if (number === 2) sequence = varint;
    else if (number === 3) cls = textOf(bytes);
    else if (number === 4) object = textOf(bytes);
    else if (number === 5) staged = varint !== 0;
  });
  return { term, sequence, cls, object, staged };
}
