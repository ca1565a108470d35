// One document: its text with the others' carets, and its members.
import type { Remote } from "oaas/client";
import { useFeed } from "oaas/react";
import { useEffect, useRef, useState, type ReactNode } from "react";
import { Awareness } from "y-protocols/awareness";
import * as Y from "yjs";

import type Doc from "../doc.ts";
import { Provider, type Status } from "./provider.ts";
import { bind, indexOf } from "./textarea.ts";

type Props = { remote: Remote<Doc>; userId: string };
type Other = { id: number; user: string; at: number | undefined };

/** Edits the document as `userId`, which `open` has returned. */
export function Editor({ remote, userId }: Props): ReactNode {
  const area = useRef<HTMLTextAreaElement>(null);
  const [status, setStatus] = useState<Status>("Loading");
  const [{ text, others }, setShown] = useState({ text: "", others: [] as Other[] });
  // Each user of the client gets a new document.
  const [users, setUsers] = useState(0);
  useEffect(() => {
    const doc = new Y.Doc();
    const awareness = new Awareness(doc);
    const unbind = bind(area.current!, doc.getText(), awareness);
    const show = (): void =>
      setShown({ text: doc.getText().toString(), others: othersOf(awareness) });
    doc.on("update", show);
    awareness.on("change", show);
    show();
    const provider = new Provider(remote, awareness, (next) => {
      setStatus(next === "Ended" ? "Loading" : next);
      if (next === "Ended") setUsers((count) => count + 1);
    });
    window.onbeforeunload = (event) => void (provider.hasUnsaved && event.preventDefault());
    return () => {
      window.onbeforeunload = null;
      provider.close();
      unbind();
      doc.destroy();
    };
  }, [remote, users]);
  const hasFailed = status instanceof Error;
  return (
    <section id="document">
      {hasFailed ? (
        <p role="alert">{status.message}</p>
      ) : (
        <p id="status" className={status}>
          {status}
        </p>
      )}
      {!hasFailed && <Members remote={remote} userId={userId} others={others} />}
      <div id="sheet">
        <div aria-hidden>{withCarets(text, others)}</div>
        <textarea
          id="editor"
          ref={area}
          aria-label="Text"
          readOnly={hasFailed || status === "Loading"}
          autoFocus
        />
      </div>
    </section>
  );
}

function Members({ remote, userId, others }: Props & { others: Other[] }): ReactNode {
  const { rows } = useFeed(remote, "team");
  const [problem, setProblem] = useState("");
  const isOwner = rows.some(({ key, value }) => key === userId && value === "owner");
  const run = (call: Promise<unknown>): void =>
    void call.then(
      () => setProblem(""),
      (error: Error) => setProblem(error.message),
    );
  const isHere = (id: string): boolean => id === userId || others.some(({ user }) => user === id);
  return (
    <>
      <ul id="members" aria-label="Members">
        {rows.map(({ key: user }) => (
          <li key={user} className={isHere(user) ? "here" : ""} style={colorOf(user)}>
            {isHere(user) ? user : `${user} (away)`}
            {isOwner && user !== userId && (
              <button aria-label={`Remove ${user}`} onClick={() => run(remote.remove({ user }))}>
                ×
              </button>
            )}
          </li>
        ))}
      </ul>
      <form
        hidden={!isOwner}
        action={(form) => run(remote.invite({ user: String(form.get("user")) }))}
      >
        <input id="invited" name="user" aria-label="New member" placeholder="login:ben" required />
        <button>Invite</button> <span role="alert">{problem}</span>
      </form>
    </>
  );
}

function othersOf(awareness: Awareness): Other[] {
  return [...awareness.getStates()]
    .filter(([id]) => id !== awareness.clientID)
    .map(([id, { user, caret }]) => ({ id, user: user.name, at: indexOf(caret, awareness.doc) }));
}

/** An invisible copy of the text lies behind the textarea, and puts each caret in its place. */
function withCarets(text: string, others: Other[]): ReactNode[] {
  const carets = others.filter(({ at }) => at !== undefined).sort((a, b) => a.at! - b.at!);
  const pieces = carets.flatMap(({ id, user, at }, index) => [
    text.slice(carets[index - 1]?.at, at),
    <mark key={id} data-user={user} style={colorOf(user)} />,
  ]);
  return [...pieces, text.slice(carets.at(-1)?.at), "\n"];
}

function colorOf(user: string): { color: string } {
  const hue = [...user].reduce((sum, letter) => (sum * 31 + letter.charCodeAt(0) * 47) % 360, 0);
  return { color: `light-dark(oklch(45% 0.15 ${hue}), oklch(80% 0.12 ${hue}))` };
}
