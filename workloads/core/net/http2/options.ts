// The options of a connection, and its listener.
import type { FieldList } from "./hpack/index.ts";
import type { Stream, StreamListener } from "./stream.ts";

/** Events that a connection reports to its driver. Must not throw. */
export interface ConnectionListener {
  /** Called on a server when the peer opens a stream. */
  opened(stream: Stream, fields: FieldList): StreamListener;
  /** Called when the peer's SETTINGS have arrived, which a client may be waiting for. */
  settled(): void;
  /** Called when output becomes available. The driver should `take` it later, not at once. */
  output(): void;
  /** The connection has ended: send the remaining output and close. `problem` gives any error. */
  ended(problem: string | undefined): void;
}

/** The role, limits and listener of a connection. */
export interface ConnectionOptions {
  readonly role: "server" | "client";
  readonly listener: ConnectionListener;
  /** A monotonic clock in milliseconds. */
  readonly nowMs: () => number;
  /** Streams that the peer may have open at once. */
  readonly streamsMax: number;
  /**
   * The receive windows of one stream and of the connection. Each must be at least 65,535, which
   * the peer may send before it gets our settings.
   */
  readonly streamWindowBytes: number;
  readonly windowBytes: number;
}
