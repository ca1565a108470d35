// The constants of HTTP/2 (RFC 9113): frame types, flags, error codes and settings.

/** The connection preface that a client sends first (3.4). */
export const PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

/** The size of a frame header (4.1). */
export const FRAME_HEAD_BYTES = 9;

/** The frame types (RFC 9113, section 6). */
export const FrameType = {
  data: 0,
  headers: 1,
  priority: 2,
  rstStream: 3,
  settings: 4,
  pushPromise: 5,
  ping: 6,
  goaway: 7,
  windowUpdate: 8,
  continuation: 9,
} as const;

/** Flags of frames (6). `endStream` and `ack` are the same bit. */
export const Flag = {
  none: 0,
  endStream: 0x1,
  ack: 0x1,
  endHeaders: 0x4,
  padded: 0x8,
  priority: 0x20,
} as const;

/** Error codes (7); a peer may send others. */
export const Http2Code = {
  noError: 0,
  protocolError: 1,
  internalError: 2,
  flowControlError: 3,
  settingsTimeout: 4,
  streamClosed: 5,
  frameSizeError: 6,
  refusedStream: 7,
  cancel: 8,
  compressionError: 9,
  connectError: 10,
  enhanceYourCalm: 11,
  inadequateSecurity: 12,
  http11Required: 13,
} as const;

/** Identifiers in SETTINGS frames (6.5.2). */
export const Setting = {
  headerTableSize: 1,
  enablePush: 2,
  maxConcurrentStreams: 3,
  initialWindowSize: 4,
  maxFrameSize: 5,
  maxHeaderListSize: 6,
} as const;

/** The initial window, until a setting changes it (6.9.2). */
export const DEFAULT_WINDOW_BYTES = 65_535;
/** The smallest limit of a frame's payload that a peer may set, and the default (4.2). */
export const DEFAULT_FRAME_BYTES = 16_384;
/** The largest limit of a frame's payload that a peer may set. */
export const FRAME_BYTES_MAX = 16_777_215;
/** The largest window, and the last stream id (5.1.1, 6.9.1). */
export const INT31_MAX = 0x7fff_ffff;
