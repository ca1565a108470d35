// Brings copies back, mends damage, grows volumes and empties targets while no client has the
// volume open. It opens it as a client does, in the background: a new client fences it off.
import { randomUUID } from "node:crypto";

import type { Logger } from "#api/base/index.ts";
import type { RawstorMap, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { parseObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { RawstorError } from "#workloads/rawstor/index.ts";
import { connectWith, RETRY_FOR_MS, systemTime } from "#workloads/rawstor/volume/open-volume.ts";
import type { MapService, VolumeView } from "#workloads/rawstor/volume/ports.ts";
import { pause } from "#workloads/rawstor/volume/ports.ts";
import type { RedundantVolume } from "#workloads/rawstor/volume/redundant-volume.ts";
import { openRedundantVolume } from "#workloads/rawstor/volume/redundant-volume.ts";

import type { MapStore } from "./maps.ts";
import { MapRefusedError } from "./maps.ts";

const LOOK_MS = 1_000;
const TIMEOUT_MS = 60_000;
/** Leaves room for volumes that are used. */
const BYTES_PER_SECOND = 50_000_000;

/** Whether copies of the volume are not as they shall be. */
function needsRepair({ copies, policy, growToBytes, epoch }: RawstorMapSpec): boolean {
  const current = copies.filter(({ state }) => state === "Current");
  // Without a current copy there is nothing to repair from.
  if (epoch === 0 || current.length === 0) return false;
  const isStale = copies.some(({ state, retiring }) => state !== "Current" && retiring !== true);
  const staying = current.filter(({ retiring }) => retiring !== true);
  const isSurplus = staying.length < current.length && staying.length >= policy.copies;
  return isStale || isSurplus || growToBytes !== undefined;
}

/** Works on volumes as a client on this node. */
export class Repair {
  readonly #maps: MapStore;
  readonly #keyOf: (volumeId: string) => Uint8Array;
  readonly #node: string;
  readonly #log: Logger;
  /** By volume: the damage of its last repair. Blocks that no copy has are not tried again. */
  readonly #tried = new Map<string, string>();
  isStopped = false;

  constructor(
    maps: MapStore,
    parts: {
      readonly keyOf: (volumeId: string) => Uint8Array;
      readonly node: string;
      readonly log: Logger;
    },
  ) {
    this.#maps = maps;
    this.#keyOf = parts.keyOf;
    this.#node = parts.node;
    this.#log = parts.log;
  }

  /** Whether {@link run} has work to do. */
  needs(spec: RawstorMapSpec, volumeId: string): boolean {
    const damage = this.#damageOf(spec, volumeId);
    if (damage === undefined) this.#tried.delete(volumeId);
    return needsRepair(spec) || damage !== this.#tried.get(volumeId);
  }

  /** The reports of the current copies as text; undefined without damage or a second copy. */
  #damageOf(spec: RawstorMapSpec | undefined, volumeId: string): string | undefined {
    const current = spec?.copies.filter(({ state }) => state === "Current") ?? [];
    const targets = this.#maps.targets();
    const reports = current.map(({ target }) => {
      const { status } = targets.find(({ metadata }) => metadata.name === target) ?? {};
      return status?.damage?.find(({ id }) => id === volumeId);
    });
    const isMendable = current.length > 1 && reports.some((report) => report !== undefined);
    return isMendable ? JSON.stringify(reports) : undefined;
  }

  /** Repairs until the volume is whole, or a client wants it. */
  async run(volumeId: string): Promise<void> {
    const damage = this.#damageOf(this.#maps.get(volumeId)?.spec, volumeId);
    const opened = await this.#open(volumeId);
    this.#log.info("repairing a volume that is not in use", { volume: volumeId });
    while (!opened.isFenced && !opened.isWhole && !this.isStopped) {
      await pause(systemTime, LOOK_MS);
    }
    if (opened.isWhole && damage !== undefined) this.#tried.set(volumeId, damage);
    this.#log.info("repair ended", { volume: volumeId, isWhole: opened.isWhole });
    await opened.close();
  }

  /** Calls `then` once every current copy has a new epoch and the other copies are left out. */
  async takeOver(volumeId: string, then: () => Promise<void>): Promise<void> {
    const opened = await this.#open(volumeId);
    try {
      await then();
    } finally {
      await opened.close();
    }
  }

  async #open(volumeId: string): Promise<RedundantVolume> {
    const volume = parseObjectId(volumeId);
    if (volume === undefined) throw new RawstorError("RAWSTOR_REFUSED", `${volumeId} is no UUID`);
    return await openRedundantVolume({
      maps: new LocalMaps(this.#maps, volumeId),
      connect: connectWith(() => this.#keyOf(volumeId)),
      time: systemTime,
      volume,
      holder: randomUUID(),
      node: this.#node,
      isBackground: true,
      retryForMs: RETRY_FOR_MS,
      timeoutMs: TIMEOUT_MS,
      rebuildBytesPerSecond: BYTES_PER_SECOND,
    });
  }
}

/** The map of one volume without a detour over the network. */
class LocalMaps implements MapService {
  readonly #maps: MapStore;
  readonly #id: string;

  constructor(maps: MapStore, id: string) {
    this.#maps = maps;
    this.#id = id;
  }

  get(): Promise<VolumeView | undefined> {
    const map: RawstorMap | undefined = this.#maps.get(this.#id);
    return Promise.resolve(map === undefined ? undefined : { spec: map.spec, nodes: {} });
  }

  async change(change: Parameters<MapService["change"]>[0]): ReturnType<MapService["change"]> {
    try {
      return { kind: "ok", view: { spec: await this.#maps.change(this.#id, change), nodes: {} } };
    } catch (cause: unknown) {
      if (!(cause instanceof MapRefusedError)) throw cause;
      return { kind: "refused", reason: cause.reason, message: cause.message };
    }
  }

  report(work: Parameters<MapService["report"]>[0]): Promise<void> {
    return this.#maps.report(this.#id, work);
  }

  watch(changed: () => void): () => void {
    return this.#maps.watch((id) => {
      if (id === this.#id) changed();
    });
  }

  close(): void {
    // The store outlives the volume.
  }
}
