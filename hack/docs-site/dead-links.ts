// Checks the links of the built site. VitePress's own check ignores anchors and the sidebar.
import type { Tree } from "#hack/scripts/runner/tree.ts";

const LINK = /<(?:a|img)\s(?:[^>]*?\s)?(?:href|src)="([^"]*)"/g;
const ID = /<\w+\s(?:[^>]*?\s)?id="([^"]*)"/g;
/** Stands for the site's own origin while relative links are resolved. */
const ORIGIN = "http://site.invalid";

/** One line for each link or image of a page whose file or anchor is not in the site. */
export function findDeadLinks(site: Tree): readonly string[] {
  const pages = site.files
    .filter((file) => file.endsWith(".html"))
    .map((file) => ({ file, html: site.read(file).toString() }));
  const idsByFile = new Map(site.files.map((file) => [file, new Set<string>()]));
  for (const { file, html } of pages) idsByFile.set(file, valuesOf(html, ID));
  return pages.flatMap(({ file, html }) =>
    [...valuesOf(html, LINK)].flatMap((link) => {
      const { origin, pathname, hash } = new URL(link, `${ORIGIN}/${file}`);
      if (origin !== ORIGIN) return [];
      const target = decodeURIComponent(pathname).replace(/\/$/, "/index.html").slice(1);
      const ids = idsByFile.get(target);
      if (ids === undefined) return [`${file}: there is no ${target}`];
      const isFound = hash === "" || ids.has(decodeURIComponent(hash.slice(1)));
      return isFound ? [] : [`${file}: ${target} has no ${hash}`];
    }),
  );
}

function valuesOf(html: string, attribute: RegExp): Set<string> {
  return new Set(Array.from(html.matchAll(attribute), ([, value = ""]) => value));
}
