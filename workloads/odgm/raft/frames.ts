// Encodes the messages between the hosts of two members. Every message has an answer, which only
// confirms its arrival (and for a part of a snapshot, whether it was accepted). Both carry the
// sender's status.
//
//   message  | version u8 | kind u8 | status u8 | body |
//   answer   | version u8 | status u8 | accepted u8 |
//            | version u8 | wallMs f64 | confirmedMs f64 or NaN |    the answer to `clock`
//   removed  | group varint |
//   failed   | group varint |
//   held     | group varint | index varint |
//   begin    | group varint | snapshot text |
//   chunk    | group varint | snapshot text | { key bytes, flag u8, index varint, value bytes } |
//   end      | group varint | snapshot text | record bytes | frame bytes |
import type { Rope } from "#api/base/index.ts";
import type { GroupId, GroupMessage, LogIndex } from "#workloads/core/grid/raft/index.ts";
import { ByteReader, ByteWriter, GROUP_ID_MAX } from "#workloads/core/grid/raft/index.ts";

import type { ClockReading } from "../base/member-clock.ts";
import type { DiskRoom } from "../storage/disk-guard.ts";

/**
 * The maximum size of a message, unless it holds a single larger item. A link sends this many bytes
 * as one piece.
 */
export const FRAME_BYTES_MAX = 128 << 10;

const VERSION = 1;
const KINDS = [
  "frame",
  "ping",
  "removed",
  "begin",
  "chunk",
  "end",
  "held",
  "clock",
  "leave",
  "failed",
] as const;
const READING_BYTES = 17;
const KEY_BYTES_MAX = 2048;
const NAME_BYTES_MAX = 64;
const RESIGNED = 1;
const FULL = 2;
const OVERFULL = 4;
const SLOW = 8;

/** The status that a member reports about itself in every message. */
export interface PeerStatus {
  /** Set while the member refuses leadership. */
  readonly isResigned: boolean;
  readonly disk: DiskRoom;
  /** See `DiskWatch`. Earlier releases never set it. */
  readonly isSlow?: boolean | undefined;
}

/** A record of a snapshot. A record without a value is a deletion. */
export interface SnapshotItem {
  readonly key: Uint8Array;
  readonly index: LogIndex;
  readonly value: Uint8Array | undefined;
}

/** Identifies a snapshot. Every attempt has a new name. */
export interface SnapshotName {
  readonly group: GroupId;
  readonly snapshot: string;
}

/** A message between two hosts. */
export type HostMessage =
  /** Messages of the Raft core, encoded by `encodeFrame`. */
  | { readonly kind: "frame"; readonly frame: Rope }
  | { readonly kind: "ping" }
  /** Asks for the system clock. A member without a reading, or an earlier release, refuses it. */
  | { readonly kind: "clock" }
  /** The sender wants to stop. "Accepted" is a veto, so that an earlier release has none. */
  | { readonly kind: "leave" }
  /** Asks a leader whether its group has removed the sender. "Accepted" means yes. */
  | { readonly kind: "removed"; readonly group: GroupId }
  /**
   * Asks a leader whether its group works without the sender's failed replica. "Accepted" means
   * yes. Earlier releases refuse this message.
   */
  | { readonly kind: "failed"; readonly group: GroupId }
  /**
   * The leader announces that every member has the log up to this index. Earlier releases refuse
   * this message.
   */
  | { readonly kind: "held"; readonly group: GroupId; readonly index: LogIndex }
  | ({ readonly kind: "begin" } & SnapshotName)
  | ({ readonly kind: "chunk"; readonly items: readonly SnapshotItem[] } & SnapshotName)
  /**
   * `record` is the state's record. `frame` holds the Raft core's message, which must be handled
   * last.
   */
  | ({
      readonly kind: "end";
      readonly record: Uint8Array;
      readonly frame: Rope;
    } & SnapshotName);

/** Encodes a message with the sender's status. */
export function encodeMessage(message: HostMessage, status: PeerStatus): Rope {
  const writer = new ByteWriter();
  writer.byte(VERSION);
  writer.byte(KINDS.indexOf(message.kind));
  writer.byte(statusByte(status));
  switch (message.kind) {
    case "ping":
    case "clock":
    case "leave":
      break;
    case "frame":
      writer.bytes(message.frame);
      break;
    case "removed":
    case "failed":
      writer.varint(message.group);
      break;
    case "held":
      writer.varint(message.group);
      writer.varint(message.index);
      break;
    case "begin":
      writeName(writer, message);
      break;
    case "chunk":
      writeName(writer, message);
      for (const item of message.items) writeItem(writer, item);
      break;
    case "end":
      writeName(writer, message);
      writer.bytes(message.record);
      writer.bytes(message.frame);
      break;
  }
  return writer.finishRope();
}

/**
 * Decodes the message and the status, as views into the bytes. Returns undefined if the bytes are
 * malformed.
 */
export function decodeMessage(
  bytes: Uint8Array,
): { readonly message: HostMessage; readonly status: PeerStatus } | undefined {
  const reader = new ByteReader(bytes);
  if (reader.byte() !== VERSION) return undefined;
  const kind = KINDS[reader.byte()];
  const status = readStatus(reader);
  const message = kind === undefined ? undefined : readBody(reader, kind);
  if (message === undefined || reader.failed || reader.remaining > 0) return undefined;
  return { message, status };
}

