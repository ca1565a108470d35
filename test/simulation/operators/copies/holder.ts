// Plays mds and the client of one map, by the real changes of the map. Every volume is written in
// full, so a snapshot reserves its whole size.
import type { MapCopy, RawstorMap, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { VOLUME_FEATURES } from "#api/workload/rawstor/volume/volume-features.ts";
import { changeMap, copiesIn, type MapChange } from "#api/workload/rawstor/volume/volume-map.ts";
import { NO_ROOM, readyLayers } from "#api/workload/rawstor/volume/volume-snapshots.ts";

import type { Disk, SimObject } from "./disk.ts";

const holder = "client";

/** One step of work on a map. `spec` and `trouble` are to be stored afterwards. */
export class Holder {
  readonly id: string;
  spec: RawstorMapSpec;
  trouble: string | undefined;
  readonly #disks: ReadonlyMap<string, Disk>;

  constructor({ metadata, spec, status }: RawstorMap, disks: ReadonlyMap<string, Disk>) {
    this.id = metadata.name ?? "";
    this.spec = spec;
    this.trouble = status?.work?.trouble;
    this.#disks = disks;
  }

  /** Does what is due. A rebuild or a retirement proceeds only with `isProgress`. */
  step(isProgress: boolean): void {
    if (this.spec.epoch === 0) return this.#make();
    this.#change({
      kind: "open",
      holder,
      node: "client",
      isBackground: true,
      features: VOLUME_FEATURES,
    });
    for (const copy of this.spec.copies) {
      if (this.#diskOf(copy).isDown)
        this.#change({ kind: "leave-out", holder, target: copy.target });
    }
    if (copiesIn(this.spec, "Current").some((copy) => this.#diskOf(copy).isDown)) return;
    this.#grow();
    for (const copy of isProgress ? this.spec.copies : []) {
      if (this.#diskOf(copy).isDown) continue;
      if (copy.retiring === true) this.#retire(copy);
      else this.#rebuild(copy);
    }
  }

  /** Takes the pending snapshots of the volume whose stripes these are, or records a refusal. */
  static snapshot(stripes: readonly Holder[]): void {
    const [first] = stripes;
    const id = first?.spec.snapshots?.find(({ state }) => state === "Pending")?.id;
    if (first === undefined || id === undefined) return;
    const copies = stripes.flatMap((one) =>
      one.#writeSet.map((copy) => ({ one, disk: one.#diskOf(copy) })),
    );
    if (copies.some(({ disk }) => disk.isDown)) return;
    const before = copies.map(({ one, disk }) => disk.objects.get(one.id));
    for (const { one, disk } of copies) {
      const { sizeBytes = one.spec.sizeBytes } = disk.objects.get(one.id) ?? {};
      const refusal = disk.store(one.id, { sizeBytes, reservedBytes: one.spec.sizeBytes });
      if (refusal === undefined) continue;
      for (const [at, undone] of copies.entries()) {
        const object = before[at];
        if (object === undefined) undone.disk.objects.delete(undone.one.id);
        else undone.disk.objects.set(undone.one.id, object);
      }
      return first.#change({ kind: "fail-snapshot", holder, id, message: `${NO_ROOM}${refusal}` });
    }
    for (const one of stripes) {
      const targets = one.spec.copies.map(({ target }) => target);
      const taken = { id, layer: id, targets, sizeBytes: 0, time: "2026-01-01T00:00:00Z" };
      one.#change({ kind: "take-snapshot", holder, ...taken, isFollower: one !== first });
    }
  }

  get #writeSet(): readonly MapCopy[] {
    return this.spec.copies.filter(({ state }) => state !== "Out");
  }

  get #object(): SimObject {
    const { sizeBytes } = this.spec;
    return { sizeBytes, reservedBytes: readyLayers(this.spec).length === 0 ? 0 : sizeBytes };
  }

  #make(): void {
    const disks = copiesIn(this.spec, "Current").map((copy) => this.#diskOf(copy));
    if (disks.every((disk) => !disk.isDown && disk.store(this.id, this.#object) === undefined)) {
      this.#change({ kind: "made" });
    }
  }

  #grow(): void {
    const { growToBytes: sizeBytes } = this.spec;
    if (sizeBytes === undefined) return;
    const refusals = this.#writeSet.flatMap((copy) => {
      const disk = this.#diskOf(copy);
      const { reservedBytes = 0 } = disk.objects.get(this.id) ?? {};
      return disk.store(this.id, { sizeBytes, reservedBytes }) ?? [];
    });
    this.trouble = refusals[0] && `cannot grow: ${refusals[0]}`;
    if (refusals.length === 0) this.#change({ kind: "grown", holder, sizeBytes });
  }

  #rebuild(copy: MapCopy): void {
    const { state, target } = copy;
    if (state === "Current") return;
    this.#change({ kind: "join", holder, target });
    const disk = this.#diskOf(copy);
    const sizeBytes = Math.max(this.spec.sizeBytes, disk.objects.get(this.id)?.sizeBytes ?? 0);
    this.trouble = disk.store(this.id, { ...this.#object, sizeBytes });
    if (state === "Syncing" && this.trouble === undefined) {
      this.#change({ kind: "synced", holder, target });
    }
  }

  #retire(copy: MapCopy): void {
    const { state, target } = copy;
    const others = copiesIn(this.spec, "Current").filter(({ retiring }) => retiring !== true);
    if (state === "Out") {
      this.#diskOf(copy).objects.delete(this.id);
      this.#change({ kind: "forget", target });
    } else if (state === "Syncing" || others.length >= this.spec.policy.copies) {
      this.#change({ kind: "leave-out", holder, target });
    }
  }

  #diskOf({ target }: MapCopy): Disk {
    const disk = this.#disks.get(target);
    if (disk === undefined) throw new Error(`there is no disk ${target}`);
    return disk;
  }

  /** A refused change, such as leaving out the last copy, is tried again in the next step. */
  #change(change: MapChange): void {
    const outcome = changeMap(this.spec, change);
    if (outcome.kind === "changed") this.spec = outcome.spec;
  }
}
