import { backoffMs, errorMessage } from "#api/base/index.ts";
import type { MapCopy } from "#api/rawstor/v1alpha1/index.ts";
import { copiesIn } from "#api/workload/volume-map.ts";
import { CHECKSUMS_RANGE_BYTES_MAX, REGION_BYTES } from "#workloads/core/rawstor/ost/index.ts";

import { RawstorError } from "../errors.ts";
import type { CopyLink } from "./copy-link.ts";
import { CopyError } from "./copy-link.ts";
import type { Piece } from "./equalize.ts";
import { findDifferences } from "./equalize.ts";
import { allEnded } from "./layer-link.ts";
import { LayerRebuild } from "./layer-rebuild.ts";
import type { Membership } from "./membership.ts";
import { pause } from "./ports.ts";
import type { VolumeIo } from "./volume-io.ts";

/** The first delay before a failed maintenance task is retried. It doubles with each failure. */
const RETRY_MIN_MS = 1_000;
const RETRY_MAX_MS = 60_000;
/** A region's dirty mark is cleared once the region has not been written for this long. */
const CLEAN_AFTER_MS = 30_000;
const CLEAN_BATCH_SIZE = 64;
const REPORT_INTERVAL_MS = 5_000;
/** How often a rebuilt replica is checked again because the epoch changed before it was current. */
const SYNCED_ATTEMPTS_MAX = 32;
/** The size of the range whose checksums a rebuild compares in one request. */
const COMPARE_BYTES = Math.min(64 << 20, CHECKSUMS_RANGE_BYTES_MAX);

/** The dependencies of {@link Maintenance}. */
export interface MaintenanceParts {
  readonly membership: Membership;
  readonly io: VolumeIo;
  /**
   * The time of the last write to each dirty region, by region number. The volume adds entries
   * after writes; `clearDirtyRegions` deletes them.
   */
  readonly dirtyRegions: Map<number, number>;
  /** The rate limit for copying data to a replica that is being rebuilt. */
  readonly rebuildBytesPerSecond: number;
  /** Reports a replica that failed during maintenance, so that it is left out of the map. */
  readonly onFailed: (target: string, cause: CopyError) => void;
}

/**
 * The background work of an open volume. In order of priority, it grows the volume, records
 * restarts of targets, rebuilds out-of-date replicas, retires surplus replicas, and clears dirty
 * marks. The volume calls `step` in a loop, so only one task runs at a time.
 */
export class Maintenance {
  readonly #parts: MaintenanceParts;
  /**
   * The retry state of each failed task, keyed by "grow", "record" or a target name. `#runTask`
   * updates an entry when the task fails and deletes it when the task succeeds.
   */
  readonly #failures = new Map<string, { readonly count: number; readonly untilMs: number }>();
  #reportedAtMs = -Infinity;

  constructor(parts: MaintenanceParts) {
    this.#parts = parts;
  }

