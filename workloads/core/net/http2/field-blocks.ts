import { blockOf } from "./body.ts";
import { trimmedFields } from "./fields.ts";
import { concat, retainedBytes } from "./frame-reader.ts";
import { HpackDecoder, type FieldList } from "./hpack/index.ts";
import { Flag, Http2Code } from "./protocol.ts";

/** Receives the decoded header lists. */
export interface FieldBlocksHost {
  /** Receives a complete list; undefined if it is longer than {@link LIST_BYTES}. */
  fields(id: number, isEnd: boolean, fields: FieldList | undefined): void;
  /** Reports a connection error. */
  fail(code: number, problem: string): void;
}

/** The largest header list that is accepted, measured as for SETTINGS_MAX_HEADER_LIST_SIZE. */
export const LIST_BYTES = 64 * 1024;
const BLOCK_BYTES = 64 * 1024;
const TABLE_BYTES = 4096;
/** Overhead counted for each fragment, so that empty ones count too (CVE-2024-27316). */
const PART_BYTES = 16;

/**
 * Assembles and decodes header blocks: a HEADERS frame and its CONTINUATIONs. A block is decoded
 * even if its stream is gone, because later blocks depend on the HPACK state (RFC 9113, 4.3).
 */
export class FieldBlocks {
  readonly #host: FieldBlocksHost;
  readonly #decoder = new HpackDecoder({ tableBytesMax: TABLE_BYTES, listBytesMax: LIST_BYTES });
  /** The id of the stream whose block is incomplete; 0 if there is none. */
  #id = 0;
  #isEnd = false;
  #parts: Uint8Array[] = [];
  #bytes = 0;
  #heldBytes = 0;

  constructor(host: FieldBlocksHost) {
    this.#host = host;
  }

  /** Whether the next frame must be a CONTINUATION. */
  get isInside(): boolean {
    return this.#id !== 0;
  }

  /** Estimated memory of the unfinished block. */
  get heldBytes(): number {
    return this.isInside ? this.#heldBytes : 0;
  }

  /** Processes a received HEADERS frame. */
  headers(flags: number, id: number, payload: Uint8Array): void {
    const block = blockOf(flags, id, payload);
    if (id === 0 || block === undefined) {
      this.#host.fail(Http2Code.protocolError, "a HEADERS frame is malformed");
      return;
    }
    const isEnd = (flags & Flag.endStream) !== 0;
    if ((flags & Flag.endHeaders) !== 0) {
      this.#read(id, isEnd, block);
      return;
    }
    this.#id = id;
    this.#isEnd = isEnd;
    this.#parts = [block];
    this.#bytes = block.length;
    this.#heldBytes = retainedBytes(block);
  }

  /** Handles a CONTINUATION frame. */
  continuation(flags: number, id: number, payload: Uint8Array): void {
    if (id === 0 || id !== this.#id) {
      this.#host.fail(Http2Code.protocolError, "a CONTINUATION continues nothing");
      return;
    }
    this.#parts.push(payload);
    this.#heldBytes += retainedBytes(payload);
    this.#bytes += payload.length + PART_BYTES;
    if (this.#bytes > BLOCK_BYTES) {
      this.#host.fail(Http2Code.enhanceYourCalm, "a header block is too long");
      return;
    }
    if ((flags & Flag.endHeaders) === 0) return;
    const block = concat(this.#parts);
    this.#id = 0;
    this.#parts = [];
    this.#read(id, this.#isEnd, block);
  }

  #read(id: number, isEnd: boolean, block: Uint8Array): void {
    const result = this.#decoder.decode(block);
    if (result.kind === "compression") this.#host.fail(Http2Code.compressionError, result.problem);
    else if (result.kind === "too-large") this.#host.fields(id, isEnd, undefined);
    else this.#host.fields(id, isEnd, trimmedFields(result.fields));
  }
}
