import type { HeaderSource } from "#workloads/core/net/rest/index.ts";
import type { BodyResult } from "#workloads/platform/bytes/index.ts";

/**
 * One REST request and its response, the same for HTTP/1.1 (http1-exchange.ts), HTTP/2
 * (http2-exchange.ts) and a WebSocket (../socket/channel.ts), so that there is one handler.
 *
 * Only the first call of `respond` or `openStream` answers; later calls do nothing.
 */
export interface Exchange {
  readonly method: string;
  readonly path: string;
  /** The query string, without the leading "?". */
  readonly query: string;
  readonly headers: HeaderSource;
  /** The IP address of the connection's other end; empty if it is unknown. */
  readonly peerAddress: string;
  /** Reads the whole body unless it is larger than `bytesMax`. */
  readBody(bytesMax: number, done: (result: BodyResult) => void): void;
  /** Sends the response. A text body is encoded as UTF-8 and written together with the headers. */
  respond(
    status: number,
    headers: Readonly<Record<string, string>>,
    body?: Uint8Array | string,
  ): void;
  /**
   * Answers 200 with a body that is written piece by piece. `onDrained` is called when the stream
   * stops being busy. Undefined if the request was answered or the client has gone.
   */
  openStream(
    headers: Readonly<Record<string, string>>,
    onDrained: () => void,
  ): ResponseStream | undefined;
  /**
   * Registers a listener that is called if the client disconnects before it was answered, or before
   * its stream was ended.
   */
  onGone(listener: () => void): void;
  /**
   * Sets the listener for the texts that the client sends, in order. Only a WebSocket's channel has
   * it. The listener applies its own limits on size and rate; texts before it is set are dropped.
   */
  onMessage?(listener: (text: string) => void): void;
}

/** The body of a streamed response. */
export interface ResponseStream {
  /** Whether the writer should wait for `onDrained`. A write need not make the stream busy. */
  readonly isBusy: boolean;
  /** The bytes must not change afterwards. */
  write(bytes: Uint8Array): void;
  /** Ends the response after these last bytes. */
  end(bytes?: Uint8Array): void;
  /** Ends the response at once, and drops the buffered bytes. */
  abort(): void;
}

/** Splits a request's target, which may be an absolute URL, into path and query. */
export function splitTarget(target: string): { readonly path: string; readonly query: string } {
  const local = target.startsWith("/") ? target : target.replace(/^https?:\/\/[^/?]*/, "");
  const mark = local.indexOf("?");
  const path = mark < 0 ? local : local.slice(0, mark);
  return { path: path === "" ? "/" : path, query: mark < 0 ? "" : local.slice(mark + 1) };
}
