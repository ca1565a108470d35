// Times in the keys of invocation records, written so that the keys sort by time.

/** The number of hexadecimal digits of a time in a key. */
export const TIME_DIGITS = 12;
const HALF = 16 ** (TIME_DIGITS / 2);

/** Milliseconds since the epoch as hexadecimal digits. */
export function timeText(atMs: number): string {
  // V8 converts small integers several times faster.
  const high = Math.floor(atMs / HALF);
  return halfText(high) + halfText(atMs - high * HALF);
}

function halfText(value: number): string {
  return value.toString(16).padStart(TIME_DIGITS / 2, "0");
}
