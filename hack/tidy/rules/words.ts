// Checks that the sentences that users read name their subject. It covers the texts of production
// code (errors, logs, conditions, help), the descriptions of fields, and Markdown.
import type { FileFacts, Finding, Located } from "../model.ts";
import { isTestOnly } from "./layers.ts";

/** Pronouns that name no subject, in any position. */
const UNNAMED = /\b(whoever|somebody|nobody)\b/i;
/**
 * A sentence that begins with one of these words names no subject either, unless it is a question.
 */
const FIRST = /(?:^|[.;!]\s+)((?:who|what)\b[^.?!]*)(?:[.?!]|$)/gi;
const MESSAGE = "name the subject of the sentence";

/** Kinds whose doc comments become the descriptions of `kubectl explain`. */
const KINDS = /^api\/(meta\/kube-types\.ts$|(oaas|rawstor)\/v1alpha1\/(?!.*\.(funcs|test)\.ts$))/;
const PRODUCTION = /^(api|cli|console|controllers|operators|workloads)\//;

/** Sentences of user texts whose subject is "who", "what", "whoever", "somebody" or "nobody". */
export function checkWords(files: readonly FileFacts[]): readonly Finding[] {
  return files.flatMap((file) =>
    textsOf(file).flatMap(({ text, line }): readonly Finding[] => {
      const word = unnamedSubject(text);
      if (word === undefined) return [];
      return [{ rule: "words", path: file.path, line, message: `"${word}": ${MESSAGE}` }];
    }),
  );
}

/** The first words of such a sentence; undefined if there is none. */
export function unnamedSubject(text: string): string | undefined {
  const unnamed = UNNAMED.exec(text)?.[0];
  if (unnamed !== undefined) return unnamed;
  for (const { 0: sentence, 1: words = "" } of text.matchAll(FIRST)) {
    if (!sentence.endsWith("?")) return words.split(/\s+/).slice(0, 4).join(" ");
  }
  return undefined;
}

function textsOf({ path, lines, syntax }: FileFacts): readonly Located[] {
  if (path.endsWith(".md")) return paragraphsOf(lines);
  if (syntax === undefined || isTestOnly(path) || !PRODUCTION.test(path)) return [];
  const texts = syntax.texts.filter(({ text }) => text.trim().includes(" "));
  const isDescribed = KINDS.test(path);
  return isDescribed ? [...texts, ...syntax.comments.flatMap(describedBy)] : texts;
}

/** The description in a doc comment, and the messages of its rules. */
function describedBy({ text, line }: Located): readonly Located[] {
  if (!text.startsWith("/**")) return [];
  const body = text.replace(/^\/\*\*|\*\/$/g, "").replaceAll(/\n\s*\* ?/g, " ");
  const [description = ""] = body.split(/(?:^|\s)@\w/);
  const messages = [...body.matchAll(/message: "([^"]*)"/g)].map(([, message = ""]) => message);
  return [description, ...messages].map((part) => ({ text: part.trim(), line }));
}

/** Prose of Markdown: no code, headings or tables. */
function paragraphsOf(lines: readonly string[]): readonly Located[] {
  const found: { text: string; line: number }[] = [];
  let isCode = false;
  let isOpen = false;
  for (const [index, raw] of lines.entries()) {
    const text = raw.trim();
    if (text.startsWith("```")) isCode = !isCode;
    const isProse = !isCode && text !== "" && !/^(```|#|\||<)/.test(text) && !/^ {4}/.test(raw);
    const item = /^(?:[-*]|\d+\.) (.*)$/.exec(text)?.[1];
    const last = found.at(-1);
    if (isProse && isOpen && item === undefined && last !== undefined) last.text += ` ${text}`;
    else if (isProse) found.push({ text: item ?? text, line: index + 1 });
    isOpen = isProse;
  }
  return found.map(({ text, line }) => ({ text: text.replaceAll(/`[^`]*`/g, "CODE"), line }));
}
