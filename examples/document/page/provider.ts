// Connects a Yjs document and its awareness to an object of the class Doc. It knows no editor.
import { feed, presence, type Connection, type Member, type Remote } from "oaas/client";
import type { Awareness } from "y-protocols/awareness";
import * as Y from "yjs";

import type { default as Doc, Shown } from "../doc.ts";
import { Assembly, split, type Part } from "../parts.ts";

/**
 * The provider keeps its edits and tries again while it is "Offline" or has an error. "Ended" is
 * final: the client has another user, so the document must be dropped. Allow no edits while it is
 * "Loading", because a feed that is still connecting reports no change of user.
 */
export type Status = "Loading" | "Saving" | "Saved" | "Offline" | "Ended" | Error;

/** The pause before a refused call is made again. */
export const RETRY_MS = 2_000;

/** Runs from its construction until `close`, or until its status is "Ended". */
export class Provider {
  readonly #remote: Remote<Doc>;
  readonly #awareness: Awareness;
  readonly #onStatus: (status: Status) => void;
  readonly #closing = new AbortController();
  /** The edits that wait for the running call. */
  readonly #unsent: Uint8Array[] = [];
  #isSending = false;
  /** Set once the feed has delivered all stored rows. */
  #hasLoaded = false;
  /** That of the feed. */
  #connection: Connection = { state: "connecting", error: undefined };
  /** The error of the last save, until one succeeds. */
  #refusal: Error | undefined;

  constructor(remote: Remote<Doc>, awareness: Awareness, onStatus: (status: Status) => void) {
    this.#remote = remote;
    this.#awareness = awareness;
    this.#onStatus = onStatus;
    awareness.doc.on("update", this.#onEdit);
    this.#receive().catch(this.#end);
    this.#shareAwareness().catch(this.#end);
  }

  /** Whether edits would be lost with the page. */
  get hasUnsaved(): boolean {
    return this.#isSending;
  }

  close(): void {
    this.#awareness.doc.off("update", this.#onEdit);
    this.#closing.abort();
  }

  readonly #end = (status: "Ended" | Error): void => {
    if (!this.#closing.signal.aborted) this.#onStatus(status);
    this.close();
  };

  #report(): void {
    if (this.#closing.signal.aborted) return;
    const { state, error } = this.#connection;
    const progress = this.#isSending ? "Saving" : this.#hasLoaded ? "Saved" : "Loading";
    this.#onStatus(state === "retrying" ? "Offline" : (error ?? this.#refusal ?? progress));
  }

  readonly #onConnection = (connection: Connection): void => {
    const isNewUser = connection.state === "connecting" && this.#connection.state !== "connecting";
    // The edits of one user must not be shown to the next, or saved in their name.
    if (isNewUser) return this.#end("Ended");
    this.#connection = connection;
    this.#report();
  };

  readonly #onEdit = (update: Uint8Array, origin: unknown): void => {
    if (origin === this) return;
    this.#unsent.push(update);
    if (!this.#isSending) this.#send().catch(this.#end);
  };

  /** Makes one call at a time, and merges the edits that were made meanwhile. */
  async #send(): Promise<void> {
    this.#isSending = true;
    this.#report();
    while (this.#unsent.length > 0) {
      const parts = split(Y.mergeUpdates(this.#unsent.splice(0)), crypto.randomUUID());
      for (const part of parts) await this.#save(part);
    }
    this.#isSending = false;
    this.#report();
  }

  /** A refusal can pass, as after a bad deploy, and later edits build on this one. */
  async #save(part: Part): Promise<void> {
    const { signal } = this.#closing;
    for (;;) {
      signal.throwIfAborted();
      this.#refusal = await this.#remote.save(part, { signal }).then(
        () => undefined,
        (error: Error) => error,
      );
      this.#report();
      if (this.#refusal === undefined) return;
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }

  async #receive(): Promise<void> {
    const { doc } = this.#awareness;
    const options = { signal: this.#closing.signal, onConnection: this.#onConnection };
    let stored = new Assembly();
    let isLoading = true;
    for await (const page of feed(this.#remote).changes(undefined, options)) {
      if (page.reset) [stored, isLoading] = [new Assembly(), true];
      for (const { value } of page.rows) stored.add(value);
      if (!isLoading || page.more) continue;
      [isLoading, this.#hasLoaded] = [false, true];
      Y.applyUpdate(doc, Y.encodeStateAsUpdate(stored.doc), this);
      // After a restore the table lacks edits on which the next ones build, so they are sent again.
      stored.doc.on("update", this.#onEdit);
      Y.applyUpdate(stored.doc, Y.encodeStateAsUpdate(doc));
      stored.doc.off("update", this.#onEdit);
      stored.doc.on("update", (update) => Y.applyUpdate(doc, update, this));
      this.#report();
    }
  }

  /** Sends the own awareness as the state of a member, and fills in those of the others. */
  async #shareAwareness(): Promise<void> {
    const awareness = this.#awareness;
    const { clientID: ownId, states } = awareness;
    const me = presence(this.#remote).enter(undefined, {
      signal: this.#closing.signal,
      onConnection: ({ state }) => state === "failed" && update([]),
    });
    const show = (): void => me.set({ clientId: ownId, awareness: awareness.getLocalState() });
    const update = (others: readonly Member<Shown>[]): void => {
      const before = [...states.keys()].filter((id) => id !== ownId);
      for (const id of before) states.delete(id);
      for (const { user, state } of others) {
        if (!state?.awareness || state.clientId === ownId) continue;
        // Editors show `user.name`, which comes from the class, so that no member can forge it.
        states.set(state.clientId, { ...state.awareness, user: { name: user } });
      }
      const added = [...states.keys()].filter((id) => id !== ownId && !before.includes(id));
      const updated = before.filter((id) => states.has(id));
      const removed = before.filter((id) => !states.has(id));
      awareness.emit("change", [{ added, updated, removed }, this]);
    };
    show();
    awareness.on("update", show);
    try {
      for await (const others of me) update(others);
    } finally {
      awareness.off("update", show);
      update([]);
    }
  }
}
