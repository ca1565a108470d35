import type { Live, World } from "#controllers/runtime/index.ts";
import { ApiError, backoffMs, sleep, TransportError } from "#controllers/runtime/index.ts";
import { decodeObject } from "#controllers/runtime/kinds/decode.ts";
import type { Client } from "#controllers/runtime/client/client.ts";
import type { RestClient } from "#controllers/runtime/client/rest-client.ts";
import { addFinalizer, removeFinalizer } from "#controllers/runtime/finalizers/finalizers.ts";

import { kindOf, originOf, pathOf, type ResourceMeta } from "./resource.ts";

/** Owner of the fields in managedFields. */
export const FIELD_MANAGER = "k8s-operator";

const ATTEMPTS_MAX = 6;
const BACKOFF = { baseMs: 20, maxMs: 2_000 };

/** Settings of {@link ObjectWrites}. */
export interface ObjectWritesOptions {
  readonly rest: RestClient;
  readonly client: Client;
  readonly world: World;
  readonly signal: AbortSignal;
  /** Called with the server's response to every write. */
  readonly wrote: (meta: ResourceMeta, object: Live) => void;
}

/** The last known state of an object before a write. */
interface Known {
  readonly resourceVersion: string;
  readonly uid: string | undefined;
  /** The object's finalizers; undefined if they are unknown. */
  readonly finalizers: readonly string[] | undefined;
}

/**
 * Performs handlers' writes to the objects of their events. A write is based on a state that may be
 * outdated when it is sent. If the server refuses it for that reason, the object is read again and
 * the change is reapplied to the current state, provided that the uid is still the same.
 *
 * All methods throw ApiError or TransportError.
 */
export class ObjectWrites {
  readonly #options: ObjectWritesOptions;

  constructor(options: ObjectWritesOptions) {
    this.#options = options;
  }

  /** `PUT` makes `status` the whole status, `PATCH` merges it (RFC 7386). */
  setStatus(meta: ResourceMeta, status: unknown, method: "PUT" | "PATCH"): Promise<Live> {
    return this.#write(meta, (known) => ({
      method,
      subresource: "status",
      body: {
        apiVersion: meta.apiVersion,
        kind: meta.kind,
        metadata: {
          name: meta.name,
          ...(meta.namespace === undefined ? {} : { namespace: meta.namespace }),
          resourceVersion: known.resourceVersion,
        },
        status,
      },
    }));
  }

  /**
   * Applies the difference between the finalizers of `meta`'s state and `finalizers`, so that
   * finalizers which others have added since then stay. If `meta` was built by hand, its state is
   * unknown: `finalizers` then replaces the list, provided that the object is still at
   * `meta.resourceVersion`.
   */
  setFinalizers(meta: ResourceMeta, finalizers: readonly string[]): Promise<Live> {
    const before = originOf(meta)?.finalizers;
    return this.#write(meta, (known, attempt) => {
      if (before === undefined && attempt > 0) return undefined;
      const now = known.finalizers ?? [];
      const kept = now.filter((one) => finalizers.includes(one) || !before?.includes(one));
      const added = finalizers.filter(
        (one) => !now.includes(one) && before?.includes(one) !== true,
      );
      return {
        method: "PATCH",
        body: {
          metadata: {
            resourceVersion: known.resourceVersion,
            finalizers: before === undefined ? finalizers : [...kept, ...added],
          },
        },
      };
    });
  }

  /** Adds one finalizer, with the object's uid as precondition. */
  async addFinalizer(meta: ResourceMeta, object: Live, name: string): Promise<void> {
    const { client, signal, wrote } = this.#options;
    const options = { name, fieldManager: FIELD_MANAGER, signal };
    wrote(meta, await addFinalizer(client, kindOf(meta), object, options));
  }

  /** Removes one finalizer and keeps the others. Succeeds if the object no longer exists. */
  async removeFinalizer(meta: ResourceMeta, object: Live, name: string): Promise<void> {
    const { client, signal } = this.#options;
    const options = { name, fieldManager: FIELD_MANAGER, signal };
    await removeFinalizer(client, kindOf(meta), object, options);
  }

  /**
   * Sends the request that `compose` builds from the newest state, and retries on conflicts. Gives
   * up if `compose` returns undefined.
   */
  async #write(
    meta: ResourceMeta,
    compose: (known: Known, attempt: number) => Request | undefined,
  ): Promise<Live> {
    const { rest, world, signal, wrote } = this.#options;
    const origin = originOf(meta);
    let known: Known = {
      resourceVersion: meta.resourceVersion,
      uid: origin?.uid,
      finalizers: origin?.finalizers,
    };
    let failure: unknown;
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const request = compose(known, attempt);
      if (request === undefined) break;
      try {
        const { body } = await rest.call({
          method: request.method,
          path: pathOf(meta, request.subresource),
          query: { fieldManager: FIELD_MANAGER },
          body: request.body,
          ...(request.method === "PATCH" ? { contentType: "application/merge-patch+json" } : {}),
          signal,
        });
        const live = decodeObject<object>(kindOf(meta), body);
        wrote(meta, live);
        return live;
      } catch (cause) {
        if (!isWorthAnother(cause)) throw cause;
        failure = cause;
      }
      await sleep(world.timers, backoffMs(BACKOFF, attempt, world.rng), signal);
      known = await this.#read(meta, known.uid);
    }
    throw failure;
  }

  async #read(meta: ResourceMeta, uid: string | undefined): Promise<Known> {
    const { client, signal } = this.#options;
    const key = { namespace: meta.namespace ?? "", name: meta.name };
    const live = await client.get(kindOf(meta), key, { signal });
    if (live === undefined || (uid !== undefined && live.metadata.uid !== uid)) {
      const reason =
        live === undefined ? "it is gone" : "it was replaced by a new object of the same name";
      throw new ApiError({ status: 404, body: reason, what: `write to ${pathOf(meta)}` });
    }
    const { resourceVersion, finalizers } = live.metadata;
    return { resourceVersion, uid: live.metadata.uid, finalizers: finalizers ?? [] };
  }
}

interface Request {
  readonly method: "PUT" | "PATCH";
  readonly subresource?: string;
  readonly body: unknown;
}

/**
 * Whether a write should be retried: the server refused an outdated version, or the outcome is
 * unknown.
 */
function isWorthAnother(cause: unknown): boolean {
  if (cause instanceof TransportError) return !cause.aborted;
  return cause instanceof ApiError && (cause.status === 409 || cause.status >= 500);
}
