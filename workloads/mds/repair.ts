// Maintains volumes that no client has open: rebuilds replicas, repairs damaged blocks, grows
// volumes and retires replicas. mds opens the volume with the ordinary client library under a
// background lease, so a regular client can take the volume over at any time.
import { randomUUID } from "node:crypto";

import type { Logger } from "#api/base/index.ts";
import type { RawstorMap, RawstorMapSpec, SnapshotSpace } from "#api/rawstor/v1alpha1/index.ts";
import { isPaused } from "#api/workload/rawstor/volume/volume-pause.ts";
import { parseObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { RawstorError } from "#workloads/rawstor/index.ts";
import { connectWith, RETRY_FOR_MS, systemTime } from "#workloads/rawstor/volume/open-volume.ts";
import type { Connect, MapService, VolumeView } from "#workloads/rawstor/volume/ports.ts";
import { pause } from "#workloads/rawstor/volume/ports.ts";
import type {
  RedundantVolume,
  RedundantVolumeOptions,
} from "#workloads/rawstor/volume/redundant-volume.ts";
import { openRedundantVolume } from "#workloads/rawstor/volume/redundant-volume.ts";

import { MapRefusedError, type MapStore } from "./maps.ts";
import { downForMs, isSkipped } from "./target-health.ts";
import { askTargets, assertNoneAhead } from "./witnesses.ts";

const POLL_INTERVAL_MS = 200;
/** A repair is blocked if it has reported a failure and has not advanced for this long since. */
const BLOCKED_AFTER_MS = 3_000;
const TIMEOUT_MS = 60_000;
/**
 * How long a target may take to report its epoch before a volume is opened. A failover is delayed
 * by this wait.
 */
const WITNESS_PATIENCE_MS = 1_000;
/** The default rate of a background rebuild, which leaves bandwidth for volumes that are in use. */
const REBUILD_BYTES_PER_SECOND = 50_000_000;

/**
 * Whether the volume has a replica to rebuild or retire, or is waiting to grow. A stale replica on
 * a target that is down needs nothing until that target returns.
 */
function needsRepair(spec: RawstorMapSpec, isDown: (target: string) => boolean): boolean {
  const { copies, policy, growToBytes, epoch } = spec;
  const current = copies.filter(({ state }) => state === "Current");
  // A repair needs a volume whose objects exist, and a current replica to copy from.
  if (epoch === 0 || current.length === 0) return false;
  const isStale = copies.some(
    ({ target, state, retiring }) => state !== "Current" && retiring !== true && !isDown(target),
  );
  const staying = current.filter(({ retiring }) => retiring !== true);
  const isSurplus = staying.length < current.length && staying.length >= policy.copies;
  return isStale || isSurplus || growToBytes !== undefined;
}

/** Opens unused volumes inside the mds process, to repair them or to fence a previous client. */
export class Repair {
  readonly #maps: MapStore;
  readonly #keyOf: (volumeId: string) => Uint8Array;
  readonly #node: string;
  readonly #log: Logger;
  /**
   * For each volume, the damage reports that its last completed repair worked on. The same reports
   * start no second repair, so blocks that are damaged on every replica are not retried forever.
   * `run` sets an entry, and `needs` deletes it once no repairable damage is reported.
   */
  readonly #attemptedDamage = new Map<string, string>();
  /**
   * The volumes that this instance closed before the takeover's resync had ended. Their replicas
   * keep dirty marks, and would count as incomplete after any reboot. `#close` updates the set.
   */
  readonly #unresynced = new Set<string>();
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
    return this.#hasVisibleWork(spec, volumeId) || this.#unresynced.has(volumeId);
  }

  /** Whether the map or the targets' reports show work. */
  #hasVisibleWork(spec: RawstorMapSpec, volumeId: string): boolean {
    const damage = this.#damageFingerprint(spec, volumeId);
    if (damage === undefined) this.#attemptedDamage.delete(volumeId);
    const isDown = (target: string): boolean => downForMs(this.#maps, target) !== undefined;
    return needsRepair(spec, isDown) || damage !== this.#attemptedDamage.get(volumeId);
  }

  /**
   * Serializes the scrub damage that the targets of the current replicas report for a volume.
   * Returns undefined if there is no damage, or no second replica to repair it from. Refused
   * snapshots count even then, because the repair marks them as Lost.
   */
  #damageFingerprint(spec: RawstorMapSpec | undefined, volumeId: string): string | undefined {
    const current = spec?.copies.filter(({ state }) => state === "Current") ?? [];
    const targets = this.#maps.targets();
    const reports = current.map(({ target }) => {
      const { status } = targets.find(({ metadata }) => metadata.name === target) ?? {};
      return status?.damage?.find(({ id }) => id === volumeId);
    });
    const isRepairable = reports.some(
      (report) => report !== undefined && (current.length > 1 || report.snapshots !== undefined),
    );
    return isRepairable ? JSON.stringify(reports) : undefined;
  }

  /**
   * Keeps the volume open until nothing is left that it can repair, a client takes it over,
   * `mustYield` answers true, its map is paused, or mds stops.
   */
  async run(volumeId: string, mustYield?: (isBlocked: boolean) => boolean): Promise<void> {
    const damage = this.#damageFingerprint(this.#maps.get(volumeId)?.spec, volumeId);
    const maps = new LocalMaps(this.#maps, volumeId);
    const opened = await openRedundantVolume(
      this.optionsOf(volumeId, maps, this.#connectUnlessDown(volumeId)),
    );
    this.#log.info("repairing a volume that is not in use", { volume: volumeId });
    const isDone = (): boolean =>
      opened.isFullyRepaired ||
      (opened.isResynced && maps.spec !== undefined && !this.#hasVisibleWork(maps.spec, volumeId));
    while (!opened.isFenced && !isDone() && !this.isStopped) {
      if (maps.isPaused || mustYield?.(maps.isBlocked) === true) break;
      await pause(systemTime, POLL_INTERVAL_MS);
    }
    if (opened.isFullyRepaired && damage !== undefined) this.#attemptedDamage.set(volumeId, damage);
    this.#log.info("repair ended", { volume: volumeId, isWhole: opened.isFullyRepaired });
    await this.#close(volumeId, opened);
  }

  /** A client that has fenced this client also takes over its resync. */
  #close(volumeId: string, opened: RedundantVolume): Promise<void> {
    if (opened.isResynced || opened.isFenced) this.#unresynced.delete(volumeId);
    else this.#unresynced.add(volumeId);
    return opened.close();
  }

  /**
   * Connects to targets, but fails at once for one that is down or deleted while another current
   * replica is up. Otherwise every volume of a lost target would wait for the same timeouts.
   */
  #connectUnlessDown(volumeId: string): Connect {
    const connect = connectWith(() => this.#keyOf(volumeId));
    return (request) => {
      const copies = this.#maps.get(volumeId)?.spec.copies ?? [];
      const copy = copies.find(({ address }) => address === request.address);
      if (copy === undefined || !isSkipped(this.#maps, copy.target, copies))
        return connect(request);
      return Promise.reject(new RawstorError("RAWSTOR_REFUSED", "its OstTarget is not ready"));
    };
  }

  /**
   * Takes the volume over, which fences earlier clients, then calls `then` and closes the volume.
   */
  async takeOver(volumeId: string, then: () => Promise<void>): Promise<void> {
    const opened = await openRedundantVolume(this.optionsOf(volumeId));
    try {
      await then();
    } finally {
      await this.#close(volumeId, opened);
    }
  }

  /**
   * The options with which mds opens a map in the background, each time as a new client. The open
   * fails while a target is ahead of the map, before it begins an epoch that could hide that.
   */
  optionsOf(
    volumeId: string,
    maps: MapService = new LocalMaps(this.#maps, volumeId),
    connect: Connect = connectWith(() => this.#keyOf(volumeId)),
  ): RedundantVolumeOptions {
    const volume = parseObjectId(volumeId);
    if (volume === undefined) throw new RawstorError("RAWSTOR_REFUSED", `${volumeId} is no UUID`);
    const inquiry = { maps: this.#maps, connect, volume, patienceMs: WITNESS_PATIENCE_MS };
    return {
      maps,
      connect,
      checkMap: async (spec) => assertNoneAhead(inquiry, await askTargets(inquiry, spec)),
      time: systemTime,
      volume,
      holder: randomUUID(),
      node: this.#node,
      isBackground: true,
      retryForMs: RETRY_FOR_MS,
      timeoutMs: TIMEOUT_MS,
      rebuildBytesPerSecond: REBUILD_BYTES_PER_SECOND,
    };
  }
}

/** Gives the client library direct access to one map in this process's store, without gRPC. */
class LocalMaps implements MapService {
  readonly #maps: MapStore;
  readonly #id: string;
  /** The map after the client's last change, which the watch cache may not have yet. */
  #changed: RawstorMapSpec | undefined;
  /**
   * The time at which the client first reported a failure. It is reset when a rebuild starts or
   * advances.
   */
  #failingSinceMs: number | undefined;

  constructor(maps: MapStore, id: string) {
    this.#maps = maps;
    this.#id = id;
  }

  /** The newest known map; undefined if it was deleted. */
  get spec(): RawstorMapSpec | undefined {
    const cached = this.#maps.get(this.#id)?.spec;
    const isBehind = cached !== undefined && cached.epoch < (this.#changed?.epoch ?? 0);
    return isBehind ? this.#changed : cached;
  }

  get isPaused(): boolean {
    const map = this.#maps.get(this.#id);
    return map !== undefined && isPaused(map);
  }

  get isBlocked(): boolean {
    return performance.now() - (this.#failingSinceMs ?? Infinity) >= BLOCKED_AFTER_MS;
  }

  get(): Promise<VolumeView | undefined> {
    const map: RawstorMap | undefined = this.#maps.get(this.#id);
    return Promise.resolve(map === undefined ? undefined : { spec: map.spec, nodes: {} });
  }

  async change(change: Parameters<MapService["change"]>[0]): ReturnType<MapService["change"]> {
    try {
      const spec = await this.#maps.change(this.#id, change);
      this.#changed = spec;
      if (change.kind === "join") this.#failingSinceMs = undefined;
      return { kind: "ok", view: { spec, nodes: {} } };
    } catch (cause: unknown) {
      if (!(cause instanceof MapRefusedError)) throw cause;
      return { kind: "refused", reason: cause.reason, message: cause.message };
    }
  }

  report(work: Parameters<MapService["report"]>[0]): Promise<void> {
    if (work?.trouble === undefined) this.#failingSinceMs = undefined;
    else this.#failingSinceMs ??= performance.now();
    return this.#maps.report(this.#id, work);
  }

  async reportSnapshots(space: readonly SnapshotSpace[]): Promise<void> {
    await this.#maps.reportSnapshots?.(this.#id, space);
  }

  watch(changed: () => void): () => void {
    return this.#maps.watch((id) => {
      if (id === this.#id) changed();
    });
  }

  close(): void {
    // There is nothing to close, because the store outlives the volume.
  }
}
