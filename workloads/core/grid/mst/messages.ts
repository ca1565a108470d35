// The messages between the members of an Mst group. In a pull, one member fetches the data of
// another: one `root` request and then any number of `fetch` requests, each with one reply.
// Requests carry no data, so any member of the generation may send them.
import type { Digest, KeyRange, PageView } from "./tree.ts";

/** The header of every message. Times are in units of `Stamp.time`. */
export interface Header {
  /** The generation of the collection's spec that the sender uses. */
  readonly generation: number;
  /** The sender has merged all writes that any member made up to this time. */
  readonly ack: number;
  /** The sender has purged its tombstones up to this time. */
  readonly cut: number;
  /** The sender's wall clock in milliseconds. */
  readonly clockMs: number;
}

/** Starts a pull by comparing the root digests. */
export interface RootRequest {
  readonly kind: "root";
  readonly pull: number;
  readonly header: Header;
  /** Root of the sender's tree. */
  readonly digest: Digest;
}

/** Requests an object's bytes from this offset on. */
export interface Want {
  readonly id: string;
  readonly offset: number;
}

/** Asks for pages and objects. */
export interface FetchRequest {
  readonly kind: "fetch";
  readonly pull: number;
  /** The number of this request within its pull. The reply repeats it. */
  readonly step: number;
  readonly header: Header;
  readonly ranges: readonly KeyRange[];
  readonly wants: readonly Want[];
}

/** Answers {@link RootRequest}. */
export interface RootReply {
  readonly kind: "root-reply";
  readonly pull: number;
  readonly header: Header;
  /** The tree from which the sender answers contains all of the sender's writes up to this time. */
  readonly promise: number;
  readonly digest: Digest;
  /** The top page if the digests differ; undefined if they are equal, or the sender is joining. */
  readonly page: PageView | undefined;
}

/** A piece of an object's canonical encoding. */
export interface ObjectPiece {
  readonly id: string;
  /** Digest of the whole object; pieces of different digests do not belong together. */
  readonly digest: Digest;
  readonly offset: number;
  /** The length of the whole object, or 0 if the object no longer exists. */
  readonly total: number;
  readonly bytes: Uint8Array;
}

/**
 * Answers a {@link FetchRequest} with as many of the requested ranges and objects as fit, in order.
 */
export interface FetchReply {
  readonly kind: "fetch-reply";
  readonly pull: number;
  readonly step: number;
  readonly header: Header;
  /** The requested pages. An element is undefined for a range without keys. */
  readonly pages: readonly (PageView | undefined)[];
  readonly objects: readonly ObjectPiece[];
}

/** The reason why a member refuses a request. */
export type RefusalReason =
  /** The two members are in different generations; the older must learn the newer one first. */
  | "Generation"
  /** The member is still joining and has no data to offer yet. */
  | "Joining";

/** The refusal of a root request or a fetch request. */
export interface Refused {
  readonly kind: "refused";
  readonly pull: number;
  readonly header: Header;
  readonly reason: RefusalReason;
}

/** Any message of the Mst protocol. */
export type MstMessage = RootRequest | FetchRequest | RootReply | FetchReply | Refused;

/**
 * The size limit of the pages and objects in one reply. The first item is sent even if it is
 * larger.
 */
export const REPLY_BYTES_MAX = 192 * 1024;
/** Maximum number of ranges in one request. */
export const RANGES_MAX = 64;
/** Maximum number of objects in one request. */
export const WANTS_MAX = 512;
/** The size of the largest object that a member accepts from another. */
export const OBJECT_BYTES_MAX = 64 * 1024 * 1024;

/** Upper bound of a key's bytes in UTF-8; exact for ASCII. */
export function keyBytesMax(key: string): number {
  return /[\x80-\uffff]/.test(key) ? 3 * key.length : key.length;
}

/** The approximate size of a page within a reply. */
export function pageBytes(page: PageView): number {
  let size = 16;
  for (const key of page.keys) size += keyBytesMax(key) + 36;
  return size;
}
