import { assert } from "#api/base/index.ts";
import { REASONS, type RemoteProblem, type RemoteWrite } from "#api/meta/index.ts";

import type { Informer } from "../cache/informers.ts";
import { CacheReader, viewOf } from "../cache/reader.ts";
import { isStatus } from "../client/errors.ts";
import { describeObject, isOfKind, keyOf } from "../kinds/kind.ts";
import type { Cluster, OwnCaches } from "../lifecycle/cluster.ts";
import type { RemoteUse } from "./port.ts";
import { remoteProblemOf } from "./problem.ts";

/** The watches of one controller on one namespace of another cluster. */
export class NamespaceCache {
  readonly reader: CacheReader;
  readonly #use: RemoteUse;
  readonly #caches: OwnCaches;
  readonly #informers: readonly Informer[];
  readonly #stop = new AbortController();

  /** Starts the watches. `onChange` is called when an object or {@link problem} may change. */
  constructor(cluster: Cluster, namespace: string, use: RemoteUse, onChange: () => void) {
    this.#use = use;
    this.#caches = cluster.openCaches(namespace, onChange);
    const { informers } = this.#caches;
    this.#informers = use.watches.map((request) => informers.want(request));
    for (const informer of this.#informers) informer.store.subscribe(onChange);
    this.reader = new CacheReader(viewOf(this.#informers), this.#stop.signal, "");
    informers.start(this.#stop.signal);
  }

  /**
   * The current problem; undefined once every kind is listed, unless the server has since refused a
   * watch.
   */
  get problem(): RemoteProblem | undefined {
    const isSynced = this.#informers.every(({ synced }) => synced);
    const problems = this.#informers.flatMap(({ failures }) => failures.map(remoteProblemOf));
    // Watches break and resume all the time. Outages are reported for the whole cluster.
    const lasting = problems.find(({ reason }) => !isSynced || reason !== REASONS.Unreachable);
    if (lasting !== undefined || isSynced) return lasting;
    return { reason: REASONS.Pending, message: "waiting for the first list" };
  }

  /** Performs the write. Errors of the client are passed on. */
  async write(write: RemoteWrite, signal: AbortSignal): Promise<void> {
    const { op, object, uid, resourceVersion } = write;
    const { client } = this.#caches;
    const kind = this.#use.watches.find((one) => isOfKind(object, one.kind))?.kind;
    assert(kind !== undefined, `${describeObject(object)} is written but not watched`);
    if (op === "Delete") {
      assert(uid !== undefined, `${describeObject(object)} is deleted but was not observed`);
      const exact = resourceVersion === undefined ? { uid } : { uid, resourceVersion };
      try {
        await client.delete(kind, keyOf(object), { ...exact, signal });
      } catch (cause: unknown) {
        if (resourceVersion === undefined || !isStatus(cause, 409)) throw cause;
      }
      return;
    }
    const expect = uid === undefined ? "Create" : { uid };
    await client.apply(kind, object, { fieldManager: this.#use.fieldManager, expect, signal });
  }

  /** Ends the watches. */
  close(): void {
    this.#stop.abort();
    void this.#caches.informers.stopped();
  }
}
