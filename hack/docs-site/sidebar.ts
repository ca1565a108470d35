// The sidebar, read from the index: a group for each heading of level 2, and an entry for each link
// below it. A link to the README of a folder of docs/ unfolds into the pages that it lists,
// grouped by its own headings.
import { posix } from "node:path";

import type { Tree } from "#hack/scripts/runner/tree.ts";

import { targetsOf, titleOf } from "./markdown.ts";
import { addressOf, INDEX, linkedPathOf } from "./pages.ts";

/** A group or a link, in the form of VitePress's default theme. */
export interface SidebarItem {
  /** HTML. */
  readonly text: string;
  readonly link?: string;
  readonly items?: readonly SidebarItem[];
  readonly collapsed?: boolean;
}

const LINK = /\[([^\]]+)\]\(([^()\s]+)\)/g;

/** A page appears once, at its first link. Links to headings and to other sites are left out. */
export function sidebarOf(tree: Tree): readonly SidebarItem[] {
  const listed = new Set<string>();
  const [, ...sections] = tree.read(INDEX).toString().split(/^## /m);
  return sections.flatMap((section) => {
    const items = Array.from(section.matchAll(LINK)).flatMap(([, text = "", target = ""]) => {
      const path = linkedPathOf(INDEX, target);
      if (path === undefined || target.includes("#") || listed.has(path)) return [];
      listed.add(path);
      return [entryOf(tree, text, path)];
    });
    const [heading = ""] = section.split("\n");
    return items.length === 0 ? [] : [{ text: labelOf(heading), items, collapsed: true }];
  });
}

function entryOf(tree: Tree, text: string, path: string): SidebarItem {
  const entry = { text: labelOf(text), link: addressOf(path) };
  if (!/^docs\/.+\/README\.md$/.test(path)) return entry;
  const [top = "", ...sections] = tree.read(path).toString().split(/^## /m);
  const groups = sections.flatMap((section) => {
    const [heading = ""] = section.split("\n");
    const items = pagesIn(tree, path, section);
    return items.length === 0 ? [] : [{ text: labelOf(heading), items, collapsed: true }];
  });
  return { ...entry, items: [...pagesIn(tree, path, top), ...groups], collapsed: true };
}

/** The pages of a README's folder to which this part of it links. */
function pagesIn(tree: Tree, readme: string, markdown: string): readonly SidebarItem[] {
  const folder = posix.dirname(readme);
  const linked = targetsOf(markdown).flatMap((target) => linkedPathOf(readme, target) ?? []);
  return [...new Set(linked)]
    .filter((page) => page.startsWith(`${folder}/`) && page.endsWith(".md") && page !== readme)
    .map((page) => {
      const title = titleOf(tree.read(page).toString()) ?? posix.basename(page);
      return { text: labelOf(title), link: addressOf(page) };
    });
}

function labelOf(text: string): string {
  const plain = text.replaceAll("`", "").replaceAll("&", "&amp;").replaceAll("<", "&lt;");
  return plain.charAt(0).toUpperCase() + plain.slice(1);
}
