// Keeps every page close to the front page of the repository, where readers begin.
import type { Tree } from "#hack/scripts/runner/tree.ts";

import { targetsOf } from "./markdown.ts";
import { linkedPathOf } from "./pages.ts";

const FRONT = "README.md";

/** One line for each page of docs/ that is more than two links away from the README. */
export function distantPages(tree: Tree): readonly string[] {
  const linkedFrom = (page: string): readonly string[] =>
    targetsOf(tree.read(page).toString())
      .flatMap((target) => linkedPathOf(page, target) ?? [])
      .filter((path) => path.endsWith(".md") && tree.files.includes(path));
  const first = [...new Set(linkedFrom(FRONT))];
  const near = new Set([...first, ...first.flatMap(linkedFrom)]);
  return tree.files
    .filter((file) => /^docs\/.*\.md$/.test(file) && !near.has(file))
    .map((file) => `${file}: over two links from ${FRONT}; list it in the README of its folder`);
}
