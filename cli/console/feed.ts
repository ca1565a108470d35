// The current resources, and their changes as server-sent events for any number of readers.
import type { Writable } from "node:stream";
import { isDeepStrictEqual } from "node:util";

import type { Resource, ResourceEvent } from "./protocol.ts";

/** A reader with more unsent data skips changes, and gets new lists when it has caught up. */
export const BACKLOG_BYTES_MAX = 4 * 2 ** 20;
/** Interval of heartbeats, without which the page would treat an idle stream as lost. */
const HEARTBEAT_MS = 10_000;

/** The event that says why a kind cannot be watched. */
export type Unavailable = Extract<ResourceEvent, { readonly type: "unavailable" }>;

/** Holds one copy of each resource. A reader adds at most the backlog and one list. */
export class ResourceFeed {
  readonly #kinds = new Map<string, Map<string, Resource> | Unavailable>();
  /** Each reader with the kinds of which it has missed events. `#catchUp` removes these. */
  readonly #readers = new Map<Writable, Set<string>>();

  /** Sends an event to all readers, unless it changes nothing or its kind has no list. */
  publish(event: ResourceEvent): void {
    if (!this.#apply(event) || this.#readers.size === 0) return;
    const frame = frameOf(event);
    for (const [reader, missed] of this.#readers) {
      if (reader.writableLength > BACKLOG_BYTES_MAX) missed.add(event.kind);
      if (!missed.has(event.kind)) reader.write(frame);
    }
  }

  /** Writes the current state and then all changes, until the reader closes. */
  stream(reader: Writable): void {
    const missed = new Set(this.#kinds.keys());
    this.#readers.set(reader, missed);
    const beat = (): void => {
      if (!reader.writableNeedDrain) reader.write(":\n\n");
    };
    const heartbeat = setInterval(beat, HEARTBEAT_MS);
    reader.on("drain", () => this.#catchUp(reader, missed));
    reader.on("close", () => {
      clearInterval(heartbeat);
      this.#readers.delete(reader);
    });
    beat();
    this.#catchUp(reader, missed);
  }

  #catchUp(reader: Writable, missed: Set<string>): void {
    for (const kind of missed) {
      if (reader.writableLength > BACKLOG_BYTES_MAX) return;
      missed.delete(kind);
      const state = this.#kinds.get(kind);
      if (state instanceof Map) {
        reader.write(frameOf({ type: "list", kind, items: [...state.values()] }));
      } else if (state !== undefined) reader.write(frameOf(state));
    }
  }

  /** Returns whether the state has changed. */
  #apply(event: ResourceEvent): boolean {
    const state = this.#kinds.get(event.kind);
    if (event.type === "list" || event.type === "unavailable") {
      const next =
        event.type === "list" ? new Map(event.items.map((item) => [keyOf(item), item])) : event;
      this.#kinds.set(event.kind, next);
      return !isDeepStrictEqual(state, next);
    }
    if (!(state instanceof Map)) return false;
    const key = keyOf(event.item);
    if (event.type === "delete") return state.delete(key);
    state.set(key, event.item);
    return true;
  }
}

function keyOf({ metadata }: Resource): string {
  return `${metadata.namespace ?? ""}/${metadata.name}`;
}

function frameOf(event: ResourceEvent): Buffer {
  return Buffer.from(`data: ${JSON.stringify(event)}\n\n`);
}
