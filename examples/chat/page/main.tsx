// The chat page: signs the user in, and shows a room.
import { CallError, connect } from "oaas/client";
import type { ReactNode } from "react";
import { createRoot } from "react-dom/client";

import type Room from "../room.ts";
import { Chat } from "./chat.tsx";
import { beginSignIn, developmentToken, fetchJson, finishSignIn, type Oidc } from "./sign-in.ts";

/** config.json. Without `oidc`, the page works only with `oaas dev`. */
type Config = { gateway: string; namespace?: string; oidc?: Oidc };

/** The token is in sessionStorage, so it survives a reload and ends with the tab. */
const TOKEN = "chat.token";
const root = createRoot(document.querySelector("main")!);
let config: Config | undefined;

start().catch(report);

async function start(): Promise<void> {
  config = await fetchJson<Config>("config.json");
  const token = (config.oidc && (await finishSignIn(config.oidc))) ?? sessionStorage.getItem(TOKEN);
  if (token === null) return root.render(<SignIn />);
  sessionStorage.setItem(TOKEN, token);
  const name = new URLSearchParams(location.search).get("room") || "general";
  const client = connect({ url: config.gateway, namespace: config.namespace, token });
  const room = client.object<Room>("chat.Room", name);
  const user = await room.me();
  root.render(
    <>
      <header>
        <h2>#{name}</h2>
        <span id="user">{user.name}</span>
        <button id="sign-out" onClick={signOut}>
          Sign out
        </button>
      </header>
      <Chat room={room} userId={user.id} onError={report} />
    </>,
  );
}

function SignIn(): ReactNode {
  const signIn = (form: FormData): void => {
    if (config?.oidc) return void beginSignIn(config.oidc).catch(report);
    sessionStorage.setItem(TOKEN, developmentToken(String(form.get("name")).trim()));
    location.reload();
  };
  return (
    <form id="sign-in" action={signIn}>
      {!config?.oidc && <label htmlFor="name">Any name, for development</label>}
      {!config?.oidc && <input id="name" name="name" required pattern=".*\S.*" autoFocus />}
      <button id="enter" className="primary" autoFocus={config?.oidc !== undefined}>
        Sign in
      </button>
    </form>
  );
}

function signOut(): void {
  sessionStorage.removeItem(TOKEN);
  location.reload();
}

/** Shows an error, or removes the last one. */
function report(error?: unknown): void {
  document.getElementById("problem")!.textContent = error instanceof Error ? error.message : "";
  if (error instanceof CallError && error.status === 401) sessionStorage.removeItem(TOKEN);
  if (config && sessionStorage.getItem(TOKEN) === null) root.render(<SignIn />);
}
