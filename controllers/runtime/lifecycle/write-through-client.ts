import type { Informers } from "../cache/informers.ts";
import type { ApplyOptions, CallOptions, Deleted, DeleteOptions } from "../client/client.ts";
import type { JsonPatchOperation } from "../client/client.ts";
import { Client } from "../client/client.ts";
import type { RestClient } from "../client/rest-client.ts";
import type { Kind, KubeObject, Live, ObjectKey } from "../kinds/kind.ts";

/**
 * The writer that the caches record for direct calls. It is no controller's name, so these writes
 * wake every controller that watches the object.
 */
const WRITER = "direct call";

/**
 * The client that a manager provides for direct API calls, such as those of ports. It puts the
 * result of each write into the informer caches before the call returns, so that a later reconcile
 * pass sees the write. The reconcile engine updates the caches itself.
 */
export class WriteThroughClient extends Client {
  readonly #caches: Pick<Informers, "wrote" | "deleted">;

  constructor(rest: RestClient, caches: Pick<Informers, "wrote" | "deleted">) {
    super(rest);
    this.#caches = caches;
  }

  override async create<T extends object>(
    kind: Kind<T>,
    object: KubeObject,
    options: CallOptions & { readonly fieldManager: string; readonly dryRun?: boolean },
  ): Promise<Live<T>> {
    return this.#cache(kind, await super.create(kind, object, options), options.dryRun);
  }

  override async apply<T extends object>(
    kind: Kind<T>,
    object: KubeObject,
    options: ApplyOptions,
  ): Promise<Live<T>> {
    return this.#cache(kind, await super.apply(kind, object, options), options.dryRun);
  }

  override async replace<T extends object>(
    kind: Kind<T>,
    object: KubeObject,
    options: CallOptions & { readonly fieldManager: string },
  ): Promise<Live<T>> {
    return this.#cache(kind, await super.replace(kind, object, options));
  }

  override async jsonPatch<T extends object>(
    kind: Kind<T>,
    key: ObjectKey,
    operations: readonly JsonPatchOperation[],
    options: CallOptions & { readonly fieldManager: string; readonly subresource?: string },
  ): Promise<Live<T>> {
    const { subresource = "status" } = options;
    const live = await super.jsonPatch(kind, key, operations, options);
    // Subresources other than status return another kind, such as Scale, which must not be cached.
    return this.#cache(kind, live, subresource !== "status");
  }

  override async delete<T extends object>(
    kind: Kind<T>,
    key: ObjectKey,
    options: DeleteOptions = {},
  ): Promise<Deleted<T>> {
    const result = await super.delete(kind, key, options);
    if (options.dryRun === true) return result;
    if (result.outcome === "terminating") this.#cache(kind, result.object);
    else if (options.uid !== undefined) this.#caches.deleted(kind, key, options.uid, WRITER);
    return result;
  }

  #cache<T extends object>(kind: Kind<T>, live: Live<T>, skipsCache = false): Live<T> {
    if (!skipsCache) this.#caches.wrote(kind, live, WRITER);
    return live;
  }
}
