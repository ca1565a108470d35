// The encoding of timeouts and status messages in gRPC's header fields (gRPC over HTTP2).

const UNIT_MS: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1000,
  m: 1,
  u: 0.001,
  n: 0.000001,
};
/** A Node timer accepts at most 2^31 - 1 ms. This limit leaves room for a grace period. */
const TIMEOUT_MS_MAX = 2_000_000_000;

/** Milliseconds of a `grpc-timeout`, above 0; undefined if it is malformed. */
export function parseGrpcTimeout(text: string): number | undefined {
  const match = /^(\d{1,8})([HMSmun])$/.exec(text);
  if (match === null) return undefined;
  const ms = Number(match[1]) * (UNIT_MS[match[2] ?? ""] ?? 1);
  return Math.min(Math.max(ms, 0.001), TIMEOUT_MS_MAX);
}

/** Percent-encodes a `grpc-message`. Printable ASCII other than "%" is left unchanged. */
export function encodeGrpcMessage(text: string): string {
  if (/^[ -$&-~]*$/.test(text)) return text;
  let encoded = "";
  for (const byte of Buffer.from(text, "utf8")) {
    const plain = byte >= 0x20 && byte <= 0x7e && byte !== 0x25;
    encoded += plain
      ? String.fromCharCode(byte)
      : `%${byte.toString(16).toUpperCase().padStart(2, "0")}`;
  }
  return encoded;
}

/** Decodes the percent-encoded UTF-8 of a `grpc-message`. Malformed text is returned unchanged. */
export function decodeGrpcMessage(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
