// Connects a Yjs document and its awareness to an object of the class Doc. It knows no editor.
import { feed, presence, type Member, type Remote } from "oaas/client";
import type { Awareness } from "y-protocols/awareness";
import * as Y from "yjs";

import type { default as Doc, Shown } from "../doc.ts";
import { Assembly, split } from "../parts.ts";

/** An error is final: the provider has stopped, and edits since the last "Saved" may be lost. */
export type Status = "Loading" | "Saving" | "Saved" | Error;

/** Runs from its construction until `close`, or until the client gives up on a request. */
export class Provider {
  readonly #remote: Remote<Doc>;
  readonly #awareness: Awareness;
  readonly #onStatus: (status: Status) => void;
  readonly #closing = new AbortController();
  /** The edits that wait for the running call. */
  readonly #unsent: Uint8Array[] = [];
  #isSending = false;

  constructor(remote: Remote<Doc>, awareness: Awareness, onStatus: (status: Status) => void) {
    this.#remote = remote;
    this.#awareness = awareness;
    this.#onStatus = onStatus;
    awareness.doc.on("update", this.#onEdit);
    this.#receive().catch(this.#fail);
    this.#shareAwareness().catch(this.#fail);
  }

  close(): void {
    this.#awareness.doc.off("update", this.#onEdit);
    this.#closing.abort();
  }

  readonly #fail = (error: Error): void => {
    if (!this.#closing.signal.aborted) this.#onStatus(error);
    this.close();
  };

  readonly #onEdit = (update: Uint8Array, origin: unknown): void => {
    if (origin === this) return;
    this.#unsent.push(update);
    if (!this.#isSending) this.#send().catch(this.#fail);
  };

  /** Makes one call at a time, and merges the edits that were made meanwhile. */
  async #send(): Promise<void> {
    this.#isSending = true;
    this.#onStatus("Saving");
    while (this.#unsent.length > 0) {
      const parts = split(Y.mergeUpdates(this.#unsent.splice(0)), crypto.randomUUID());
      for (const part of parts) await this.#remote.save(part, { signal: this.#closing.signal });
    }
    this.#isSending = false;
    this.#onStatus("Saved");
  }

  async #receive(): Promise<void> {
    const { doc } = this.#awareness;
    const { signal } = this.#closing;
    let stored = new Assembly();
    let isLoading = true;
    for await (const page of feed(this.#remote).changes(undefined, { signal })) {
      if (page.reset) [stored, isLoading] = [new Assembly(), true];
      for (const { value } of page.rows) stored.add(value);
      if (!isLoading || page.more) continue;
      isLoading = false;
      Y.applyUpdate(doc, Y.encodeStateAsUpdate(stored.doc), this);
      // After a restore the table lacks edits on which the next ones build, so they are sent again.
      stored.doc.on("update", this.#onEdit);
      Y.applyUpdate(stored.doc, Y.encodeStateAsUpdate(doc));
      stored.doc.off("update", this.#onEdit);
      stored.doc.on("update", (update) => Y.applyUpdate(doc, update, this));
      if (!this.#isSending) this.#onStatus("Saved");
    }
  }

  /** Sends the own awareness as the state of a member, and fills in those of the others. */
  async #shareAwareness(): Promise<void> {
    const awareness = this.#awareness;
    const { clientID: ownId, states } = awareness;
    const me = presence(this.#remote).enter(undefined, { signal: this.#closing.signal });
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
