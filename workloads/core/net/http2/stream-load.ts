import type { FieldList } from "./hpack/index.ts";
import type { Stream } from "./stream.ts";

/** Estimated memory of a stream with its listener, and of a name or value besides its text. */
const STREAM_BYTES = 2 * 1024;
const TEXT_BYTES = 32;

/**
 * Tracks the open streams of a server, so that it can limit the memory of those that it is not
 * serving.
 */
export class StreamLoad {
  /** Streams whose request is being carried out; see {@link Stream.setServed}. */
  servedCount = 0;
  /** Estimated memory of all other streams, without their bodies. */
  unservedBytes = 0;

  /** Counts a stream that a client has opened with these fields. */
  add(stream: Stream, fields: FieldList): void {
    stream.costBytes = fields.reduce((sum, text) => sum + text.length + TEXT_BYTES, STREAM_BYTES);
    this.unservedBytes += stream.costBytes;
  }

  /** Moves an open stream between the served and the unserved totals. */
  setServed(stream: Stream, isServed: boolean): void {
    if (stream.isServed === isServed) return;
    stream.isServed = isServed;
    this.servedCount += isServed ? 1 : -1;
    this.unservedBytes += isServed ? -stream.costBytes : stream.costBytes;
  }

  /** Stops counting a stream. */
  delete(stream: Stream): void {
    this.setServed(stream, false);
    this.unservedBytes -= stream.costBytes;
    stream.costBytes = 0;
  }
}
