// One room: its messages, who is here, and the form. The hooks reconnect by themselves.
import type { Remote } from "oaas/client";
import { useFeed, usePresence } from "oaas/react";
import { useEffect, useRef, useState, type ReactNode, type SubmitEvent } from "react";

import type Room from "../room.ts";

type Props = { room: Remote<Room>; userId: string; onError: (error?: unknown) => void };
type Unsent = { key: string; text: string; hasFailed?: boolean };

/** `onError` gets each failure, and is called without one after a message has been sent. */
export function Chat({ room, userId, onError }: Props): ReactNode {
  const recent = useFeed(room, "history");
  const { others, set, error = recent.error } = usePresence(room, "enter");
  useEffect(() => error && onError(error), [error, onError]);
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
    if (text !== "") send({ key: crypto.randomUUID(), text });
    set({ typing: false });
  };
  const here = others.map(({ user, state }) => (state?.typing ? `${user} (typing)` : user));
  return (
    <section id="chat">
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
            {hasFailed && <button onClick={() => send({ key, text })}>Try again</button>}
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

/** Posts messages one after the other, so they keep their order through retries. */
function useOutbox({ room, onError }: Omit<Props, "userId">) {
  const [unsent, setUnsent] = useState<Unsent[]>([]);
  const sending = useRef(Promise.resolve());
  const send = ({ key, text }: Unsent): void => {
    const show = (...now: Unsent[]): void =>
      setUnsent((all) => [...all.filter((one) => one.key !== key), ...now]);
    show({ key, text });
    sending.current = sending.current.then(async () => {
      try {
        // "Try again" uses the same key, so a message whose answer was lost is not posted twice.
        await room.post({ text }, { idempotencyKey: key });
        show();
        onError();
      } catch (error) {
        show({ key, text, hasFailed: true });
        onError(error);
      }
    });
  };
  return { unsent, send };
}
