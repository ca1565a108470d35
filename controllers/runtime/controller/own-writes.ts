import type { KindId } from "#api/meta/index.ts";

import type { Informers } from "../cache/informers.ts";
import type { StoreChange } from "../cache/store.ts";
import { keyText, type LiveObject, type ObjectKey } from "../kinds/kind.ts";

/** The methods of {@link Informers} that record writes in the caches. */
export type WriteCache = Pick<Informers, "wrote" | "deleted" | "doubt">;

/** Identifies one version of an object, or its deletion. */
export function stateId(object: LiveObject, gone: boolean): string {
  const { uid, resourceVersion } = object.metadata;
  return gone ? `${uid} gone` : `${uid} ${resourceVersion}`;
}

/**
 * Tracks the writes of each running pass, so that they do not trigger another pass of the same
 * object. A pass already observes its own writes before it ends. This covers both the response that
 * is put into the caches and a watch event that arrives before the response. Other affected objects
 * are still queued.
 *
 * One per controller.
 */
export class OwnWrites {
  readonly #controller: string;
  readonly #running = new Map<string, Set<string>>();

  constructor(controller: string) {
    this.#controller = controller;
  }

  /** Starts tracking the writes of a pass for this key. */
  begin(key: string): void {
    this.#running.set(key, new Set());
  }

  /** Stops tracking the pass, and returns the ids of the states that it wrote. */
  end(key: string): ReadonlySet<string> {
    const written = this.#running.get(key) ?? new Set();
    this.#running.delete(key);
    return written;
  }

  /** Records the response to a write by the pass of `by`, and puts it into the caches. */
  wrote(caches: WriteCache, kind: KindId, object: LiveObject, by: ObjectKey): void {
    this.#running.get(keyText(by))?.add(stateId(object, false));
    caches.wrote(kind, object, this.#writer(keyText(by)));
  }

  /** The server has confirmed to the pass of `by` that `object` is gone. */
  deleted(
    caches: WriteCache,
    kind: KindId,
    object: { readonly key: ObjectKey; readonly uid: string },
    by: ObjectKey,
  ): void {
    this.#running.get(keyText(by))?.add(`${object.uid} gone`);
    caches.deleted(kind, object.key, object.uid, this.#writer(keyText(by)));
  }

  /** True if the pass of `key` has made this change. */
  made(change: StoreChange, key: string): boolean {
    return change.cause === "OwnWrite" && change.writer === this.#writer(key);
  }

  #writer(key: string): string {
    return `${this.#controller} ${key}`;
  }
}
