// Helpers for parts of a URL: partition numbers, and bytes that a client left unescaped.

/** A partition id in a path: decimal u16 without sign; undefined otherwise. */
export function parsePartition(text: string): number | undefined {
  if (!/^\d{1,5}$/.test(text)) return undefined;
  const value = Number(text);
  return value <= 65_535 ? value : undefined;
}

/** Percent-encodes the bytes above 0x7f of a path or query, which HTTP parsers read as Latin-1. */
export function withEscapedBytes(text: string): string {
  return text.replace(/[\x80-\xff]/g, (byte) => `%${byte.charCodeAt(0).toString(16)}`);
}
