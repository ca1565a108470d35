// The sidebar, read from the index: a group for each heading of level 2, and an entry for each link
// below it. A link to the README of a folder of docs/ unfolds into the pages that it lists.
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
  const folder = posix.dirname(path);
  const linked = targetsOf(tree.read(path).toString()).flatMap(
    (target) => linkedPathOf(path, target) ?? [],
  );
  const items = [...new Set(linked)]
    .filter((page) => page.startsWith(`${folder}/`) && page.endsWith(".md") && page !== path)
    .map((page) => {
      const title = titleOf(tree.read(page).toString()) ?? posix.basename(page);
      return { text: labelOf(title), link: addressOf(page) };
    });
  return { ...entry, items, collapsed: true };
}

function labelOf(text: string): string {
  const plain = text.replaceAll("`", "").replaceAll("&", "&amp;").replaceAll("<", "&lt;");
  return plain.charAt(0).toUpperCase() + plain.slice(1);
}
