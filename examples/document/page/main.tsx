// The page: opens the document that the address names.
import { connect } from "oaas/client";
import { createRoot } from "react-dom/client";

import type Doc from "../doc.ts";
import { Editor } from "./editor.tsx";

const query = new URLSearchParams(location.search);
const root = createRoot(document.querySelector("main")!);

// Only `oaas dev` accepts this token. For a cluster, get one as the chat does.
const subject = query.get("user") || "anna";
const caller = JSON.stringify({ issuer: "login", subject, namespace: "", claims: {} });
const base64 = btoa(String.fromCharCode(...new TextEncoder().encode(caller)));
const token = `dev.as.${base64.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "")}`;

try {
  const config = (await (await fetch("config.json")).json()) as {
    gateway: string;
    namespace?: string;
  };
  // Saving an edit twice does no harm, so the client may retry through any outage.
  const client = connect({
    url: config.gateway,
    namespace: config.namespace,
    token,
    retryMs: Infinity,
  });
  const remote = client.object<Doc>("document.Doc", query.get("doc") || "notes");
  const userId = await remote.open(undefined, { signal: AbortSignal.timeout(30_000) });
  root.render(<Editor remote={remote} userId={userId} />);
} catch (error) {
  root.render(<p role="alert">The document cannot be opened: {(error as Error).message}</p>);
}
