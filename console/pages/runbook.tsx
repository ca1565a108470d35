// The pages of docs/runbooks, which are built into the application so that they need no network.
import { Paper, Typography } from "@mantine/core";
import Markdown from "markdown-to-jsx/react";
import type { ReactNode } from "react";

import { hrefOf } from "../model/routes.ts";
import { Page } from "../parts/layout.tsx";

const TEXTS = import.meta.glob<string>("../../docs/runbooks/*.md", {
  query: "?raw",
  import: "default",
  eager: true,
});

/** One runbook; without a name, their index. */
export function RunbookPage({ name }: { readonly name: string }): ReactNode {
  const text = TEXTS[`../../docs/runbooks/${name || "README"}.md`] ?? "# Runbook not found";
  const [heading = "", ...body] = text.split("\n");
  return (
    <Page
      title={heading.replace(/^# |`/g, "")}
      {...(name && { trail: [["Runbooks", hrefOf(["runbooks"])]] })}
    >
      <Paper withBorder p="lg" maw={960}>
        <Typography>
          <Markdown options={{ disableParsingRawHTML: true, overrides: { a: DocLink } }}>
            {body.join("\n")}
          </Markdown>
        </Typography>
      </Paper>
    </Page>
  );
}

/** Other pages of the manual are not built in, so a link to one becomes its path. */
function DocLink({
  href = "",
  children,
}: {
  readonly href?: string;
  readonly children?: ReactNode;
}): ReactNode {
  const runbook = /^([\w-]+)\.md/.exec(href)?.[1];
  if (runbook !== undefined) return <a href={hrefOf(["runbooks", runbook])}>{children}</a>;
  if (href.startsWith("https://")) return <a href={href}>{children}</a>;
  if (href.startsWith("#")) return children;
  return (
    <>
      {children} (<code>{new URL(href, "file:///docs/runbooks/").pathname.slice(1)}</code>)
    </>
  );
}
