// The static table (RFC 7541 appendix A): the fields that have a fixed index in every HPACK
// implementation.

/** Alternating names and values, starting with field 1. */
const STATIC_FIELDS: readonly string[] = [
  ...[":authority", "", ":method", "GET", ":method", "POST", ":path", "/"],
  ...[":path", "/index.html", ":scheme", "http", ":scheme", "https", ":status", "200"],
  ...[":status", "204", ":status", "206", ":status", "304", ":status", "400"],
  ...[":status", "404", ":status", "500", "accept-charset", "", "accept-encoding", "gzip, deflate"],
  ...["accept-language", "", "accept-ranges", "", "accept", "", "access-control-allow-origin", ""],
  ...["age", "", "allow", "", "authorization", "", "cache-control", ""],
  ...["content-disposition", "", "content-encoding", "", "content-language", ""],
  ...["content-length", "", "content-location", "", "content-range", "", "content-type", ""],
  ...["cookie", "", "date", "", "etag", "", "expect", "", "expires", "", "from", "", "host", ""],
  ...["if-match", "", "if-modified-since", "", "if-none-match", "", "if-range", ""],
  ...["if-unmodified-since", "", "last-modified", "", "link", "", "location", ""],
  ...["max-forwards", "", "proxy-authenticate", "", "proxy-authorization", "", "range", ""],
  ...["referer", "", "refresh", "", "retry-after", "", "server", "", "set-cookie", ""],
  ...["strict-transport-security", "", "transfer-encoding", "", "user-agent", "", "vary", ""],
  ...["via", "", "www-authenticate", ""],
];

/** The highest number of the static table; the dynamic table begins after it. */
export const STATIC_COUNT = STATIC_FIELDS.length / 2;

/** Names by their numbers. There is no field 0. */
export const STATIC_NAMES: readonly (string | undefined)[] = [
  undefined,
  ...STATIC_FIELDS.filter((_, at) => at % 2 === 0),
];

/** Values by the numbers of their fields. */
export const STATIC_VALUES: readonly (string | undefined)[] = [
  undefined,
  ...STATIC_FIELDS.filter((_, at) => at % 2 === 1),
];

/** The indexes of the fields with each name. They are consecutive. */
const NUMBERS: ReadonlyMap<string, readonly number[]> = numbersByName();

function numbersByName(): ReadonlyMap<string, readonly number[]> {
  const numbers = new Map<string, number[]>();
  for (const [number, name] of STATIC_NAMES.entries()) {
    if (name === undefined) continue;
    const known = numbers.get(name);
    if (known === undefined) numbers.set(name, [number]);
    else known.push(number);
  }
  return numbers;
}

/** The number of the first field of this name, or 0. */
export function staticNameNumber(name: string): number {
  return NUMBERS.get(name)?.[0] ?? 0;
}

/** The number of exactly this field, or 0. */
export function staticFieldNumber(name: string, value: string): number {
  const numbers = NUMBERS.get(name);
  if (numbers === undefined) return 0;
  for (const number of numbers) if (STATIC_VALUES[number] === value) return number;
  return 0;
}
