// The WebSocket that carries all watches and streams of a client (docs/design/live.md).
//
// A channel is one POST request and its response. Control frames are JSON texts. A binary frame
// has the channel's number in four bytes, big-endian, and then bytes of the response's body.

/** The path of the handshake. */
export const SOCKET_PATH = "/api/live";
/** The subprotocol, which names the version of these frames. */
export const SOCKET_PROTOCOL = "oaas.v1";
/** The channels that one socket may have open. */
export const CHANNELS_MAX = 256;
/** The size of a client's largest frame. */
export const FRAME_BYTES_MAX = 64 * 1024;
/** The credit with which a channel begins. */
export const CREDIT_BYTES = 256 * 1024;
/** The size of the channel's number in a binary frame. */
export const CHANNEL_NUMBER_BYTES = 4;

type Headers = Readonly<Record<string, string>>;

/** Opens a channel, under a number that the client has not used on this socket. */
export interface OpenFrame {
  readonly type: "open";
  readonly channel: number;
  readonly path: string;
  readonly headers: Headers;
  readonly body: string;
}

/** The response of a channel. With a `body` it is complete; without one, binary frames follow. */
export interface HeadFrame {
  readonly type: "head";
  readonly channel: number;
  readonly status: number;
  readonly headers: Headers;
  readonly body?: string;
}

/** Ends a channel, from either side. It is not acknowledged. */
export interface EndFrame {
  readonly type: "end";
  readonly channel: number;
}

/** A frame of a client. `credit` reports bytes that the client has consumed. */
export type ClientFrame =
  | OpenFrame
  | { readonly type: "credit"; readonly channel: number; readonly bytes: number }
  | { readonly type: "message"; readonly channel: number; readonly text: string }
  | EndFrame;

/** A control frame of a gateway. */
export type GatewayFrame = HeadFrame | EndFrame;