  /** Runs the most urgent task that is due. Returns false if none was due or the task failed. */
  async step(): Promise<boolean> {
    if (this.#parts.membership.isRecoveryUnreported)
      await this.#parts.membership.reportStall(undefined);
    const { spec, options } = this.#parts.membership;
    const { copies, growToBytes = 0, sizeBytes } = spec;
    if (growToBytes > sizeBytes && this.#isDue("grow")) {
      return this.#runTask("grow", () => this.#grow(growToBytes));
    }
    if (!this.#parts.membership.areIncarnationsStored && this.#isDue("record")) {
      return this.#runTask("record", () => this.#storeIncarnations());
    }
    const stale = copies.find(
      (copy) => copy.state !== "Current" && copy.retiring !== true && this.#isDue(copy.target),
    );
    if (stale !== undefined) return this.#runTask(stale.target, () => this.#rebuild(stale));
    const retiring = copies.find((copy) => this.#mayRetire(copy));
    if (retiring !== undefined) return this.#runTask(retiring.target, () => this.#retire(retiring));
    const idleSinceMs = options.time.nowMs() - CLEAN_AFTER_MS;
    return this.clearDirtyRegions((writtenAtMs) => writtenAtMs <= idleSinceMs);
  }

  /** Whether no growth, rebuild or retirement remains. Dirty marks may still be set. */
  get isDone(): boolean {
    const { copies, growToBytes = 0, sizeBytes } = this.#parts.membership.spec;
    const isInPlace = copies.every(({ state, retiring }) =>
      retiring === true ? state === "Out" : state === "Current",
    );
    return growToBytes <= sizeBytes && isInPlace;
  }

  /** Whether the volume is waiting to grow and no attempt to grow it has failed. */
  get isGrowing(): boolean {
    const { growToBytes = 0, sizeBytes } = this.#parts.membership.spec;
    return growToBytes > sizeBytes && !this.#failures.has("grow");
  }

  /**
   * Clears the dirty marks of one batch of regions whose last write time satisfies `isIdle`. The
   * regions are locked and all replicas flushed first, so a region without a mark is identical and
   * durable everywhere. Returns false if no mark was cleared.
   */
  async clearDirtyRegions(isIdle: (writtenAtMs: number) => boolean): Promise<boolean> {
    const { dirtyRegions, io } = this.#parts;
    const regions = [...dirtyRegions].flatMap(([region, atMs]) => (isIdle(atMs) ? [region] : []));
    const batch = regions.slice(0, CLEAN_BATCH_SIZE);
    if (batch.length === 0) return false;
    const locks: (() => void)[] = [];
    try {
      // Request all locks at once: a snapshot's lock that came between two of them would deadlock.
      await allEnded(
        batch
          .sort((a, b) => a - b)
          .map(async (region) => locks.push(await io.lock(region * REGION_BYTES, REGION_BYTES))),
      );
      const links = this.#writeSetLinks();
      await Promise.all(links.map((link) => link.flush()));
      // Keep the marks if a replica has lost writes: the map may still list it as current.
      if (links.some((link) => link.hasLostWrites)) return false;
      await Promise.all(links.map((link) => link.run((object) => object.clean(batch))));
      for (const region of batch) dirtyRegions.delete(region);
    } catch (cause: unknown) {
      this.#handleError(cause);
      return false;
    } finally {
      for (const release of locks) release();
    }
    return true;
  }

  #isDue(target: string): boolean {
    const { time } = this.#parts.membership.options;
    return time.nowMs() >= (this.#failures.get(target)?.untilMs ?? -Infinity);
  }

  async #runTask(task: string, run: () => Promise<void>): Promise<boolean> {
    const { membership } = this.#parts;
    try {
      await run();
      this.#failures.delete(task);
      return true;
    } catch (cause: unknown) {
      const count = (this.#failures.get(task)?.count ?? 0) + 1;
      const delayMs = backoffMs({ baseMs: RETRY_MIN_MS, maxMs: RETRY_MAX_MS }, count - 1);
      this.#failures.set(task, { count, untilMs: membership.options.time.nowMs() + delayMs });
      this.#handleError(cause);
      if (!membership.isClosing) {
        await this.#report({ trouble: errorMessage(cause).slice(0, 1024) });
      }
      return false;
    }
  }

  /**
   * Reports a failed replica to the volume. A RawstorError, such as a timeout, blames no replica
   * and needs no report. Any other error is a bug and is rethrown.
   */
  #handleError(cause: unknown): void {
    if (cause instanceof CopyError) this.#parts.onFailed(cause.target, cause);
    else if (!(cause instanceof RawstorError)) throw cause;
  }

  #writeSetLinks(): readonly CopyLink[] {
    const { membership } = this.#parts;
    return [...membership.links.values()].filter(({ target }) => membership.writeSet.has(target));
  }

