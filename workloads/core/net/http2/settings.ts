// Parses and validates the peer's SETTINGS (RFC 9113, 6.5).
import { uint32 } from "./frame-reader.ts";
import {
  DEFAULT_FRAME_BYTES,
  DEFAULT_WINDOW_BYTES,
  FRAME_BYTES_MAX,
  Http2Code,
  INT31_MAX,
  Setting,
} from "./protocol.ts";

/** The limits that the peer has announced. */
export interface PeerSettings {
  readonly headerTableBytes: number;
  readonly streamsMax: number;
  readonly windowBytes: number;
  readonly frameBytesMax: number;
}

/** The settings that apply until the peer's SETTINGS arrive. */
export const INITIAL_SETTINGS: PeerSettings = {
  headerTableBytes: 4096,
  streamsMax: Number.POSITIVE_INFINITY,
  windowBytes: DEFAULT_WINDOW_BYTES,
  frameBytesMax: DEFAULT_FRAME_BYTES,
};

const PAIR_BYTES = 6;

/** Applies the payload of a SETTINGS frame to `before`, or returns a connection error. */
export function readSettings(
  payload: Uint8Array,
  before: PeerSettings,
): PeerSettings | { readonly code: number } {
  if (payload.length % PAIR_BYTES !== 0) return { code: Http2Code.frameSizeError };
  let settings = before;
  for (let at = 0; at < payload.length; at += PAIR_BYTES) {
    const id = ((payload[at] ?? 0) << 8) | (payload[at + 1] ?? 0);
    const value = uint32(payload, at + 2);
    switch (id) {
      case Setting.headerTableSize:
        settings = { ...settings, headerTableBytes: value };
        break;
      case Setting.enablePush:
        if (value > 1) return { code: Http2Code.protocolError };
        break;
      case Setting.maxConcurrentStreams:
        settings = { ...settings, streamsMax: value };
        break;
      case Setting.initialWindowSize:
        if (value > INT31_MAX) return { code: Http2Code.flowControlError };
        settings = { ...settings, windowBytes: value };
        break;
      case Setting.maxFrameSize:
        if (value < DEFAULT_FRAME_BYTES || value > FRAME_BYTES_MAX) {
          return { code: Http2Code.protocolError };
        }
        settings = { ...settings, frameBytesMax: value };
        break;
      default:
    }
  }
  return settings;
}
