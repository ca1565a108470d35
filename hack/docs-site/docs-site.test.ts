// The parts of the site's build that need no VitePress, on trees in memory.
import { describe, expect, it } from "@jest/globals";

import type { Tree } from "#hack/scripts/runner/tree.ts";

import { findDeadLinks } from "./dead-links.ts";
import { distantPages } from "./depth.ts";
import { collectPages, INDEX } from "./pages.ts";
import { sidebarOf } from "./sidebar.ts";

function treeOf(files: Readonly<Record<string, string>>): Tree {
  return { files: Object.keys(files).sort(), read: (path) => Buffer.from(files[path] ?? "") };
}

describe("the pages", () => {
  it.each([
    ["guides/a.md#top", "/guides/a.md#top", "guides/a.md"],
    ["../SECURITY.md", "/repository/SECURITY.md", "repository/SECURITY.md"],
    ["../config/a.yaml", "/repository/config/a.yaml.md", "repository/config/a.yaml.md"],
    ["../config/", "/repository/config.md", "repository/config/a.yaml.md"],
    ["../.ci/a.yml", "/repository/dot-ci/a.yml.md", "repository/dot-ci/a.yml.md"],
    ["a.png", "/a.png", "public/a.png"],
    ["https://example.com/a", "https://example.com/a", "index.md"],
  ])("turn a link to %s into %s, and include %s", (target, address, file) => {
    const others = ["docs/guides/a.md", "docs/a.png", "SECURITY.md", "config/a.yaml", ".ci/a.yml"];
    const empty = Object.fromEntries(others.map((path) => [path, ""]));
    const { files } = collectPages(treeOf({ ...empty, [INDEX]: `[\`a\`](${target})` }));
    expect(files.get("index.md")).toBe(`[\`a\`](${address})`);
    expect([...files.keys()]).toContain(file);
  });

  it("keep code as it is, and drop HTML comments", () => {
    const code = "`a[0](b)`\n\n```ts\nc[`0`](d); <!-- e -->\n```\n";
    const { files, problems } = collectPages(treeOf({ [INDEX]: `<!-- [f](g) -->${code}` }));
    expect(files.get("index.md")).toBe(code);
    expect(problems).toEqual([]);
  });

  it("show a source file that contains a fence in one block", () => {
    const { files } = collectPages(treeOf({ [INDEX]: "[a](../a.ts)", "a.ts": "```\n[b](c)\n" }));
    expect(files.get("repository/a.ts.md")).toContain("````ts\n```\n[b](c)\n````\n");
  });

  it("report a page that no link reaches", () => {
    const tree = treeOf({ [INDEX]: "[a](a.md)", "docs/a.md": "[b](b.md)", "docs/c.md": "" });
    const { files, problems } = collectPages(tree);
    expect([...files.keys()]).toEqual(["index.md", "a.md"]);
    expect(problems).toEqual(["docs/c.md: no link leads here from docs/README.md"]);
  });
});

it("the sidebar lists each page of the index once, and unfolds the README of a folder", () => {
  const tree = treeOf({
    [INDEX]: "# Manual\n## Use\n[one](a.md) [part](c.md#d)\n## Run\n[a](a.md) [all](b/README.md)",
    "docs/b/README.md": "[c](c.md) [a](../a.md)\n## More\n[d](d.md)\n## Elsewhere\n[a](../a.md)",
    "docs/b/c.md": "# A `<disk>` is full",
  });
  const unfolded = [
    { text: "A &lt;disk> is full", link: "/b/c.md" },
    { text: "More", items: [{ link: "/b/d.md" }] },
  ];
  expect(sidebarOf(tree)).toMatchObject([
    { text: "Use", items: [{ text: "One", link: "/a.md" }] },
    { text: "Run", items: [{ text: "All", link: "/b/README.md", items: unfolded }] },
  ]);
});

it("a page that is three links away from the README is reported", () => {
  const tree = treeOf({
    "README.md": "[a](docs/a.md#top)",
    "docs/a.md": "[b](b.md)",
    "docs/b.md": "[c](c.md)",
    "docs/c.md": "",
  });
  expect(distantPages(tree)).toEqual([expect.stringMatching(/^docs\/c\.md: over two links/)]);
});

it.each([
  ['<a class="x" href="/index.html#top">', []],
  ['<a href="../#top">', []],
  ['<a href="https://example.com/none#none">', []],
  ['<a href="/#none">', ["guides/a.html: index.html has no #none"]],
  ['<a href="#top">', ["guides/a.html: guides/a.html has no #top"]],
  ['<img src="b.png">', ["guides/a.html: there is no guides/b.png"]],
])("a built page with %s has the dead links %j", (html, want) => {
  const site = treeOf({ "index.html": '<h1 id="top">', "guides/a.html": html });
  expect(findDeadLinks(site)).toEqual(want);
});
