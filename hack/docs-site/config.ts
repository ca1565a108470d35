// The configuration of VitePress, which bundles this file. It turns off the extensions of Markdown
// that GitHub lacks, so that a page means the same in both places.
// Source: https://vitepress.dev/reference/site-config
import { anchorOf } from "./markdown.ts";
import type { SidebarItem } from "./sidebar.ts";

type RenderRule = (...args: unknown[]) => string;

/** The part of markdown-it that is used here. */
interface MarkdownParser {
  readonly renderer: { readonly rules: Record<"text" | "code_inline" | "code_block", RenderRule> };
}

/** Gives the many wide tables more room, and keeps the color of links for links. */
const STYLE = `
  @media (min-width: 1700px) { html:root { --vp-layout-max-width: 1680px; } }
  #app .vp-doc :not(a, pre) > code { color: inherit; }
  #app .VPDoc.has-aside .content-container { max-width: 960px; }
  #app .vp-doc :is(th, td) { padding: 6px 12px; vertical-align: top; }
`;

/** The site has no server part: its search runs in the browser. */
export function siteConfig(sidebar: readonly SidebarItem[]): object {
  return {
    title: "oaas-operator",
    description: "Durable objects, replicated volumes and S3 buckets on Kubernetes",
    // dead-links.ts checks the built pages instead, including their anchors.
    ignoreDeadLinks: true,
    // Otherwise every page repeats the sidebar's data.
    metaChunk: true,
    // The search index is one large chunk, which is loaded only when the search opens.
    vite: { build: { chunkSizeWarningLimit: 4_096 } },
    head: [
      ["style", {}, STYLE],
      // Keeps browsers from requesting an icon that the site lacks.
      ["link", { rel: "icon", href: "data:," }],
    ],
    markdown: {
      // `<name>` is text, not a component.
      html: false,
      // `{name}` at the end of a line or cell is text, not an attribute.
      attrs: { disable: true },
      anchor: { slugify: anchorOf },
      languageAlias: { haproxy: "ini", promql: "sql" },
      config: (parser: MarkdownParser) => {
        escapeInterpolations(parser);
        restoreTags(parser);
      },
    },
    themeConfig: { sidebar, search: { provider: "local" }, outline: [2, 3] },
  };
}

/** Vue would evaluate `{{ }}`. VitePress prevents that only in fenced blocks. */
function escapeInterpolations({ renderer: { rules } }: MarkdownParser): void {
  for (const name of ["text", "code_inline", "code_block"] as const) {
    const render = rules[name];
    rules[name] = (...args) => render(...args).replaceAll("{{", "&#123;&#123;");
  }
}

/** Allows `<code>` and `<br>`, which cells of tables need. Without attributes they are harmless. */
function restoreTags({ renderer: { rules } }: MarkdownParser): void {
  const render = rules.text;
  rules.text = (...args) => render(...args).replaceAll(/&lt;(\/?code|br)&gt;/g, "<$1>");
}
