// The streams of an object's versions. The long poll already has the version, so no method runs.
import type { CancelTimer } from "#api/base/index.ts";

import { outcomeOfVersion } from "./outcomes.ts";
import type { WatchHost } from "./parts.ts";
import type { Feed, WatchedObject } from "./watched-object.ts";
import type { Watcher } from "./watcher.ts";

/** Offers the leader's version to its watchers, from a timer and never inside a method call. */
export class VersionFeed implements Feed {
  readonly #host: WatchHost;
  readonly #object: Pick<WatchedObject, "version" | "stamp">;
  readonly #watchers = new Set<Watcher>();
  /** The watchers that may lack the current version. */
  readonly #due = new Set<Watcher>();
  /** Set while an offer is scheduled. */
  #cancelOffer: CancelTimer | undefined;

  constructor(host: WatchHost, object: Pick<WatchedObject, "version" | "stamp">) {
    this.#host = host;
    this.#object = object;
  }

  get isEmpty(): boolean {
    return this.#watchers.size === 0;
  }

  get watchers(): readonly Watcher[] {
    return [...this.#watchers];
  }

  add(watcher: Watcher): void {
    this.#watchers.add(watcher);
    this.want(watcher);
  }

  remove(watcher: Watcher): void {
    this.#watchers.delete(watcher);
    this.#due.delete(watcher);
    if (this.isEmpty) this.#cancelOffer?.();
  }

  want(watcher: Watcher): void {
    this.#due.add(watcher);
    this.#cancelOffer ??= this.#host.timers.schedule(0, () => this.#offer());
  }

  wantAll(): void {
    for (const watcher of this.#watchers) this.want(watcher);
  }

  #offer(): void {
    this.#cancelOffer = undefined;
    const { version, stamp } = this.#object;
    if (version === undefined) return;
    const outcome = outcomeOfVersion(version, stamp);
    const due = [...this.#due];
    this.#due.clear();
    for (const watcher of due) watcher.offer(outcome, { before: version, after: version });
  }
}
