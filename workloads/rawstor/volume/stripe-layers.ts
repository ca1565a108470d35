// The layers of one open stripe: the steps that `SnapshotTaker` runs on every stripe, and a regular
// review that keeps the layers of the current replicas in line with the stripe's own map.
import type { RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { copiesIn, type HolderChange } from "#api/workload/rawstor/volume/volume-map.ts";
import { readyLayers } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import type { LayerIdentity, LayerInfo } from "#workloads/core/rawstor/ost/index.ts";
import { SerialQueue } from "#workloads/platform/serial/index.ts";

import { RawstorError } from "../errors.ts";
import { CopyError, type CopyLink } from "./copy-link.ts";
import { allEnded, currentLayerLinks, LayerLink, mayHaveLayers } from "./layer-link.ts";
import { absentHolders, refillLayers, stateIn, type Listing } from "./layer-refill.ts";
import { repairLayers } from "./layer-repair.ts";
import type { Membership } from "./membership.ts";
import type { Resync } from "./resync.ts";
import type { Throttle } from "./throttle.ts";
import type { VolumeIo } from "./volume-io.ts";

const REVIEW_INTERVAL_MS = 30_000;
const REVIEW_RETRY_MS = 5_000;
/** How long a rebuild may wait for the return of the only replicas that have a snapshot. */
const RETURN_WAIT_MS = 300_000;
/** How long a snapshot waits for the requests in flight, while later requests wait behind it. */
const LOCK_TIMEOUT_MS = 10_000;

/** The dependencies of {@link StripeLayers}. */
export interface StripeLayersParts {
  readonly membership: Membership;
  readonly io: VolumeIo;
  readonly throttle: Throttle;
  readonly resync: Resync;
  /** Why the stripe has failed permanently, such as by a fence or lost writes; else undefined. */
  readonly failure: () => string | undefined;
  /** Reports a replica that failed, so that it is left out of the map. */
  readonly onFailed: (target: string, cause: CopyError) => void;
}

/** A layer that exists on `targets`, which were the current replicas in `seenEpoch`. */
export interface Cut {
  readonly targets: readonly string[];
  readonly seenEpoch: number;
  readonly sizeBytes: number;
}

type WithoutHolder<Change> = Change extends unknown ? Omit<Change, "holder"> : never;

/** Methods throw RawstorError. A replica that fails is also reported to the volume. */
export class StripeLayers {
  /** Called on every tick of the volume and after each check of its map. The taker sets it. */
  onTick: () => void = () => undefined;
  /** True while the taker works on this stripe; a review would delete its uncommitted layer. */
  isReserved = false;
  readonly #parts: StripeLayersParts;
  readonly #reviews = new SerialQueue();
  /** When the next regular review is due. Infinity after the review of a map without snapshots. */
  #reviewAtMs = -Infinity;
  /** True once a regular review has succeeded. Reset by `reviewSoon`. */
  #isReviewed = false;
  #isReviewing = false;
  /**
   * The epoch in which a review left a refused layer unfilled. A later epoch may bring a source.
   */
  #refillWaitsInEpoch: number | undefined;
  /**
   * The replicas that are not current and alone have a snapshot, and since when there are any.
   * Each review sets it, or resets it if there are none.
   */
  #awaited: { readonly targets: readonly string[]; readonly sinceMs: number } | undefined;
  /** The space that was last reported, serialized; undefined before the first report. */
  #reportedSpace: string | undefined;
  /** The links to rebuilt replicas whose live objects are filled. Each rebuild has a new link. */
  readonly #filled = new WeakSet<CopyLink>();

  constructor(parts: StripeLayersParts) {
    this.#parts = parts;
  }

  get spec(): RawstorMapSpec {
    return this.#parts.membership.spec;
  }

  /** Whether the stripe is closing or has failed, so that no more work should start. */
  get isStopped(): boolean {
    return this.#parts.membership.isClosing || this.#parts.io.isFenced;
  }

  /** Whether the layers have been checked and repaired since the stripe was opened. */
  get isDone(): boolean {
    return (
      !mayHaveLayers(this.spec) || (this.#isReviewed && !this.#isReviewing && !this.#mayRefill)
    );
  }

  /** Whether the replica has to become current again, even if it is retiring, to refill a layer. */
  isAwaited(target: string): boolean {
    return this.#awaited?.targets.includes(target) === true;
  }

  get #mayRefill(): boolean {
    return (this.#refillWaitsInEpoch ?? Infinity) < this.spec.epoch;
  }

  /** Starts the work that is due, in the background. */
  tick(): void {
    if (this.isStopped) return;
    this.onTick();
    if (this.#mayRefill) {
      this.#refillWaitsInEpoch = undefined;
      this.reviewSoon();
    }
    const isDue = this.#parts.membership.options.time.nowMs() >= this.#reviewAtMs;
    if (isDue && !this.isReserved && !this.#isReviewing && mayHaveLayers(this.spec)) {
      void this.#review();
    }
  }

  /** Commits a change of the stripe's map as the lease holder. */
  async change(change: WithoutHolder<HolderChange>): Promise<void> {
    const { membership, onFailed, io } = this.#parts;
    const answer = await membership.change(
      { ...change, holder: membership.options.holder },
      onFailed,
    );
    if (answer.kind === "ok") return;
    if (answer.reason === "Fenced") io.handle({ kind: "fenced" });
    throw new RawstorError("RAWSTOR_REFUSED", answer.message);
  }

  /**
   * Deletes the layers of no Ready snapshot from the current replicas, and deals with replicas that
   * lack the layer of one.
   */
  async prune(): Promise<void> {
    await this.#reviews.run(() => this.#prune());
  }

  /**
   * Repairs the layers of the current replicas that stay, while `leaving` can still be a source.
   * Throws if one of them has yet to refill a layer.
   */
  async repairOthers(leaving: string): Promise<void> {
    if (!mayHaveLayers(this.spec)) return;
    await this.#reviews.run(async () => {
      const required = readyLayers(this.spec);
      for (const copy of currentLayerLinks(this.#parts.membership)) {
        if (this.#parts.membership.isRetiring(copy.target)) continue;
        const listing = { copy, layers: await this.#on(copy, () => copy.list()) };
        if (required.some((layer) => stateIn(listing, layer) !== "complete")) {
          const message = `${leaving} is kept until ${copy.target} has every snapshot`;
          throw new RawstorError("RAWSTOR_UNREACHABLE", message);
        }
        await this.#repair(listing);
      }
    });
  }

  /**
   * Gives a `Syncing` replica the layers of new snapshots from now on, so that its rebuild need not
   * copy them. Its live object must be equal to those of the current replicas.
   */
  includeInSnapshots(link: CopyLink): void {
    this.#filled.add(link);
  }

  /** Checks that every current replica can take a layer, and flushes it to keep the lock short. */
  async prepare(): Promise<void> {
    // The lock would queue behind a write that waits for free space, and block reads.
    const { fullTarget } = this.#parts.io;
    if (fullTarget !== undefined)
      throw new RawstorError("RAWSTOR_NO_SPACE", `${fullTarget} is full`);
    await this.#parts.resync.finish();
    await this.#onAll(currentLayerLinks(this.#parts.membership), async (copy) => {
      await copy.run(() => Promise.resolve());
      await copy.link.flush();
    });
  }

  /** The free space of a current replica's target; undefined if there is none or it has failed. */
  async freeBytesOn(target: string): Promise<number | undefined> {
    const copy = currentLayerLinks(this.#parts.membership).find((one) => one.target === target);
    if (copy === undefined) return undefined;
    const asked = this.#on(copy, () => copy.link.runOnTarget((one) => one.space()));
    return (await unlessFailed(asked))[0]?.freeBytes;
  }

  /** Waits for the requests in flight and holds back later ones, also in space added by growth. */
  lock(): Promise<() => void> {
    return this.#parts.io.lock(0, Number.MAX_SAFE_INTEGER, LOCK_TIMEOUT_MS);
  }

  /** Flushes the replicas and creates a layer on them. The caller must hold the lock. */
  async cut(layer: Omit<LayerIdentity, "sizeBytes">): Promise<Cut> {
    const { epoch: seenEpoch, sizeBytes } = this.spec;
    const copies = currentLayerLinks(this.#parts.membership);
    await this.#onAll(copies, async (copy) => {
      await copy.link.flush();
      await copy.run((layers, id) => layers.create(id, { ...layer, sizeBytes, state: "complete" }));
    });
    // After lost writes the replicas answer again, but lack data that was acknowledged.
    const failure = this.#parts.failure();
    if (failure !== undefined) throw new RawstorError("RAWSTOR_IN_DOUBT", failure);
    return { targets: copies.map(({ target }) => target), seenEpoch, sizeBytes };
  }

  /** Makes a regular review due, so that the status shows a change of the snapshots soon. */
  reviewSoon(): void {
    this.#reviewAtMs = -Infinity;
    this.#isReviewed = false;
  }

  async #review(): Promise<void> {
    const { time } = this.#parts.membership.options;
    this.#isReviewing = true;
    this.#reviewAtMs = time.nowMs() + REVIEW_INTERVAL_MS;
    try {
      const { epoch } = this.spec;
      const listings = await this.#reviews.run(() => this.#prune());
      await this.#reportSpace(listings);
      for (const listing of listings) await this.#repair(listing);
      await this.#refill(listings, epoch);
      this.#isReviewed = this.#reviewAtMs !== -Infinity;
      const isReported = this.#reportedSpace !== undefined || this.spec.features === undefined;
      if (this.#isReviewed && isReported && this.spec.snapshots === undefined) {
        this.#reviewAtMs = Infinity;
      }
    } catch (cause: unknown) {
      // A replica that failed has been reported. Anything else is found again by the next review.
      if (!(cause instanceof RawstorError)) throw cause;
      this.#reviewAtMs = time.nowMs() + REVIEW_RETRY_MS;
    } finally {
      this.#isReviewing = false;
    }
  }

  async #prune(): Promise<readonly Listing[]> {
    // A replica may become current while the others answer, so their lists are compared with the
    // map as it is now.
    const { spec } = this;
    const current = currentLayerLinks(this.#parts.membership);
    const found = await this.#onAll(current, async (copy) => ({ copy, layers: await copy.list() }));
    const listings = found.filter(({ copy }) => current.includes(copy));
    const syncing = found.filter((one) => !listings.includes(one));
    await this.#handleMissing(spec, listings, syncing);
    const isDropped = ({ name }: LayerInfo): boolean => !readyLayers(this.spec).includes(name);
    if (!found.some(({ layers }) => layers.some(isDropped))) return listings;
    // The new epoch proves that the map is the present one, keeps a late request from committing
    // one of these layers, and stores the deletion on the targets before it begins.
    await this.change({ kind: "renew" });
    for (const { copy, layers } of found) {
      for (const { name } of layers.filter(isDropped)) {
        const remove = () => this.#on(copy, () => copy.run((all, id) => all.delete(id, name)));
        await (current.includes(copy) ? remove() : unlessFailed(remove()));
      }
    }
    return listings.map(({ copy, layers }) => ({
      copy,
      layers: layers.filter((one) => !isDropped(one)),
    }));
  }

  /**
   * A current replica lacks a Ready snapshot only after a promotion or a restored backup. It is
   * rebuilt if another replica has the snapshot; otherwise the snapshot is Lost. A replica that has
   * refused its layer stays current, and `#refill` fills that layer again.
   */
  async #handleMissing(
    listed: RawstorMapSpec,
    listings: readonly Listing[],
    syncing: readonly Listing[],
  ): Promise<void> {
    const required = readyLayers(listed);
    const nowMs = this.#parts.membership.options.time.nowMs();
    const sinceMs = this.#awaited?.sinceMs ?? nowMs;
    const awaited: string[] = [];
    for (const snapshot of this.spec.snapshots ?? []) {
      const { id, layer = "", state } = snapshot;
      if (state !== "Ready" || !required.includes(layer)) continue;
      const states = listings.map((one) => stateIn(one, layer));
      if (states.includes("complete")) {
        const target = listings[states.indexOf(undefined)]?.copy.target;
        if (target === undefined) continue;
        const error = new CopyError("broken", target, `lacks snapshot ${id}`);
        this.#parts.onFailed(target, error);
        throw new RawstorError("RAWSTOR_IO", error.message);
      }
      const isRefused = states.includes("filling");
      if (listings.length === 0) continue;
      const { targets, isRebuildWaiting } = absentHolders(listed, snapshot, syncing);
      const isOverdue = isRebuildWaiting && nowMs - sinceMs >= RETURN_WAIT_MS;
      if (isRefused && targets.length > 0 && !isOverdue) {
        awaited.push(...targets);
        continue;
      }
      const message = isRefused
        ? "a damaged journal has left no copy with its exact content"
        : "no current copy has this snapshot";
      await this.change({ kind: "fail-snapshot", id, message, isLost: true });
    }
    this.#awaited = awaited.length === 0 ? undefined : { targets: awaited, sinceMs };
  }

  /** Fills the layers that current replicas have refused. `epoch` is that of the listings. */
  async #refill(listings: readonly Listing[], epoch: number): Promise<void> {
    this.#refillWaitsInEpoch = undefined;
    for (const listing of listings) {
      const isDone = await this.#on(listing.copy, () =>
        refillLayers(this.#parts, listing, listings),
      );
      if (!isDone) this.#refillWaitsInEpoch = epoch;
    }
  }

  #repair(listing: Listing): Promise<void> {
    const { membership } = this.#parts;
    return this.#on(listing.copy, () => repairLayers(membership, listing, () => this.isStopped));
  }

  /** Reports for each snapshot the most space that it takes on any replica. */
  async #reportSpace(listings: readonly Listing[]): Promise<void> {
    const stored = listings.flatMap(({ layers }) => layers);
    const space = (this.spec.snapshots ?? []).flatMap(({ id, layer }) => {
      const sizes = stored.filter(({ name }) => name === layer).map((one) => one.storedBytes);
      return sizes.length === 0 ? [] : [{ id, usedBytes: Math.max(...sizes) }];
    });
    const text = JSON.stringify(space);
    if (text === this.#reportedSpace || this.spec.features === undefined) return;
    try {
      await this.#parts.membership.options.maps.reportSnapshots?.(space);
      this.#reportedSpace = text;
    } catch {
      // mds is unreachable. The next review reports again, and repairs must not wait for it.
      this.#reportedSpace = undefined;
    }
  }

  /**
   * Runs `use` on the `current` replicas, and on those that are syncing and filled. A syncing one
   * may fail without failing the call: its rebuild then copies the layer that it lacks.
   */
  async #onAll<T>(
    current: readonly LayerLink[],
    use: (copy: LayerLink) => Promise<T>,
  ): Promise<readonly T[]> {
    const { links, options } = this.#parts.membership;
    const syncing = copiesIn(this.spec, "Syncing")
      .flatMap(({ target }) => links.get(target) ?? [])
      .filter((link) => this.#filled.has(link))
      .map((link) => new LayerLink(link, options.volume));
    const run = (copy: LayerLink): Promise<T> => this.#on(copy, () => use(copy));
    const results = await allEnded<readonly T[]>([
      ...current.map(async (copy) => [await run(copy)]),
      ...syncing.map((copy) => unlessFailed(run(copy))),
    ]);
    return results.flat();
  }

  async #on<T>({ link }: LayerLink, use: () => Promise<T>): Promise<T> {
    const { membership, onFailed } = this.#parts;
    try {
      return await use();
    } catch (cause: unknown) {
      if (!(cause instanceof CopyError)) throw cause;
      // A link that was replaced meanwhile says nothing about the replica that is being rebuilt.
      if (membership.links.get(cause.target) === link) onFailed(cause.target, cause);
      throw new RawstorError("RAWSTOR_UNREACHABLE", cause.message, { cause });
    }
  }
}

/** The result of a request, or no result if the replica failed or refused. */
async function unlessFailed<T>(request: Promise<T>): Promise<readonly T[]> {
  try {
    return [await request];
  } catch (cause: unknown) {
    if (cause instanceof RawstorError) return [];
    throw cause;
  }
}
