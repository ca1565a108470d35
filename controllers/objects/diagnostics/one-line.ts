// Turns the messages of programs, registries and kubelets into one line for a status: text of
// bounded length without terminal control characters.

/** The maximum length of a text that is passed on. */
export const TOLD_MAX = 512;

const CUT = "...";

const ESCAPE = String.fromCodePoint(0x1b);
/**
 * Matches terminal escape sequences, and all other characters that do not belong in a line of text.
 */
const SEQUENCE = new RegExp(`${ESCAPE}\\[[\\d;?]*[A-Za-z]`, "gu");
const NO_TEXT = /[\p{Cc}\p{Cf}\s]+/gu;

function plain(text: string): string {
  return text.replace(SEQUENCE, "").replace(NO_TEXT, " ").trim();
}

/** Formats `text` as one line, cutting off its end if it is too long. */
export function oneLine(text: string, max = TOLD_MAX): string {
  const line = plain(text);
  if (line.length <= max) return line;
  return line.slice(0, max - CUT.length).replace(/[\uD800-\uDBFF]$/, "") + CUT;
}

/**
 * Formats the end of a program's log as one line, cutting off its start if it is too long. Stack
 * frames are left out, because they would push out the error message.
 */
export function lastWords(log: string, max: number): string {
  const told = log.split("\n").filter((line) => !/^\s+at /.test(line));
  const line = plain(told.join("\n"));
  if (line.length <= max) return line;
  return CUT + line.slice(CUT.length - max).replace(/^[\uDC00-\uDFFF]/, "");
}
