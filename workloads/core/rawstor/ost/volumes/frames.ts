// The frames of the volume protocol, in little-endian. Their first byte distinguishes them from
// those of the published Rawstor protocol.
//
//   request, 56 bytes, then its payload        response, 32 bytes, then its payload
//   0  magic "vrst"                            0  magic "vrst"
//   4  command u16 | 6 sync u16                4  command u16 | 6 u16 0
//   8  cid u32                                 8  cid u32
//   12 object u32, as OPEN answered            12 result i32, negative: an errno
//   16 epoch u64                               16 XXH3 of the payload u64
//   24 offset u64                              24 payload length u32
//   32 length u32                              28 u32 0
//   36 fill token u32
//   40 XXH3 of the payload u64
//   48 payload length u32 | 52 u32 0
//
// READ, WRITE and FILL carry data, CHECKSUMS u64 values, DIRTY and CLEAN a bitmap (region r is bit
// r % 8 of byte r / 8); every other payload, and that of a refusal, is JSON (bodies.ts).
// LAYER_READ, LAYER_FILL and LAYER_REPAIR carry data, LAYER_CHECKSUMS u64 values, and the answer to
// LAYER_HELD a bitmap of the blocks from `offset` on. MARK_DAMAGED and LAYER_MARK_DAMAGED carry one
// u64 checksum for each block.
import { getOffset, getSize, setSize } from "../bytes.ts";
import { ChunkDecoder } from "../chunk-decoder.ts";
import { PAYLOAD_BYTES_MAX } from "../protocol.ts";

/** First four bytes of every frame, `76 72 73 74`. */
export const VOLUME_MAGIC = 0x74737276;
/** The size of a request without its payload. */
export const VOLUME_REQUEST_BYTES = 56;
/** The size of a response without its payload. */
export const VOLUME_RESPONSE_BYTES = 32;

/** Commands by their number on the wire. */
export const volumeCommands = {
  hello: 1,
  auth: 2,
  install: 3,
  record: 4,
  volumes: 5,
  space: 6,
  allocate: 7,
  resize: 8,
  release: 9,
  open: 10,
  read: 16,
  write: 17,
  discard: 18,
  flush: 19,
  checksums: 20,
  dirty: 21,
  clean: 22,
  "fill-start": 23,
  fill: 24,
  "fill-end": 25,
  /** Sent by the target without a request, and only if HELLO asked for it. */
  stopping: 26,
  /** This command and LAYER_REGIONS need a target with the feature "data-regions". */
  "data-regions": 28,
  // Only for a target that announces the feature "checkpoints". CHANGED returns a bitmap of
  // regions.
  checkpoint: 27,
  changed: 29,
  /** This command and LAYER_MARK_DAMAGED need a target with the feature "known-bad". */
  "mark-damaged": 31,
  // Only for a target that announces the feature "layers". An older target would close the
  // connection.
  "layer-list": 32,
  "layer-create": 33,
  "layer-delete": 34,
  "layer-open": 35,
  // In the following commands, the object field holds the handle that LAYER_OPEN returned.
  "layer-read": 36,
  "layer-checksums": 37,
  "layer-held": 38,
  "layer-damaged": 39,
  "layer-fill": 40,
  "layer-complete": 41,
  "layer-repair": 42,
  "layer-regions": 43,
  "layer-mark-damaged": 47,
} as const;

/** A command of the volume protocol. */
export type VolumeCommand = keyof typeof volumeCommands;

const names = new Map<number, VolumeCommand>(
  Object.entries(volumeCommands).map(([name, number]) => [number, name as VolumeCommand]),
);

/** A client's request. Fields that its command does not use are 0. */
export interface VolumeRequest {
  readonly command: VolumeCommand;
  readonly cid: number;
  readonly sync: boolean;
  readonly object: number;
  readonly epoch: number;
  /** The offset, which is negative if the wire value is 2^63 or above. */
  readonly offset: number;
  readonly lengthBytes: number;
  readonly token: number;
  readonly hash: bigint;
  readonly payload: Uint8Array;
}

/** The answer to the request with this cid. */
export interface VolumeResponse {
  readonly command: VolumeCommand;
  readonly cid: number;
  readonly result: number;
  readonly hash: bigint;
  readonly payload: Uint8Array;
}

/** Encodes the fixed part of a request in place. */
export const volumeRequestFormat = {
  headBytes: VOLUME_REQUEST_BYTES,
  writeHead: (request: VolumeRequest, view: DataView, at: number): void => {
    view.setUint32(at, VOLUME_MAGIC, true);
    view.setUint16(at + 4, volumeCommands[request.command], true);
    view.setUint16(at + 6, request.sync ? 1 : 0, true);
    view.setUint32(at + 8, request.cid, true);
    view.setUint32(at + 12, request.object, true);
    setSize(view, at + 16, request.epoch);
    setSize(view, at + 24, request.offset);
    view.setUint32(at + 32, request.lengthBytes, true);
    view.setUint32(at + 36, request.token, true);
    view.setBigUint64(at + 40, request.hash, true);
    view.setUint32(at + 48, request.payload.byteLength, true);
    view.setUint32(at + 52, 0, true);
  },
} as const;

