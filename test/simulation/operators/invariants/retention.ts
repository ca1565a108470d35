import type { ConfigMap, PersistentVolume } from "kubernetes-types/core/v1.js";

import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { gridClassOf } from "#api/workload/oaas/programs/grid.ts";
import { stampsOf } from "#controllers/objects/erasure/stamps.ts";
import { KINDS, type Live } from "#controllers/runtime/index.ts";
import type { Invariant, Violated } from "#controllers/runtime/testing/index.ts";

import { Roots } from "../world/roots.ts";
import { collectionsIn } from "../world/stores.ts";
import type { World } from "../world/world.ts";

/** Judges each loss of data by what the user had written at its point of no return. */
class Judge {
  readonly #world: World;
  readonly #violated: Violated;
  readonly #roots: Roots;
  /** The name of the collection that has, or had, each identity. */
  readonly #collections = new Map<string, string>();
  /** The data whose erasure a user had asked for when it began, as `IDENTITY CLASS`. */
  readonly #condemned = new Set<string>();
  /** The last generation of each identity. */
  readonly #generations = new Map<string, CollectionSpec>();

  constructor(world: World, violated: Violated) {
    this.#world = world;
    this.#violated = violated;
    this.#roots = new Roots(world);
  }

  recordChanged(record: Live<ConfigMap>, before: Live<ConfigMap> | undefined): void {
    const { identity, grid } = record.data ?? {};
    if (identity === undefined || grid !== undefined) return;
    this.#collections.set(identity, record.metadata.name.replace(/-identity$/, ""));
    const known = stampsOf(before).filter(({ isMarked }) => isMarked);
    for (const { class: cls, isMarked } of stampsOf(record)) {
      if (isMarked && !known.some((one) => one.class === cls)) this.#condemn(identity, cls);
    }
  }

  /** Without its record, data is not found again. */
  recordDeleted({ data, metadata }: Live<ConfigMap>): void {
    for (const { format, volume } of this.#world.fleet.stores.values()) {
      if (format?.identity !== data?.["identity"] || !volume.startsWith("pv-")) continue;
      this.storeLost(volume, `the record ${metadata.name}`);
    }
  }

  volumeReleased(volume: string): void {
    const { format, served } = this.#world.fleet.stores.get(volume) ?? {};
    if (format === undefined) return;
    for (const { spec } of collectionsIn(served)) this.#condemn(format.identity, spec.collection);
  }

  storeLost(volume: string, what: string): void {
    const { format, served } = this.#world.fleet.storeOf(volume);
    if (format === undefined) return;
    for (const { spec } of collectionsIn(served)) this.#judge(format.identity, spec, what);
  }

  committed(identity: string, next: CollectionSpec): void {
    const before = this.#generations.get(identity);
    this.#generations.set(identity, next);
    if (next.grid === undefined || this.#world.fleet.begunAnew.has(identity)) return;
    for (const { spec, position } of before?.grid?.classes ?? []) {
      if (spec === undefined || gridClassOf(next, spec.collection)?.position === position) continue;
      this.#judge(identity, spec, "the entry in the grid");
    }
    for (const { spec, position } of next.grid.classes) {
      const cls = spec?.collection ?? "";
      const isNew = gridClassOf(before, cls)?.position !== position;
      if (isNew) this.#condemned.delete(`${identity} ${cls}`);
    }
  }

  #condemn(identity: string, cls: string): void {
    const data = this.#roots.dataOf(this.#collections.get(identity) ?? "", cls);
    if (this.#roots.consents(data)) this.#condemned.add(`${identity} ${cls}`);
  }

  #judge(identity: string, { collection: cls }: CollectionSpec, what: string): void {
    this.#condemn(identity, cls);
    if (this.#condemned.has(`${identity} ${cls}`)) return;
    this.#violated(`${cls} lost ${what}, although the user's last write did not say Delete`);
  }
}

function reclaimPolicyOf(volume: unknown): string | undefined {
  return (volume as PersistentVolume | undefined)?.spec?.persistentVolumeReclaimPolicy;
}

/**
 * A store, a record or a class of a grid goes only if the user's last write before the point of no
 * return said Delete. That point is the mark, or else the release of the volume. The store of an
 * evacuated member holds nothing, and may go at any time.
 */
export const retention: Invariant<World> = {
  name: "retention",
  source: "data is erased only if the object that the user wrote says Delete",
  begin(world, violated) {
    const judge = new Judge(world, violated);
    world.sim.server.storage.subscribe(({ kind, type, stored, previous, actor }) => {
      if (kind.plural === KINDS.ConfigMap.plural) {
        const [record, before] = [stored, previous].map(
          (one) => one?.object as unknown as Live<ConfigMap>,
        );
        if (record === undefined) return;
        if (type !== "DELETED") judge.recordChanged(record, before);
        else if (actor === "client" || actor === "garbage-collector") judge.recordDeleted(record);
      }
      if (kind.plural !== KINDS.PersistentVolume.plural) return;
      const [now, before] = [stored, previous].map((one) => reclaimPolicyOf(one?.object));
      if (before === "Retain" && now !== before) judge.volumeReleased(stored.object.metadata.name);
    });
    world.fleet.witness((deed) => {
      if (deed.kind === "committed") judge.committed(deed.format.identity, deed.spec);
      if (deed.kind !== "discarded" || deed.holdings.length === 0) return;
      judge.storeLost(deed.volume, `the volume ${deed.volume}`);
    });
    return undefined;
  },
};
