// Builds valid and invalid frames as a peer sends them, and describes a connection's output.
import { uint32 } from "../frame-reader.ts";
import { encodeFields, HpackDecoder, type FieldList } from "../hpack/index.ts";
import { Flag, FRAME_HEAD_BYTES, FrameType, Http2Code } from "../protocol.ts";

export { concat } from "../frame-reader.ts";

const NAMES = [
  ...["DATA", "HEADERS", "PRIORITY", "RST_STREAM", "SETTINGS"],
  ...["PUSH_PROMISE", "PING", "GOAWAY", "WINDOW_UPDATE", "CONTINUATION"],
];
const CODES = Object.keys(Http2Code);

/** Builds a frame of any type. */
export function frame(
  type: number,
  flags: number,
  id: number,
  payload: Uint8Array | readonly number[] = [],
): Uint8Array {
  const { length } = payload;
  const head = [length >>> 16, length >>> 8, length, type, flags, ...bytes32(id)];
  return Uint8Array.from([...head, ...payload]);
}

export function bytes32(value: number): readonly number[] {
  return [value >>> 24, value >>> 16, value >>> 8, value].map((byte) => byte & 0xff);
}

/** Builds a SETTINGS frame from alternating identifiers and values. */
export function settings(...pairs: readonly number[]): Uint8Array {
  const payload = pairs.flatMap((value, at) => (at % 2 === 0 ? [0, value] : bytes32(value)));
  return frame(FrameType.settings, Flag.none, 0, payload);
}

/** Builds a HEADERS frame with a complete list of fields. */
export function headers(id: number, fields: FieldList, end?: "end"): Uint8Array {
  const flags = Flag.endHeaders | (end === undefined ? Flag.none : Flag.endStream);
  return frame(FrameType.headers, flags, id, encodeFields(fields));
}

export function request(id: number, end?: "end", more: FieldList = []): Uint8Array {
  const fields = [":method", "POST", ":scheme", "http", ":path", "/", ":authority", "a", ...more];
  return headers(id, fields, end);
}

export function data(id: number, bytes: number, end?: "end"): Uint8Array {
  const flags = end === undefined ? Flag.none : Flag.endStream;
  return frame(FrameType.data, flags, id, new Uint8Array(bytes));
}

export function windowUpdate(id: number, bytes: number): Uint8Array {
  return frame(FrameType.windowUpdate, Flag.none, id, bytes32(bytes));
}

export function reset(id: number, code: number): Uint8Array {
  return frame(FrameType.rstStream, Flag.none, id, bytes32(code));
}

export function goaway(lastId: number, code: number = Http2Code.noError): Uint8Array {
  return frame(FrameType.goaway, Flag.none, 0, [...bytes32(lastId), ...bytes32(code)]);
}

/** Describes one connection's output, such as `["HEADERS 1 :status=200", "DATA 1 5 end"]`. */
export class FrameTeller {
  readonly #decoder = new HpackDecoder({ tableBytesMax: 4096, listBytesMax: 1_000_000 });

  tell(bytes: Uint8Array): readonly string[] {
    const lines: string[] = [];
    for (let at = 0; at < bytes.length;) {
      const length = uint32(bytes, at) >>> 8;
      const start = at + FRAME_HEAD_BYTES;
      const payload = bytes.subarray(start, start + length);
      lines.push(
        this.#line(bytes[at + 3] ?? 0, bytes[at + 4] ?? 0, uint32(bytes, at + 5), payload),
      );
      at = start + length;
    }
    return lines;
  }

  #line(type: number, flags: number, id: number, payload: Uint8Array): string {
    const name = `${NAMES[type] ?? type} ${id}`;
    const end = (flags & Flag.endStream) === 0 ? "" : " end";
    switch (type) {
      case FrameType.data:
        return `${name} ${payload.length}${end}`;
      case FrameType.headers:
        return `${name} ${this.#fields(payload)}${end}`;
      case FrameType.rstStream:
        return `${name} ${codeName(uint32(payload, 0))}`;
      case FrameType.goaway:
        return `GOAWAY ${uint32(payload, 0)} ${codeName(uint32(payload, 4))}`;
      case FrameType.windowUpdate:
        return `${name} ${uint32(payload, 0)}`;
      case FrameType.settings:
        return end === "" ? "SETTINGS" : "SETTINGS ack";
      case FrameType.ping:
        return `PING ${uint32(payload, 4)}${end === "" ? "" : " ack"}`;
      default:
        return `${name} ${payload.length}`;
    }
  }

  #fields(block: Uint8Array): string {
    const result = this.#decoder.decode(block);
    if (result.kind !== "fields") return result.kind;
    const pairs: string[] = [];
    for (let at = 0; at < result.fields.length; at += 2) {
      pairs.push(`${result.fields[at]}=${result.fields[at + 1]}`);
    }
    return pairs.join(" ");
  }
}

/** Returns the name of an error code in {@link Http2Code}. */
export function codeName(code: number | undefined): string {
  return code === undefined ? "lost" : (CODES[code] ?? String(code));
}
