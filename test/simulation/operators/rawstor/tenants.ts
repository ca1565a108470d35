// Users who keep volumes, buckets and targets in Git. The fake API server runs no CEL, so the rules
// that refuse an edit of an allocated object are applied here.
import type { OstTarget, RawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import { CSI_DRIVER_NAME } from "#api/workload/rawstor/csi.ts";
import { VOLUME } from "#controllers/rawstor-volume/observe.ts";
import type { Kind, KubeObject, ObjectKey } from "#controllers/runtime/index.ts";
import { keyOf, KINDS } from "#controllers/runtime/index.ts";
import { conditionsOf, type Dice, type SimWorld } from "#controllers/runtime/testing/index.ts";
import { BUCKETS, STORES } from "#controllers/s3/observe.ts";

import { all, one } from "../world/look.ts";
import { PREFIX, TARGETS } from "./rawstor.ts";

type Policy = "Retain" | "Delete";
type VolumeSpec = Partial<RawstorVolume["spec"]>;

const STORE = { namespace: "", name: "main" };
/** The same name occurs in two namespaces. */
const VOLUME_KEYS: readonly ObjectKey[] = [
  { namespace: "shop", name: "data" },
  { namespace: "shop", name: "renamed" },
  { namespace: "bank", name: "data" },
];
/** The only bucket. */
export const BUCKET: ObjectKey = { namespace: "shop", name: "photos" };
const POLICY = { redundancy: { copies: 1 }, failureDomain: "Target" } as const;
const VOLUME_TYPOS: readonly VolumeSpec[] = [
  { size: "128Gi" },
  { policy: { ...POLICY, checksum: "None" } },
  { volumeId: "00000000-0000-4000-8000-00000000dead" },
];
const TARGET_TYPOS: readonly Partial<OstTarget["spec"]>[] = [
  { nodeName: "node-9" },
  { path: "/var/lib/rawstore/disk" },
  { path: `${PREFIX}/missing` },
];
const OWNER_ADVICE = /it is used by RawstorVolume ([-\w]+)\/([-\w]+);/;
const ADOPTION_ADVICE = / is kept in RawstorMap ([-\w]+)/;

/** The edits of users. Each returns a description for the trace. */
export class Tenants {
  readonly #sim: SimWorld;
  readonly #dice: Dice;
  #targets = 0;

  constructor(sim: SimWorld, dice: Dice) {
    this.#sim = sim;
    this.#dice = dice;
  }

  /** Applies a volume with one of the policies, and sometimes with a typo. */
  volume(key = this.#dice.pick(VOLUME_KEYS), typoShare = 0.2): string {
    const deletionPolicy = this.#dice.pick<Policy>(["Retain", "Delete"]);
    const typo = this.#dice.chance(typoShare) ? this.#dice.pick(VOLUME_TYPOS) : {};
    return this.#putVolume(key, { deletionPolicy, ...typo });
  }

  /** Deletes a volume, sometimes adds it again or under another name, or loses its finalizer. */
  removeVolume(): string {
    const { server } = this.#sim;
    const volumes = all(server, VOLUME);
    if (volumes.length === 0) return "nothing";
    const volume = this.#dice.pick(volumes);
    const key = keyOf(volume);
    const volumeId = volume.status?.volumeId;
    const how = this.#dice.pick(["plain", "retained", "adopted", "again", "no finalizer"]);
    if (how === "retained") this.#putVolume(key, { deletionPolicy: "Retain" });
    if (how === "adopted" && volumeId !== undefined) {
      this.#putVolume(this.#dice.pick(VOLUME_KEYS), { volumeId });
    }
    server.userDelete(VOLUME, key, this.#dice.pick(["Background", "Foreground"] as const));
    if (how === "no finalizer" && one(server, VOLUME, key) !== undefined) {
      server.userPatch(VOLUME, key, { metadata: { finalizers: null } });
    }
    if (how === "again" || how === "no finalizer") {
      this.#sim.clock.schedule(this.#dice.pick([0, 3_000]), () => this.volume(key, 0));
    }
    return `${key.namespace}/${key.name}, ${how}`;
  }

  /** Writes a PersistentVolume with Retain for an allocated volume. */
  mount(): string {
    const volumes = all(this.#sim.server, VOLUME).filter(({ status }) => status?.volumeId);
    if (volumes.length === 0) return "nothing";
    const { metadata, status } = this.#dice.pick(volumes);
    const { namespace = "", name } = metadata;
    const volumeId = status?.volumeId ?? "";
    const volumeHandle = `${namespace}/${name}`;
    this.#apply(
      KINDS.PersistentVolume,
      { namespace: "", name: `static-${volumeId}` },
      {
        csi: { driver: CSI_DRIVER_NAME, volumeHandle, volumeAttributes: { volumeId } },
        claimRef: { namespace, name },
        persistentVolumeReclaimPolicy: "Retain",
      },
    );
    return volumeHandle;
  }

  bucket(deletionPolicy = this.#dice.pick<Policy>(["Retain", "Delete"])): string {
    this.#apply(BUCKETS, BUCKET, { store: STORE.name, deletionPolicy });
    return deletionPolicy;
  }

  /** Deletes the bucket, and sometimes adds it again a little later. */
  removeBucket(): string {
    if (one(this.#sim.server, BUCKETS, BUCKET) === undefined) return "nothing";
    this.#sim.server.userDelete(BUCKETS, BUCKET);
    if (this.#dice.chance(0.4)) return "for good";
    this.#sim.clock.schedule(this.#dice.pick([0, 2_000]), () => this.bucket());
    return "for a moment";
  }

  store(): string {
    this.#apply(STORES, STORE, {});
    return STORE.name;
  }

  removeStore(): string {
    if (one(this.#sim.server, STORES, STORE) === undefined) return "nothing";
    this.#sim.server.userDelete(STORES, STORE);
    return STORE.name;
  }

  /** Deletes the objects of the namespace shop, as the deletion of that namespace does. */
  removeNamespace(): string {
    const { server } = this.#sim;
    for (const kind of [VOLUME, BUCKETS] as readonly Kind[]) {
      const doomed = all(server, kind).filter(({ metadata }) => metadata.namespace === "shop");
      for (const live of doomed) server.userDelete(kind, keyOf(live));
    }
    return "shop";
  }

  /** Adds a target under a new name, sometimes with a typo. */
  addTarget(typoShare = 0.5): string {
    this.#targets += 1;
    const name = `disk-${this.#targets}`;
    this.#putTarget(name, this.#dice.chance(typoShare) ? this.#dice.pick(TARGET_TYPOS) : {});
    return name;
  }

  /** Adds a target, and drains and deletes another in the same commit. */
  replaceTarget(): string {
    const { name } = this.#dice.pick(all(this.#sim.server, TARGETS)).metadata;
    this.#putTarget(name, { maintenance: "Drain" });
    this.#sim.server.userDelete(TARGETS, { namespace: "", name });
    return `${name} by ${this.addTarget()}`;
  }

  /** Applies the last good spec of every object, and adopts the data that a status offers. */
  correct(): void {
    const { server } = this.#sim;
    this.store();
    for (const { metadata } of all(server, TARGETS)) {
      if (metadata.deletionTimestamp === undefined) this.#putTarget(metadata.name, {});
    }
    for (const volume of all(server, VOLUME)) {
      const { metadata, spec, status } = volume;
      const isCurrent = status?.observedGeneration === metadata.generation;
      const ready = conditionsOf(volume).find(({ type }) => type === "Ready");
      if (metadata.deletionTimestamp !== undefined || !isCurrent) continue;
      const isWrong = ready?.reason === "InUse" || ready?.reason === "NotFound";
      const [, namespace = "", name] = OWNER_ADVICE.exec(ready?.message ?? "") ?? [];
      if (name !== undefined && one(server, VOLUME, { namespace, name }) === undefined) {
        const adopted = { ...(spec.volumeId && { volumeId: spec.volumeId }) };
        this.#putVolume({ namespace, name }, { deletionPolicy: "Retain", ...adopted }, false);
      }
      const offered = ADOPTION_ADVICE.exec(ready?.message ?? "")?.[1];
      const volumeId = offered ?? (isWrong ? undefined : spec.volumeId);
      const deletionPolicy = spec.deletionPolicy ?? "Retain";
      this.#putVolume(keyOf(volume), { deletionPolicy, ...(volumeId && { volumeId }) }, false);
    }
  }

  #putVolume(key: ObjectKey, part: VolumeSpec, keepsId = true): string {
    const live = one(this.#sim.server, VOLUME, key);
    const volumeId = keepsId ? live?.spec.volumeId : undefined;
    const spec = { size: "1Mi", policy: POLICY, ...(volumeId && { volumeId }), ...part };
    const heldOf = (given: VolumeSpec): string => [given.volumeId, given.policy?.checksum].join();
    if (live?.status?.volumeId !== undefined && heldOf(live.spec) !== heldOf(spec)) {
      return "refused";
    }
    this.#apply(VOLUME, key, spec);
    return `${key.namespace}/${key.name} ${JSON.stringify(part)}`;
  }

  #putTarget(name: string, part: Partial<OstTarget["spec"]>): void {
    const key = { namespace: "", name };
    const live = one(this.#sim.server, TARGETS, key);
    const spec = { nodeName: "node-1", path: `${PREFIX}/${name}`, ...part };
    const isMoved = live?.spec.nodeName !== spec.nodeName || live.spec.path !== spec.path;
    if (live?.status?.incarnation === undefined || !isMoved) this.#apply(TARGETS, key, spec);
  }

  #apply(kind: Kind, { namespace, name }: ObjectKey, spec: object): void {
    const apiVersion = kind.group === "" ? kind.version : `${kind.group}/${kind.version}`;
    const metadata = namespace === "" ? { name } : { namespace, name };
    this.#sim.server.userApply(kind, { apiVersion, kind: kind.kind, metadata, spec } as KubeObject);
  }
}
