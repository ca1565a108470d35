import type { Dice } from "#controllers/runtime/testing/simulation/dice.ts";
import { liveBucketKey } from "#workloads/core/s3/layout/entries.ts";
import {
  type Bucket,
  type ObjectStore,
  type OpenObject,
  StoreError,
} from "#workloads/s3/store/index.ts";

import { nameOf, type Version, type Watch } from "./versions.ts";
import type { World } from "./world.ts";

/** One request's gateway and target. */
export interface Target {
  readonly store: ObjectStore;
  readonly bucket: Bucket;
  readonly key: string;
}

/** The requests that name versions. They learn ids from listings, as real clients do. */
export class VersionClients {
  readonly #world: World;
  readonly #dice: Dice;
  /** The last listing of each bucket, by its id. */
  readonly #listed = new Map<string, readonly Version[]>();

  constructor(world: World, dice: Dice) {
    this.#world = world;
    this.#dice = dice;
  }

  async list({ store, bucket }: Target): Promise<void> {
    const listed: Version[] = [];
    const watch = await this.#watched(bucket, async () => {
      let next: { after: string; versionId?: string | undefined } | undefined = { after: "" };
      while (next !== undefined) {
        const request = {
          prefix: "",
          delimiter: "",
          after: next.after,
          limit: this.#dice.int(1, 9),
        };
        const page = await store.listVersions(bucket, request, next.versionId);
        for (const { key, versionId: id, object } of page.items) {
          listed.push({ key, id, etag: object?.etag ?? "" });
        }
        ({ next } = page);
      }
    });
    this.#listed.set(bucket.id, listed);
    if (watch === undefined) return;
    // Delete markers with the id null share a name, so one may follow another.
    const isUnique = (name: string): boolean => name.includes(" =") && !name.endsWith(" null =");
    const names = listed.map(nameOf);
    const want = [...watch.always].filter(isUnique);
    const got = names.filter((name) => want.includes(name));
    if (got.join() === want.join() && names.every((name) => watch.ever.has(name))) return;
    this.#world.violate("listing", `the versions ${names.join()}, not ${want.join()}`);
  }

  /** Opens a version by its id. */
  async open(target: Target): Promise<OpenObject | undefined> {
    const { store, bucket, key } = target;
    const { id, etag } = this.#pick(target);
    const opened: (OpenObject | undefined)[] = [];
    const watch = await this.#watched(bucket, async () =>
      opened.push(await store.open(bucket, key, id)),
    );
    const [object] = opened;
    if (watch === undefined) return object;
    const wasMarker = watch.ever.has(nameOf({ key, id, etag: "" }));
    const isRight = object
      ? watch.ever.has(nameOf({ key, id, etag: object.info.etag }))
      : wasMarker || !watch.always.has(nameOf({ key, id }));
    if (!isRight)
      this.#world.violate("version", `${key} ${id} is ${object?.info.etag}, not ${etag}`);
    return object;
  }

  async delete(target: Target): Promise<void> {
    const { store, bucket, key } = target;
    const { asked } = this.#world.judge.versions;
    const { id } = this.#pick(target);
    const request = {
      bucketId: bucket.id,
      name: nameOf({ key, id }),
      isProtected: bucket.protectVersions === true,
    };
    asked.add(request);
    try {
      await store.delete(bucket, key, {}, id);
      asked.delete(request);
    } catch (cause: unknown) {
      if (cause instanceof StoreError && cause.code !== "OUTCOME_UNKNOWN") asked.delete(request);
      throw cause;
    }
  }

  /** Most often the newest version, whose removal changes the most. */
  #pick({ bucket, key }: Target): Version {
    const known = (this.#listed.get(bucket.id) ?? []).filter((one) => one.key === key);
    const choices = [...known, { key, id: "null", etag: "?" }];
    return this.#dice.pick(this.#dice.chance(0.5) ? choices.slice(0, 1) : choices);
  }

  /** Returns no watch if the bucket or the whole index was replaced meanwhile. */
  async #watched(bucket: Bucket, request: () => Promise<unknown>): Promise<Watch | undefined> {
    const world = this.#world;
    const [{ era }, watch] = [world.history, world.judge.versions.watch(bucket.id)];
    try {
      await request();
    } finally {
      world.judge.versions.watches.delete(watch);
    }
    const isLive = world.index.getNow(liveBucketKey(bucket.id)) !== undefined;
    return era === world.history.era && !world.isRecovering && isLive ? watch : undefined;
  }
}
