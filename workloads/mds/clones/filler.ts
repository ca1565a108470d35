// Fills clones from their snapshots (docs/design/snapshots.md). mds opens the clone under a
// background lease, so only one instance writes at a time, and records its progress in the clone's
// map, so any instance can continue. Clients cannot open the clone until its map has lost `source`.
// A revert has the same lease and retries, and copy-back.ts does its copying.
import { PlatformError, type Logger } from "#api/base/index.ts";
import type { MapSource, RawstorMap, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { isCopyingBack } from "#api/workload/rawstor/volume/revert-state.ts";
import { copiesIn } from "#api/workload/rawstor/volume/volume-map.ts";
import { isPaused } from "#api/workload/rawstor/volume/volume-pause.ts";
import { isReleasing } from "#api/workload/rawstor/volume/volume-release.ts";
import { snapshotOf } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { readObstacleOf } from "#api/workload/rawstor/volume/volume-source.ts";
import { RawstorError } from "#workloads/rawstor/index.ts";
import { openStripes, type OpenedStripes } from "#workloads/rawstor/stripes/open-stripes.ts";
import type { RedundantVolumeOptions } from "#workloads/rawstor/volume/redundant-volume.ts";
import { withStoredKey } from "#workloads/rawstor/volume/stored-key.ts";

import { isBeingDeleted, MapRefusedError, type MapStore } from "../maps.ts";
import type { Clones } from "../ports.ts";
import { askTargets, type Inquiry } from "../witnesses.ts";
import { copyBack, wantedSnapshotOf } from "./copy-back.ts";
import { copySnapshot } from "./copy-snapshot.ts";
import { SnapshotReader, type ReadySnapshot } from "./snapshot-reader.ts";

/** How often mds polls a snapshot that is still being taken, or the lease of another instance. */
const POLL_MS = 250;
/**
 * If no copy accepts a write for this long, the attempt ends and frees its slot for another clone.
 */
const WRITE_TIMEOUT_MS = 60_000;
const CHECKPOINT_MS = 5_000;

/** The clone cannot be filled in the current state of its map or of its source's map. */
class CloneError extends PlatformError {
  override readonly name = "CloneError";
  override readonly code = "CLONE_BLOCKED";
}

/** The dependencies and settings of a {@link CloneFiller}. */
export interface FillerParts {
  readonly maps: MapStore;
  readonly keyOf: (volumeId: string) => Uint8Array;
  /** The options with which mds opens a map in the background. */
  readonly optionsOf: (id: string) => RedundantVolumeOptions;
  readonly log: Logger;
  /** The interval at which progress is flushed and recorded. Default 5 s. */
  readonly checkpointMs?: number;
  /** Another instance that records no progress for this long counts as dead. Default 70 s. */
  readonly peerTimeoutMs?: number;
}

/** Implements {@link Clones}. The worker limits how many clones are filled at a time. */
export class CloneFiller implements Clones {
  readonly #parts: FillerParts;
  readonly #maps: MapStore;
  /**
   * For each clone under a lease, its holder and progress, and when these were first seen.
   * `dueInMs` sets an entry, and `forget` deletes it.
   */
  readonly #peers = new Map<string, { readonly state: string; readonly sinceMs: number }>();
  /** One function for each running attempt, which aborts it at once. */
  readonly #aborts = new Set<() => void>();
  readonly #attempts = new Set<Promise<void>>();
  #isStopped = false;

  constructor(parts: FillerParts) {
    this.#parts = parts;
    this.#maps = parts.maps;
  }

  dueInMs({ metadata, spec, status }: RawstorMap, nowMs: number): number {
    const { source, reverts, lease } = spec;
    const { name: id = "" } = metadata;
    const origin = this.#maps.get(source?.volumeId ?? "")?.spec ?? {};
    if (snapshotOf(origin, source?.snapshotId ?? "")?.state === "Pending") return POLL_MS;
    if (lease === undefined) return 0;
    // A revert may be waiting for a rebuild.
    const progress = [source?.filledBytes ?? reverts?.last?.doneBytes, status?.work?.doneBytes];
    const state = `${lease.holder} ${progress.join()}`;
    const known = this.#peers.get(id);
    const seen = known?.state === state ? known : { state, sinceMs: nowMs };
    this.#peers.set(id, seen);
    return seen.sinceMs + (this.#parts.peerTimeoutMs ?? 70_000) - nowMs;
  }

  forget(id: string): void {
    this.#peers.delete(id);
  }

  async run(map: RawstorMap): Promise<void> {
    const { name: id = "" } = map.metadata;
    const attempt = this.#attempt(id, map.spec);
    this.#attempts.add(attempt);
    try {
      await attempt;
    } catch (cause: unknown) {
      if (this.#isStopped || this.#mustEnd(id)) return;
      if (!isTakenOver(cause)) throw cause;
      this.#parts.log.info("another attempt fills the volume", { volume: id });
    } finally {
      this.#attempts.delete(attempt);
    }
  }

  /** Ends all attempts and gives their leases back, so that another instance continues at once. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const abort of this.#aborts) abort();
    await Promise.allSettled(this.#attempts);
  }

  async #attempt(id: string, spec: RawstorMapSpec): Promise<void> {
    if (isCopyingBack(spec)) return this.#revert(id, spec);
    if (spec.source === undefined) return;
    if (await this.#wasFilled(id, spec)) {
      await this.#maps.change(id, { kind: "filled" });
      this.#parts.log.warn("the map of a filled clone is outdated", { volume: id });
      return;
    }
    const snapshot = await this.#snapshotOf(spec.source);
    const reader = new SnapshotReader(snapshot, this.#maps, this.#parts.keyOf);
    try {
      // Every lease costs an epoch, so none is taken while the snapshot is unreachable.
      await reader.probe();
      await this.#withClone(id, (clone) => this.#fill(id, clone, snapshot, reader));
    } finally {
      reader.close();
    }
  }

  async #revert(id: string, spec: RawstorMapSpec): Promise<void> {
    const { log, checkpointMs = CHECKPOINT_MS } = this.#parts;
    // Every lease costs an epoch, so none is taken without a snapshot.
    const { snapshotId } = wantedSnapshotOf(spec);
    log.info("reverting a volume", { volume: id, snapshotId });
    await this.#withClone(id, (volume) =>
      copyBack(volume, {
        record: (step) => this.#maps.change(id, step),
        nowMs: () => performance.now(),
        checkpointMs,
      }),
    );
  }

  /**
   * Whether a copy knows that the clone was complete. Its map was then restored from a backup, and
   * filling it again would overwrite its users' writes. Throws unless the targets prove one or the
   * other.
   */
  async #wasFilled(id: string, spec: RawstorMapSpec): Promise<boolean> {
    const inquiry = this.#inquiryOf(id);
    const witnesses = await askTargets(inquiry, spec);
    const complete = witnesses.filter(
      ({ record }) => record !== undefined && "copies" in record.map && !("source" in record.map),
    );
    if (complete.some(({ target }) => spec.copies.some((one) => one.target === target)))
      return true;
    const [moved] = complete;
    if (moved !== undefined) {
      throw new CloneError(`${moved.target} has the complete clone: run mds reconstruct`);
    }
    // A target whose OstTarget was deleted has lost its data.
    const known = new Set(this.#maps.targets().map(({ metadata }) => metadata.name));
    const silent = witnesses.filter((one) => one.failure !== undefined && known.has(one.target));
    const current = witnesses.filter(({ target }) =>
      copiesIn(spec, "Current").some((one) => one.target === target),
    );
    // If a current copy is gone, the clone may have been moved to any target.
    const hasMoved = current.some((one) => one.record === undefined && !silent.includes(one));
    const needed = silent.find((one) => hasMoved || current.includes(one));
    if (needed === undefined) return false;
    throw new CloneError(
      `OstTarget ${needed.target} may have newer data of the clone, and does not answer ` +
        `(${needed.failure ?? ""}): bring it back, delete it if it is lost, or clone again`,
    );
  }

  /**
   * The key of the snapshot's volume. A map from a backup may lack the key that its targets have,
   * and a clone without it would get a new key, which cannot read the copied data. Or it
   * may have the key under a passphrase that has been discarded since.
   */
  async #wrappedKeyOf({ volumeId, spec }: ReadySnapshot): Promise<string | undefined> {
    const { encryption } = spec;
    if (encryption === undefined) return undefined;
    const copies = copiesIn(spec, "Current");
    const witnesses = await askTargets(this.#inquiryOf(volumeId), { ...spec, copies });
    const documents = witnesses.flatMap(({ record }) => (record === undefined ? [] : [record.map]));
    if (documents.length > 0) return withStoredKey(encryption, documents)?.wrappedKey;
    throw new CloneError("no copy of the snapshot's volume answers with its key");
  }

  #inquiryOf(id: string): Inquiry {
    const { connect, volume } = this.#parts.optionsOf(id);
    return { maps: this.#maps, connect, volume };
  }

  async #snapshotOf({ volumeId, snapshotId }: MapSource): Promise<ReadySnapshot> {
    const { spec } = await this.#maps.read(volumeId);
    const entry = snapshotOf(spec, snapshotId);
    const { state, layer, sizeBytes } = entry ?? {};
    if (state === "Ready" && layer !== undefined && sizeBytes !== undefined) {
      return { volumeId, spec, layer, sizeBytes };
    }
    const why = entry === undefined ? "does not exist" : (readObstacleOf(entry) ?? "is not ready");
    throw new CloneError(`snapshot ${snapshotId} ${why}`);
  }

  /** Opens all stripes of the clone for `use`, and aborts them if the filling must end. */
  async #withClone(id: string, use: (clone: OpenedStripes) => Promise<void>): Promise<void> {
    const clone = await openStripes({
      volumeId: id,
      optionsOf: (one) => ({ ...this.#parts.optionsOf(one), requestTimeoutMs: WRITE_TIMEOUT_MS }),
    });
    const abort = (): void => clone.device.abort();
    const unwatch = this.#maps.watch((changed) => {
      if (changed === id && this.#mustEnd(id)) abort();
    });
    this.#aborts.add(abort);
    try {
      if (!this.#isStopped) await use(clone);
    } finally {
      this.#aborts.delete(abort);
      unwatch();
      await clone.device.close();
    }
  }

  async #fill(
    id: string,
    { device, stripes: [first] }: OpenedStripes,
    snapshot: ReadySnapshot,
    reader: SnapshotReader,
  ): Promise<void> {
    // The map that came with the lease decides: the cached one may predate the end of the copy.
    const { source, lease } = first.spec;
    if (source === undefined || lease === undefined) return;
    const { holder } = lease;
    const totalBytes = snapshot.sizeBytes;
    if (device.sizeBytes < totalBytes && (await device.resized()) < totalBytes) {
      throw new CloneError(`the snapshot has ${String(totalBytes)} bytes: raise spec.size`);
    }
    const wrappedKey = await this.#wrappedKeyOf(snapshot);
    if (wrappedKey !== undefined) await first.storeKey(wrappedKey);
    const fromBytes = source.filledBytes ?? 0;
    this.#parts.log.info("filling a clone", { volume: id, fromBytes, totalBytes });
    let recordedAtMs = -Infinity;
    const reached = async (filledBytes: number): Promise<void> => {
      if (this.#isStopped || this.#mustEnd(id)) throw new CloneError("the copy was ended");
      if (performance.now() - recordedAtMs < (this.#parts.checkpointMs ?? CHECKPOINT_MS)) return;
      await device.flush();
      await this.#maps.change(id, { kind: "fill", holder, filledBytes, totalBytes });
      recordedAtMs = performance.now();
    };
    // This record proves that no other instance completed the clone while its stripes were opened.
    await reached(fromBytes);
    await copySnapshot(reader, device, fromBytes, reached);
    await device.flush();
    await this.#maps.change(id, { kind: "filled", holder });
    this.#parts.log.info("a clone is filled", { volume: id });
    // The targets learn of the completion with the next epoch, even if a client opens the volume
    // first and begins that epoch.
    await first.renew();
  }

  /** Whether the map is deleted or paused. A revert goes on while snapshots keep its map. */
  #mustEnd(id: string): boolean {
    const map = this.#maps.get(id);
    if (map === undefined || isPaused(map)) return true;
    return map.spec.source === undefined ? isReleasing(map) : isBeingDeleted(map);
  }
}

function isTakenOver(cause: unknown): boolean {
  if (cause instanceof MapRefusedError) return cause.reason === "Fenced";
  const code = cause instanceof RawstorError ? cause.code : undefined;
  return code === "RAWSTOR_FENCED" || code === "RAWSTOR_BUSY";
}
