// What programs, registries and kubelets say, as one line of a status: text of bounded length that
// a terminal prints as it is.

/** Longest text that is passed on. */
export const TOLD_MAX = 512;

const CUT = "...";

const ESCAPE = String.fromCodePoint(0x1b);
/** Escape sequences of terminals, then every other character that is no text of a line. */
const SEQUENCE = new RegExp(`${ESCAPE}\\[[\\d;?]*[A-Za-z]`, "gu");
const NO_TEXT = /[\p{Cc}\p{Cf}\s]+/gu;

function plain(text: string): string {
  return text.replace(SEQUENCE, "").replace(NO_TEXT, " ").trim();
}

/** `text` in one line; what is too long loses its end. */
export function oneLine(text: string, max = TOLD_MAX): string {
  const line = plain(text);
  if (line.length <= max) return line;
  return line.slice(0, max - CUT.length).replace(/[\uD800-\uDBFF]$/, "") + CUT;
}

/**
 * The last words of a program in one line; what is too long loses its beginning. Frames of a stack
 * trace are left out: they would push out why it was printed.
 */
export function lastWords(log: string, max: number): string {
  const told = log.split("\n").filter((line) => !/^\s+at /.test(line));
  const line = plain(told.join("\n"));
  if (line.length <= max) return line;
  return CUT + line.slice(CUT.length - max).replace(/^[\uDC00-\uDFFF]/, "");
}
