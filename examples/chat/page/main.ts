// The chat page: signs the user in, follows a room, and posts to it.
import { CallError, connect, watch, type Remote } from "oaas/client";

import type Room from "../room.ts";
import { byId, element } from "./elements.ts";
import { MessageList } from "./messages.ts";
import { beginSignIn, developmentToken, fetchJson, finishSignIn, type Oidc } from "./sign-in.ts";

/** config.json. Without `oidc`, the page works only with `oaas dev`. */
interface Config {
  gateway: string;
  namespace?: string;
  oidc?: Oidc;
}

/** The token is in sessionStorage, so it survives a reload and ends with the tab. */
const TOKEN = "chat.token";

const config = await fetchJson<Config>("config.json").catch((error: unknown) => {
  byId("problem").textContent = String(error);
  throw error;
});
byId("sign-in").onsubmit = (event) => {
  event.preventDefault();
  signIn().catch(report);
};
byId("sign-out").onclick = () => {
  sessionStorage.removeItem(TOKEN);
  location.reload();
};
start().catch(report);

async function start(): Promise<void> {
  const fresh = config.oidc && (await finishSignIn(config.oidc));
  if (fresh !== undefined) sessionStorage.setItem(TOKEN, fresh);
  const token = sessionStorage.getItem(TOKEN);
  if (token === null) showSignIn();
  else await enterRoom(token);
}

async function signIn(): Promise<void> {
  if (config.oidc) return beginSignIn(config.oidc);
  sessionStorage.setItem(TOKEN, developmentToken(byId<HTMLInputElement>("name").value.trim()));
  location.reload();
}

function showSignIn(): void {
  for (const id of ["chat", "rooms", "user", "sign-out"]) byId(id).hidden = true;
  byId("sign-in").hidden = false;
  byId("development").hidden = byId<HTMLInputElement>("name").disabled = config.oidc !== undefined;
  byId(config.oidc ? "enter" : "name").focus();
}

async function enterRoom(token: string): Promise<void> {
  const name = new URLSearchParams(location.search).get("room") || "general";
  const client = connect({ url: config.gateway, namespace: config.namespace, token });
  const room = client.object<Room>("chat.Room", name);
  document.title = `${name} · Chat`;
  for (const link of byId("rooms").querySelectorAll("a")) {
    if (link.textContent === name) link.ariaCurrent = "page";
  }
  byId("sign-out").hidden = false;
  byId("user").textContent = "Connecting…";

  const user = await room.me();
  byId("user").textContent = user.name;
  byId("chat").hidden = byId("rooms").hidden = false;
  enableSending(room);
  const list = new MessageList(user.id);
  byId("earlier").onclick = () => {
    const before = list.oldestKey;
    room.earlier({ before }).then((rows) => list.showEarlier(before, rows), report);
  };
  // The client reconnects by itself. The loop ends only with an error, such as an expired token.
  for await (const rows of watch(room).recent()) list.showRecent(rows);
}

function enableSending(room: Remote<Room>): void {
  const input = byId<HTMLInputElement>("text");
  // Messages are sent one after the other, so they keep their order through retries.
  let sending = Promise.resolve();

  // "Try again" uses the same key, so a message whose answer was lost is not posted twice.
  const send = (text: string, idempotencyKey: string, item: HTMLElement): void => {
    item.replaceChildren(`Sending: ${text}`);
    input.focus();
    sending = sending.then(async () => {
      try {
        await room.post({ text }, { idempotencyKey });
        item.remove();
        byId("problem").textContent = "";
      } catch (error) {
        const retry = element("button", "Try again");
        retry.onclick = () => send(text, idempotencyKey, item);
        item.replaceChildren(`Not confirmed: ${text} `, retry);
        report(error);
      }
    });
  };

  byId("compose").onsubmit = (event) => {
    event.preventDefault();
    const text = input.value.trim();
    input.value = "";
    if (text !== "") send(text, crypto.randomUUID(), byId("outbox").appendChild(element("li")));
  };
  input.focus();
}

function report(error: unknown): void {
  byId("problem").textContent = error instanceof Error ? error.message : String(error);
  if (error instanceof CallError && error.status === 401) sessionStorage.removeItem(TOKEN);
  if (sessionStorage.getItem(TOKEN) === null) showSignIn();
}
