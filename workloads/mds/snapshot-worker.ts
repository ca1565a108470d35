// Takes and deletes the snapshots of volumes that no client uses. It runs beside the worker and
// opens a volume at once, even if a repair holds it: the repair is fenced, and later continues with
// the blocks that still differ. Every mds instance runs it; the lease decides which one acts.
import { randomUUID } from "node:crypto";

import { backoffMs, errorMessage, type Logger } from "#api/base/index.ts";
import type { MapSnapshot, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { copiesIn } from "#api/workload/rawstor/volume/volume-map.ts";
import { isPaused } from "#api/workload/rawstor/volume/volume-pause.ts";
import { isReleasing } from "#api/workload/rawstor/volume/volume-release.ts";
import { hasSnapshotWork } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { isLaterStripe, stripeIdOf } from "#api/workload/rawstor/volume/volume-stripes.ts";
import { RawstorError } from "#workloads/rawstor/index.ts";
import { openStripes, type OpenedStripes } from "#workloads/rawstor/stripes/open-stripes.ts";
import { systemTime } from "#workloads/rawstor/volume/open-volume.ts";
import { pause } from "#workloads/rawstor/volume/ports.ts";
import type { RedundantVolumeOptions } from "#workloads/rawstor/volume/redundant-volume.ts";
import { waitsForRoom } from "#workloads/rawstor/volume/room-wait.ts";

import { Lane } from "./lane.ts";
import type { MapStore } from "./maps.ts";

/**
 * The suffix of the holder id in this worker's leases. Other instances do not take such leases
 * away.
 */
const HOLDER_SUFFIX = "-snapshots";
const VOLUMES_MAX = 32;
const POLL_MS = 50;
/**
 * The maximum time for which a volume stays open. After this time another instance's lease counts
 * as abandoned.
 */
const OPEN_MS_MAX = 120_000;
/** How long a volume stays open after its work, so that the space of its snapshots is reported. */
const REVIEW_MS_MAX = 5_000;
/**
 * The time that a restarting driver gets to reopen an attached volume. Only the driver can write
 * back caches.
 */
const ATTACHED_DELAY_MS = 15_000;
/** The long delays leave time for repairs, which every attempt interrupts. */
const BACKOFF = { baseMs: 2_000, maxMs: 300_000 };

/** The dependencies of {@link SnapshotWorker}. */
export interface SnapshotWorkerParts {
  readonly maps: MapStore;
  /** The options with which mds opens a map in the background. */
  readonly optionsOf: (id: string) => RedundantVolumeOptions;
  readonly log: Logger;
}

/** The state of a volume with snapshot work. It is replaced when the work changes. */
interface Waiting {
  /** The ids and states of the snapshots to take or delete. */
  readonly work: string;
  readonly sinceMs: number;
  failureCount: number;
  retryAtMs: number;
  /** The time at which this instance last opened the volume for this work. */
  openedAtMs?: number;
  /** The lease of another instance's snapshot worker, and when it was first seen. */
  peer?: { readonly holder: string; readonly sinceMs: number };
}

/** The snapshot work of one mds instance. */
export class SnapshotWorker {
  readonly #parts: SnapshotWorkerParts;
  readonly #lane = new Lane(VOLUMES_MAX);
  readonly #waiting = new Map<string, Waiting>();
  readonly #running = new Set<string>();
  readonly #timers = new Map<string, NodeJS.Timeout>();
  #unwatch: () => void = () => undefined;
  #isStopped = false;

  constructor(parts: SnapshotWorkerParts) {
    this.#parts = parts;
  }

  start(): void {
    const { maps } = this.#parts;
    this.#unwatch = maps.watch((id) => this.#reconcile(id));
    for (const { metadata } of maps.list()) this.#reconcile(metadata.name ?? "");
  }

  stop(): void {
    this.#isStopped = true;
    this.#unwatch();
    for (const timer of this.#timers.values()) clearTimeout(timer);
  }

  #reconcile(id: string): void {
    if (this.#isStopped || this.#running.has(id)) return;
    clearTimeout(this.#timers.get(id));
    this.#timers.delete(id);
    const waitMs = this.#dueInMs(id, performance.now());
    if (waitMs <= 0) this.#lane.add(id, 0);
    else this.#lane.remove(id);
    if (waitMs > 0 && waitMs < Infinity) {
      this.#timers.set(
        id,
        setTimeout(() => this.#reconcile(id), waitMs),
      );
    }
    for (let next = this.#lane.next(); next !== undefined; next = this.#lane.next()) {
      if (!this.#lane.start(next, 1)) return;
      this.#running.add(next);
      void this.#run(next);
    }
  }

  /** The time until the volume should be opened; Infinity if mds has nothing to do for it. */
  #dueInMs(id: string, nowMs: number): number {
    const map = this.#parts.maps.get(id);
    const spec = map === undefined || isReleasing(map) || isPaused(map) ? undefined : map.spec;
    const isUsed = spec?.lease !== undefined && spec.lease.background !== true;
    if (spec === undefined || isUsed || isLaterStripe(spec) || !hasSnapshotWork(spec)) {
      this.#waiting.delete(id);
      return Infinity;
    }
    const work = workOf(spec);
    const known = this.#waiting.get(id);
    const waiting: Waiting =
      known?.work === work ? known : { work, sinceMs: nowMs, failureCount: 0, retryAtMs: nowMs };
    this.#waiting.set(id, waiting);
    const holder = spec.lease?.holder ?? "";
    if (!holder.endsWith(HOLDER_SUFFIX)) delete waiting.peer;
    else if (waiting.peer?.holder !== holder) waiting.peer = { holder, sinceMs: nowMs };
    const afterDriverMs =
      spec.attachment === undefined ? nowMs : waiting.sinceMs + ATTACHED_DELAY_MS;
    const afterPeerMs = (waiting.peer?.sinceMs ?? -Infinity) + OPEN_MS_MAX;
    return Math.max(waiting.retryAtMs, afterDriverMs, afterPeerMs) - nowMs;
  }

  async #run(id: string): Promise<void> {
    if (!(await this.#lacksRoom(id))) await this.#work(id);
    // If the same work is still there, this attempt has failed.
    const waiting = this.#waiting.get(id);
    if (waiting !== undefined) {
      waiting.retryAtMs = performance.now() + backoffMs(BACKOFF, waiting.failureCount);
      waiting.failureCount += 1;
    }
    this.#running.delete(id);
    this.#lane.finish(id);
    this.#reconcile(id);
  }

  /**
   * Whether all the work waits for free space. Opening the volume would then only raise its epoch.
   */
  async #lacksRoom(id: string): Promise<boolean> {
    const [spec, waiting] = [this.#parts.maps.get(id)?.spec, this.#waiting.get(id)];
    // A background lease may be that of a crashed instance, which only opening the volume ends.
    if (spec === undefined || waiting === undefined || spec.lease !== undefined) return false;
    const sinceMs = performance.now() - (waiting.openedAtMs ?? waiting.sinceMs);
    for (const entry of openEntries(spec)) {
      const freeBytesOf = (target: string) => this.#freeBytesOn(id, spec, target);
      if (!(await waitsForRoom(entry, sinceMs, freeBytesOf))) return false;
    }
    return true;
  }

  async #freeBytesOn(
    id: string,
    { stripe }: RawstorMapSpec,
    target: string,
  ): Promise<number | undefined> {
    const { maps, optionsOf } = this.#parts;
    const copy = Array.from({ length: stripe?.count ?? 1 }, (_, at) => maps.get(stripeIdOf(id, at)))
      .flatMap((map) => (map === undefined ? [] : copiesIn(map.spec, "Current")))
      .find((one) => one.target === target);
    if (copy === undefined) return undefined;
    try {
      const { connect, volume, holder: client } = optionsOf(id);
      const connection = await connect({ address: copy.address, volume, client, epoch: 0 });
      return (await connection.space().finally(() => connection.close())).freeBytes;
    } catch (cause: unknown) {
      // The attempt that follows leaves this target out, or reports its failure.
      if (cause instanceof RawstorError) return undefined;
      throw cause;
    }
  }

  async #work(id: string): Promise<void> {
    const { log, optionsOf } = this.#parts;
    const waiting = this.#waiting.get(id);
    if (waiting !== undefined) waiting.openedAtMs = performance.now();
    const holder = `${randomUUID()}${HOLDER_SUFFIX}`;
    try {
      const opened = await openStripes({
        volumeId: id,
        optionsOf: (one) => ({ ...optionsOf(one), holder }),
      });
      try {
        await this.#waitForWork(opened);
      } finally {
        await opened.device.close();
      }
      log.info("worked on the snapshots of an unused volume", {
        volume: id,
        isDone: opened.snapshots.isDone,
      });
    } catch (cause: unknown) {
      const isTaken = cause instanceof RawstorError && cause.code === "RAWSTOR_BUSY";
      if (!isTaken) await this.#reportFailure(id, errorMessage(cause));
    }
  }

  async #reportFailure(id: string, error: string): Promise<void> {
    const { log, maps } = this.#parts;
    log.warn("cannot work on snapshots", { volume: id, error });
    const message = `mds cannot open the volume: ${error}`;
    try {
      await maps.change(id, { kind: "fail-pending", message });
    } catch (cause: unknown) {
      log.warn("failure not recorded", { volume: id, error: errorMessage(cause) });
    }
  }

  async #waitForWork({ stripes, snapshots }: OpenedStripes): Promise<void> {
    const waitFor = async (isDone: () => boolean, limitMs: number): Promise<void> => {
      const untilMs = performance.now() + limitMs;
      while (!isDone() && performance.now() < untilMs) {
        if (this.#isStopped || stripes.some(({ isFenced }) => isFenced)) return;
        await pause(systemTime, POLL_MS);
      }
    };
    const isIdle = (): boolean => snapshots.isDone || snapshots.isBlocked;
    await waitFor(isIdle, OPEN_MS_MAX - REVIEW_MS_MAX);
    await waitFor(() => isIdle() && stripes.every(({ layers }) => layers.isDone), REVIEW_MS_MAX);
  }
}

function openEntries({ snapshots = [] }: RawstorMapSpec): readonly MapSnapshot[] {
  return snapshots.filter(({ state }) => state === "Pending" || state === "Deleting");
}

function workOf(spec: RawstorMapSpec): string {
  return openEntries(spec)
    .map(({ id, state }) => `${id}=${state}`)
    .join();
}
