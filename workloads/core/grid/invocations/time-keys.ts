// Times in the keys of invocation records, written so that the keys sort by time.

/** The number of hexadecimal digits of a time in a key. */
export const TIME_DIGITS = 12;

/** Milliseconds since the epoch as hexadecimal digits. */
export function timeText(atMs: number): string {
  return atMs.toString(16).padStart(TIME_DIGITS, "0");
}
