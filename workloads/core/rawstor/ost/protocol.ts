// The definitions of the Rawstor wire protocol: commands, statuses, frame sizes, and the types of
// requests and responses. The codecs document the byte layouts. Source: librawstor
// include/rawstor/protocol.h (v0.2.0 to v0.2.8).
import type { Brand } from "#api/base/index.ts";

/** First four bytes of every frame, little-endian `72 74 73 72`. The only endianness check. */
export const MAGIC = 0x72737472;
/** The size of every frame's header: magic, command and cid. */
export const HEAD_BYTES = 8;
/** The size of every request other than READ, WRITE and DISCARD. */
export const BASIC_REQUEST_BYTES = 40;
/** The size of a READ, WRITE (without its payload) or DISCARD request. */
export const IO_REQUEST_BYTES = 29;
/** The size of a response without its payload. */
export const RESPONSE_BYTES = 20;
/** The size of an id on the wire. */
export const ID_BYTES = 16;

/** The largest payload of one READ or WRITE, 64 MiB, as upstream. */
export const PAYLOAD_BYTES_MAX = 1 << 26;
/** The number of possible `cid` values, as `cid` is a u16. */
export const CID_COUNT = 65536;

/** Command names by their number on the wire. */
export const commandNames = [
  "set-object",
  "read",
  "write",
  "discard",
  "allocate",
  "release",
  "list",
  "spec",
  "location-info",
  "flush",
] as const;

/** One of the ten commands of the published protocol. */
export type CommandName = (typeof commandNames)[number];

/** The wire number of each command, by name. */
export const commandNumbers: Readonly<Record<CommandName, number>> = {
  "set-object": 0,
  read: 1,
  write: 2,
  discard: 3,
  allocate: 4,
  release: 5,
  list: 6,
  spec: 7,
  "location-info": 8,
  flush: 9,
};

/** Linux errno values that go on the wire, negated, as `res`. */
export const errno = {
  ENOENT: 2,
  EIO: 5,
  EBADF: 9,
  EACCES: 13,
  EBUSY: 16,
  EEXIST: 17,
  EINVAL: 22,
  EFBIG: 27,
  ENOSPC: 28,
  EROFS: 30,
  ENOSYS: 38,
  ENODATA: 61,
  EILSEQ: 84,
  EPROTONOSUPPORT: 93,
  ESTALE: 116,
} as const;

/** Id of a Rawstor object: a UUID in lower-case text form, whose order is that of its 16 bytes. */
export type ObjectId = Brand<string, "ObjectId">;

const idPattern = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/;

/**
 * The all-zero id. As a LIST token it marks both the start and the end of a listing. It is also a
 * valid object id.
 */
export const ID_ZERO = "00000000-0000-0000-0000-000000000000" as ObjectId;

/** The id written as `text` (any case), or undefined if it is no UUID. */
export function parseObjectId(text: string): ObjectId | undefined {
  const lower = text.toLowerCase();
  return idPattern.test(lower) ? (lower as ObjectId) : undefined;
}

/** Stands for an offset of 2^63 or more on the wire, which upstream reads as negative. */
export const OFFSET_NEGATIVE = -1;

/** A byte range: `offset` is exact up to 2^53-1 and clamped there, or {@link OFFSET_NEGATIVE}. */
export interface ByteRange {
  readonly offset: number;
  readonly lengthBytes: number;
}

interface Basic<Command extends CommandName> {
  readonly command: Command;
}
interface OfObject<Command extends CommandName> extends Basic<Command> {
  readonly id: ObjectId;
}

/**
 * A client's request. The `hash` of a WRITE is the client's claim and is not checked here. Sizes
 * and limits beyond 2^53-1 are clamped to it.
 */
export type OstCall =
  | OfObject<"set-object">
  | (Basic<"read"> & ByteRange)
  | (Basic<"write"> & {
      readonly offset: number;
      readonly payload: Uint8Array;
      readonly hash: bigint;
      readonly sync: boolean;
    })
  | (Basic<"discard"> & ByteRange & { readonly sync: boolean })
  | (OfObject<"allocate"> & { readonly sizeBytes: number })
  | OfObject<"release">
  | (Basic<"list"> & { readonly after: ObjectId; readonly limit: number })
  | OfObject<"spec">
  | Basic<"location-info">
  | Basic<"flush">;

/** A call with the client's correlation id, which the response repeats. */
export type OstRequest = OstCall & { readonly cid: number };

/**
 * `result` is a count or zero, or a negated {@link errno}. There is no length on the wire: READ,
 * LIST, SPEC and LOCATION_INFO carry exactly `result` payload bytes if it is positive, all others
 * none.
 */
export interface OstResponse {
  readonly command: CommandName;
  readonly cid: number;
  readonly result: number;
  readonly hash: bigint;
  readonly payload?: Uint8Array;
}

/** Whether a response to this command carries `result` bytes when `result` is positive. */
export function carriesPayload(command: CommandName): boolean {
  return (
    command === "read" || command === "list" || command === "spec" || command === "location-info"
  );
}

/**
 * The reason why a byte stream violates the protocol. As in upstream, the connection is closed
 * without a response, except that `versioned-handshake` is answered first (unreleased.ts).
 */
export type RejectReason =
  | "bad-magic"
  | "unknown-command"
  | "frame-too-large"
  | "versioned-handshake";

/** The frames that a chunk of bytes has completed. After a reject the decoder yields no more. */
export interface Decoded<Frame, Reject = RejectReason> {
  readonly frames: readonly Frame[];
  readonly reject?: Reject;
}