/** Encodes the answer to a message. */
export function encodeAnswer(status: PeerStatus, isAccepted: boolean): Uint8Array {
  return new Uint8Array([VERSION, statusByte(status), isAccepted ? 1 : 0]);
}

/** Decodes an answer; undefined if it is malformed. */
export function decodeAnswer(
  bytes: Uint8Array,
): { readonly status: PeerStatus; readonly isAccepted: boolean } | undefined {
  const reader = new ByteReader(bytes);
  if (reader.byte() !== VERSION) return undefined;
  const status = readStatus(reader);
  const isAccepted = reader.bool();
  return reader.failed || reader.remaining > 0 ? undefined : { status, isAccepted };
}

/**
 * Encodes the answer to `clock`. A clock that has stepped takes the second place and leaves the
 * first empty, which earlier releases read as no reading.
 */
export function encodeClockAnswer({ wallMs, confirmedMs, hasStepped }: ClockReading): Uint8Array {
  const bytes = new Uint8Array(READING_BYTES);
  const view = new DataView(bytes.buffer);
  view.setUint8(0, VERSION);
  view.setFloat64(1, hasStepped ? Number.NaN : wallMs);
  view.setFloat64(9, hasStepped ? wallMs : (confirmedMs ?? Number.NaN));
  return bytes;
}

/** Decodes the answer to `clock`; undefined if it holds no reading. */
export function decodeClockAnswer(bytes: Uint8Array): ClockReading | undefined {
  if (bytes.byteLength !== READING_BYTES || bytes[0] !== VERSION) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  const [first, second] = [view.getFloat64(1), view.getFloat64(9)].map((ms) =>
    Number.isSafeInteger(ms) ? ms : undefined,
  );
  if (first !== undefined) return { wallMs: first, confirmedMs: second };
  if (second === undefined) return undefined;
  return { wallMs: second, confirmedMs: undefined, hasStepped: true };
}

/** Bytes that an item takes in a chunk. */
export function itemBytes(item: SnapshotItem): number {
  return item.key.byteLength + (item.value?.byteLength ?? 0) + 16;
}

function statusByte({ isResigned, disk, isSlow }: PeerStatus): number {
  const full = disk === "room" ? 0 : disk === "full" ? FULL : FULL | OVERFULL;
  return (isResigned ? RESIGNED : 0) | full | (isSlow === true ? SLOW : 0);
}

/** Decodes a status, and ignores the bits that a later release may add. */
function readStatus(reader: ByteReader): PeerStatus {
  const bits = reader.byte();
  const disk = (bits & OVERFULL) > 0 ? "overfull" : (bits & FULL) > 0 ? "full" : "room";
  return { isResigned: (bits & RESIGNED) > 0, disk, isSlow: (bits & SLOW) > 0 || undefined };
}

function readBody(reader: ByteReader, kind: HostMessage["kind"]): HostMessage | undefined {
  switch (kind) {
    case "ping":
    case "clock":
    case "leave":
      return { kind };
    case "frame":
      return { kind, frame: [reader.bytes(reader.remaining)] };
    case "removed":
    case "failed":
      return { kind, group: readGroup(reader) };
    case "held":
      return { kind, group: readGroup(reader), index: reader.varint() };
    case "begin":
      return { kind, ...readName(reader) };
    case "chunk": {
      const name = readName(reader);
      const items: SnapshotItem[] = [];
      while (reader.remaining > 0 && !reader.failed) items.push(readItem(reader));
      return { kind, ...name, items };
    }
    case "end": {
      const name = readName(reader);
      const record = reader.bytes(reader.remaining);
      return { kind, ...name, record, frame: [reader.bytes(reader.remaining)] };
    }
  }
}

function writeName(writer: ByteWriter, { group, snapshot }: SnapshotName): void {
  writer.varint(group);
  writer.text(snapshot);
}

function readGroup(reader: ByteReader): GroupId {
  const group = reader.varint();
  if (group > GROUP_ID_MAX) reader.fail();
  // The range was checked just above, so the cast is safe.
  return group as GroupId;
}

function readName(reader: ByteReader): SnapshotName {
  return { group: readGroup(reader), snapshot: reader.text(NAME_BYTES_MAX) };
}

function writeItem(writer: ByteWriter, { key, index, value }: SnapshotItem): void {
  writer.bytes(key);
  writer.byte(value === undefined ? 0 : 1);
  writer.varint(index);
  if (value !== undefined) writer.bytes(value);
}

function readItem(reader: ByteReader): SnapshotItem {
  const key = reader.bytes(KEY_BYTES_MAX);
  const hasValue = reader.bool();
  const index = reader.varint();
  if (key.byteLength < 6) reader.fail();
  return { key, index, value: hasValue ? reader.bytes(reader.remaining) : undefined };
}

/**
 * Splits messages into parts that each fit into a frame, unless a single message is too large for
 * one.
 */
export function partsOf(messages: readonly GroupMessage[]): readonly (readonly GroupMessage[])[] {
  const parts: GroupMessage[][] = [];
  let bytes = 0;
  for (const item of messages) {
    const size = sizeOf(item);
    const part = parts.at(-1);
    if (part === undefined || bytes + size > FRAME_BYTES_MAX) {
      parts.push([item]);
      bytes = size;
    } else {
      part.push(item);
      bytes += size;
    }
  }
  return parts;
}

function sizeOf({ message }: GroupMessage): number {
  if (message.kind !== "append") return 64;
  return message.entries.reduce((bytes, { data }) => bytes + data.byteLength + 16, 64);
}
