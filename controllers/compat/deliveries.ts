// Turns the state of a cache into the events of one watch. A handler receives the net change since
// its last event, not every step: changes that arrive while it runs or waits for a retry become one
// event with the newest object. A burst therefore queues no stale copies, a relist after a gap
// replays nothing, and objects that disappeared meanwhile are reported as DELETED.

import { keyOf, keyText, parseKey, type Live } from "#controllers/runtime/index.ts";
import type { Store, StoreChange } from "#controllers/runtime/cache/store.ts";

import { ResourceEventType } from "./resource.ts";

/** An event before it is copied for the handler; `object` is shared with the cache. */
export interface Delivery {
  readonly type: ResourceEventType;
  readonly object: Live;
}

interface Told {
  /** The object's state in the last event or, once it is deleted, its final state. */
  readonly object: Live;
  /** Whether a handler has returned for this state. */
  readonly settled: boolean;
  /** Whether a handler has returned for the ADDED event. */
  readonly added: boolean;
}

/** Tracks which states one watch has delivered to its handler, by object key. */
export class Deliveries {
  readonly #store: Store;
  readonly #told = new Map<string, Told>();

  constructor(store: Store) {
    this.#store = store;
  }

  /**
   * Calls `changed` for every cached key, and from then on for every key that may have a new event.
   */
  start(changed: (key: string, change: StoreChange | undefined) => void): () => void {
    const end = this.#store.subscribe((change) => {
      const key = keyText(keyOf(change.object));
      const told = this.#told.get(key);
      if (change.gone && told?.object.metadata.uid === change.object.metadata.uid) {
        this.#told.set(key, { ...told, object: change.object });
      }
      changed(key, change);
    });
    for (const object of this.#store.values()) changed(keyText(keyOf(object)), undefined);
    return end;
  }

  /** The next event for a key; undefined if the handler is up to date. */
  next(key: string): Delivery | undefined {
    const now = this.#store.get(parseKey(key));
    const told = this.#told.get(key);
    if (told === undefined) {
      return now === undefined ? undefined : { type: ResourceEventType.Added, object: now };
    }
    if (now?.metadata.uid !== told.object.metadata.uid) {
      return { type: ResourceEventType.Deleted, object: told.object };
    }
    if (!told.added) return { type: ResourceEventType.Added, object: now };
    const same = now.metadata.resourceVersion === told.object.metadata.resourceVersion;
    return same && told.settled ? undefined : { type: ResourceEventType.Modified, object: now };
  }

  /** Records that an event is about to be delivered to the handler. */
  begin(key: string, delivery: Delivery): void {
    if (delivery.type === ResourceEventType.Deleted) return;
    const added = this.#told.get(key)?.added ?? false;
    this.#told.set(key, { object: delivery.object, settled: false, added });
  }

  /** Records that the handler has returned. Returns true if the key has another event. */
  settle(key: string, delivery: Delivery): boolean {
    if (delivery.type === ResourceEventType.Deleted) {
      this.#told.delete(key);
    } else {
      const told = this.#told.get(key);
      // If the object was deleted meanwhile, keep its final state, which is delivered next.
      const object = told?.object ?? delivery.object;
      this.#told.set(key, { object, settled: true, added: true });
    }
    return this.next(key) !== undefined;
  }
}
