// The agent's page: watches a conversation, streams an answer, and asks for approvals.
import { CallError, connect, stream, watch } from "oaas/client";

import type Agent from "../agent.ts";
import { byId, element } from "./elements.ts";

type View = Awaited<ReturnType<Agent["show"]>>;

/** A question whose answer has not arrived. Its key lets a reloaded page follow the same call. */
interface Question {
  text: string;
  idempotencyKey: string;
}

const id = new URLSearchParams(location.search).get("conversation") || "demo";
const storageKey = `agent.question.${id}`;
const { gateway } = await fetch("config.json")
  .then((response) => response.json() as Promise<{ gateway: string }>)
  .catch((error: unknown) => {
    report(error);
    throw error;
  });
const agent = connect({ url: gateway }).object<Agent>("agent.Agent", id);
const input = byId<HTMLInputElement>("text");

byId("conversation").textContent = id;
byId("compose").onsubmit = (event) => {
  event.preventDefault();
  const text = input.value.trim();
  input.value = "";
  if (text !== "") void ask({ text, idempotencyKey: crypto.randomUUID() });
};
follow().catch(report);

async function follow(): Promise<void> {
  showMessages(await agent.show());
  byId<HTMLButtonElement>("send").disabled = false;
  input.focus();
  const unanswered = sessionStorage.getItem(storageKey);
  if (unanswered !== null) void ask(JSON.parse(unanswered) as Question);
  for await (const view of watch(agent).show()) {
    // The stored answer can arrive before its stream ends, and must not appear beside the draft.
    if (byId("draft").hidden) showMessages(view);
    showMemory(view);
  }
}

/** The streamed words are only a draft, which the stored messages replace. It never rejects. */
async function ask({ text, idempotencyKey }: Question): Promise<void> {
  sessionStorage.setItem(storageKey, JSON.stringify({ text, idempotencyKey }));
  const words = byId("words");
  const onReset = (kept: readonly string[]): void => {
    words.textContent = kept.join("");
    byId("status").textContent = "The answer was interrupted. Starting again…";
  };
  showDraft(text);
  try {
    for await (const word of stream(agent).ask<string>({ text }, { idempotencyKey, onReset })) {
      words.append(word);
      byId("status").textContent = "Writing…";
    }
    showMessages(await agent.show());
    sessionStorage.removeItem(storageKey);
  } catch (error) {
    // Unless the call was refused or has failed, it may go on, and a reload follows it again.
    const hasEnded = error instanceof CallError && error.status >= 400 && error.status < 500;
    if (hasEnded) sessionStorage.removeItem(storageKey);
    input.value ||= text;
    report(error);
  } finally {
    showDraft(undefined);
  }
}

function showDraft(question: string | undefined): void {
  byId("draft").hidden = question === undefined;
  byId<HTMLButtonElement>("send").disabled = question !== undefined;
  byId("question").textContent = question ?? "";
  byId("words").textContent = "";
  byId("status").textContent = "Thinking…";
  if (question !== undefined) byId("problem").textContent = "";
}

/** Adds only the new messages, so that a screen reader announces each once. */
function showMessages({ messages }: View): void {
  const list = byId("messages");
  const newest = list.lastElementChild?.id ?? "";
  const added = messages.filter(({ key }) => key > newest).reverse();
  if (added.length > 0 && added.length === messages.length) list.replaceChildren();
  for (const { key, value } of added) {
    const item = element("li", element("p", value.content));
    list.append(Object.assign(item, { id: key, className: value.role, dir: "auto" }));
  }
}

function showMemory({ facts, proposals }: View): void {
  byId("memory").hidden = facts.length === 0;
  byId("facts").replaceChildren(...facts.map((fact) => element("li", fact)));
  const cards = proposals.map((one) => document.getElementById(one.id) ?? cardOf(one));
  // A card that stays is not inserted again, because its button would lose the focus.
  for (const old of [...byId("proposals").children])
    if (!cards.some((card) => card === old)) old.remove();
  byId("proposals").append(...cards.filter((card) => !card.isConnected));
}

function cardOf(proposal: View["proposals"][number]): HTMLElement {
  const buttonOf = (label: string, isApproved: boolean): HTMLElement => {
    const button = element("button", label);
    button.classList.toggle("primary", isApproved);
    button.onclick = () => {
      agent.decide({ id: proposal.id, isApproved }).catch(report);
      input.focus();
    };
    return button;
  };
  const card = element(
    "li",
    element("p", element("strong", "May the agent remember this?"), element("q", proposal.fact)),
    buttonOf("Reject", false),
    buttonOf("Approve", true),
  );
  card.id = proposal.id;
  return card;
}

function report(error: unknown): void {
  byId("problem").textContent = error instanceof Error ? error.message : String(error);
}
