// The times of log lines: the kubelet's timestamps, their order, and the start that --since names.

const TIMESTAMP = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?(Z|[+-]\d\d:\d\d)(?: |$)/;
const DURATION = /^(?:(\d{1,4})d)?(?:(\d{1,6})h)?(?:(\d{1,7})m)?(?:(\d{1,9})s)?$/;
const NS_PER_MS = 1_000_000n;

/** A line and the time at which it was logged, in nanoseconds since 1970. */
export interface LogLine {
  readonly atNs: bigint;
  readonly text: string;
}

/** A line that the kubelet has sent; undefined if it does not begin with a timestamp. */
export function parseLogLine(line: string): LogLine | undefined {
  const [start, seconds, fraction = "", zone] = TIMESTAMP.exec(line) ?? [];
  const atMs = Date.parse(`${seconds}${zone}`);
  if (start === undefined || Number.isNaN(atMs)) return undefined;
  return { atNs: nsOf(atMs) + BigInt(fraction.padEnd(9, "0")), text: line.slice(start.length) };
}

/** Converts milliseconds since 1970 to nanoseconds. */
export function nsOf(atMs: number): bigint {
  return BigInt(atMs) * NS_PER_MS;
}

/** The time in UTC, with milliseconds. */
export function timeText(atNs: bigint): string {
  return new Date(Number(atNs / NS_PER_MS)).toISOString();
}

/** Sorts lines oldest first. Lines with the same time keep their order. */
export function inTimeOrder(lines: readonly LogLine[]): readonly LogLine[] {
  return lines.toSorted((a, b) => Number(a.atNs - b.atNs));
}

/** The time that a duration such as "1h30m" or an RFC 3339 time means; undefined for other text. */
export function parseSince(text: string, nowMs: number): bigint | undefined {
  const [all = "", days = "0", hours = "0", minutes = "0", seconds = "0"] =
    DURATION.exec(text) ?? [];
  if (all === "") {
    const time = parseLogLine(text);
    return time?.text === "" ? time.atNs : undefined;
  }
  const total = ((Number(days) * 24 + Number(hours)) * 60 + Number(minutes)) * 60 + Number(seconds);
  return nsOf(Math.max(0, nowMs - total * 1000));
}
