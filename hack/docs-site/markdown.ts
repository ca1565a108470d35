// Reads and edits Markdown without parsing it completely. Code is skipped; only links of the form
// `[text](target)` are known.

/** A fenced block or a code span. */
const CODE =
  /^[ \t]*(?<fence>`{3,})[^`\n]*\n[^]*?^[ \t]*\k<fence>[ \t]*$|(?<ticks>`+)[^`][^]*?\k<ticks>/;
const TARGET = /\]\((?<target>[^()\s]+)\)/;
const COMMENT = /<!--[^]*?-->/;
const PARTS = new RegExp([CODE, TARGET, COMMENT].map(({ source }) => source).join("|"), "gm");

/** Replaces the target of each link and image, and removes HTML comments. */
export function rewriteLinks(text: string, rewrite: (target: string) => string): string {
  return text.replaceAll(PARTS, (part) => {
    if (part.startsWith("<!--")) return "";
    return part.startsWith("](") ? `](${rewrite(part.slice(2, -1))})` : part;
  });
}

/** The targets of all links and images, in order. */
export function targetsOf(text: string): readonly string[] {
  return Array.from(text.matchAll(PARTS)).flatMap(({ groups }) => groups?.["target"] ?? []);
}

/** The first heading of level 1, without code marks; undefined if there is none. */
export function titleOf(text: string): string | undefined {
  return /^# (.+)$/m.exec(text)?.[1]?.replaceAll("`", "");
}

/** The anchor that GitHub gives to a heading, without the `#`. */
export function anchorOf(heading: string): string {
  return heading
    .trim()
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}_ -]/gu, "")
    .replaceAll(" ", "-");
}

/** A block of code whose fence is longer than any run of backticks in the text. */
export function codeBlock(language: string, text: string): string {
  const runs = Array.from(text.matchAll(/`+/g), ([run]) => run.length);
  const fence = "`".repeat(Math.max(2, ...runs) + 1);
  return `${fence}${language}\n${text.trimEnd()}\n${fence}\n`;
}
