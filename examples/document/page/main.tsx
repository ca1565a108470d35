// The page: opens the document that the address names, and lets its user change.
import { connect } from "oaas/client";
import { useConnection } from "oaas/react";
import { useEffect, useState, type ReactNode } from "react";
import { createRoot } from "react-dom/client";

import type Doc from "../doc.ts";
import { Editor } from "./editor.tsx";
import { RETRY_MS } from "./provider.ts";

const query = new URLSearchParams(location.search);
const root = createRoot(document.querySelector("main")!);
const config = (await (await fetch("config.json")).json()) as {
  gateway: string;
  namespace?: string;
};
// Saving an edit twice does no harm, so the client may retry through any outage.
const client = connect({ url: config.gateway, namespace: config.namespace, retryMs: Infinity });
const remote = client.object<Doc>("document.Doc", query.get("doc") || "notes");

signIn(query.get("user") || "anna");

function signIn(user: string): void {
  client.authenticate(tokenOf(user));
  query.set("user", user);
  history.replaceState(null, "", `?${query}`);
  root.render(
    <div key={user}>
      <Document />
      <form action={(form) => signIn(String(form.get("user")))}>
        <input id="user" name="user" aria-label="User" defaultValue={user} required />
        <button>Change user</button>
      </form>
    </div>,
  );
}

/** Calls `open` until it succeeds, for example once the owner has invited the user. */
function Document(): ReactNode {
  const [opened, setOpened] = useState<string | Error>();
  const { state } = useConnection(client);
  useEffect(() => {
    if (typeof opened === "string") return undefined;
    const open = (): void => void remote.open().then(setOpened, setOpened);
    const timer = setTimeout(open, opened ? RETRY_MS : 0);
    return () => clearTimeout(timer);
  }, [opened]);
  if (typeof opened === "string") return <Editor remote={remote} userId={opened} />;
  if (state === "retrying") return <p className="Offline">Offline</p>;
  return opened && <p role="alert">The document cannot be opened: {opened.message}</p>;
}

/** Only `oaas dev` accepts this token. For a cluster, get one as the chat does. */
function tokenOf(subject: string): string {
  const caller = JSON.stringify({ issuer: "login", subject, namespace: "", claims: {} });
  const base64 = btoa(String.fromCharCode(...new TextEncoder().encode(caller)));
  return `dev.as.${base64.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "")}`;
}
