// Links of Markdown lead to files and headings that exist, and comments cite documents of this
// repository only.
import { anchorOf } from "#hack/docs-site/markdown.ts";

import type { FileFacts, Finding, Located } from "../model.ts";

/** A target without a scheme. */
const LINK = /\]\((?![a-z]+:)([^()\s#]*)(?:#([^()\s]+))?\)/g;
const DOCUMENT = /(?<![\w/.-])(?:\.{1,2}\/)*((?:[\w-]+\/)*[\w-]+\.md)\b/g;
/** The link targets that can be checked. Files of other types are not read. */
const KNOWN = /(\.(md|ts|mjs|json|ya?ml|proto|sh)|\/|(^|\/)[^.]+)$/;

/** Links without a target, and documents that do not exist. Test data may say anything. */
export function checkLinks(files: readonly FileFacts[]): readonly Finding[] {
  const places = new Map(files.map((file) => [file.path, file]));
  const folders = new Set(files.flatMap(({ path }) => foldersOf(path)));
  const documents = [...places.keys()].filter((path) => path.endsWith(".md"));
  const exists = (path: string): boolean => places.has(path) || folders.has(path);
  const sources = files.filter(({ path }) => !path.includes("/testdata/"));
  return sources.flatMap((file) => {
    const found = (line: number, message: string): Finding => {
      return { rule: "links", path: file.path, line, message };
    };
    const cited = citedIn(file)
      .filter(({ text }) => !documents.some((path) => `/${path}`.endsWith(`/${text}`)))
      .map(({ text, line }) => found(line, `there is no document ${text}`));
    const broken = linksOf(file).flatMap(({ path, heading, line }) => {
      if (!exists(path)) return KNOWN.test(path) ? [found(line, `there is no ${path}`)] : [];
      const target = places.get(path);
      if (heading === undefined || target === undefined) return [];
      return headingsOf(target).has(heading) ? [] : [found(line, `${path} has no #${heading}`)];
    });
    return [...cited, ...broken];
  });
}

/** Names of documents in comments. */
function citedIn({ syntax }: FileFacts): readonly Located[] {
  return (syntax?.comments ?? []).flatMap(({ text, line }) =>
    Array.from(text.matchAll(DOCUMENT), ([, name = ""]) => ({ text: name, line })),
  );
}

interface Link {
  /** The target's path from the repository root, without a trailing slash. */
  readonly path: string;
  readonly heading: string | undefined;
  readonly line: number;
}

function linksOf({ path, lines }: FileFacts): readonly Link[] {
  if (!path.endsWith(".md")) return [];
  return lines.flatMap((text, index) =>
    Array.from(text.matchAll(LINK), ([, to = "", heading]): Link => {
      return { path: to === "" ? path : resolve(path, to), heading, line: index + 1 };
    }),
  );
}

/** Resolves the link target `to` relative to the file `from`. */
function resolve(from: string, to: string): string {
  const parts = from.split("/").slice(0, -1);
  for (const part of to.split("/")) {
    if (part === "..") parts.pop();
    else if (part !== "." && part !== "") parts.push(part);
  }
  return parts.join("/");
}

function foldersOf(path: string): readonly string[] {
  const parts = path.split("/");
  return parts.map((_, length) => parts.slice(0, length).join("/"));
}

/** Returns the anchors of a file's headings. */
function headingsOf({ lines }: FileFacts): ReadonlySet<string> {
  return new Set(
    lines.flatMap((line) => {
      const heading = /^#+ (.*)$/.exec(line)?.[1];
      return heading === undefined ? [] : [anchorOf(heading)];
    }),
  );
}
