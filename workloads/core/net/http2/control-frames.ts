// The frames that a connection writes for itself: SETTINGS, PING, GOAWAY, WINDOW_UPDATE and
// RST_STREAM.
import type { FrameWriter } from "./frame-writer.ts";
import { Flag, FrameType } from "./protocol.ts";

/** Writes a SETTINGS frame. `values` alternates identifiers and their values. */
export function writeSettings(writer: FrameWriter, values: readonly number[]): void {
  writer.head(FrameType.settings, Flag.none, 0, values.length * 3);
  for (let at = 0; at < values.length; at += 2) {
    writer.uint16(values[at] ?? 0);
    writer.uint32(values[at + 1] ?? 0);
  }
}

/** Writes the acknowledgement of the peer's settings. */
export function writeSettingsAck(writer: FrameWriter): void {
  writer.head(FrameType.settings, Flag.ack, 0, 0);
}

/** Writes a PING whose payload is the number `mark`. */
export function writePing(writer: FrameWriter, mark: number): void {
  writer.head(FrameType.ping, Flag.none, 0, 8);
  writer.uint32(0);
  writer.uint32(mark);
}

/** Writes the acknowledgement of a PING. */
export function writePong(writer: FrameWriter, payload: Uint8Array): void {
  writer.head(FrameType.ping, Flag.ack, 0, payload.length);
  writer.payload(payload);
}

/** Writes a GOAWAY with the last processed stream, an error code and debug data. */
export function writeGoaway(
  writer: FrameWriter,
  about: { readonly lastId: number; readonly code: number; readonly problem: string },
): void {
  const text = Uint8Array.from(about.problem.slice(0, 100), (char) => char.charCodeAt(0) & 0x7f);
  writer.head(FrameType.goaway, Flag.none, 0, 8 + text.length);
  writer.uint32(about.lastId);
  writer.uint32(about.code);
  writer.payload(text);
}

/** Writes a WINDOW_UPDATE for a stream, or for the connection if `id` is 0. */
export function writeWindowUpdate(writer: FrameWriter, id: number, bytes: number): void {
  writer.head(FrameType.windowUpdate, Flag.none, id, 4);
  writer.uint32(bytes);
}

/** Writes an RST_STREAM frame, which ends a stream at once. */
export function writeReset(writer: FrameWriter, id: number, code: number): void {
  writer.head(FrameType.rstStream, Flag.none, id, 4);
  writer.uint32(code);
}