/** Encodes the fixed part of a response in place. */
export const volumeResponseFormat = {
  headBytes: VOLUME_RESPONSE_BYTES,
  writeHead: (response: VolumeResponse, view: DataView, at: number): void => {
    view.setUint32(at, VOLUME_MAGIC, true);
    view.setUint32(at + 4, volumeCommands[response.command], true);
    view.setUint32(at + 8, response.cid, true);
    view.setInt32(at + 12, response.result, true);
    view.setBigUint64(at + 16, response.hash, true);
    view.setUint32(at + 24, response.payload.byteLength, true);
    view.setUint32(at + 28, 0, true);
  },
} as const;

/** The fixed part of a request; the payload follows it. */
export function encodeVolumeRequest(request: VolumeRequest): Uint8Array {
  const head = new Uint8Array(VOLUME_REQUEST_BYTES);
  volumeRequestFormat.writeHead(request, new DataView(head.buffer), 0);
  return head;
}

/** The reason why a decoder has rejected its input. */
export type VolumeReject = "bad-magic" | "unknown-command" | "frame-too-large";

/** Provides the buffer for a payload. The buffer need not be zeroed. */
type Take = (lengthBytes: number) => Uint8Array;

const takeNew: Take = (lengthBytes) => new Uint8Array(lengthBytes);

interface Shape<Frame extends { readonly payload: Uint8Array }> {
  readonly headBytes: number;
  /** The offset of the payload's length in the header. */
  readonly lengthAt: number;
  readonly parse: (head: DataView, command: VolumeCommand, payload: Uint8Array) => Frame;
}

/**
 * Splits a byte stream into frames, regardless of chunk boundaries. Payloads are copied, so the
 * memory of a chunk may be reused after `push`.
 */
class FrameDecoder<Frame extends { readonly payload: Uint8Array }> extends ChunkDecoder<
  Frame,
  VolumeReject
> {
  readonly #shape: Shape<Frame>;
  readonly #take: Take;
  readonly #head: Uint8Array;
  readonly #headView: DataView;

  constructor(shape: Shape<Frame>, take: Take) {
    super();
    this.#shape = shape;
    this.#take = take;
    this.#head = new Uint8Array(shape.headBytes);
    this.#headView = new DataView(this.#head.buffer);
  }

  protected takeHead(): Frame | undefined {
    const chunk = this.chunk;
    const count = Math.min(this.#shape.headBytes - this.headFill, chunk.byteLength - this.at);
    for (let i = 0; i < count; i += 1) this.#head[this.headFill + i] = chunk[this.at + i] ?? 0;
    this.headFill += count;
    this.at += count;
    if (this.headFill < this.#shape.headBytes) return undefined;
    this.headFill = 0;
    const head = this.#headView;
    const command = names.get(head.getUint16(4, true));
    const due = head.getUint32(this.#shape.lengthAt, true);
    if (head.getUint32(0, true) !== VOLUME_MAGIC) this.reject = "bad-magic";
    else if (command === undefined) this.reject = "unknown-command";
    else if (due > PAYLOAD_BYTES_MAX) this.reject = "frame-too-large";
    if (command === undefined || this.reject !== undefined) return undefined;
    if (due === 0) return this.#shape.parse(head, command, empty);
    this.expectPayload(this.#shape.parse(head, command, this.#take(due)));
    return undefined;
  }
}

const empty = new Uint8Array(0);

/** Decodes the requests that a server receives. */
export class VolumeRequestDecoder extends FrameDecoder<VolumeRequest> {
  constructor(take = takeNew) {
    const shape: Shape<VolumeRequest> = {
      headBytes: VOLUME_REQUEST_BYTES,
      lengthAt: 48,
      parse: (head, command, payload) => ({
        command,
        cid: head.getUint32(8, true),
        sync: head.getUint16(6, true) !== 0,
        object: head.getUint32(12, true),
        epoch: getSize(head, 16),
        offset: getOffset(head, 24),
        lengthBytes: head.getUint32(32, true),
        token: head.getUint32(36, true),
        hash: head.getBigUint64(40, true),
        payload,
      }),
    };
    super(shape, take);
  }
}

/** Decodes the responses that a client receives. */
export class VolumeResponseDecoder extends FrameDecoder<VolumeResponse> {
  constructor(take = takeNew) {
    const shape: Shape<VolumeResponse> = {
      headBytes: VOLUME_RESPONSE_BYTES,
      lengthAt: 24,
      parse: (head, command, payload) => ({
        command,
        cid: head.getUint32(8, true),
        result: head.getInt32(12, true),
        hash: head.getBigUint64(16, true),
        payload,
      }),
    };
    super(shape, take);
  }
}
