// Removes the comments of a file, so that its hash changes only with what a program can observe.
// A compiler would need many seconds for all sources. A scanner suffices, because the formatter
// puts spaces around every division. A file that the scanner does not understand stays as it is.
import { CST, Lexer } from "yaml";

const COMMENT = String.raw`//.*|/\*[^]*?\*/`;
/** A line break or a comment, with the whitespace and comments around it. */
const GAP = String.raw`[ \t]*(?:\n|${COMMENT})(?:\s|${COMMENT})*`;
const STRING = String.raw`"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'`;
const DIVISION = String.raw`/(?<=[\w$)\]}"'\x60!+-]\s+/)(?<!\breturn /)=?(?=\s)`;
const PATTERN = String.raw`/(?:[^/\\[\n]|\\.|\[(?:[^\]\\\n]|\\.)*\])+/`;
const TOKEN = `(${GAP})|${STRING}|${DIVISION}|${PATTERN}|([\`{}])|(["'/])`;
/** The text of a template, up to its end or its next substitution. */
const TEMPLATE_TEXT = /(?:[^`\\$]|\\[^]|\$(?!\{))*(`|\$\{)/y;
/** Comments that direct the compiler, the bundler or Jest. */
const DIRECTIVE = /__PURE__|__NO_SIDE_EFFECTS__|@(ts-|jest-|jsx|license|preserve)|\/\/[#/]|\/\*!/;

/** The text without its comments. Files of other languages are returned as they are. */
export function withoutComments(file: string, data: Buffer): string | Buffer {
  if (/\.(ts|mjs)$/.test(file)) return scanCode(data.toString()) ?? data;
  if (file.endsWith(".yaml")) return scanYaml(data.toString());
  if (file.endsWith("/Dockerfile")) return data.toString().replace(/^#.*\n/gm, "");
  return data;
}

/** Undefined if a string, a pattern, a template or a brace is not closed. */
function scanCode(text: string): string | undefined {
  const tokens = new RegExp(TOKEN, "g");
  /** The open braces: `{` for a block, `${` for a substitution of a template. */
  const open: string[] = [];
  let [kept, from] = ["", 0];
  for (let match = tokens.exec(text); match !== null; match = tokens.exec(text)) {
    const [, gap, mark, unclosed] = match;
    if (unclosed !== undefined) return undefined;
    if (gap !== undefined && !DIRECTIVE.test(gap)) {
      kept += text.slice(from, match.index) + (gap.includes("\n") ? "\n" : " ");
      from = tokens.lastIndex;
    } else if (mark === "{") open.push(mark);
    else if (mark === "`" || (mark === "}" && open.pop() === "${")) {
      TEMPLATE_TEXT.lastIndex = tokens.lastIndex;
      const end = TEMPLATE_TEXT.exec(text)?.[1];
      if (end === undefined) return undefined;
      if (end === "${") open.push(end);
      tokens.lastIndex = TEMPLATE_TEXT.lastIndex;
    }
  }
  return open.length === 0 ? (kept + text.slice(from)).trim() : undefined;
}

/** Keeps the spelling of every value, because versions of YAML read some of them differently. */
function scanYaml(text: string): string {
  const kept: string[] = [];
  let [gap, previous] = ["", ""];
  for (const token of new Lexer().lex(text)) {
    const type = previous === CST.SCALAR ? "scalar" : CST.tokenType(token);
    previous = token;
    if (type === "comment" || type === "doc-mode") continue;
    if (type === "newline") gap = (kept.at(-1)?.endsWith("\n") ?? true) ? "" : "\n";
    else if (type === "space") gap += token;
    else {
      kept.push(gap + token);
      gap = "";
    }
  }
  return kept.join("");
}
