// Markdown that GitHub and VitePress render alike, for the pages of the reference.

/** A page: its title, the notice that it is generated from `source`, and its blocks. */
export function page(title: string, source: string, blocks: readonly string[]): string {
  const notice = `<!-- Generated from ${source} by \`npm run gen\`. Do not edit. -->`;
  return `${[`# ${title}`, notice, ...blocks].filter((block) => block !== "").join("\n\n")}\n`;
}

/** Plain text on one line, with every character escaped that would be read as markup. */
export function escaped(text: string): string {
  return text.replaceAll(/\s+/g, " ").replaceAll(/[\\`*_[\]<>{}~$&]|(?<=\])\(/g, "\\$&");
}

/** Like {@link escaped}, but text between backticks stays a code span. */
export function prose(text: string): string {
  return text
    .split(/(`[^`]*`)/)
    .map((part, index) => (index % 2 === 0 ? escaped(part) : part.replaceAll(/\s+/g, " ")))
    .join("");
}

/** A table whose cells are Markdown; empty if there are no rows. */
export function table(headers: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return "";
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`;
  return [line(headers), `|${"---|".repeat(headers.length)}`, ...rows.map(line)].join("\n");
}
