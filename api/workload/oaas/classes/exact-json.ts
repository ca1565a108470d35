// JSON that keeps integers of 64 bits, which JSON.parse rounds to 53. They are read as bigint.

const LONG_DIGITS = /\d{16}/;
/** An escape, a quote, or a number. Numbers are matched inside of strings, too. */
const TOKEN = /\\.|"|-?\d[\d.eE+-]*/g;
const LONG_INTEGER = /^-?\d{16,20}$/;

type Container = Record<string, unknown>;

/** Like JSON.parse, but returns a bigint for an unsafe integer of at most 20 digits. */
export function parseExactJson(text: string): unknown {
  const root = { value: JSON.parse(text) as unknown };
  if (!LONG_DIGITS.test(text)) return root.value;
  // The second parse has the same structure, but holds long integers as strings.
  const quoted = { value: JSON.parse(quoteLongIntegers(text)) as unknown };
  const pairs: [Container, Container][] = [[root, quoted]];
  for (const [target, source] of pairs) {
    for (const [key, value] of Object.entries(target)) {
      const other = source[key];
      if (isContainer(value) && isContainer(other)) pairs.push([value, other]);
      const isRounded = typeof value === "number" && !Number.isSafeInteger(value);
      if (isRounded && typeof other === "string") target[key] = BigInt(other);
    }
  }
  return root.value;
}

/** As JSON.stringify for plain data, but writes a bigint as a number, and undefined as null. */
export function encodeExactJson(value: unknown): string {
  try {
    return JSON.stringify(value ?? null);
  } catch (cause: unknown) {
    // JSON.stringify is faster, but throws on a bigint. A RangeError means that the value is nested
    // too deeply.
    if (cause instanceof RangeError) throw cause;
    return encodeValue(value);
  }
}

function encodeValue(value: unknown): string {
  if (typeof value === "bigint") return String(value);
  if (Array.isArray(value)) return `[${value.map(encodeValue).join(",")}]`;
  if (!isContainer(value)) return JSON.stringify(value ?? null);
  const members = Object.entries(value)
    .filter(([, member]) => member !== undefined)
    .map(([key, member]) => `${JSON.stringify(key)}:${encodeValue(member)}`);
  return `{${members.join(",")}}`;
}

function quoteLongIntegers(json: string): string {
  let isInString = false;
  return json.replace(TOKEN, (token) => {
    if (token === '"') isInString = !isInString;
    return !isInString && LONG_INTEGER.test(token) ? `"${token}"` : token;
  });
}

function isContainer(value: unknown): value is Container {
  return typeof value === "object" && value !== null;
}
