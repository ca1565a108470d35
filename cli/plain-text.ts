// Git and editors on Windows change the bytes of a file without changing its meaning.

/** The text without a byte order mark, and with LF as its line ends. */
export function plainTextOf(written: string): string {
  return written.replace(/^\uFEFF/, "").replaceAll(/\r\n?/g, "\n");
}
