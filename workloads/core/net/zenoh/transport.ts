// Zenoh's transport messages, which carry those of network.ts over one connection: the handshake,
// keep-alives, frames of whole messages, and fragments of larger ones. On a stream, each batch
// holds one or more of these after a two-byte little-endian length. Source: the crates
// zenoh-protocol and zenoh-codec 1.10.2, module `transport`.
import { assertNever } from "#api/base/index.ts";

import type { Extension } from "./bytes.ts";
import { HAS_EXTENSIONS, Reader, readExtensions, Writer, writeExtensions } from "./bytes.ts";
import { readMessage, type ReadMessage } from "./network.ts";

/** Maximum bytes of a batch, without its length prefix. */
export const BATCH_BYTES_MAX = 0xffff;

/** Version of the protocol, that of every Zenoh 1.x. */
export const PROTOCOL_VERSION = 9;

/** The protocol patch level at which fragments are marked; see {@link TransportMessage}. */
const PATCH = 1;

/** The role of a node in its network. */
export type NodeRole = "router" | "peer" | "client";

/** One message of a batch. */
export type TransportMessage =
  | {
      readonly kind: "init";
      /**
       * The cookie is absent in the first message of a connection, and present in the reply to it.
       */
      readonly cookie: Uint8Array | undefined;
      readonly version: number;
      readonly role: NodeRole;
      /** The sender's node id, 1 to 16 bytes. */
      readonly node: Uint8Array;
      /** The width of the frames' sequence numbers in bits. */
      readonly sequenceBits: number;
      readonly batchBytesMax: number;
      /**
       * True if the first fragment of a message is marked, as is the last fragment of an abandoned
       * one.
       */
      readonly marksFragments: boolean;
    }
  | {
      readonly kind: "open";
      /** The cookie from the init reply. The reply to an open message has none. */
      readonly cookie: Uint8Array | undefined;
      /** A peer that is silent for this long counts as gone. */
      readonly leaseMs: number;
      readonly firstSequence: number;
    }
  | { readonly kind: "close"; readonly reason: number }
  | { readonly kind: "keep-alive" }
  | {
      readonly kind: "frame";
      readonly isReliable: boolean;
      readonly sequence: number;
      /** One or more network messages, concatenated. */
      readonly payload: Uint8Array;
    }
  | {
      readonly kind: "fragment";
      readonly isReliable: boolean;
      readonly sequence: number;
      readonly isFirst: boolean;
      /** The sender has abandoned the message, so its earlier fragments must be discarded. */
      readonly isDropped: boolean;
      readonly hasMore: boolean;
      readonly payload: Uint8Array;
    };

/** A decoded transport message. Frames contain their decoded network messages. */
export type ReadTransport =
  | Exclude<TransportMessage, { kind: "frame" }>
  | {
      readonly kind: "frame";
      readonly isReliable: boolean;
      readonly sequence: number;
      readonly messages: readonly ReadMessage[];
    };

const Id = { init: 1, open: 2, close: 3, keepAlive: 4, frame: 5, fragment: 6 } as const;
const ID_MASK = 0x1f;
const IS_ANSWER = 0x20;
const HAS_SIZES = 0x40;
const IS_RELIABLE = 0x20;
const HAS_MORE = 0x40;
const IN_SECONDS = 0x40;
const U32_MAX = 0xffff_ffff;
const ROLES: readonly NodeRole[] = ["router", "peer", "client"];

const QOS = 1;
const FIRST = 2;
const DROPPED = 3;
const PATCH_LEVEL = 7;

/** The bytes of a message, to be put into a batch. */
export function encodeTransport(message: TransportMessage): Uint8Array {
  const writer = new Writer();
  switch (message.kind) {
    case "init":
      writeInit(writer, message);
      break;
    case "open": {
      const { cookie, leaseMs, firstSequence } = message;
      const inSeconds = leaseMs % 1000 === 0;
      writer.byte(Id.open | (cookie ? 0 : IS_ANSWER) | (inSeconds ? IN_SECONDS : 0));
      writer.integer(inSeconds ? leaseMs / 1000 : leaseMs);
      writer.integer(firstSequence);
      if (cookie !== undefined) writer.bytes(cookie);
      break;
    }
    case "close":
      writer.byte(Id.close);
      writer.byte(message.reason);
      break;
    case "keep-alive":
      writer.byte(Id.keepAlive);
      break;
    case "frame":
      writer.byte(Id.frame | (message.isReliable ? IS_RELIABLE : 0));
      writer.integer(message.sequence);
      writer.raw(message.payload);
      break;
    case "fragment":
      writeFragment(writer, message);
      break;
    default:
      assertNever(message);
  }
  return writer.finish();
}

