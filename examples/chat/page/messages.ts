// The list of messages. Items are only added, so a screen reader announces each message once.
import type { Row } from "oaas";

import type { Message } from "../room.ts";
import { byId, element } from "./elements.ts";

/** The key that `push` gives the first row of a table. */
const FIRST_KEY = "000000000000";

/** Shows a gapless run of a room's messages. All rows arrive with the newest first. */
export class MessageList {
  readonly #list = byId("messages");
  readonly #userId: string;
  /** The keys of the items, from the oldest on. */
  #keys: string[] = [];

  constructor(userId: string) {
    this.#userId = userId;
  }

  get oldestKey(): string {
    return this.#keys[0] ?? FIRST_KEY;
  }

  /** Takes a result of the watch. */
  showRecent(rows: Row<Message>[]): void {
    const newest = this.#keys.at(-1) ?? "";
    const added = rows.filter(({ key }) => key > newest).reverse();
    // A watch skips results. Without an overlap there may be a gap, so the list starts anew.
    if (added.length === rows.length) {
      this.#keys = [];
      this.#list.replaceChildren();
    }
    this.#keys.push(...added.map(({ key }) => key));
    this.#list.append(...added.map(({ value }) => this.#itemOf(value)));
    this.#updateControls();
  }

  /** Takes the page before a key, unless the list has moved on meanwhile. */
  showEarlier(before: string, rows: Row<Message>[]): void {
    if (before !== this.oldestKey) return;
    const added = rows.toReversed();
    this.#keys.unshift(...added.map(({ key }) => key));
    this.#list.prepend(...added.map(({ value }) => this.#itemOf(value)));
    // The button may disappear, and the focus must not be lost with it.
    byId("history").focus();
    this.#updateControls();
  }

  #updateControls(): void {
    byId("empty").hidden = this.#keys.length > 0;
    byId("earlier").hidden = this.oldestKey === FIRST_KEY;
  }

  #itemOf({ author, text, at }: Message): HTMLElement {
    const isToday = at.toDateString() === new Date().toDateString();
    const dateStyle = isToday ? undefined : "medium";
    const time = element("time", at.toLocaleString(undefined, { dateStyle, timeStyle: "short" }));
    time.dateTime = at.toISOString();
    const name = element("bdi", author.name);
    name.title = author.id;
    const body = element("p", text);
    body.dir = "auto";
    const item = element("li", name, time, body);
    item.classList.toggle("own", author.id === this.#userId);
    return item;
  }
}
