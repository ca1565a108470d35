// The part that the decoders of both protocols share: the loop over a chunk, and the payloads that
// span several chunks.
import { assert } from "#api/base/index.ts";

import type { Decoded } from "./protocol.ts";

const NO_CHUNK = new Uint8Array(0);

type WithPayload<Frame> = Frame & { readonly payload: Uint8Array };

/** Splits a byte stream into frames, regardless of chunk boundaries. Subclasses parse the heads. */
export abstract class ChunkDecoder<Frame, Reject> {
  /** The chunk that `push` is reading, and the position in it. */
  protected chunk: Uint8Array = NO_CHUNK;
  protected at = 0;
  /** The number of bytes that have arrived of an incomplete head. */
  protected headFill = 0;
  /** Set by a subclass if the stream is invalid. The decoder then yields no more frames. */
  protected reject: Reject | undefined;
  /** The frame whose payload is incomplete. */
  #frame: WithPayload<Frame> | undefined;
  #payloadFill = 0;

  /** Whether a frame has begun that is not complete. */
  get isWithinFrame(): boolean {
    return this.headFill > 0 || this.#frame !== undefined;
  }

  /**
   * The unfilled part of the current payload's buffer. A caller may read into it directly, and then
   * push a view of those bytes.
   */
  get rest(): Uint8Array | undefined {
    return this.#frame?.payload.subarray(this.#payloadFill);
  }

  /**
   * Returns the frames that this chunk completes, in order, and the reject reason if the stream is
   * invalid.
   */
  push(chunk: Uint8Array): Decoded<Frame, Reject> {
    const frames: Frame[] = [];
    this.chunk = chunk;
    this.at = 0;
    while (this.at < chunk.byteLength && this.reject === undefined) {
      const frame = this.#frame === undefined ? this.takeHead() : this.#takePayload(this.#frame);
      if (frame !== undefined) frames.push(frame);
    }
    this.chunk = NO_CHUNK;
    return this.reject === undefined ? { frames } : { frames, reject: this.reject };
  }

  /** Reads bytes of a head from the chunk. Returns its frame if that is complete. */
  protected abstract takeHead(): Frame | undefined;

  /** Makes the next bytes of the stream fill the payload of this frame. */
  protected expectPayload(frame: WithPayload<Frame>): void {
    this.#frame = frame;
    this.#payloadFill = 0;
  }

  #takePayload(frame: WithPayload<Frame>): Frame | undefined {
    const { payload } = frame;
    const missing = payload.byteLength - this.#payloadFill;
    assert(missing > 0, "a frame without a missing payload is complete");
    const part = this.chunk.subarray(this.at, this.at + missing);
    payload.set(part, this.#payloadFill);
    this.#payloadFill += part.byteLength;
    this.at += part.byteLength;
    if (part.byteLength < missing) return undefined;
    this.#frame = undefined;
    return frame;
  }
}