  /**
   * Starts a new epoch so that the targets record each replica's present incarnation. Otherwise the
   * next client would suspect lost writes on a replica whose target restarted without losing any.
   */
  async #storeIncarnations(): Promise<void> {
    const { membership, onFailed } = this.#parts;
    const { holder } = membership.options;
    const answer = await membership.change({ kind: "renew", holder }, onFailed);
    if (answer.kind === "refused") throw new RawstorError("RAWSTOR_REFUSED", answer.message);
  }

  async #grow(toBytes: number): Promise<void> {
    const { membership, onFailed } = this.#parts;
    const { volume, holder } = membership.options;
    await Promise.all(
      this.#writeSetLinks().map(async (link) => {
        await link.runOnTarget((target) => target.resize(volume, toBytes)).catch(asGrowthError);
        link.reopen();
      }),
    );
    await membership.change({ kind: "grown", holder, sizeBytes: toBytes }, onFailed);
  }

  /**
   * Rebuilds an out-of-date replica while the volume stays in use. The replica goes from `Out` to
   * `Syncing`, starts to receive new writes, is sent the blocks that differ from a current replica,
   * and then those of the snapshots, is flushed, and becomes `Current`.
   */
  async #rebuild(copy: MapCopy): Promise<void> {
    const { membership, io, onFailed } = this.#parts;
    const { holder, volume } = membership.options;
    const { target } = copy;
    if (copy.state === "Syncing") {
      // An earlier rebuild of this replica failed midway, so start again from `Out`.
      await membership.change({ kind: "leave-out", holder, target }, onFailed);
    }
    membership.unlink(target);
    const link = membership.linkTo(copy);
    await link.handshake();
    const joined = await membership.change({ kind: "join", holder, target }, onFailed);
    if (joined.kind === "refused") throw new RawstorError("RAWSTOR_REFUSED", joined.message);
    const { sizeBytes } = membership.spec;
    await link.runOnTarget(async (one) => {
      const present = await one.open(volume);
      if (present === undefined) await one.allocate(volume, sizeBytes);
      else if (present.sizeBytes < sizeBytes) await one.resize(volume, sizeBytes);
    });
    link.reopen();
    const onCopied = (piece: Piece, total: number): Promise<void> => this.#pace(piece, total);
    const layers = new LayerRebuild({ membership, io, link, onCopied });
    await layers.deleteDropped();
    const token = await this.#addToWriteSet(link, sizeBytes);
    await this.#copyDifferences(link, sizeBytes, (piece, data) =>
      link.runChange((object) => object.fill(token, piece.offset, data)),
    );
    await this.#makeCurrent(link, layers);
    io.handle({ kind: "members", ...membership.members });
    await link.run((object) => object.endFill(token));
    await this.#report(undefined);
  }

  /** Fills the layers and marks the replica current. Repeats that if the epoch has changed. */
  async #makeCurrent(link: CopyLink, layers: LayerRebuild): Promise<void> {
    const { membership, onFailed } = this.#parts;
    const { holder } = membership.options;
    const { target } = link;
    for (let attempt = 0; attempt < SYNCED_ATTEMPTS_MAX; attempt += 1) {
      const seenEpoch = await layers.fill();
      await link.flush();
      const answer = await membership.change(
        { kind: "synced", holder, target, seenEpoch },
        onFailed,
      );
      if (answer.kind === "ok") return;
      if (answer.reason !== "Stale") throw new RawstorError("RAWSTOR_REFUSED", answer.message);
    }
    throw new RawstorError("RAWSTOR_BUSY", `${target}: the volume map keeps changing`);
  }

  /**
   * Starts sending every write to a replica that is being rebuilt, and returns the token for its
   * fill requests. The whole volume is locked meanwhile, so that no write in flight misses the
   * replica. From then on the target keeps rebuild data from overwriting newer writes.
   */
  async #addToWriteSet(link: CopyLink, sizeBytes: number) {
    const { membership, io } = this.#parts;
    const release = await io.lock(0, sizeBytes);
    try {
      const token = await link.run((object) => object.startFill());
      membership.writeSet.add(link.target);
      io.handle({ kind: "members", ...membership.members });
      return token;
    } finally {
      release();
    }
  }

  async #copyDifferences(
    link: CopyLink,
    sizeBytes: number,
    write: (piece: Piece, data: Uint8Array) => Promise<void>,
  ): Promise<void> {
    const { membership, io } = this.#parts;
    for (let offset = 0; offset < sizeBytes; offset += COMPARE_BYTES) {
      const lengthBytes = Math.min(COMPARE_BYTES, sizeBytes - offset);
      if (membership.isClosing) throw new RawstorError("RAWSTOR_CLOSED", "the volume is closing");
      // Report also while nothing differs: another mds takes over a repair that stays silent.
      if (offset > 0) await this.#reportProgress(offset, sizeBytes);
      const source = this.#pickSource(link.target);
      for (const piece of await findDifferences(source, link, { offset, lengthBytes })) {
        // Use the normal read path, which picks any current replica and repairs damaged blocks.
        await write(piece, await io.request({ kind: "read", ...piece }));
        await this.#pace(piece, sizeBytes);
      }
    }
  }

  /** Keeps a rebuild to its rate limit after it has copied a piece, and reports its progress. */
  async #pace(piece: Piece, totalBytes: number): Promise<void> {
    const { membership, rebuildBytesPerSecond } = this.#parts;
    await pause(membership.options.time, (piece.lengthBytes / rebuildBytesPerSecond) * 1_000);
    await this.#reportProgress(piece.offset, totalBytes);
  }

  #pickSource(target: string): CopyLink {
    const { membership } = this.#parts;
    const [copy] = copiesIn(membership.spec, "Current").filter((one) => one.target !== target);
    const link = copy === undefined ? undefined : membership.links.get(copy.target);
    if (link !== undefined) return link;
    throw new CopyError("gone", target, "there is no current copy to fill it from");
  }

  /**
   * Whether a retiring replica may be left out now. A current one must stay until the policy's
   * number of replicas is current without counting retiring ones.
   */
  #mayRetire({ target, state, retiring }: MapCopy): boolean {
    if (retiring !== true || state === "Out" || !this.#isDue(target)) return false;
    const { spec } = this.#parts.membership;
    const others = copiesIn(spec, "Current").filter((one) => one.retiring !== true);
    return state === "Syncing" || others.length >= spec.policy.copies;
  }

  /** Marks a retiring replica as `Out` in the map. mds then deletes its object from the target. */
  async #retire({ target }: MapCopy): Promise<void> {
    const { membership, io, onFailed } = this.#parts;
    const { holder } = membership.options;
    const out = await membership.change({ kind: "leave-out", holder, target }, onFailed);
    if (out.kind === "refused") throw new RawstorError("RAWSTOR_REFUSED", out.message);
    io.handle({ kind: "members", ...membership.members });
  }

  async #reportProgress(doneBytes: number, totalBytes: number): Promise<void> {
    const nowMs = this.#parts.membership.options.time.nowMs();
    if (nowMs < this.#reportedAtMs + REPORT_INTERVAL_MS) return;
    this.#reportedAtMs = nowMs;
    await this.#report({ totalBytes, doneBytes });
  }

  /**
   * Publishes progress or an error in the volume's status. A failed report does not stop the task.
   */
  async #report(work: Parameters<Membership["options"]["maps"]["report"]>[0]): Promise<void> {
    if (this.#parts.membership.isStallReported) return;
    try {
      await this.#parts.membership.options.maps.report(work);
    } catch {
      this.#reportedAtMs = -Infinity;
    }
  }
}

/**
 * Rethrows a target's refusal to resize as an error of the growth, not of the replica. The replica
 * still has all its data, so it must not be left out of the map.
 */
function asGrowthError(cause: unknown): never {
  if (cause instanceof CopyError && (cause.failure === "full" || cause.failure === "broken")) {
    throw new RawstorError("RAWSTOR_NO_SPACE", `cannot grow: ${cause.message}`, { cause });
  }
  throw cause;
}
