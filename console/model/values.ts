// Turns stored bytes, sizes and times into text.

const UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
const SPANS = [
  ["d", 86_400],
  ["h", 3_600],
  ["min", 60],
] as const;

/** Shown in place of a value that was not reported. */
export const ABSENT = "–";

/** A size in binary units. */
export function formatBytes(bytes: number | undefined): string {
  if (bytes === undefined) return ABSENT;
  const power = Math.min(Math.floor(Math.log2(Math.max(bytes, 1)) / 10), UNITS.length - 1);
  return `${Number((bytes / 1024 ** power).toFixed(1))} ${UNITS[power]}`;
}

/** Formats a time relative to now, such as "3 min ago" or "in 5 s". */
export function formatRelative(time: string, nowMs: number): string {
  const seconds = (Date.parse(time) - nowMs) / 1000;
  const [unit, size] = SPANS.find(([, span]) => Math.abs(seconds) >= span) ?? ["s", 1];
  // A deadline that was just set to three days must not read as two.
  const count = seconds > 0 ? Math.round(seconds / size) : Math.floor(-seconds / size);
  if (count === 0) return "now";
  return seconds > 0 ? `in ${count} ${unit}` : `${count} ${unit} ago`;
}

/** As `parseJson`, but also undefined if parsing would round a number or reorder keys. */
export function parseLossless(text: string): unknown {
  try {
    const value: unknown = JSON.parse(text);
    return JSON.stringify(value) === text ? value : undefined;
  } catch {
    return undefined;
  }
}

/** The value of an entry as the gateway sends it. `data` is Base64. */
export interface EntryValue {
  readonly data: string;
  readonly type: number;
}

/** The text in an entry. Other bytes are described and given in Base64. */
export function decodeEntry({ data, type }: EntryValue): string {
  const bytes = Uint8Array.from(atob(data), (char) => char.charCodeAt(0));
  if (type === 1) return `Automerge document, ${formatBytes(bytes.length)}`;
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch {
    return `Binary, ${formatBytes(bytes.length)}, Base64: ${data}`;
  }
}
