// The options of a connection, and its listener.
import type { FieldList } from "./hpack/index.ts";
import type { Stream, StreamListener } from "./stream.ts";

/** Events that a connection reports to its driver. Must not throw. */
export interface ConnectionListener {
  /** The peer opened a stream. Only servers hear of that. */
  opened(stream: Stream, fields: FieldList): StreamListener;
  /** The peer has said what it takes; clients may have waited for that. */
  settled(): void;
  /** There is something to `take`, after there was nothing. To be done later. */
  output(): void;
  /** It is over: send what there is to take, then close. `problem`: whose fault, in words. */
  ended(problem: string | undefined): void;
}

/** How to behave. */
export interface ConnectionOptions {
  readonly role: "server" | "client";
  readonly listener: ConnectionListener;
  /** Milliseconds of a clock that only goes forward. */
  readonly nowMs: () => number;
  /** Streams that the peer may have open at once. */
  readonly streamsMax: number;
  /**
   * What the peer may send on one stream, and on all, before it was read. At least 65,535 each: it
   * may send as much before it has heard of less.
   */
  readonly streamWindowBytes: number;
  readonly windowBytes: number;
}
