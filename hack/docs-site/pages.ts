// The files of the site: the index, and every file or folder of the repository that a chain of
// links reaches from it. Targets outside of docs/ become pages below /repository, so the site needs
// no address of a repository host.
import { posix } from "node:path";

import { isWithin, type Tree } from "#hack/scripts/runner/tree.ts";

import { codeBlock, rewriteLinks } from "./markdown.ts";

/** The front page of the site, and the source of its sidebar. */
export const INDEX = "docs/README.md";

const IMAGE = /\.(png|jpe?g|gif|svg)$/;
const EXTERNAL = /^[a-z][a-z0-9+.-]*:/;
/** The extensions that the highlighter knows as names of languages. */
const LANGUAGES = ["ts", "tsx", "js", "mjs", "json", "yaml", "yml", "proto", "sh", "html"];
/** Keeps source files and folder listings out of the search. */
const NOT_SEARCHED = "---\nsearch: false\n---\n\n";

/** The input of VitePress. */
export interface Pages {
  /** By their path below VitePress's source folder. */
  readonly files: ReadonlyMap<string, string | Buffer>;
  /** One line for each page of docs/ that the index does not lead to. */
  readonly problems: readonly string[];
}

/**
 * Follows all links from the index, and rewrites them to addresses of the site. A link without a
 * target stays in its page, where the check of the built site finds it.
 */
export function collectPages(tree: Tree): Pages {
  const files = new Map<string, string | Buffer>();
  const reached = new Set([INDEX]);
  const follow = (from: string, target: string): string => {
    const path = linkedPathOf(from, target);
    if (path === undefined) return target;
    if (tree.files.some((file) => isWithin(file, [path]))) reached.add(path);
    return addressOf(path) + (/#.*/.exec(target)?.[0] ?? "");
  };
  // The loop also visits the paths that `follow` adds.
  for (const path of reached) {
    if (IMAGE.test(path)) files.set(`public${addressOf(path)}`, tree.read(path));
    else {
      const page = rewriteLinks(markdownOf(tree, path), (target) => follow(path, target));
      files.set(addressOf(path).slice(1), page);
    }
  }
  const unreached = tree.files.filter((file) => /^docs\/.*\.md$/.test(file) && !reached.has(file));
  const problems = unreached.map((file) => `${file}: no link leads here from ${INDEX}`);
  return { files, problems };
}

/** The path that a link names; undefined for a URL, or for a heading of the same page. */
export function linkedPathOf(from: string, target: string): string | undefined {
  const [relative = ""] = target.split("#");
  if (relative === "" || EXTERNAL.test(relative)) return undefined;
  return posix.join(posix.dirname(from), relative).replace(/\/$/, "");
}

/** The address of a file or folder on the site. VitePress turns `.md` into `.html`. */
export function addressOf(path: string): string {
  if (path === INDEX) return "/index.md";
  const place = path.startsWith("docs/") ? path.slice("docs".length) : `/repository/${path}`;
  // VitePress skips hidden folders, such as .github.
  const visible = place.replaceAll("/.", "/dot-");
  return path.endsWith(".md") || IMAGE.test(path) ? visible : `${visible}.md`;
}

function markdownOf(tree: Tree, path: string): string {
  if (path.endsWith(".md")) return tree.read(path).toString();
  const head = `${NOT_SEARCHED}# \`${path}\`\n\n`;
  if (!tree.files.includes(path)) return head + listingOf(tree, path);
  const extension = posix.extname(path).slice(1);
  const language = LANGUAGES.includes(extension) ? extension : "text";
  return head + codeBlock(language, tree.read(path).toString());
}

/** Links to the files and folders in a folder. They are relative to its parent, as its page is. */
function listingOf(tree: Tree, folder: string): string {
  const names = tree.files
    .filter((file) => isWithin(file, [folder]))
    .map((file) => file.slice(folder.length + 1).replace(/\/.*/, "/"));
  const parent = posix.basename(folder);
  return [...new Set(names)].map((name) => `- [\`${name}\`](${parent}/${name})\n`).join("");
}
