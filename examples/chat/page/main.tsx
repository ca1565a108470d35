// The chat page: signs the user in, and shows a room.
import { CallError, connect, type GatewayClient, type Remote } from "oaas/client";
import { useWatch } from "oaas/react";
import { useEffect, type ReactNode } from "react";
import { createRoot } from "react-dom/client";

import type Room from "../room.ts";
import { Chat, OFFLINE } from "./chat.tsx";
import { beginSignIn, developmentToken, fetchJson, finishSignIn, type Oidc } from "./sign-in.ts";

/** config.json. Without `oidc`, the page works only with `oaas dev`. */
type Config = { gateway: string; namespace?: string; oidc?: Oidc };

/** The token is in sessionStorage, so it survives a reload and ends with the tab. */
const TOKEN = "chat.token";
const root = createRoot(document.querySelector("main")!);
let config: Config | undefined;
/** The client of the user. `enter` sets it, and `signOut` closes and clears it. */
let client: GatewayClient | undefined;

start().catch(report);

async function start(): Promise<void> {
  config = await fetchJson<Config>("config.json");
  const token = (config.oidc && (await finishSignIn(config.oidc))) ?? sessionStorage.getItem(TOKEN);
  if (token === null) root.render(<SignIn />);
  else enter(token);
}

function enter(token: string): void {
  sessionStorage.setItem(TOKEN, token);
  const own = connect({ url: config!.gateway, namespace: config!.namespace, token, ordered: true });
  client = own;
  // Closing a client rejects its waiting calls, and those errors are not for the next user.
  const onError = (error?: unknown): void => void (client === own && report(error));
  const name = new URLSearchParams(location.search).get("room") || "general";
  root.render(<Page name={name} room={own.object<Room>("chat.Room", name)} onError={onError} />);
}

function Page(props: { name: string; room: Remote<Room>; onError: typeof report }): ReactNode {
  const { name, room, onError } = props;
  const { data: user, connection } = useWatch(room, "me");
  const refusal = connection.state === "failed" ? connection.error : undefined;
  useEffect(() => onError(refusal), [refusal, onError]);
  return (
    <>
      <header>
        <h2>#{name}</h2>
        <span id="user">{user?.name}</span>
        <button id="sign-out" onClick={() => signOut()}>
          Sign out
        </button>
      </header>
      {user && <Chat key={user.id} room={room} userId={user.id} onError={onError} />}
      {!user && connection.state === "retrying" && <p id="connection">{OFFLINE}</p>}
    </>
  );
}

function SignIn(): ReactNode {
  const signIn = (form: FormData): void => {
    if (config?.oidc) return void beginSignIn(config.oidc).catch(report);
    enter(developmentToken(String(form.get("name")).trim()));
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

function signOut(reason?: unknown): void {
  show(reason);
  sessionStorage.removeItem(TOKEN);
  client?.close();
  client = undefined;
  root.render(<SignIn />);
}

function report(error?: unknown): void {
  const isRefused = error instanceof CallError && error.status === 401;
  if (isRefused || (config && client === undefined)) signOut(error);
  else show(error);
}

/** Shows an error, or removes the last one. */
function show(error?: unknown): void {
  document.getElementById("problem")!.textContent = error instanceof Error ? error.message : "";
}
