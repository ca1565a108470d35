// One room: its messages, who is here, and the form. The hooks reconnect by themselves.
import type { Remote } from "oaas/client";
import { useFeed, usePresence } from "oaas/react";
import { useState, type ReactNode, type SubmitEvent } from "react";

import type Room from "../room.ts";

type Props = { room: Remote<Room>; userId: string; onError: (error?: unknown) => void };
type Unsent = { key: string; text: string; hasFailed?: boolean };

/** The notice while the client reconnects. */
export const OFFLINE = "Offline. Reconnecting…";

/**
 * The room as one user sees it, so give it that user as its `key`. `onError` gets each failed call,
 * and is called without an error after a message has been sent.
 */
export function Chat({ room, userId, onError }: Props): ReactNode {
  const recent = useFeed(room, "history");
  const { others, set, connection, error = recent.error } = usePresence(room, "enter");
  const isOffline = [recent.connection, connection].some(({ state }) => state === "retrying");
  const { unsent, send } = useOutbox({ room, onError });
  // Earlier messages belong before one row, so a reset of the feed cannot leave a gap.
  const [earlier, setEarlier] = useState({ before: "", rows: recent.rows });
  const before = recent.rows[0]?.key ?? "";
  const rows = [...(earlier.before === before ? earlier.rows : []), ...recent.rows];
  const showEarlier = async (): Promise<void> => {
    // The button may disappear, and the focus must not be lost with it.
    document.getElementById("history")!.focus();
    const page = await room.earlier({ before: rows[0].key });
    setEarlier({ before, rows: [...page.reverse(), ...rows.filter(({ key }) => key < before)] });
  };
  const submit = (event: SubmitEvent<HTMLFormElement>): void => {
    event.preventDefault();
    const text = String(new FormData(event.currentTarget).get("text")).trim();
    event.currentTarget.reset();
    if (text !== "") void send({ key: crypto.randomUUID(), text });
    set({ typing: false });
  };
  const here = others.map(({ user, state }) => (state?.typing ? `${user} (typing)` : user));
  return (
    <section id="chat">
      <p id="connection" role="status">
        {isOffline ? OFFLINE : error?.message}
      </p>
      <div id="history" role="log" aria-label="Messages" tabIndex={0}>
        <ol id="messages">
          {rows.map(({ key, value: { author, text, at } }) => (
            <li key={key} className={author.id === userId ? "own" : ""}>
              <bdi title={author.id}>{author.name}</bdi>
              <time dateTime={at.toISOString()}>{at.toLocaleString()}</time>
              <p dir="auto">{text}</p>
            </li>
          ))}
        </ol>
        <button
          id="earlier"
          hidden={!Number(rows[0]?.key)}
          onClick={() => void showEarlier().catch(onError)}
        >
          Show earlier messages
        </button>
      </div>
      <ul id="outbox" aria-label="Unsent messages">
        {unsent.map(({ key, text, hasFailed }) => (
          <li key={key}>
            {hasFailed ? "Not confirmed" : "Sending"}: {text}{" "}
            {hasFailed && <button onClick={() => void send({ key, text })}>Try again</button>}
          </li>
        ))}
      </ul>
      <p id="here">Here: {["you", ...here.sort()].join(", ")}</p>
      <form id="compose" onSubmit={submit}>
        <label htmlFor="text">Message</label>
        <input
          id="text"
          name="text"
          maxLength={2000}
          autoComplete="off"
          autoFocus
          onChange={({ target }) => set({ typing: target.value !== "" })}
        />
        <button className="primary">Send</button>
      </form>
    </section>
  );
}

/** Posts messages, and lists the unconfirmed ones. The client's `ordered` keeps their order. */
function useOutbox({ room, onError }: Omit<Props, "userId">) {
  const [unsent, setUnsent] = useState<Unsent[]>([]);
  const send = async ({ key, text }: Unsent): Promise<void> => {
    const show = (...now: Unsent[]): void =>
      setUnsent((all) => [...all.filter((one) => one.key !== key), ...now]);
    show({ key, text });
    try {
      // "Try again" uses the same key, so a message whose answer was lost is not posted twice.
      await room.post({ text }, { idempotencyKey: key });
      show();
      onError();
    } catch (error) {
      show({ key, text, hasFailed: true });
      onError(error);
    }
  };
  return { unsent, send };
}