function writeInit(writer: Writer, init: Extract<TransportMessage, { kind: "init" }>): void {
  const { cookie, node, batchBytesMax } = init;
  const flags = HAS_SIZES | (init.marksFragments ? HAS_EXTENSIONS : 0);
  writer.byte(Id.init | flags | (cookie ? IS_ANSWER : 0));
  writer.byte(init.version);
  writer.byte(((node.byteLength - 1) << 4) | ROLES.indexOf(init.role));
  writer.raw(node);
  // The lower two bits give the width of frame sequence numbers. The upper two give that of request
  // ids, which is 32 bits.
  writer.byte(Math.log2(init.sequenceBits / 8) | (2 << 2));
  writer.byte(batchBytesMax & 0xff);
  writer.byte(batchBytesMax >> 8);
  if (cookie !== undefined) writer.bytes(cookie);
  if (init.marksFragments) writeExtensions(writer, [{ id: PATCH_LEVEL, value: PATCH }]);
}

function writeFragment(
  writer: Writer,
  fragment: Extract<TransportMessage, { kind: "fragment" }>,
): void {
  const marks: Extension[] = [];
  if (fragment.isFirst) marks.push({ id: FIRST });
  if (fragment.isDropped) marks.push({ id: DROPPED });
  const flags = (fragment.isReliable ? IS_RELIABLE : 0) | (fragment.hasMore ? HAS_MORE : 0);
  writer.byte(Id.fragment | flags | (marks.length > 0 ? HAS_EXTENSIONS : 0));
  writer.integer(fragment.sequence);
  writeExtensions(writer, marks);
  writer.raw(fragment.payload);
}

/** Decodes the messages of a batch; undefined if any part of it is malformed. */
export function decodeBatch(batch: Uint8Array): readonly ReadTransport[] | undefined {
  const reader = new Reader(batch);
  const messages: ReadTransport[] = [];
  while (reader.remaining > 0) {
    const message = readTransport(reader);
    if (reader.failed || message === undefined) return undefined;
    messages.push(message);
  }
  return messages;
}

function readTransport(reader: Reader): ReadTransport | undefined {
  const header = reader.byte();
  switch (header & ID_MASK) {
    case Id.init:
      return readInit(reader, header);
    case Id.open:
      return readOpen(reader, header);
    case Id.close: {
      const reason = reader.byte();
      readExtensions(reader, header);
      return { kind: "close", reason };
    }
    case Id.keepAlive:
      readExtensions(reader, header);
      return { kind: "keep-alive" };
    case Id.frame: {
      const sequence = reader.integer(U32_MAX);
      readExtensions(reader, header, [QOS]);
      const isReliable = (header & IS_RELIABLE) !== 0;
      return { kind: "frame", isReliable, sequence, messages: readMessages(reader) };
    }
    case Id.fragment: {
      const sequence = reader.integer(U32_MAX);
      const marks = readExtensions(reader, header, [QOS]);
      return {
        kind: "fragment",
        isReliable: (header & IS_RELIABLE) !== 0,
        sequence,
        isFirst: marks.has(FIRST),
        isDropped: marks.has(DROPPED),
        hasMore: (header & HAS_MORE) !== 0,
        payload: reader.raw(reader.remaining),
      };
    }
    default:
      return undefined;
  }
}

/** A frame ends with its batch or where another message of the transport begins. */
function readMessages(reader: Reader): readonly ReadMessage[] {
  const messages: ReadMessage[] = [];
  for (let next = reader.next; next !== undefined; next = reader.next) {
    if ((next & ID_MASK) <= Id.fragment) break;
    messages.push(readMessage(reader));
  }
  return messages;
}

function readInit(reader: Reader, header: number): ReadTransport | undefined {
  const version = reader.byte();
  const flags = reader.byte();
  const role = ROLES[flags & 3];
  const node = reader.raw((flags >> 4) + 1);
  let sequenceBits = 32;
  let batchBytesMax = BATCH_BYTES_MAX;
  if ((header & HAS_SIZES) !== 0) {
    sequenceBits = 8 << (reader.byte() & 3);
    batchBytesMax = reader.byte() + (reader.byte() << 8);
  }
  const cookie = (header & IS_ANSWER) === 0 ? undefined : reader.bytes();
  const patch = readExtensions(reader, header).get(PATCH_LEVEL);
  const marksFragments = typeof patch === "number" && patch >= PATCH;
  if (role === undefined) return undefined;
  const sizes = { sequenceBits, batchBytesMax };
  return { kind: "init", cookie, version, role, node, ...sizes, marksFragments };
}

function readOpen(reader: Reader, header: number): ReadTransport {
  const lease = reader.integer();
  const firstSequence = reader.integer(U32_MAX);
  const cookie = (header & IS_ANSWER) === 0 ? reader.bytes() : undefined;
  readExtensions(reader, header);
  const leaseMs = (header & IN_SECONDS) === 0 ? lease : lease * 1000;
  return { kind: "open", cookie, leaseMs, firstSequence };
}
