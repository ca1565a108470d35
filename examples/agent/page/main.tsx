// The agent's page: shows a conversation, streams an answer, and asks for approvals.
import { isToolUIPart, type ChatAddToolApproveResponseFunction, type UIMessage } from "ai";
import { connect } from "oaas/client";
import { useObjectChat } from "oaas/client/ai";
import { useWatch } from "oaas/react";
import { createRoot } from "react-dom/client";

import type Agent from "../agent.ts";

const id = new URLSearchParams(location.search).get("conversation") || "demo";
const { gateway } = (await (await fetch("config.json")).json()) as { gateway: string };
const agent = connect({ url: gateway }).object<Agent>("agent.Agent", id);

createRoot(document.getElementById("root")!).render(<Page />);

function Page() {
  const chat = useObjectChat(agent);
  const { data: facts = [] } = useWatch(agent, "memory");
  const isBusy = chat.status === "submitted" || chat.status === "streaming";
  // Only the last message can still be decided.
  const [last, decide] = [chat.messages.at(-1), chat.addToolApprovalResponse];
  const ask = (form: FormData) => void chat.sendMessage({ text: String(form.get("text")) });
  return (
    <>
      <header>
        <h1>Agent</h1>
        <span id="conversation">{id}</span>
      </header>
      <section id="memory" hidden={facts.length === 0}>
        <h2>Remembers</h2>
        <ul id="facts">
          {facts.map((fact, at) => (
            <li key={at}>{fact}</li>
          ))}
        </ul>
      </section>
      <p id="problem" role="alert">
        {chat.connection.state === "retrying" ? "Offline. Reconnecting…" : chat.error?.message}
      </p>
      <main aria-label="Conversation" role="log" aria-busy={isBusy} tabIndex={0}>
        <ol>
          {chat.messages.map((message) => (
            <li key={message.id} className={message.role} dir="auto">
              {message.parts.map((part, at) => (
                <Part key={at} part={part} decide={message === last ? decide : undefined} />
              ))}
              {isIncomplete(message) && <small>This answer may be incomplete.</small>}
            </li>
          ))}
        </ol>
        <p id="hint">With the mock model, try “Remember that I like tea” or “Please break”.</p>
      </main>
      <form id="compose" action={ask}>
        <input name="text" aria-label="Question" autoComplete="off" required autoFocus />
        <button type="button" hidden={!isBusy} onClick={() => void chat.stop()}>
          Stop
        </button>
        <button className="primary" disabled={isBusy}>
          Send
        </button>
      </form>
    </>
  );
}

function isIncomplete({ role, metadata }: UIMessage): boolean {
  return role === "assistant" && Boolean((metadata as { incomplete?: string })?.incomplete);
}

function Part(props: {
  part: UIMessage["parts"][number];
  decide?: ChatAddToolApproveResponseFunction;
}) {
  const { part, decide } = props;
  if (part.type === "text") return <p>{part.text}</p>;
  if (!decide || !isToolUIPart(part) || part.state !== "approval-requested") return null;
  const { id } = part.approval;
  return (
    <div className="approval">
      <span>
        May the agent remember <q>{(part.input as { fact: string }).fact}</q>?
      </span>
      <button onClick={() => void decide({ id, approved: false })}>Reject</button>
      <button className="primary" onClick={() => void decide({ id, approved: true })}>
        Approve
      </button>
    </div>
  );
}
